package partitions

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/ruletest"
)

func TestLogRecordsLost_PointsAtSegmentWithFirstLostRecord(t *testing.T) {
	const trimmed = `[1,{"index":0,"kind":"replicated","params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",` +
		`\"replication\":{\"node\":2},\"nodeset\":[1,2]}"}],`
	second := strings.NewReplacer(`[1,{"index":0`, `[11,{"index":1`, `id\":0`, `id\":1`).Replace(trimmed)
	for name, stored := range map[string]string{"second segment is empty": "1", "second segment is short": "41"} {
		t.Run(name, func(t *testing.T) {
			got := ruletest.FindingsWithText(t, LogRecordsLost, "log-records-lost/end-of-segment", trimmed, trimmed+second,
				`{"index":1`, `{"index":2`, `id\":1`, `id\":2`, `"0_0"`, `"0_1"`, `tail":61`, `tail":`+stored)
			if at, want := onlyFinding(t, got).Pos.Pointer, "/logs/0/1/chain/1"; !strings.HasPrefix(at, want) {
				t.Errorf("the finding is at %s, want it within %s", at, want)
			}
		})
	}
}

func TestLogRecordsLost_ReportsNothingFromTwoClusters(t *testing.T) {
	for name, want := range map[string]int{"c": 1, "another": 0} {
		t.Run("N2 in cluster "+name, func(t *testing.T) {
			got := ruletest.FindingsWithFiles(t, LogRecordsLost, "log-records-lost/ahead-of-log", map[string]string{
				"sql-config.json": `[{"plain_node_id":"N2","gen_node_id":"N2:1","key":"cluster-name","value":"` + name + `"}]`,
			})
			if len(got) != want {
				t.Errorf("the rule reports %d findings, want %d: %+v", len(got), want, got)
			}
		})
	}
}

// A replica with the lost records can create a snapshot. If no replica has them, and the capture
// cannot rule out a snapshot, the data is not known to be lost.
func TestLogRecordsLost_LooksForOldDiskIfNoReplicaHasRecords(t *testing.T) {
	const rows = `"applied_log_lsn":150,"durable_log_lsn":120`
	for lsn, want := range map[string]actions.Kind{"100": actions.CreateMissingSnapshots, "99": actions.Inspect} {
		t.Run("replicas at LSN "+lsn, func(t *testing.T) {
			steps := ruletest.FindingsWithText(t, LogRecordsLost, "log-records-lost/end-of-segment",
				rows, `"applied_log_lsn":`+lsn+`,"durable_log_lsn":`+lsn)[0].Steps
			if len(steps) == 0 {
				t.Fatalf("the finding has no steps, want %s as the last", want)
			}
			if got := steps[len(steps)-1].Action; got != want {
				t.Errorf("the last step is %s, want %s", got, want)
			}
		})
	}
}
