package lint_test

import (
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/documents"
)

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
		required []documents.Kind
		canRun   bool
	}{
		{[]documents.Kind{documents.BifrostConfig, documents.LiveConfig}, true},
		{[]documents.Kind{documents.NodesConfig, documents.BifrostConfig}, false},
		{[]documents.Kind{documents.PartitionTable}, false},
		{[]documents.Kind{documents.SnapshotRepository}, false},
	} {
		if missing, canRun := lint.CheckRequirements(s.Snapshot, test.required...); canRun != test.canRun || len(missing) != len(test.required) {
			t.Errorf("%v: missing %v, can run %t", test.required, missing, canRun)
		}
	}
}
