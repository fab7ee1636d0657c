package planner

import (
	"testing"

	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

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
