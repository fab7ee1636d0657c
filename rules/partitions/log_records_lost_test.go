package partitions

import (
	"strings"
	"testing"

	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/ruletest"
)

func TestLogRecordsLost_PointsAtSegmentWithFirstLostRecord(t *testing.T) {
	const trimmed = `[1,{"index":0,"kind":"replicated","params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",` +
		`\"replication\":{\"node\":2},\"nodeset\":[1,2]}"}],`
	second := strings.NewReplacer(`[1,{"index":0`, `[11,{"index":1`, `id\":0`, `id\":1`).Replace(trimmed)
	for _, stored := range []string{"1", "41"} { // none of the second segment's records, or some
		got := ruletest.FindingsWithText(t, LogRecordsLost, "log-records-lost/end-of-segment", trimmed, trimmed+second,
			`{"index":1`, `{"index":2`, `id\":1`, `id\":2`, `"0_0"`, `"0_1"`, `tail":61`, `tail":`+stored)
		if len(got) != 1 || !strings.HasPrefix(got[0].Pos.Pointer, "/logs/0/1/chain/1") {
			t.Errorf("local tail %s: got %+v", stored, got)
		}
	}
}

func TestLogRecordsLost_ReportsNothingFromTwoClusters(t *testing.T) {
	for name, want := range map[string]int{"c": 1, "another": 0} {
		got := ruletest.FindingsWithFiles(t, LogRecordsLost, "log-records-lost/ahead-of-log", map[string]string{
			"sql-config.json": `[{"plain_node_id":"N2","gen_node_id":"N2:1","key":"cluster-name","value":"` + name + `"}]`,
		})
		if len(got) != want {
			t.Errorf("N2 belongs to the cluster %s: %+v", name, got)
		}
	}
}

// A replica with the lost records can create a snapshot. If no replica has them, and the capture
// cannot rule out a snapshot, the data is not known to be lost.
func TestLogRecordsLost_LooksForOldDiskIfNoReplicaHasRecords(t *testing.T) {
	const rows = `"applied_log_lsn":150,"durable_log_lsn":120`
	for lsn, want := range map[string]actions.Kind{"100": actions.CreateMissingSnapshots, "99": actions.Inspect} {
		got := ruletest.FindingsWithText(t, LogRecordsLost, "log-records-lost/end-of-segment", rows, `"applied_log_lsn":`+lsn+`,"durable_log_lsn":`+lsn)[0].Steps
		if len(got) == 0 || got[len(got)-1].Action != want {
			t.Errorf("replicas at LSN %s: got %+v, want %s", lsn, got, want)
		}
	}
}
