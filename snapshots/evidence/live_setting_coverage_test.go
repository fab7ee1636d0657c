package evidence_test

import (
	"maps"
	"slices"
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
	for name, test := range map[string]struct {
		files map[string]string
		want  []cluster.NodeID
	}{
		"all rows arrived":                {map[string]string{"sql-config.json": rows}, []cluster.NodeID{1, 2}},
		"the file is cut off":             {map[string]string{"sql-config.json": rows[:len(rows)-9]}, nil},
		"the record has a warning":        {map[string]string{"sql-config.json": rows, "capture.json": recordOf("config")}, []cluster.NodeID{1}},
		"the warning is on another table": {map[string]string{"sql-config.json": rows, "capture.json": recordOf("loglet_workers")}, []cluster.NodeID{1, 2}},
		"a warning was saved by hand":     {map[string]string{"sql-config.json": warning + "\n" + rows}, []cluster.NodeID{1}},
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
