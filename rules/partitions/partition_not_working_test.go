package partitions

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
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
	for name, test := range map[string]struct {
		reason   serverlog.Reason
		want     actions.Kind
		isQuoted bool
	}{
		"disk full":         {reason: serverlog.ReasonDiskFull, want: actions.FreeDiskSpace},
		"newer metadata":    {reason: serverlog.ReasonNewerMetadata, want: actions.UndoDowngrade},
		"foreign snapshots": {reason: serverlog.ReasonForeignSnapshots, want: actions.ChangeSnapshotDestination},
		"unknown reason":    {want: actions.FixReplicaError, isQuoted: true},
	} {
		t.Run(name, func(t *testing.T) {
			findings := ruletest.FindingsWithChange(t, PartitionNotWorking, "partition-not-working/starting",
				logged(serverlog.Message{Kind: serverlog.ProcessorFailed, Reason: test.reason, Quote: "the quote"}))
			finding := onlyFinding(t, findings)
			if !ruletest.HasAction(finding, test.want) {
				t.Errorf("the finding has the actions %v, want %s among them", finding.Actions, test.want)
			}
			if got := ruletest.HasText(findings, "the quote"); got != test.isQuoted {
				t.Errorf("the finding quotes the server log: %t, want %t", got, test.isQuoted)
			}
		})
	}
}

// The end of a long log does not say which node wrote it, so no step can be about that node.
func TestPartitionNotWorking_NamelessLogPutsNoNodeInRemediation(t *testing.T) {
	for name, reason := range map[string]serverlog.Reason{"disk full": serverlog.ReasonDiskFull, "unknown reason": ""} {
		t.Run(name, func(t *testing.T) {
			addError := func(s *evidence.Capture) {
				logged(serverlog.Message{Kind: serverlog.ProcessorFailed, Reason: reason, Quote: "the quote"})(s)
				s.UnresolvedErrors[len(s.UnresolvedErrors)-1].Process.Node.ID = 0
			}
			findings := ruletest.FindingsWithChange(t, PartitionNotWorking, "partition-not-working/starting", addError)
			finding := onlyFinding(t, findings)
			if !ruletest.HasAction(finding, actions.FixReplicaError) {
				t.Errorf("the finding has the actions %v, want %s among them", finding.Actions, actions.FixReplicaError)
			}
			for _, action := range finding.Actions {
				if slices.Contains(action.Args.Nodes, 0) {
					t.Errorf("the action %s is about N0, which is no node", action.Kind)
				}
			}
		})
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
		t.Run(name, func(t *testing.T) {
			series := testcapture.FindAll(t, testpath.Captures("series/faults-1.8.1.txtar"))
			isOutage := func(s *evidence.Capture) bool { return strings.HasSuffix(string(s.Name), "rollback-outage") }
			s := series[slices.IndexFunc(series, isOutage)]
			if addEvidence != nil {
				addEvidence(s)
			}
			steps := invariant.Check(t, s, []*lint.Rule{PartitionNotWorking}, analyze.Options{}).Steps
			advised := slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == actions.UndoDowngrade })
			if want := addEvidence != nil; advised != want {
				t.Errorf("the plan has %s: %t, want %t", actions.UndoDowngrade, advised, want)
			}
		})
	}
}
