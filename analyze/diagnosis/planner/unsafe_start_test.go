package planner

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/given"
)

func TestIsFirstBlindStart_Decisions(t *testing.T) {
	noLogs := given.Without(given.LogsFile)
	for name, row := range map[string]struct {
		fact given.Fact
		edit change
		kind actions.Kind
		want bool
	}{
		"start":                    {noLogs, nil, actions.StartNodes, true},
		"restart of a returned id": {noLogs, nil, actions.RenewGeneration, true},
		"restart":                  {noLogs, nil, actions.RestartNodes, true},
		"no start":                 {noLogs, nil, actions.ProbeNodes, false},
		"second start":             {noLogs, afterStep(actions.StartNodes, 2), actions.RenewGeneration, false},
		"nodesets captured":        {given.All(), nil, actions.RenewGeneration, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := modelOf(t, row.fact, row.edit).isFirstBlindStart(row.kind); got != row.want {
				t.Errorf("isFirstBlindStart(%s) = %t, want %t", row.kind, got, row.want)
			}
		})
	}
}
