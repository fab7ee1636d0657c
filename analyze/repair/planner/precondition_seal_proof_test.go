package planner

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
)

var lostVolume = given.All(given.Storage("data-loss", 3), given.Down(3))

func TestNodesetsAreKnown_Decisions(t *testing.T) {
	checkPrecondition(t, nodesetsAreKnown, message.Nodes(3), "", []preconditionRow{
		{"all nodesets were read", lostVolume, nil, sim.Yes},
		{"no log metadata", given.All(lostVolume, given.Without(given.LogsFile)), nil, sim.No},
		{"not assessed", notAssessed, nil, sim.No},
	})
}

func TestRemovalIsSafe_Decisions(t *testing.T) {
	checkPrecondition(t, removalIsSafe, message.Nodes(3), actions.MoveLogWrites, []preconditionRow{
		{"member of the open segment", nil, nil, sim.No},
		{"the log has moved", nil, afterMove, sim.Yes},
	})
}

func TestSequencersAreSpared_Decisions(t *testing.T) {
	rows := []preconditionRow{
		{"all members count", nil, nil, sim.Yes},
		{"a member is removed", given.Removed(3), nil, sim.No},
		{"the log has moved", given.Removed(3), afterMove, sim.Yes},
	}
	t.Run("any node", func(t *testing.T) {
		checkPrecondition(t, sequencersAreSpared, message.Args{}, actions.MoveLogWrites, rows)
	})
	t.Run("N1", func(t *testing.T) {
		checkPrecondition(t, sequencersAreSpared, message.Nodes(1), actions.MoveLogWrites, append(rows,
			preconditionRow{"another node is the sequencer", given.All(given.Removed(3), given.Sequencer(2)), nil, sim.No}))
	})
	t.Run("N5", func(t *testing.T) {
		checkPrecondition(t, sequencersAreSpared, message.Nodes(5), actions.MoveLogWrites, []preconditionRow{
			{"the node runs", given.Removed(3), nil, sim.No},
			{"the node is already down", given.All(given.Removed(3), given.Down(5)), nil, sim.Yes},
		})
	})
}

// N1 runs the sequencer.
func TestForeignNodesMayStop_Decisions(t *testing.T) {
	t.Run("N1", func(t *testing.T) {
		checkPrecondition(t, foreignNodesMayStop, message.Nodes(1), "", []preconditionRow{
			{"all members count", nil, nil, sim.Yes},
			{"a member is removed", given.Removed(3), nil, sim.No},
			{"that, and another node is the sequencer", given.All(given.Removed(3), given.Sequencer(2)), nil, sim.Yes},
			{"that, and a start is unsafe", given.Removed(3), withCondition(health.StartUnsafe), sim.Yes},
		})
	})
}

func TestStopsAreAllowed_Decisions(t *testing.T) {
	checkPrecondition(t, stopsAreAllowed, message.Nodes(5), "", []preconditionRow{
		{"all members count", given.Down(5), nil, sim.Yes},
		{"a member is removed", given.All(given.Down(5), given.Removed(3)), nil, sim.No},
		{"the log has moved", given.All(given.Down(5), given.Removed(3)), afterMove, sim.Yes},
	})
}

// N3 is removed, so the log needs its sequencer on N1.
func TestNewPlan_StopsForeignNodesExceptNeededSequencer(t *testing.T) {
	for name, test := range map[string]struct{ foreign, wantStopped nodeList }{
		"another node":     {nodeList{2}, nodeList{2}},
		"the sequencer":    {nodeList{1}, nil},
		"both are foreign": {nodeList{1, 2}, nodeList{2}},
	} {
		t.Run(name, func(t *testing.T) {
			status := modelOf(t, given.Removed(3), withCondition(health.ForeignDisks, test.foreign...)).status
			plan := NewPlan(status, Goals(status)...)
			var stopped nodeList
			for _, step := range plan.Steps {
				stopped = append(stopped, step.Downtime.Nodes...)
			}
			if !slices.Equal(stopped, test.wantStopped) {
				t.Errorf("the plan stops %v, want %v", stopped, test.wantStopped)
			}
			ban := FindRestartBans(status, nil).WithExceptionsFor(plan.Steps).String()
			if got, want := strings.Contains(ban, "stops or restarts N2."), test.wantStopped != nil; got != want {
				t.Errorf("the bans %q except N2: %t, want %t", ban, got, want)
			}
			if !strings.Contains(ban, foreignDataBan) {
				t.Errorf("the bans are %q, want %q among them", ban, foreignDataBan)
			}
		})
	}
}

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
