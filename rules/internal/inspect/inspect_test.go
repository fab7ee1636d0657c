package inspect_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func passOn(t *testing.T, name string) *diagnosis.Pass {
	capture := testcapture.Open(t, "exports/"+name)
	return &diagnosis.Pass{Pass: &lint.Pass{Snapshot: capture.Snapshot}, Capture: capture}
}

func TestNodesAppliedUpTo_CountsOnlyWorkingReplicasThatReachedTheLSN(t *testing.T) {
	pass := passOn(t, "snapshots-trim-1.7.12/3-trimmed-beyond-snapshot")
	replicas := pass.Capture.Live.ProcessorsOf(0)
	replicas[0].LastAppliedLSN = 50
	replicas[1].LastAppliedLSN = 90
	replicas[1].BrokenReason = "ahead_of_log"
	for lsn, want := range map[cluster.LSN][]cluster.NodeID{50: {replicas[0].Node.ID}, 51: nil} {
		if got, isCaptured := inspect.NodesAppliedUpTo(pass, 0, lsn); !isCaptured || !slices.Equal(got, want) {
			t.Errorf("LSN %d: got %v, want %v", lsn, got, want)
		}
	}
	if _, isCaptured := inspect.NodesAppliedUpTo(pass, 999, 1); isCaptured {
		t.Error("a partition without a status counts as captured")
	}
}

func TestIsPartitionReplicationUnsatisfiable_OnThreeWorkers(t *testing.T) {
	pass := passOn(t, "healthy-3node-1.7.12")
	for copies, want := range map[uint8]bool{0: false, 3: false, 4: true} {
		table := &snapshots.Partitions{Replication: cluster.Replication{Node: copies}}
		if inspect.IsPartitionReplicationUnsatisfiable(pass, table) != want {
			t.Errorf("%d replicas: want %t", copies, want)
		}
	}
}

func TestEffectOfMissingRole_CoversEveryNeededRole(t *testing.T) {
	for _, role := range cluster.NeededRoles(cluster.Exactly(cluster.Release{Major: 1, Minor: 8}), true) {
		if inspect.EffectOfMissingRole(role) == "" {
			t.Errorf("%s has no effect", role)
		}
	}
}
