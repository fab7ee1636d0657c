package lint_test

import (
	"slices"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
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
		if missing, canRun := lint.CheckRequirements(s, test.required...); canRun != test.canRun || len(missing) != len(test.required) {
			t.Errorf("%v: missing %v, can run %t", test.required, missing, canRun)
		}
	}
}

// A rule that declares a fault must not lose it by reporting nothing.
func TestCheck_ReportsEachUnwritableLogThatRuleOmits(t *testing.T) {
	s := testcapture.FindAll(t, "../../internal/testing/testdata/exports/faults-1.8.1/9-n3-n5-dead")[0]
	diagnosis := health.Assess(s)
	diagnosis.Conditions = []health.Condition{{Kind: health.LogsUnwritable, Logs: []cluster.LogID{1, 3}, Text: message.New("Stopped.")}}
	rule := &lint.Rule{ID: "silent", Reports: map[health.Kind]lint.Severity{health.LogsUnwritable: lint.Error}, Run: func(*lint.Pass) {}}
	var logs []cluster.LogID
	for _, f := range rule.Check(s, diagnosis, lint.Request{}).Findings {
		logs = append(logs, *f.Subject.Log)
	}
	if !slices.Equal(logs, []cluster.LogID{1, 3}) {
		t.Errorf("got the logs %v", logs)
	}
}
