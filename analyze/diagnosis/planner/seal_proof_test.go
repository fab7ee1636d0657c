package planner

import (
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/sim"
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
