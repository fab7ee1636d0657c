package snapshots

import (
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestLogsGet_ReturnsFirstLogWithID(t *testing.T) {
	logs := snapshotOf(`{"logs":[[4,{"chain":[]}],[1,{"chain":[]}],[1,{"chain":[]}],[3,{"chain":[]}]]}`).Logs
	for id, want := range []string{"", "/logs/1", "", "/logs/3", "/logs/0", ""} {
		got := ""
		if log := logs.Get(cluster.LogID(id)); log != nil {
			got = log.Pos().Pointer
		}
		if got != want {
			t.Errorf("log %d: got %q, want %q", id, got, want)
		}
	}
}

func TestReplicatedProvider_IsZeroForOtherProviders(t *testing.T) {
	replicated := Provider{Kind: Replicated, TargetNodesetSize: 5}
	for logs, want := range map[*Logs]Provider{
		nil: {}, {}: {}, {DefaultProvider: &Provider{Kind: Local}}: {}, {DefaultProvider: &replicated}: replicated,
	} {
		if got := logs.ReplicatedProvider(); got != want {
			t.Errorf("%+v: got %+v, want %+v", logs, got, want)
		}
	}
}

func TestLog_LocatesDefectiveSegment(t *testing.T) {
	for _, defective := range []string{
		segmentJSON(1, `"N1"`),
		segmentJSON(1, `[-1]`),
		strings.Replace(segmentJSON(1, `[1]`), "replicated", "sealed", 1),
	} {
		log := snapshotOf(logsJSON(localSegment, defective, segmentJSON(2, "[1]"))).Logs.Get(0)
		for i, want := range []bool{false, true, false} {
			if log.Segments[i].IsUndecodable() != want || (log.DefectReason(i) != "") != want {
				t.Errorf("%s: segment %d is %+v, defect %q", defective, i, log.Segments[i], log.DefectReason(i))
			}
		}
	}
}
