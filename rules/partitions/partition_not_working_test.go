package partitions

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverlog"
)

// logged returns a change that adds an unresolved error of N1 about partition 2.
func logged(m serverlog.Message) func(*evidence.Capture) {
	return func(s *evidence.Capture) {
		m.ID, m.Count, m.Source, m.Process = 2, 1, s.Nodes.Document.Source, new(serverlog.Process)
		m.Process.Node.ID = 1
		s.UnresolvedErrors = append(s.UnresolvedErrors, m)
	}
}

func TestPartitionNotWorking_LoggedErrorSelectsRemediation(t *testing.T) {
	for reason, want := range map[serverlog.Reason]actions.Kind{
		serverlog.ReasonDiskFull:         actions.FreeDiskSpace,
		serverlog.ReasonNewerMetadata:    actions.UndoDowngrade,
		serverlog.ReasonForeignSnapshots: actions.ChangeSnapshotDestination,
		"":                               actions.FixReplicaError,
	} {
		got := ruletest.FindingsWithChange(t, PartitionNotWorking, "partition-not-working/starting",
			logged(serverlog.Message{Kind: serverlog.ProcessorFailed, Reason: reason, Quote: "the quote"}))
		if len(got) != 1 || !ruletest.HasAction(got[0], want) || ruletest.HasText(got, "the quote") != (reason == "") {
			t.Errorf("%q: %+v", reason, got)
		}
	}
}

// No partition starts. All nodes record Restate 1.7.12, and the capture has no cluster marker.
func TestPartitionNotWorking_SuspectsDowngradeOnlyOnEvidence(t *testing.T) {
	newer := cluster.Release{Major: 1, Minor: 8, Patch: 1}
	for name, addEvidence := range map[string]func(*evidence.Capture){
		"none": nil,
		"node": func(s *evidence.Capture) { s.Nodes.Get(1).Release = newer },
		"marker": func(s *evidence.Capture) {
			s.Markers = []*disks.Marker{{Document: s.Nodes.Document, CurrentRelease: s.Release().Exact(), MaxRelease: newer}}
		},
	} {
		series := testcapture.FindAll(t, testpath.Captures("series/faults-1.8.1.txtar"))
		s := series[slices.IndexFunc(series, func(s *evidence.Capture) bool { return strings.HasSuffix(string(s.Name), "rollback-outage") })]
		if addEvidence != nil {
			addEvidence(s)
		}
		steps := invariant.Check(t, s, []*lint.Rule{PartitionNotWorking}, analyze.Options{}).Steps
		advised := slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == actions.UndoDowngrade })
		if advised != (addEvidence != nil) {
			t.Errorf("evidence: %s; advises a newer release: %t", name, advised)
		}
	}
}
