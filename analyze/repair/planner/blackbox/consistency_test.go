package blackbox_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

var (
	// startActions start nodes with their existing data. retireActions apply to nodes that must
	// never start with that data again.
	startActions  = []actions.Kind{actions.StartNodes, actions.StartAnyNode, actions.StartIfExited}
	retireActions = []actions.Kind{actions.RemoveDisabledNode, actions.RemoveLeftoverNode,
		actions.ReplaceRestoredNode, actions.StartEmpty}
	// restartActions restart running nodes: all of them, if the step names none.
	restartActions = []actions.Kind{
		actions.FreeDiskSpace, actions.AddLogServerRole, actions.RestoreNodeName,
		actions.FixAddressPlaceholder, actions.RestartNodes, actions.CheckSnapshotDestination,
		actions.ChangeSnapshotDestination,
		actions.ConfigureSnapshots, actions.StartNewerRelease, actions.UndoDowngrade,
	}
	// connectivityActions must be complete before any node restarts.
	connectivityActions = []actions.Kind{actions.ProbeNodes, actions.RestoreNetwork, actions.RestoreMetadataStore}
)

// Every node, log and partition that a step names exists, and no step contradicts another one.
func TestPlan_StepsAreConsistent(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	for _, s := range testcapture.FindAll(t, testpath.Captures("exports"),
		testpath.Captures("series/*.txtar"), testpath.Captures("health/*/*.txtar"), testpath.Module("rules/*/testdata/*-*/*.txtar")) {
		diagnosis := health.Assess(s)
		checkStepsConsistent(t, s, diagnosis)
		if s.EffectiveMetadata().Nodes == nil {
			continue
		}
		for _, node := range s.EffectiveMetadata().Nodes.Registered(func(n *snapshots.Node) bool {
			return !diagnosis.IsUnresponsive(n.ID)
		}) {
			checkStepsConsistent(t, s, health.Assess(s, node.ID))
		}
	}
}

func TestPlan_ConnectivityPrecedesRestarts(t *testing.T) {
	for _, restart := range restartActions {
		for _, first := range connectivityActions {
			args := message.Args{Nodes: []cluster.NodeID{1}, OtherNodes: []cluster.NodeID{2}}
			if steps := stepsFor(health.Assess(evidence.FromMetadata(new(snapshots.Snapshot))), restart.For(args), first.For(args)); steps[0].Action != first {
				t.Errorf("action %s restarts nodes, but precedes action %s", restart, first)
			}
		}
	}
}

// checkStepsConsistent fails the test if a step names something that does not exist, or contradicts
// another step.
func checkStepsConsistent(t rapid.TB, s *evidence.Capture, diagnosis *health.Status) {
	t.Helper()
	steps := planner.Steps(diagnosis)
	fail := func(step *actions.Step, why string) {
		t.Errorf("%s without %v: %s: %q\n%s", s.Name, diagnosis.Unresponsive, why, step.Do,
			strings.Join(actions.FormatSteps(steps, "# "), "\n"))
	}
	for _, violation := range invariant.CheckSteps(diagnosis, steps) {
		t.Errorf("%s without %v: %s", s.Name, diagnosis.Unresponsive, violation)
	}
	for i := range steps {
		step := &steps[i]
		if missing := findUnknownReference(t, s, step); missing != "" && !strings.Contains(facts.ConditionTexts(diagnosis), missing) {
			fail(step, "there is no "+missing)
		}
		for k := range steps {
			other := &steps[k]
			switch {
			case step.Branch == actions.DiskKept && other.Branch == actions.DiskLost:
			case slices.Contains(startActions, step.Action) && slices.Contains(retireActions, other.Action) &&
				haveCommonNode(step.Args.Nodes, other.Args.Nodes):
				fail(step, "a node starts that must not")
			case slices.Contains(restartActions, step.Action) && i < k &&
				haveCommonNode(step.Args.Nodes, other.KeepRunning) && len(step.Interruption.Nodes) == 0:
				fail(step, "a node restarts that must keep running")
			case strings.HasPrefix(step.Command.String(), "restatectl provision") &&
				(other.Action == actions.CopyDataDirs ||
					strings.Contains(other.Warning.String(), "Do not run `restatectl provision`,")):
				fail(step, "one step provisions the cluster, another forbids it")
			}
		}
	}
}

