package health_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

var (
	// started are nodes that have their data, and neverStarted those that must not start with it any more.
	started      = []health.ActionID{health.Start, health.StartOne, health.StartEnded}
	neverStarted = []health.ActionID{health.TakeOut, health.Leftover, health.OlderCopy, health.StartEmpty, health.StartFirst}
	// restarted are nodes that run. Where a step names none, all restart.
	restarted = []health.ActionID{
		health.FreeDisk, health.AddRole, health.Rename, health.FillIn, health.RestartNodes, health.OwnSnapshots, health.TheirSnapshots,
		health.RepositoryFirst, health.SetRepository, health.NewerRelease, health.OlderRelease,
	}
	// standstill are the steps before whose end nothing may restart.
	standstill = []health.ActionID{health.AskThem, health.MendNetwork, health.StoreBack}
)

// Whoever does the steps one after the other finds all that they name, and is never told the opposite of another step.
func TestStepsAgreeWithEachOther(t *testing.T) {
	for _, s := range everySnapshot(t, "../../snapshots/testdata/captures", "../../snapshots/testdata/series/*.txtar", "testdata/*/*.txtar", "../../rules/testdata/*/*.txtar") {
		now := health.Assess(s)
		agree(t, s, now)
		if s.EffectiveMetadata().Nodes == nil {
			continue
		}
		for _, node := range s.EffectiveMetadata().Nodes.Registered(func(n *snapshots.Node) bool { return !now.IsSilent(n.ID) }) {
			agree(t, s, health.Assess(s, node.ID))
		}
	}
}

func TestNothingRestartsBeforeItMay(t *testing.T) {
	for _, restart := range restarted {
		for _, first := range standstill {
			if steps := (health.ActionSet{restart: health.Nodes(1), first: health.Nodes(1)}).Steps(new(snapshots.Snapshot)); steps[0].Need != first {
				t.Errorf("need %s restarts nodes, and comes before need %s", restart, first)
			}
		}
	}
}

func agree(t *testing.T, s *snapshots.Snapshot, now *health.Status) {
	t.Helper()
	wrong := func(step *health.Step, why string) {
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
			case slices.Contains(started, step.Need) && slices.Contains(neverStarted, other.Need) && share(step.About.Nodes, other.About.Nodes):
				wrong(step, "a node starts that must not")
			case slices.Contains(restarted, step.Need) && i < k && share(step.About.Nodes, keptRunning(t, other)) && !strings.Contains(step.Warning.String(), "While "):
				wrong(step, "a node restarts that must keep running")
			case strings.HasPrefix(step.Command.String(), "restatectl provision") && (other.Need == health.NeverProvision || strings.Contains(other.Warning.String(), "Never run restatectl provision")):
				wrong(step, "it is to be provisioned, and never")
			}
		}
	}
}

func share(a, b []cluster.NodeID) bool {
	return slices.ContainsFunc(a, func(id cluster.NodeID) bool { return slices.Contains(b, id) })
}

// keptRunning are the nodes that must not stop before a step is done.
func keptRunning(t *testing.T, step *health.Step) []cluster.NodeID {
	t.Helper()
	_, kept, _ := strings.Cut(step.Warning.String(), "Until then ")
	kept, _, _ = strings.Cut(kept, " must keep running")
	return nodesIn(t, kept)
}

// strangers names something that a step is about, and that the capture does not have; empty if there is nothing of the kind.
func strangers(t *testing.T, s *snapshots.Snapshot, step *health.Step) string {
	t.Helper()
	for _, id := range slices.Concat(step.About.Nodes, step.About.Then, nodesIn(t, step.Do.String()+step.Warning.String()+step.Command.String())) {
		if s.EffectiveMetadata().Nodes.Class(id) != cluster.Active && s.Nodes.Class(id) != cluster.Active {
			return id.String()
		}
	}
	logs := s.EffectiveMetadata().Logs
	for _, id := range step.About.Logs {
		if logs.Get(id) == nil {
			return fmt.Sprint("log ", id)
		}
	}
	for _, id := range step.About.Partitions {
		if s.EffectiveMetadata().Partitions.Get(id) == nil && logs.Get(cluster.LogID(id)) == nil {
			return fmt.Sprint("partition ", id)
		}
	}
	return ""
}

func TestStepsAreTheSameIfTheirDataIs(t *testing.T) {
	step := func(need health.ActionID, about health.Args) health.Step {
		return health.ActionSet{need: about}.Steps(new(snapshots.Snapshot))[0]
	}
	reopen, wait := step(health.Reopen, health.Logs(1, 2)), step(health.EndWait, health.Logs(1, 2))
	if !reopen.Same(step(health.Reopen, health.Logs(1, 2))) || reopen.Same(step(health.Reopen, health.Logs(1))) || reopen.Same(wait) {
		t.Error("steps are the same if, and only if, they do the same to the same")
	}
	if !reopen.Command.Same(wait.Command) || reopen.Command.Same(health.Reopen.Command(health.Logs(1))) {
		t.Error("commands are the same if their rows and their arguments are")
	}
	// A sentence names no more than eight nodes.
	some, others := step(health.Stop, health.Nodes(1, 2, 3, 4, 5, 6, 7, 8, 9)), step(health.Stop, health.Nodes(1, 2, 3, 4, 5, 6, 7, 8, 10))
	if some.Words() != others.Words() || some.Do.Same(others.Do) {
		t.Errorf("%q and %q read alike, and are about other nodes", some.Do, others.Do)
	}
	if got := health.Say("Set {} to {}.", "{}", "{nodes}").String(); got != "Set {} to {nodes}." {
		t.Errorf("a value was taken for a placeholder: %s", got)
	}
}
