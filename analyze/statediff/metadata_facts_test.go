package statediff

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

// A node that is missing from a truncated document must not look removed.
func TestAddNodes_IsCompleteOnlyIfTheDocumentIs(t *testing.T) {
	for _, isComplete := range []bool{true, false} {
		table := make(analyze.FactTable)
		addNodes(table, &snapshots.NodesConfiguration{Document: &documents.Document{Complete: isComplete}})
		if got := table.IsComplete("node"); got != isComplete {
			t.Errorf("the table is complete: %t, want %t", got, isComplete)
		}
	}
}

// The SQL tables show neither features nor policies. Recording them as "none" would make a capture
// from an outage of the metadata store look as if the cluster had lost them.
func TestStateOf_OmitsFactsThatCachedMetadataLacks(t *testing.T) {
	capture := testcapture.ReadFile(t, testpath.Captures("health/captures/faults-1.8.1-9-n3-n5-dead.txtar"))
	for _, kind := range []documents.Kind{documents.NodesConfig, documents.EpochMetadata} {
		if !capture.IsFromCache(kind) {
			t.Fatalf("the capture has %s from the metadata store, want it from a cache", kind)
		}
	}
	facts := StateOf(&analyze.Result{Snapshot: capture.Snapshot}).Facts
	if features, isRecorded := facts[analyze.WholeCluster][FeaturesFact]; isRecorded {
		t.Errorf("the features are recorded as %q, want no such fact", features.Text)
	}
	partition := facts[analyze.NumberedEntity("partition", capture.Epochs[0].Partition)]
	if policies, isRecorded := partition["policies"]; isRecorded {
		t.Errorf("the policies are recorded as %q, want no such fact", policies.Text)
	}
	if _, isRecorded := partition["replicas"]; !isRecorded {
		t.Error("the replicas are missing, although the tables show them")
	}
}
