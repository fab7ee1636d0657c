package health_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

var (
	// started are nodes that have their data, and neverStarted those that must not start with it any more.
	started      = []remediation.ActionID{remediation.StartNodes, remediation.StartAnyNode, remediation.StartIfExited}
	neverStarted = []remediation.ActionID{remediation.RemoveDisabledNode, remediation.RemoveLeftoverNode, remediation.ReplaceRestoredNode, remediation.StartEmptyAfterTrim, remediation.StartEmptyBeforeTrim}
	// restarted are nodes that run. Where a step names none, all restart.
	restarted = []remediation.ActionID{
		remediation.FreeDiskSpace, remediation.AddLogServerRole, remediation.RestoreNodeName, remediation.FixAddressPlaceholder, remediation.RestartNodes, remediation.CheckSnapshotDestination, remediation.ChangeSnapshotDestination,
		remediation.ConfigureSnapshotsBeforeDrain, remediation.ConfigureSnapshots, remediation.StartNewerRelease, remediation.UndoDowngrade,
	}
	// standstill are the steps before whose end nothing may restart.
	standstill = []remediation.ActionID{remediation.ProbeNodes, remediation.RestoreNetwork, remediation.RestoreMetadataStore}
)

// Whoever does the steps one after the other finds all that they name, and is never told the opposite of another step.
func TestStepsAgreeWithEachOther(t *testing.T) {
	for _, s := range everySnapshot(t, "../../snapshots/testdata/captures", "../../snapshots/testdata/series/*.txtar", "testdata/*/*.txtar", "../../rules/testdata/*/*.txtar") {
		now := remediation.Diagnose(s)
		agree(t, s, now)
		if s.EffectiveMetadata().Nodes == nil {
			continue
		}
		for _, node := range s.EffectiveMetadata().Nodes.Registered(func(n *snapshots.Node) bool { return !now.IsUnresponsive(n.ID) }) {
			agree(t, s, remediation.Diagnose(s, node.ID))
		}
	}
}

func TestNothingRestartsBeforeItMay(t *testing.T) {
	for _, restart := range restarted {
		for _, first := range standstill {
			if steps := (remediation.ActionSet{restart: message.Nodes(1), first: message.Nodes(1)}).Steps(new(snapshots.Snapshot)); steps[0].Action != first {
				t.Errorf("need %s restarts nodes, and comes before need %s", restart, first)
			}
		}
	}
}

func agree(t *testing.T, s *snapshots.Snapshot, now *remediation.Diagnosis) {
	t.Helper()
	wrong := func(step *remediation.Step, why string) {
		t.Errorf("%s without %v: %s: %q\n%s", s.Name, now.Unresponsive, why, step.Do, words(now))
	}
	for i := range now.Steps {
		step := &now.Steps[i]
		if missing := strangers(t, s, step); missing != "" && !strings.Contains(now.Headline.String(), missing) {
			wrong(step, "there is no "+missing)
		}
		for k := range now.Steps {
			other := &now.Steps[k]
			switch {
			case slices.Contains(started, step.Action) && slices.Contains(neverStarted, other.Action) && share(step.Args.Nodes, other.Args.Nodes):
				wrong(step, "a node starts that must not")
			case slices.Contains(restarted, step.Action) && i < k && share(step.Args.Nodes, keptRunning(t, other)) && !strings.Contains(step.Warning.String(), "While "):
				wrong(step, "a node restarts that must keep running")
			case strings.HasPrefix(step.Command.String(), "restatectl provision") && (other.Action == remediation.PreserveRemainingData || strings.Contains(other.Warning.String(), "Never run restatectl provision")):
				wrong(step, "it is to be provisioned, and never")
			}
		}
	}
}

func share(a, b []cluster.NodeID) bool {
	return slices.ContainsFunc(a, func(id cluster.NodeID) bool { return slices.Contains(b, id) })
}

// keptRunning are the nodes that must not stop before a step is done.
func keptRunning(t *testing.T, step *remediation.Step) []cluster.NodeID {
	t.Helper()
	_, kept, _ := strings.Cut(step.Warning.String(), "Until then ")
	kept, _, _ = strings.Cut(kept, " must keep running")
	return nodesIn(t, kept)
}

// strangers names something that a step is about, and that the capture does not have; empty if there is nothing of the kind.
func strangers(t *testing.T, s *snapshots.Snapshot, step *remediation.Step) string {
	t.Helper()
	for _, id := range slices.Concat(step.Args.Nodes, step.Args.OtherNodes, nodesIn(t, step.Do.String()+step.Warning.String()+step.Command.String())) {
		if s.EffectiveMetadata().Nodes.Class(id) != cluster.Active && s.Nodes.Class(id) != cluster.Active {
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

func TestStepsAreTheSameIfTheirDataIs(t *testing.T) {
	step := func(need remediation.ActionID, about message.Args) remediation.Step {
		return remediation.ActionSet{need: about}.Steps(new(snapshots.Snapshot))[0]
	}
	reopen, wait := step(remediation.ReopenLogs, message.Logs(1, 2)), step(remediation.EndSequencerBackoff, message.Logs(1, 2))
	if !reopen.Equal(step(remediation.ReopenLogs, message.Logs(1, 2))) || reopen.Equal(step(remediation.ReopenLogs, message.Logs(1))) || reopen.Equal(wait) {
		t.Error("steps are the same if, and only if, they do the same to the same")
	}
	if !reopen.Command.Equal(wait.Command) || reopen.Command.Equal(remediation.ReopenLogs.Command(message.Logs(1))) {
		t.Error("commands are the same if their rows and their arguments are")
	}
	// A sentence names no more than eight nodes.
	some, others := step(remediation.StopNodes, message.Nodes(1, 2, 3, 4, 5, 6, 7, 8, 9)), step(remediation.StopNodes, message.Nodes(1, 2, 3, 4, 5, 6, 7, 8, 10))
	if some.Text() != others.Text() || some.Do.Equal(others.Do) {
		t.Errorf("%q and %q read alike, and are about other nodes", some.Do, others.Do)
	}
	if got := message.New("Set {} to {}.", "{}", "{nodes}").String(); got != "Set {} to {nodes}." {
		t.Errorf("a value was taken for a placeholder: %s", got)
	}
}
