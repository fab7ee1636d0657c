package evidence_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
)

func TestNodesWithAllSettings_Decisions(t *testing.T) {
	const (
		rows = `[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"a","value":"1"},` +
			`{"plain_node_id":"N2","gen_node_id":"N2:1","key":"a","value":"1"}]`
		warning = "WARNING (partial results): N2: Internal error: No such scanner."
	)
	recordOf := func(table string) string {
		return `{"captured_at":"2026-12-24T00:00:00Z","restatectl_version":"restatectl 1.7.12","asked":[` +
			`{"command":"restatectl sql --json SELECT * FROM ` + table + `","exit":0,"error":"` + warning + `"}]}`
	}
	withRowsOfN3 := func(count int) string {
		table := strings.TrimSuffix(rows, "]")
		for i := range count {
			table += fmt.Sprintf(`,{"plain_node_id":"N3","gen_node_id":"N3:1","key":"k%d","value":"1"}`, i)
		}
		return table + "]"
	}
	for name, test := range map[string]struct {
		files map[string]string
		want  []cluster.NodeID
	}{
		"all rows arrived":                {map[string]string{"sql-config.json": rows}, []cluster.NodeID{1, 2}},
		"the file is cut off":             {map[string]string{"sql-config.json": rows[:len(rows)-9]}, nil},
		"the record has a warning":        {map[string]string{"sql-config.json": rows, "capture.json": recordOf("config")}, []cluster.NodeID{1}},
		"the warning is on another table": {map[string]string{"sql-config.json": rows, "capture.json": recordOf("loglet_workers")}, []cluster.NodeID{1, 2}},
		"a warning was saved by hand":     {map[string]string{"sql-config.json": warning + "\n" + rows}, []cluster.NodeID{1}},
		"one batch was saved by hand":     {map[string]string{"sql-config.json": withRowsOfN3(128)}, []cluster.NodeID{1, 2}},
		"two batches were saved by hand":  {map[string]string{"sql-config.json": withRowsOfN3(256)}, []cluster.NodeID{1, 2}},
		"the last batch is short":         {map[string]string{"sql-config.json": withRowsOfN3(257)}, []cluster.NodeID{1, 2, 3}},
		"a record vouches for one batch": {
			map[string]string{"sql-config.json": withRowsOfN3(128), "capture.json": recordOf("config")}, []cluster.NodeID{1, 3},
		},
	} {
		t.Run(name, func(t *testing.T) {
			capture, err := testcapture.ReadFiles(test.files)
			if err != nil {
				t.Fatal(err)
			}
			if got := slices.Sorted(maps.Keys(capture.NodesWithAllSettings())); !slices.Equal(got, test.want) {
				t.Errorf("NodesWithAllSettings() = %v, want %v", got, test.want)
			}
		})
	}
}
