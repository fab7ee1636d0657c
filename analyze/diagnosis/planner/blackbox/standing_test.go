package blackbox_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/planner"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/message"
)

func TestStandingProhibitions_Decisions(t *testing.T) {
	const protectsN3 = "Keep any old disk of N3. Do not remove any log server. " +
		"Do not start N3 with an empty disk or from a backup."
	for _, row := range []struct {
		name   string
		action actions.Action
		want   string
	}{
		{"a removed node is to return", actions.StartRemovedNode.For(message.Nodes(3)), protectsN3},
		{"an old disk is to be reattached", actions.RestoreOldDisk.For(message.Nodes(3)), protectsN3},
		{"a disabled log server is to be read", actions.EnableLogServerReads.For(message.Nodes(3)), protectsN3},
		{"a warning concerns the step's own command", actions.RejoinMetadataStore.For(message.Nodes(3)), ""},
		{"a warning protects data directories", actions.PreservePartitionStores.For(message.Nodes(3)),
			"Do not delete any data directory: it may hold the only copy."},
		{"a finding forbids restarts in its own words",
			actions.Action{Kind: actions.Inspect, Warning: message.New("Do not restart."), Risk: actions.RiskRestart},
			"Do not restart."},
		{"a finding warns of its own advice", actions.Action{Kind: actions.Inspect, Warning: message.New("Slow.")}, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := assessMembers(t, "read-write up", "read-write up")
			steps := planner.NewPlan(status, remedies.Goal{Actions: actions.List{row.action}}).Steps
			i := slices.IndexFunc(steps, func(step actions.Step) bool { return step.Action == row.action.Kind })
			if i < 0 {
				t.Fatalf("the plan has no step %s: %v", row.action.Kind, steps)
			}
			if got := steps[i].Prohibitions.Message().String(); got != row.want {
				t.Errorf("the prohibitions are %q, want %q", got, row.want)
			}
		})
	}
}

func TestPlan_StepStatesTheProhibitionsThatItTakesOver(t *testing.T) {
	recheck := actions.Action{
		Kind:         actions.CheckAgain,
		Prohibitions: slices.Concat(actions.KeepOldDisks.For(4), actions.KeepOldDisks.For(3)),
	}
	status := assessMembers(t, "read-write up", "read-write up")
	step := planner.NewPlan(status, remedies.Goal{Actions: actions.List{recheck}}).Steps[0]
	const want = "Keep any old disk of N3 and N4."
	if got := step.Warning.String(); got != want {
		t.Errorf("the warning is %q, want %q", got, want)
	}
	if got := step.Prohibitions.Message().String(); got != want {
		t.Errorf("the prohibitions are %q, want %q", got, want)
	}
}
