package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/cluster"
)

func TestPlan_TrimsOnceForErrorsAndWarnings(t *testing.T) {
	trim := func(logs ...cluster.LogID) actions.List {
		return actions.List{actions.TrimLogs.For(message.Logs(logs...))}
	}
	plan := NewPlan(modelOf(t, nil, nil).status,
		remedies.Goal{Actions: trim(0, 2)}, remedies.Goal{Actions: trim(0, 1), Stage: remedies.Later})
	steps := slices.Concat(plan.Steps, plan.LaterSteps)
	if len(steps) != 1 {
		t.Fatalf("the plan is %q, want one trim", actions.FormatSteps(steps, ""))
	}
	if got, want := steps[0].Args.Logs, []cluster.LogID{0, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("the plan trims the logs %v, want %v", got, want)
	}
}
