package lint_test

import (
	"slices"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/documents"
)

// Every partial or absent document is returned as missing. A rule can still run on partial logs and
// settings. It cannot run without a document, or on a partial nodes configuration, in which
// registered nodes would appear unknown.
func TestCheckRequirements_RunsOnPartialLogsButNotPartialNodes(t *testing.T) {
	s := testcapture.ReadArchive(t, "partial", txtar.Parse([]byte(`-- nodes_config.json --
{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[]}
-- bifrost_config.json --
{"version":1,"logs":[]}
-- sql-config.json --
[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"cluster-name","value":"c"}]
`)))
	for _, d := range s.Documents {
		d.Complete = false
	}
	for _, test := range []struct {
		name     string
		required []documents.Kind
		canRun   bool
	}{
		{"partial logs and settings", []documents.Kind{documents.BifrostConfig, documents.LiveConfig}, true},
		{"partial nodes and logs", []documents.Kind{documents.NodesConfig, documents.BifrostConfig}, false},
		{"absent partition table", []documents.Kind{documents.PartitionTable}, false},
		{"absent repository", []documents.Kind{documents.SnapshotRepository}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			missing, canRun := new(lint.Rule).CheckRequirements(s.Snapshot, test.required...)
			if !slices.Equal(missing, test.required) {
				t.Errorf("CheckRequirements(%v) returns %v as missing, want all of them", test.required, missing)
			}
			if canRun != test.canRun {
				t.Errorf("CheckRequirements(%v) returns canRun = %t, want %t", test.required, canRun, test.canRun)
			}
		})
	}
}
