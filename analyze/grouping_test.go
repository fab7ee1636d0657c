package analyze

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
)

// parseFindings builds a result from lines such as "error node-dead@N3 < first@N1": a severity, a
// fingerprint and, after "<", the causes. A leading "-" marks a suppressed finding.
func parseFindings(t *testing.T, lines ...string) *Result {
	t.Helper()
	r := &Result{}
	for _, line := range lines {
		line, suppressed := strings.CutPrefix(line, "-")
		line, by, _ := strings.Cut(line, " < ")
		severity, fingerprint, _ := strings.Cut(line, " ")
		rule, _, _ := strings.Cut(fingerprint, "@")
		f := lint.Finding{Rule: rule, Fingerprint: fingerprint, CausedBy: strings.Fields(by)}
		if err := f.Severity.UnmarshalText([]byte(severity)); err != nil {
			t.Fatal(err)
		}
		if suppressed {
			f.Suppressed = &lint.Suppression{}
		}
		r.Findings = append(r.Findings, f)
	}
	return r
}

// formatProblem returns the severity of p, its causes and, after "->", its effects.
func formatProblem(p *Problem) string {
	words := []string{p.Severity.String()}
	for _, f := range p.Causes {
		words = append(words, f.Fingerprint)
	}
	for i, f := range p.Findings()[len(p.Causes):] {
		if i == 0 {
			words = append(words, "->")
		}
		words = append(words, f.Fingerprint)
	}
	return strings.Join(words, " ")
}

func TestProblems_GroupsEffectsUnderCauses(t *testing.T) {
	rules := []*lint.Rule{
		{ID: "log-not-writable", Urgency: lint.Urgency{Topic: lint.TopicOutage}},
		{ID: "metadata-quorum", Urgency: lint.Urgency{Topic: lint.TopicOutage}},
		{ID: "nodeset-removed-node", Urgency: lint.Urgency{Topic: lint.TopicData, Priority: 40}},
	}
	for _, test := range []struct {
		name     string
		findings []string // "x < y" means that y causes x, and "-" marks a suppressed finding
		want     string   // "severity causes -> effects" for each problem
	}{
		{"nothing", nil, ""},
		{"findings without a cause", []string{"warning b@1", "error a@1", "note a@2"},
			"error a@1; warning b@1; note a@2"},
		{"one cause is as severe as its worst effect",
			[]string{"error log-not-writable@0 < node-dead@3", "warning b@1", "warning node-dead@3"},
			"error node-dead@3 -> log-not-writable@0; warning b@1"},
		{"causes of one rule are one problem",
			[]string{"error x@0 < node-dead@3 node-dead@5", "warning node-dead@3", "warning node-dead@5"},
			"error node-dead@3 node-dead@5 -> x@0"},
		{"an effect belongs to each of its causes", []string{"error x@0 < a@1 b@1", "warning a@1", "warning b@1"},
			"error a@1 -> x@0; error b@1 -> x@0"},
		{"effects have effects", []string{"warning c@1 < b@1", "warning b@1 < a@1", "warning a@1"},
			"warning a@1 -> c@1 b@1"},
		{"the effects of a suppressed cause stay", []string{"warning c@1 < a@1", "warning b@1 < a@1", "-error a@1"},
			"warning b@1; warning c@1"},
		{"a suppressed effect hides nothing behind it",
			[]string{"warning c@1 < b@1", "-warning b@1 < a@1", "warning a@1"}, "warning a@1 -> c@1"},
		{"a cause that is not in the report", []string{"warning c@1 < b@1"}, "warning c@1"},
		{"an outage comes first, then node failures",
			[]string{"error a@1", "error nodeset-removed-node@4", "warning z@1", "error metadata-quorum@c < z@1"},
			"error z@1 -> metadata-quorum@c; error nodeset-removed-node@4; error a@1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			problems := grouper{rules: rules}.problems(parseFindings(t, test.findings...).Findings)
			if got := strings.Join(lists.Map(problems, formatProblem), "; "); got != test.want {
				t.Errorf("problems(%q) = %q, want %q", test.findings, got, test.want)
			}
		})
	}
}

func TestRaiseSeverities_RaisesOnlyMostSevereRangesOfCause(t *testing.T) {
	r := parseFindings(t, "warning cause@logs", "error effect@cluster < cause@logs")
	r.Findings[0].SetAffected(lint.NewSet(lint.LogUnit,
		lint.Range{Severity: lint.Warning}, lint.Range{First: 1, Last: 1, Severity: lint.Note}))
	r.raiseSeverities()
	cause := r.Findings[0]
	if cause.Severity != lint.Error {
		t.Errorf("the cause has the severity %v, want error", cause.Severity)
	}
	want := []lint.Range{{Severity: lint.Error}, {First: 1, Last: 1, Severity: lint.Note}}
	if diff := cmp.Diff(want, cause.Affected.Ranges); diff != "" {
		t.Errorf("the ranges of the cause mismatch (-want +got):\n%s", diff)
	}
}
