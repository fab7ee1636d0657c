package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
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