func haveCommonNode(a, b []cluster.NodeID) bool {
	return slices.ContainsFunc(a, func(id cluster.NodeID) bool { return slices.Contains(b, id) })
}

// findUnknownReference returns a node, log or partition that the step names and the capture does
// not have, or "" if there is none.
func findUnknownReference(t rapid.TB, s *evidence.Capture, step *actions.Step) string {
	t.Helper()
	for _, id := range slices.Concat(step.Args.Nodes, step.Args.OtherNodes,
		parseNodeIDs(t, step.Do.String()+step.Warning.String()+step.Command.String())) {
		if s.EffectiveMetadata().Nodes.Class(id) == cluster.Registered || s.Nodes.Class(id) == cluster.Registered {
			continue
		}
		keepsOldDisks := []actions.Kind{actions.PreserveCluster, actions.ReadGuide, actions.CaptureNodesets}
		concernsOldDisks := step.Branch != "" || slices.Contains(keepsOldDisks, step.Action)
		index := noderefs.NewSearcher(s.Snapshot).FindIncludingMalformed(func(other cluster.NodeID) bool { return other == id })
		if !concernsOldDisks || len(index.Lookup(id).Nodesets) == 0 {
			return id.String()
		}
	}
	logs := s.EffectiveMetadata().Logs
	for _, id := range step.Args.Logs {
		if logs.Get(id) == nil {
			return fmt.Sprint("log ", id)
		}
	}
	for _, id := range step.Args.Partitions {
		if s.EffectiveMetadata().Partitions.Get(id) == nil && logs.Get(cluster.LogID(id)) == nil {
			return fmt.Sprint("partition ", id)
		}
	}
	return ""
}

func TestStep_EqualComparesArguments(t *testing.T) {
	healthy := evidence.FromMetadata(new(snapshots.Snapshot))
	step := func(kind actions.Kind, args message.Args) actions.Step {
		steps := stepsFor(health.Assess(healthy), kind.For(args))
		return steps[len(steps)-1]
	}
	reopen := step(actions.ReopenLogs, message.Logs(1, 2))
	for name, test := range map[string]struct {
		other                 actions.Step
		sameStep, sameCommand bool
	}{
		"same action and logs": {other: step(actions.ReopenLogs, message.Logs(1, 2)), sameStep: true, sameCommand: true},
		"other logs":           {other: step(actions.ReopenLogs, message.Logs(1))},
		"other action":         {other: step(actions.EndSequencerBackoff, message.Logs(1, 2)), sameCommand: true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := reopen.Equal(test.other); got != test.sameStep {
				t.Errorf("Equal() = %t for the steps %q and %q, want %t", got, reopen.Do, test.other.Do, test.sameStep)
			}
			if got := reopen.Command.Equal(test.other.Command); got != test.sameCommand {
				t.Errorf("%q.Equal(%q) = %t, want %t", reopen.Command, test.other.Command, got, test.sameCommand)
			}
		})
	}

	// Rendered text lists at most eight nodes.
	t.Run("other ninth node", func(t *testing.T) {
		withN9 := step(actions.StartNodes, message.Nodes(1, 2, 3, 4, 5, 6, 7, 8, 9))
		withN10 := step(actions.StartNodes, message.Nodes(1, 2, 3, 4, 5, 6, 7, 8, 10))
		if diff := cmp.Diff(withN9.Text(), withN10.Text()); diff != "" {
			t.Errorf("Text() differs, want the same text (-N9 +N10):\n%s", diff)
		}
		if withN9.Do.Equal(withN10.Do) {
			t.Error("Equal() = true for the instructions with N9 and with N10, want false")
		}
	})
}

// stepsFor returns the plan for actions alone.
func stepsFor(d *health.Status, list ...actions.Action) []actions.Step {
	return planner.NewPlan(d, remedies.Goal{Actions: list}).Steps
}
