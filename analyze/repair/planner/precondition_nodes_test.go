package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence"
)

// N4 and N5 are down, and one of them is needed. The plan gives up as few disks as it can.
func TestRestoreEnough_Decisions(t *testing.T) {
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		needed int
		want   nodeList
	}{
		{"both can start", nil, nil, 1, nodeList{4, 5}},
		{"one has started", nil, afterStep(actions.StartNodes, 4), 1, nodeList{5}},
		{"one lost its data", given.Storage("data-loss", 4), nil, 1, nodeList{5}},
		{"one lost its data, both are needed", given.Storage("data-loss", 4), nil, 2, nodeList{4, 5}},
		{"one disk is gone", nil, diskGone(4), 1, nodeList{5}},
		{"one disk is gone, the other is empty already", given.Storage("data-loss", 5), diskGone(4), 1, nodeList{5}},
		{"one is removed, both are needed", given.Removed(4), nil, 2, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, given.All(given.Down(4, 5), row.fact), row.change)
			var got nodeList
			suffices := func(ids nodeList) bool { return len(ids) >= row.needed }
			for _, action := range m.restoreEnough(nodeList{4, 5}, suffices) {
				got = lists.SortedUnion(got, action.Args.Nodes)
			}
			if !slices.Equal(got, row.want) {
				t.Errorf("restoreEnough(N4, N5) restores %v, want %v", got, row.want)
			}
		})
	}
}

func TestRemedyFor_RepairsImpairedNodeAndRecreatesNoAbsentOne(t *testing.T) {
	m := modelOf(t, given.Removed(5), both(diskGone(5), withCondition(health.FaultFlaky, 4)))
	if got := m.remedyFor(4); got != repairNode {
		t.Errorf("remedyFor(the flaky N4) = %d, want repairNode (%d)", got, repairNode)
	}
	if got := m.remedyFor(5); got != noRemedy {
		t.Errorf("remedyFor(the removed N5) = %d, want noRemedy (%d)", got, noRemedy)
	}
}

func TestOtherCopiesAreReadable_Decisions(t *testing.T) {
	flaky := withCondition(health.FaultFlaky, 2)
	checkPrecondition(t, otherCopiesAreReadable, message.Nodes(3), "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"the node is flaky", nil, withCondition(health.FaultFlaky, 3), sim.Yes},
		{"a bystander is flaky", nil, withCondition(health.FaultFlaky, 5), sim.Yes},
		{"member is starting", nil, withCondition(health.NodesStarting, 2), sim.No},
		{"member has only lost its vote", nil, withCondition(health.FaultMetadataStandby, 2), sim.Yes},
		{"member is flaky", nil, flaky, sim.No},
		{"member is flaky, repair only assumed", nil, both(flaky, afterStep(actions.StartNodes, 2)), sim.No},
		{"member is flaky, its disk is gone", nil, both(flaky, diskGone(2)), sim.Yes},
		{"member is flaky, never had records", idTaken(2), flaky, sim.Yes},
		{"member is flaky, the node has no records", given.Nodesets([]int{1, 2}), flaky, sim.Yes},
	})
}

func TestVotesAreRemoved_Decisions(t *testing.T) {
	checkPrecondition(t, votesAreRemoved, message.Nodes(5), actions.RemoveMetadataMember, []preconditionRow{
		{"standby", given.Metadata("standby", 5), nil, sim.Yes},
		{"member", nil, nil, sim.No},
		{"member, removed by a step", nil, afterStep(actions.RemoveMetadataMember, 5), sim.Yes},
	})
}

func TestMayRejoinEmpty_Decisions(t *testing.T) {
	checkPrecondition(t, mayRejoinEmpty, message.Nodes(5), actions.AllowEmptyDisk, []preconditionRow{
		{"provisioning", given.Storage("provisioning", 5), nil, sim.Yes},
		{"data-loss", given.Storage("data-loss", 5), nil, sim.No},
		{"data-loss, reset", given.Storage("data-loss", 5), afterStep(actions.AllowEmptyDisk, 5), sim.Yes},
	})
}

func TestNodesAreRunning_Decisions(t *testing.T) {
	checkPrecondition(t, nodesAreRunning, message.Nodes(4, 5), "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"one down", given.Down(5), nil, sim.No},
		{"one down, started", given.Down(5), afterStep(actions.StartNodes, 5), sim.Yes},
	})
}

func TestNodesAreUnused_Decisions(t *testing.T) {
	checkPrecondition(t, nodesAreUnused, message.Nodes(4, 5), "", []preconditionRow{
		{"unused", nil, nil, sim.Yes},
		{"logs not captured", given.Without(given.LogsFile), nil, sim.No},
		{"one is in a nodeset", given.SealedOn(1, 5), nil, sim.No},
		{"one is a pending replica", given.PendingReplicas(5), nil, sim.No},
		{"a nodeset is unknown", given.Capture(func(c *evidence.Capture) { c.Logs.Get(0).Head().Placement = nil }),
			nil, sim.No},
	})
}
