package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

func TestEmptyStartIsSafe_Decisions(t *testing.T) {
	deadMachine := given.Down(3)
	onlyInSealedSegment := given.Nodesets([]int{1, 3}, []int{1, 2})
	afterMark := afterStep(actions.MarkDataLoss, 3)
	checkPrecondition(t, emptyStartIsSafe, message.Nodes(3), "", []preconditionRow{
		{"data-loss, moved", lostVolume, afterMove, sim.Yes},
		{"data-loss, moved before another drain", lostVolume, both(afterMove, afterStep(actions.DrainLogServer, 5)), sim.Yes},
		{"data-loss, not moved", lostVolume, nil, sim.No},
		{"data-loss, only trimmed", lostVolume, afterTrim, sim.No},
		{"data-loss, only in a sealed segment", given.All(lostVolume, onlyInSealedSegment), nil, sim.Yes},
		{"data-loss, a second disk is gone", given.All(lostVolume, given.Down(2)), diskGone(2), sim.No},
		{"data-loss, one copy", given.All(lostVolume, given.OpenSegment(cluster.Replication{Node: 1}, 1, 3)), nil, sim.No},
		{"read-write, marked and then moved", deadMachine, both(afterMark, afterMove), sim.Yes},
		{"read-write, drained and then moved", deadMachine, both(afterStep(actions.DrainLogServer, 3), afterMove), sim.Yes},
		{"read-write, moved and then marked", deadMachine, both(afterMove, afterMark), sim.No},
		{"read-write, only moved", deadMachine, afterMove, sim.No},
		{"read-write, marked, in no open segment of the capture", given.All(deadMachine, onlyInSealedSegment), afterMark, sim.No},
		{"read-write, too few servers for the move", given.Down(2, 3, 4, 5), both(afterMark, afterMove), sim.No},
	})
}

func TestMoveLogsOff_Decisions(t *testing.T) {
	tests := []struct {
		name   string
		fact   given.Fact
		change change
		want   []actions.Kind
	}{
		{"data-loss", lostVolume, diskGone(3), []actions.Kind{actions.MoveLogWrites}},
		{"read-write", given.Down(3), diskGone(3), []actions.Kind{actions.MarkDataLoss, actions.MoveLogWrites}},
		{"read-write, the disk may exist", given.Down(3), nil, nil},
		{"read-write, too few members for a seal", given.Down(2, 3), diskGone(3), nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := kindsOf(modelOf(t, test.fact, test.change).moveLogsOff(nodeList{3}))
			if !slices.Equal(got, test.want) {
				t.Errorf("moveLogsOff(N3) = %v, want %v", got, test.want)
			}
		})
	}
}

func TestNoLogIsStuck_Decisions(t *testing.T) {
	oneCopy := given.All(lostVolume, given.OpenSegment(cluster.Replication{Node: 1}, 1, 3))
	checkPrecondition(t, noLogIsStuck, message.Args{}, "", []preconditionRow{
		{"two copies, so the others find the tail", lostVolume, diskGone(3), sim.Yes},
		{"one copy", oneCopy, diskGone(3), sim.No},
		{"one copy, the disk may exist", oneCopy, nil, sim.Yes},
		{"one copy, the log has moved", oneCopy, both(diskGone(3), afterMove), sim.Yes},
	})
}
