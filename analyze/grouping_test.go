package analyze

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
)

// resultWith returns a result with the findings. It sets the rule of each finding to the part of
// its fingerprint before any "@".
func resultWith(findings []lint.Finding) *Result {
	for i := range findings {
		findings[i].Rule, _, _ = strings.Cut(findings[i].Fingerprint, "@")
	}
	return &Result{Findings: findings}
}

// describeProblem returns the severity of p and the fingerprints of its findings, as in "error:
// dead@N3 with the effects lag, stall".
func describeProblem(p *Problem) string {
	fingerprints := lists.Map(p.Findings(), func(f *lint.Finding) string { return f.Fingerprint })
	causes, effects := fingerprints[:len(p.Causes)], fingerprints[len(p.Causes):]
	description := p.Severity.String() + ": " + strings.Join(causes, ", ")
	if len(effects) > 0 {
		description += " with the effects " + strings.Join(effects, ", ")
	}
	return description
}

// A problem consists of the root causes that one rule reports, and all their effects. A fingerprint
// is the name of the rule, followed by "@" and a node where the node matters.
func TestProblems_GroupsEffectsUnderCauses(t *testing.T) {
	rules := []*lint.Rule{{ID: "log-not-writable", Urgency: lint.Urgency{Topic: lint.TopicOutage}}}
	suppressed := &lint.Suppression{}
	for _, test := range []struct {
		name     string
		findings []lint.Finding
		want     []string // one for each problem
	}{
		{name: "no findings"},
		{
			name: "unrelated findings stay apart, and so does a note without effects",
			findings: []lint.Finding{
				{Severity: lint.Warning, Fingerprint: "lag"},
				{Severity: lint.Error, Fingerprint: "dead@N1"},
				{Severity: lint.Note, Fingerprint: "dead@N2"},
			},
			want: []string{"error: dead@N1", "warning: lag", "note: dead@N2"},
		},
		{
			name: "a problem is as severe as its worst effect",
			findings: []lint.Finding{
				{Severity: lint.Error, Fingerprint: "log-not-writable", CausedBy: []string{"dead@N3"}},
				{Severity: lint.Warning, Fingerprint: "backlog"},
				{Severity: lint.Warning, Fingerprint: "dead@N3"},
			},
			want: []string{"error: dead@N3 with the effects log-not-writable", "warning: backlog"},
		},
		{
			name: "causes of one rule are one problem",
			findings: []lint.Finding{
				{Severity: lint.Error, Fingerprint: "stall", CausedBy: []string{"dead@N3", "dead@N5"}},
				{Severity: lint.Warning, Fingerprint: "dead@N3"},
				{Severity: lint.Warning, Fingerprint: "dead@N5"},
			},
			want: []string{"error: dead@N3, dead@N5 with the effects stall"},
		},
		{
			name: "an effect belongs to each of its causes",
			findings: []lint.Finding{
				{Severity: lint.Error, Fingerprint: "stall", CausedBy: []string{"dead", "lag"}},
				{Severity: lint.Warning, Fingerprint: "dead"},
				{Severity: lint.Warning, Fingerprint: "lag"},
			},
			want: []string{"error: dead with the effects stall", "error: lag with the effects stall"},
		},
		{
			name: "an indirect effect belongs to the root cause",
			findings: []lint.Finding{
				{Severity: lint.Warning, Fingerprint: "stall", CausedBy: []string{"lag"}},
				{Severity: lint.Warning, Fingerprint: "lag", CausedBy: []string{"dead"}},
				{Severity: lint.Warning, Fingerprint: "dead"},
			},
			want: []string{"warning: dead with the effects stall, lag"},
		},
		{
			name: "the effects of a suppressed cause become problems",
			findings: []lint.Finding{
				{Severity: lint.Warning, Fingerprint: "stall", CausedBy: []string{"dead"}},
				{Severity: lint.Warning, Fingerprint: "lag", CausedBy: []string{"dead"}},
				{Severity: lint.Error, Fingerprint: "dead", Suppressed: suppressed},
			},
			want: []string{"warning: lag", "warning: stall"},
		},
		{
			name: "a suppressed effect does not hide its own effects",
			findings: []lint.Finding{
				{Severity: lint.Warning, Fingerprint: "stall", CausedBy: []string{"lag"}},
				{Severity: lint.Warning, Fingerprint: "lag", CausedBy: []string{"dead"}, Suppressed: suppressed},
				{Severity: lint.Warning, Fingerprint: "dead"},
			},
			want: []string{"warning: dead with the effects stall"},
		},
		{
			name: "an effect whose cause is not in the report becomes a problem",
			findings: []lint.Finding{
				{Severity: lint.Warning, Fingerprint: "stall", CausedBy: []string{"lag"}},
			},
			want: []string{"warning: stall"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			problems := grouper{rules: rules}.problems(resultWith(test.findings).Findings)
			if got := lists.Map(problems, describeProblem); !slices.Equal(got, test.want) {
				t.Errorf("problems() = %q, want %q", got, test.want)
			}
		})
	}
}

func TestProblems_OrdersOutageFirstAndThenByPriority(t *testing.T) {
	rules := []*lint.Rule{
		{ID: "outage", Urgency: lint.Urgency{Topic: lint.TopicOutage}},
		{ID: "high-priority", Urgency: lint.Urgency{Topic: lint.TopicData, Priority: 40}},
	}
	result := resultWith([]lint.Finding{
		{Severity: lint.Error, Fingerprint: "default-priority"},
		{Severity: lint.Error, Fingerprint: "high-priority"},
		{Severity: lint.Warning, Fingerprint: "root-cause"},
		{Severity: lint.Error, Fingerprint: "outage", CausedBy: []string{"root-cause"}},
	})
	got := lists.Map(grouper{rules: rules}.problems(result.Findings), describeProblem)
	want := []string{"error: root-cause with the effects outage", "error: high-priority", "error: default-priority"}
	if !slices.Equal(got, want) {
		t.Errorf("problems() = %q, want %q", got, want)
	}
}

// The cause of an error is a warning for log 0 and a note for log 1. Only log 0 becomes an error.
func TestRaiseSeverities_RaisesOnlyMostSevereRangesOfCause(t *testing.T) {
	r := resultWith([]lint.Finding{
		{Severity: lint.Warning, Fingerprint: "cause@logs"},
		{Severity: lint.Error, Fingerprint: "effect@cluster", CausedBy: []string{"cause@logs"}},
	})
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
