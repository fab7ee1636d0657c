package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence"
)

func TestAimOf_KnowsEveryAction(t *testing.T) {
	for _, kind := range append(ActionKinds(), "made-up-by-a-custom-rule") {
		if aimOf(actions.Step{Action: kind}) < 0 {
			t.Errorf("%s has no aim", kind)
		}
	}
}

func TestNameGoals_JoinsNeighboursWithTheSameProblems(t *testing.T) {
	a, b := []actions.ProblemID{"a"}, []actions.ProblemID{"b"}
	steps := []actions.Step{
		{Action: actions.ProbeNodes, Args: message.Nodes(1), Problems: a},
		{Action: actions.StartNodes, Args: message.Nodes(1), Problems: a},
		{Action: actions.FreeDiskSpace, Args: message.Nodes(2), Problems: b},
		{Action: actions.NoKnownRepair, Problems: b},
	}
	NameGoals(steps)
	got := lists.Map(steps, func(step actions.Step) string { return step.Goal })
	if want := []string{"Bring N1 back", "Bring N1 back", "Repair N2", "No repair is known"}; !slices.Equal(got, want) {
		t.Errorf("NameGoals() sets the goals %q, want %q", got, want)
	}
}

func TestCanSummarize_Decisions(t *testing.T) {
	trim := actions.Action{Kind: actions.TrimLogs}
	withTrim := func(kind actions.Kind) actions.List { return actions.List{kind.For(message.Nodes(1)), trim} }
	for _, row := range []struct {
		name string
		plan actions.List
		want bool
	}{
		{"old segments name a removed node", actions.List{trim}, true},
		{"nodes_config may also be stale", withTrim(actions.RecaptureNodes), true},
		{"nothing is wrong", nil, false},
		{"only nodes_config may be stale", actions.Of(actions.RecaptureNodes), false},
		{"a log store is also lost", withTrim(actions.InspectVolume), false},
		{"a lost log store may be reattached", withTrim(actions.RestoreOldDisk), false},
		{"a partition also lacks a snapshot", withTrim(actions.CreateMissingSnapshots), false},
		{"a start can lose writes", withTrim(actions.PreserveCluster), false},
		{"something has no known repair", withTrim(actions.NoKnownRepair), false},
		{"a custom rule has an action of its own", withTrim("custom"), false},
		{"a finding has its own warning for the trim",
			actions.List{{Kind: trim.Kind, Warning: message.New("No.")}}, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := capturedModel(health.Assess(evidence.FromMetadata(new(snapshots.Snapshot))))
			steps := lists.Map(row.plan, func(action actions.Action) actions.Step {
				return definitionOf(action.Kind).instantiate(&m, &action)
			})
			if got := CanSummarize(steps); got != row.want {
				t.Errorf("CanSummarize() = %t, want %t", got, row.want)
			}
		})
	}
}

// A summary must not stand for a step that takes a node down, gives up records, or has a finding's
// own wording.
func TestCatalog_OmitsNoUrgentAction(t *testing.T) {
	for _, entry := range catalog {
		isUrgent := entry.takesDown != noDowntime || entry.hidesDamage || entry.givesUpDisk || isGeneral(entry.kind)
		if entry.omission != neverOmitted && isUrgent {
			t.Errorf("action %s may be omitted, want it printed", entry.kind)
		}
	}
}

func TestSummarize_NamesGoalsUpToTheFork(t *testing.T) {
	move := actions.Step{Action: actions.MoveLogWrites, Args: message.Logs(0), Goal: "Move"}
	trim := actions.Step{Action: actions.TrimLogs, Goal: "Trim"}
	start := actions.Step{
		Action: actions.StartRemovedNode, Args: message.Nodes(3, 4), Goal: "Start", Branch: actions.DiskKept,
	}
	recheck := actions.Step{Action: actions.CheckAgain, Goal: "Check"}
	for want, steps := range map[string][]actions.Step{
		"Give log 0 a new segment, then trim.":                                                         {move, trim, trim, recheck},
		"Depends on whether the old disk of N3 or N4 still exists.":                                    {start, trim, recheck},
		"Give log 0 a new segment. The rest depends on whether the old disk of N3 or N4 still exists.": {move, start, trim},
	} {
		if got := Summarize(steps); got != want {
			t.Errorf("Summarize() = %q, want %q", got, want)
		}
	}
}
