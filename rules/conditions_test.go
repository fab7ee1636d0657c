package rules_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots/documents"
)

func TestRules_ReportEveryKindOfFaultOnce(t *testing.T) {
	schema, err := os.ReadFile("../analyze/format/schema.json")
	if err != nil {
		t.Fatal(err)
	}
	faults := 0
	for _, name := range gjson.GetBytes(schema, "$defs.condition_kind.enum").Array() {
		kind, want := health.Kind(name.String()), 0
		if kind.IsFault() {
			faults, want = faults+1, 1
		}
		if owners := slices.DeleteFunc(rules.All(), func(r *lint.Rule) bool { return r.Reports[kind] == 0 }); len(owners) != want {
			t.Errorf("%d rules report %s, want %d", len(owners), kind, want)
		}
	}
	if faults == 0 {
		t.Error("the schema lists no fault")
	}
}

// A rule alone can degrade the cluster. Skipping or suppressing it removes the finding, and leaves
// the state.
func TestCheck_RuleContributesCondition(t *testing.T) {
	s := testcapture.ReadFile(t, "../internal/testing/testdata/health/captures/faults-1.8.1-0-healthy.txtar")
	rule := &lint.Rule{
		ID: "example", Severity: lint.Warning, Degrades: true, Requires: []documents.Kind{documents.NodesConfig},
		Run: func(pass *lint.Pass) {
			pass.Report(lint.Finding{Subject: lint.Subject{Node: &pass.Snapshot.Nodes.Get(2).ID}, Phrase: "is on fire"})
		},
	}
	if healthy := invariant.Check(t, s, nil, analyze.Options{}).Health; healthy.FaultTolerance != health.ToleratesAnyNode {
		t.Fatalf("the capture is not healthy: %s", healthy.Headline)
	}
	selected := invariant.Check(t, s, []*lint.Rule{rule}, analyze.Options{})
	skipped := invariant.Check(t, s, nil, analyze.Options{Skipped: []*lint.Rule{rule}})
	suppressed := invariant.Check(t, s, []*lint.Rule{rule}, analyze.Options{})
	suppressed.Suppress(func(*lint.Finding) *lint.Suppression { return &lint.Suppression{Reason: "known"} })
	for name, r := range map[string]*analyze.Result{"selected": selected, "skipped": skipped, "suppressed": suppressed} {
		if r.Health.Service != health.Degraded || r.Health.FaultTolerance != health.ToleranceUnknown ||
			strings.Count(r.Verdict.Text, "N2 is on fire") != 1 {
			t.Errorf("%s: %s, fault tolerance %s", name, r.Verdict.Text, r.Health.FaultTolerance)
		}
	}
	if len(selected.Findings) != 1 || selected.Findings[0].Condition != health.Reported || len(skipped.Findings) != 0 {
		t.Errorf("the findings are %+v, and %+v if the rule is skipped", selected.Findings, skipped.Findings)
	}
}
