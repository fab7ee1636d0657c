package retire_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/testcapture"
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
		index := noderefs.ForNodes(snapshot, node)
		got := lists.Map(retire.Node(snapshot, index, index.Lookup(node)), func(a actions.Action) actions.Kind { return a.Kind })
		if !slices.Equal(got, want) {
			t.Errorf("%v: got %v, want %v", node, got, want)
		}
	}
}

func TestTrimAction_NamesNoLogIfSomeAreUnknown(t *testing.T) {
	for name, want := range map[string][]cluster.PartitionID{"metadata": {1, 3}, "metadata/nodes_config.json": nil} {
		snapshot := testcapture.Open(t, "exports/removed-node-1.7.12/4-tombstone/"+name).Snapshot
		if got := retire.TrimAction(snapshot, 1, 3).Args.Partitions; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
