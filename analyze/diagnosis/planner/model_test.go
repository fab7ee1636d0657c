package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/cluster"
)

func TestExpect_StartsNoNodeThatMustStayDown(t *testing.T) {
	for _, kind := range []actions.Kind{actions.StartNodes, actions.StartAnyNode} {
		start := kind.For(message.Args{Nodes: []cluster.NodeID{1, 2}, OtherNodes: []cluster.NodeID{3, 4}})
		args := modelOf(t, nil, nil).expect([]queuedAction{{Action: start}}, 2, 3)[0].Args
		if started := slices.Concat(args.Nodes, args.OtherNodes); !slices.Equal(started, []cluster.NodeID{1, 4}) {
			t.Errorf("%s starts %v, want %v", kind, started, []cluster.NodeID{1, 4})
		}
	}
}
