package retire_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// N4 is only in sealed segments. N1 is also in open ones, and runs partitions.
func TestNode_MovesOnlyWhatStillUsesTheNode(t *testing.T) {
	snapshot := testcapture.Open(t, "exports/removed-node-1.7.12/4-tombstone").Snapshot
	for node, want := range map[cluster.NodeID][]actions.Kind{
		1:    {actions.MoveLogWrites, actions.AwaitPartitionsMoved, actions.TrimLogs},
		4:    {actions.TrimLogs},
		5000: {},
	} {
		t.Run(node.String(), func(t *testing.T) {
			index := noderefs.ForNodes(snapshot, node)
			list := retire.Node(snapshot, index, index.Lookup(node))
			got := lists.Map(list, func(a actions.Action) actions.Kind { return a.Kind })
			if !slices.Equal(got, want) {
				t.Errorf("Node(%v) = %v, want %v", node, got, want)
			}
		})
	}
}

func TestTrimAction_NamesNoLogIfSomeAreUnknown(t *testing.T) {
	for name, want := range map[string][]cluster.PartitionID{"metadata": {1, 3}, "metadata/nodes_config.json": nil} {
		t.Run(name, func(t *testing.T) {
			snapshot := testcapture.Open(t, "exports/removed-node-1.7.12/4-tombstone/"+name).Snapshot
			if got := retire.TrimAction(snapshot, 1, 3).Args.Partitions; !slices.Equal(got, want) {
				t.Errorf("TrimAction(logs 1, 3) names the partitions %v, want %v", got, want)
			}
		})
	}
}
