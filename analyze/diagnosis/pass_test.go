package diagnosis_test

import (
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var twoNodesDown = testpath.Captures("exports/faults-1.8.1/9-n3-n5-dead")

func TestChecks_ReportFaultWithoutRequiredDocument(t *testing.T) {
	report := func(pass *diagnosis.Pass, _ *health.Condition) { pass.Report(lint.Finding{Title: "Down"}) }
	rule := &lint.Rule{
		ID:        "down",
		Severity:  lint.Error,
		Requires:  []documents.Kind{documents.ServerConfigs},
		WithModel: diagnosis.Checks{OnFault: diagnosis.Faults{health.NodesDown: report}},
	}
	r := diagnosis.Check(testcapture.FindAll(t, twoNodesDown)[0], []*lint.Rule{rule}, analyze.Options{})
	if len(r.Findings) != 1 {
		t.Fatalf("Check() reports %q, want one finding", titlesOf(r.Findings))
	}
	if got, want := r.FaultOf(&r.Findings[0]).Nodes, []cluster.NodeID{3, 5}; !slices.Equal(got, want) {
		t.Errorf("FaultOf(the finding) has the nodes %v, want %v", got, want)
	}
}
