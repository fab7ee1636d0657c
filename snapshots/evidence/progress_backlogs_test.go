package evidence_test

import (
	"fmt"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/load"
)

// In the first sample, N2:1 has stored loglet 0_1 up to offset 10, and accepted it up to 20.
func TestBacklogs_Decisions(t *testing.T) {
	row := func(sample, second int, server, loglet string, stored, accepted int) string {
		return fmt.Sprintf(`{"sampled_by":"N1","sample":%d,"sampled_at":"2026-12-26T12:00:%02d","log_id":0,`+
			`"loglet_id":%q,"local_tail":%d,"staging_local_tail":%d,"syncing_node":%q}`,
			sample, second, loglet, stored, accepted, server)
	}
	for _, test := range []struct {
		name, later string
		want        bool
	}{
		{"nothing stored", row(2, 3, "N2:1", "0_1", 10, 20), true},
		{"all but one record stored", row(2, 3, "N2:1", "0_1", 19, 20), true},
		{"all stored, with a large new backlog", row(2, 3, "N2:1", "0_1", 20, 9000), false},
		{"only 2 s later", row(2, 2, "N2:1", "0_1", 10, 20), false},
		{"restarted", row(2, 3, "N2:2", "0_1", 10, 20), false},
		{"another loglet", row(2, 3, "N2:1", "0_2", 10, 20), false},
		{"no second sample", row(1, 0, "N3:1", "0_1", 10, 20), false},
	} {
		t.Run(test.name, func(t *testing.T) {
			rows := "[" + row(1, 0, "N2:1", "0_1", 10, 20) + "," + test.later + "]"
			capture, err := load.ReadFS("case", fstest.MapFS{"samples.json": {Data: []byte(rows)}}, "samples.json")
			if err != nil {
				t.Fatal(err)
			}
			if _, stalled := capture.Progress.Backlogs(); stalled[2] != test.want {
				t.Errorf("Backlogs() has N2 as stalled: %t, want %t", stalled[2], test.want)
			}
		})
	}
}
