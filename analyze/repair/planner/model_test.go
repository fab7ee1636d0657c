package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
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

// All logs of the capture have two copies, so only another replication gives them a new segment.
func TestChangesLogReplication_KeepsTrimsOfLogsThatDoNotMove(t *testing.T) {
	status := health.Assess(testcapture.ReadFile(t, testpath.Captures("health/captures/faults-1.8.1-0-healthy.txtar")))
	for replication, wantMoved := range map[cluster.Replication]bool{{Node: 2}: false, {Node: 3}: true} {
		model := capturedModel(status)
		logs := message.Logs(0, 1)
		trimsLogs(&model, logs)
		changesLogReplication(&model, message.Args{Replication: replication})
		if moved := areLogsMoved(&model, logs); moved != wantMoved {
			t.Errorf("%v: moved is %t, want %t", replication, moved, wantMoved)
		}
		if trimmed := areLogsTrimmed(&model, logs); trimmed == wantMoved {
			t.Errorf("%v: trimmed is %t, want %t", replication, trimmed, !wantMoved)
		}
	}
}
