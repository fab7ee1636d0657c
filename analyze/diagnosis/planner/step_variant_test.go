package planner

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
)

func TestVaryDrainWorker_Decisions(t *testing.T) {
	type advice struct{ namesPause, advisesSnapshots, asksForRestarts bool }
	inUse := given.All(withDestination, given.TrimPoint(100))
	for _, row := range []struct {
		name string
		fact given.Fact
		want advice
	}{
		{"all workers use one repository", inUse, advice{true, true, false}},
		{"the repository has no snapshot yet", withDestination, advice{true, true, true}},
		{"one worker lacks it", given.OtherDestination(3, "null"), advice{namesPause: true}},
		{"the settings are unknown", nil, advice{namesPause: true}},
		{"the worker is down", given.Down(2), advice{}},
	} {
		t.Run(row.name, func(t *testing.T) {
			drain := actions.DrainWorker.For(message.Nodes(2))
			warning := definitionOf(drain.Kind).instantiate(modelOf(t, row.fact, nil), &drain).Warning.String()
			says := func(words string) bool { return strings.Contains(warning, words) }
			if got := (advice{says("can pause"), says(snapshotAllCommand), says("was started with")}); got != row.want {
				t.Errorf("the warning %q has %+v, want %+v", warning, got, row.want)
			}
		})
	}
}

func TestVaryDrainWorker_AdvisesNoSnapshotsAfterAnUnverifiedRound(t *testing.T) {
	drain := actions.DrainWorker.For(message.Nodes(2))
	m := modelOf(t, given.NoRepository, afterStep(actions.ConfigureSnapshots))
	if got := definitionOf(drain.Kind).instantiate(m, &drain).Warning.String(); strings.Contains(got, snapshotAllCommand) {
		t.Errorf("the warning is %q, want no snapshots in it", got)
	}
}
