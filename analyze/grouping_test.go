package analyze

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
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

func TestProblems_GroupsEffectsUnderCauses(t *testing.T) {
	rules := []*lint.Rule{
		{ID: "log-not-writable", Urgency: lint.Urgency{Topic: lint.TopicOutage}},
		{ID: "metadata-quorum", Urgency: lint.Urgency{Topic: lint.TopicOutage}},
		{ID: "nodeset-removed-node", Urgency: lint.Urgency{Topic: lint.TopicData, Priority: 40}},
	}
	for _, test := range []struct {
		name     string
		findings []string
		want     string
	}{
		{"nothing", nil, ""},
		{"findings without a cause", []string{"warning b@1", "error a@1", "note a@2"}, "error a@1; warning b@1; note a@2"},
		{"one cause is as severe as its worst effect",
			[]string{"error log-not-writable@0 < node-dead@3", "warning b@1", "warning node-dead@3"},
			"error node-dead@3 -> log-not-writable@0; warning b@1"},
		{"causes of one rule are one problem",
			[]string{"error x@0 < node-dead@3 node-dead@5", "warning node-dead@3", "warning node-dead@5"},
			"error node-dead@3 node-dead@5 -> x@0"},
		{"an effect belongs to each of its causes", []string{"error x@0 < a@1 b@1", "warning a@1", "warning b@1"},
			"error a@1 -> x@0; error b@1 -> x@0"},
		{"effects have effects", []string{"warning c@1 < b@1", "warning b@1 < a@1", "warning a@1"}, "warning a@1 -> c@1 b@1"},
		{"the effects of a suppressed cause stay", []string{"warning c@1 < a@1", "warning b@1 < a@1", "-error a@1"},
			"warning b@1; warning c@1"},
		{"a suppressed effect hides nothing behind it",
			[]string{"warning c@1 < b@1", "-warning b@1 < a@1", "warning a@1"}, "warning a@1 -> c@1"},
		{"a cause that is not in the report", []string{"warning c@1 < b@1"}, "warning c@1"},
		{"an outage comes first, then node failures",
			[]string{"error a@1", "error nodeset-removed-node@4", "warning z@1", "error metadata-quorum@c < z@1"},
			"error z@1 -> metadata-quorum@c; error nodeset-removed-node@4; error a@1"},
	} {
		var got []string
		for _, p := range (grouper{rules: rules}).problems(parseFindings(t, test.findings...).Findings) {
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
			got = append(got, strings.Join(words, " "))
		}
		if got := strings.Join(got, "; "); got != test.want {
			t.Errorf("%s:\ngot  %s\nwant %s", test.name, got, test.want)
		}
	}
}

func TestRaiseSeverities_RaisesOnlyMostSevereRangesOfCause(t *testing.T) {
	r := parseFindings(t, "warning cause@logs", "error effect@cluster < cause@logs")
	r.Findings[0].SetAffected(lint.NewSet(lint.LogUnit, lint.Range{Severity: lint.Warning}, lint.Range{First: 1, Last: 1, Severity: lint.Note}))
	r.raiseSeverities()
	want := []lint.Range{{Severity: lint.Error}, {First: 1, Last: 1, Severity: lint.Note}}
	if cause := r.Findings[0]; cause.Severity != lint.Error || !slices.Equal(cause.Affected.Ranges, want) {
		t.Errorf("%s is of severity %v, and affects %q", cause.Fingerprint, cause.Severity, cause.Affected.Lines())
	}
}
