package lint_test

import (
	"slices"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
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

func TestCheck_ReportsFaultWithoutRequiredDocument(t *testing.T) {
	s := testcapture.FindAll(t, "../../internal/testing/testdata/exports/faults-1.8.1/9-n3-n5-dead")[0]
	rule := &lint.Rule{
		Requires: []documents.Kind{documents.ServerConfigs},
		OnFault: map[health.Kind]func(*lint.Pass, *health.Condition){
			health.NodesDown: func(pass *lint.Pass, _ *health.Condition) { pass.Report(lint.Finding{Title: "Down"}) },
		},
	}
	findings := rule.Check(s, health.Assess(s), lint.Request{}).Findings
	if len(findings) != 1 || !slices.Equal(findings[0].Fault.Nodes, []cluster.NodeID{3, 5}) {
		t.Errorf("got %+v", findings)
	}
}
