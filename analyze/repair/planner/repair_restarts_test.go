package planner

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

// The removed N5 is a member of a sealed segment, and N2 is to restart.
func TestMayRestartUngated_Decisions(t *testing.T) {
	moved := afterAction(actions.MoveLogWrites.For(message.Logs(0)))
	unexposed := given.OpenSegment(cluster.Replication{Node: 3}, 1, 2, 3, 5)
	probe := actions.ProbeNodes.For(message.Nodes(4))
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		want   bool
	}{
		{"only a sealed segment lists it", nil, nil, true},
		{"no segment lists it", given.SealedOn(1, 2, 3), nil, false},
		{"the log is trimmed", nil, afterStep(actions.TrimLogs), false},
		{"outage", nil, withService(health.Outage), false},
		{"the open segment lists it", given.Nodesets([]int{1, 2, 5}), nil, false},
		{"an open segment with three copies lists it", unexposed, nil, false},
		{"the log has left that segment", given.Nodesets([]int{1, 2, 5}), moved, true},
		{"the open segment has an emptied member", given.Storage(cluster.StorageProvisioning, 3), nil, false},
		{"the node would not start again", nil, advised(unrepairable(2)), false},
		{"another node would not start again", nil, advised(unrepairable(3)), true},
		{"snapshots are ahead of the log", nil, advised(actions.Action{Kind: actions.AbandonSnapshots}), false},
		{"the network may be split", nil, advised(probe), false},
		{"a step has ruled that out", nil, both(advised(probe), afterAction(probe)), true},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, given.All(given.Removed(5), given.SealedOn(1, 2, 5), row.fact), row.change)
			if got := m.mayRestartUngated([]cluster.NodeID{2}); got != row.want {
				t.Errorf("mayRestartUngated(N2) = %t, want %t", got, row.want)
			}
		})
	}
}

func TestLogsHaveLeftExcludedNodes_Decisions(t *testing.T) {
	checkPrecondition(t, logsHaveLeftExcludedNodes, message.Args{}, actions.MoveLogWrites, []preconditionRow{
		{"a sealed segment lists a removed node", given.All(given.Removed(5), given.SealedOn(1, 2, 5)), nil, sim.Yes},
		{"the open segment lists it", given.Removed(3), nil, sim.No},
		{"the log has moved", given.Removed(3), afterAction(actions.MoveLogWrites.For(message.Logs(0))), sim.Yes},
	})
}

// N1 leads the only partition, and N2 follows it.
func TestAddRestartInstructions_Decisions(t *testing.T) {
	behind := given.Samples([]int{900, 800}, []int{950, 850})
	atRisk := given.All(given.Removed(5), given.SealedOn(1, 2, 5))
	round := actions.ConfigureSnapshots.For(message.Args{})
	for _, row := range []struct {
		name   string
		fact   given.Fact
		action actions.Action
		want   int
	}{
		{"the spare keeps up", nil, remedies.ReplaceMetadataAddresses(given.Cluster(t).Nodes, nodeList{3}, 1), 0},
		{"the spare is behind", behind, remedies.ReplaceMetadataAddresses(given.Cluster(t).Nodes, nodeList{3}, 1), 1},
		{"the node of that spare restarts", behind, remedies.ReplaceMetadataAddresses(given.Cluster(t).Nodes, nodeList{3}, 2), 0},
		{"all workers get a destination", given.NoRepository, round, 1},
		{"they get it while data is at risk", given.All(given.NoRepository, atRisk), round, 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			plan := NewPlan(modelOf(t, row.fact, nil).status, remedies.Goal{Actions: actions.List{row.action}})
			text := strings.Join(plan.Steps[0].LabelledLines(), " ")
			if got := strings.Count(text, "`restate-lint whatif"); got != row.want {
				t.Errorf("the step %q asks whatif %d times, want %d", text, got, row.want)
			}
		})
	}
}
