package diagnosis_test

import (
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/sim"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A rule that requires no document has still seen nothing of a cluster that did not respond.
func TestCheck_OutcomeIsIncompleteIfNoNodeResponded(t *testing.T) {
	rule := &lint.Rule{ID: "needs-nothing", Severity: lint.Note, Run: func(*lint.Pass) {}}
	for _, observations := range []evidence.Observations{nil, {{Reason: evidence.ConnectionRefused}}} {
		s := evidence.FromMetadata(&snapshots.Snapshot{Origin: snapshots.Origin{NoNodeResponded: observations != nil}})
		s.Observations = observations
		if got := invariant.Check(t, s, []*lint.Rule{rule}, analyze.Options{}).RuleResults[0]; got.Incomplete != (observations != nil) {
			t.Errorf("with %v: %+v", observations, got)
		}
	}
}

func TestVerdict_CrashOrUnreadableInputIsNoAllClear(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
	crashing := &lint.Rule{ID: "r", Severity: lint.Note, Run: func(*lint.Pass) { panic("broken") }}
	results := map[string]*diagnosis.Result{
		"":      diagnosis.Check(s, invariant.IdleRules(), analyze.Options{}),
		"crash": diagnosis.Check(s, []*lint.Rule{crashing}, analyze.Options{}),
	}
	s.Gaps = append(s.Gaps, documents.Gap{Source: "a.json", Reason: "not understood", Cause: documents.Undecodable})
	results["unreadable"] = diagnosis.Check(s, invariant.IdleRules(), analyze.Options{})
	for name, r := range results {
		if (r.Verdict.Label == "CHECK INCOMPLETE") != (name != "") || (r.Verdict.Severity > 0) != (name != "") {
			t.Errorf("%q: %+v", name, r.Verdict)
		}
	}
}

func TestResolveNodeSelectors_RejectsZoneIfNoNodeHasOne(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
	ids, err := diagnosis.ResolveNodeSelectors(s, []string{"zone:eu.a"})
	if err == nil || !strings.Contains(err.Error(), "no node has a zone") {
		t.Errorf("got %v, %v", ids, err)
	}
}

func TestCheck_OutcomeIsIncompleteIfDocumentIsMissing(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
	for _, isCaptured := range []bool{true, false} {
		rule := &lint.Rule{ID: "finds-anyway", Severity: lint.Note, Run: func(pass *lint.Pass) {
			pass.Require(isCaptured, documents.PartitionTable)
			pass.Report(lint.Finding{Title: "Found"})
		}}
		if got := diagnosis.Check(s, []*lint.Rule{rule}, analyze.Options{}).RuleResults[0]; got.State != analyze.Found || got.Incomplete == isCaptured {
			t.Errorf("captured: %t, outcome: %+v", isCaptured, got)
		}
	}
}

func TestVerdict_LabelWithoutLivenessDataClaimsNoAvailability(t *testing.T) {
	for _, test := range []struct {
		basis health.Basis
		data  health.Data
		want  string
	}{
		{health.MetadataOnly, health.Lost, "DATA LOST"},
		{health.MetadataOnly, health.AtRisk, "DATA AT RISK, 1 ERROR"},
		{health.Observed, health.Lost, "AVAILABLE, DATA LOST"},
	} {
		rule := &lint.Rule{ID: "custom", Severity: lint.Error, Run: func(pass *lint.Pass) { pass.Report(lint.Finding{Title: "Found"}) }}
		s := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
		checker := diagnosis.NewChecker(s, []*lint.Rule{rule}, analyze.Options{})
		checker.Health.Basis, checker.Health.Data = test.basis, test.data
		if r := checker.Check(cluster.Release{}); r.Verdict.Label != test.want {
			t.Errorf("%v, %v: got %q, want %q", test.basis, test.data, r.Verdict.Label, test.want)
		}
	}
}

func TestCheck_CustomErrorWithoutActionsHasNoSteps(t *testing.T) {
	rule := &lint.Rule{ID: "custom-policy", Severity: lint.Error, Run: func(pass *lint.Pass) { pass.Report(lint.Finding{Title: "Found"}) }}
	s := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
	if r := diagnosis.Check(s, []*lint.Rule{rule}, analyze.Options{}); len(r.Findings) != 1 || len(r.Steps) > 0 {
		t.Errorf("%d findings, and the steps %v", len(r.Findings), r.Steps)
	}
}

// The rule that crashed might have forbidden the restart.
func TestMayStop_IsUnknownUnlessAllRulesRan(t *testing.T) {
	capture := testcapture.ReadFile(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
	crashing := &lint.Rule{ID: "r", Severity: lint.Note, Run: func(*lint.Pass) { panic("broken") }}
	for _, test := range []struct {
		name     string
		selected []*lint.Rule
		want     health.Answer
	}{
		{"all rules ran", invariant.IdleRules(), health.Yes},
		{"a rule crashed", []*lint.Rule{crashing}, health.Undecided},
		{"no rule ran", nil, health.Undecided},
	} {
		result := diagnosis.Check(capture, test.selected, analyze.Options{})
		if got := result.MayStop(new(sim.Budget), 1).Answer; got != test.want {
			t.Errorf("%s: got %s, want %s", test.name, got, test.want)
		}
	}
}
