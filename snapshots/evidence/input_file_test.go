package evidence_test

import (
	"strings"
	"testing"
)

// The gap reason never quotes the content of a non-JSON file, which may contain secrets.
func TestReader_ReportsNonJSONWithoutQuotingIt(t *testing.T) {
	for _, test := range []struct{ name, text, want string }{
		{"nodes_config.json", "Error: could not connect to http://127.0.0.1:5122\ncaused by: x\n", "not JSON"},
		{"pp_epoch_0.json", "\n  command not found  \n", "not JSON"},
		{"sql-nodes.json", "error: no such table\n", "not JSON"},
		{"sql-nodes.json", "hello\n", "not JSON"},
		{"schema_registry.json", "x-team\n", "not JSON"},
		{"bifrost_config.json", strings.Repeat("ä ", 200), "not JSON"},
		{"nodes_config.json", `"name": "n1"`, "not JSON"},
		{"nodes_config.json", "Bearer abc", "not JSON"},
		{"nodes_config.json", "Error: 401 for key AKIAIOSFODNN7EXAMPLE", "not JSON"},
		{"nodes_config.json", "Error: http://me:hunter2@n1:5122", "not JSON"},
		{"nodes_config.json", "Error: https://s3/x?X-Amz=1", "not JSON"},
		{"nodes_config.json", "Error: \x1b[31mred", "not JSON"},
		{"nodes_config.json", "Error: \u202egnol", "not JSON"},
		{"nodes_config.json", "\xff\xfe{\x00", "encoded as UTF-16, as PowerShell writes by default: save the file as UTF-8"},
	} {
		s, _ := readFiles(map[string]string{
			test.name:              test.text,
			"partition_table.json": `{"version":1,"num_partitions":0,"partitions":[]}`,
		})
		found := false
		for _, gap := range s.Gaps {
			if string(gap.Source) == test.name {
				if found = true; gap.Reason != test.want {
					t.Errorf("the gap for %q has the reason %q, want %q", test.text, gap.Reason, test.want)
				}
			}
		}
		if !found {
			t.Errorf("%q caused no gap, want the reason %q", test.text, test.want)
		}
	}
}
