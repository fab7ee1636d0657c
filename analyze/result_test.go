package analyze

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

func TestSummary_CountsEachSeverity(t *testing.T) {
	var got Summary
	got.Add(parseFindings(t, "warning a@1", "note a@2", "note a@3", "-note a@4")) // "-" means suppressed
	if want := (Summary{Warning: 1, Note: 2, Suppressed: 1}); got != want {
		t.Errorf("the summary after Add is %+v, want %+v", got, want)
	}
}

func TestDecide_JudgesWorstFindingAndKeepsCriteria(t *testing.T) {
	result := parseFindings(t, "note a@1", "warning a@2", "note a@3")
	criteria := Criteria{FailOn: lint.Warning}
	result.Decide(criteria)
	if result.Outcome.State != outcome.Failed {
		t.Errorf("Outcome = %v, want failed", result.Outcome)
	}
	if result.Criteria != criteria {
		t.Errorf("Criteria = %+v, want %+v", result.Criteria, criteria)
	}
}

func TestWhyUndecided_JoinsDocumentsAndReason(t *testing.T) {
	for _, test := range []struct {
		name   string
		result RuleResult
		want   string
	}{
		{"only a reason", RuleResult{Reason: "why"}, "why"},
		{"missing documents too", RuleResult{Missing: []documents.Kind{"a", "b"}, Reason: "why"}, "missing: a, b; why"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.result.WhyUndecided(); got != test.want {
				t.Errorf("WhyUndecided() = %q, want %q", got, test.want)
			}
		})
	}
}

// reversed returns a copy of list in reverse order.
func reversed[T any](list []T) []T {
	list = slices.Clone(list)
	slices.Reverse(list)
	return list
}

func TestSortFailures_ByCaptureAndReason(t *testing.T) {
	want := []CaptureFailure{{Capture: "a", Reason: "y"}, {Capture: "a", Reason: "z"}, {Capture: "b", Reason: "x"}}
	if diff := cmp.Diff(want, SortFailures(reversed(want))); diff != "" {
		t.Errorf("SortFailures (-want +got):\n%s", diff)
	}
}

func TestSortConfigNotices_IgnoresDirectories(t *testing.T) {
	want := []ConfigNotice{
		// Each field outranks the one before it.
		{}, {Message: "a"}, {Kind: UnusedEntry}, {Entry: "a"}, {Line: 1}, {File: "z"},
		// Only the base name of a path counts, with either separator.
		NewConfigNotice(UnusedEntry, `z\a.toml`), NewConfigNotice(UnusedEntry, "a/b.toml"),
	}
	got := SortConfigNotices(reversed(want))
	if diff := cmp.Diff(want, got, cmp.AllowUnexported(ConfigNotice{})); diff != "" {
		t.Errorf("SortConfigNotices() mismatch (-want +got):\n%s", diff)
	}
}

func TestProfile_Selects(t *testing.T) {
	rule := &lint.Rule{ID: "node-dead", Requires: []documents.Kind{"a", "b"}}
	for _, test := range []struct {
		name    string
		profile Profile
		want    bool
	}{
		{"no restriction", Profile{}, true},
		{"one pattern matches", Profile{Rules: []string{"x", "node-*"}}, true},
		{"no pattern matches", Profile{Rules: []string{"log-*"}}, false},
		{"other rules skipped", Profile{Skip: []string{"log-*"}}, true},
		{"rule skipped", Profile{Skip: []string{"node-*"}}, false},
		{"all required documents", Profile{Documents: []documents.Kind{"a", "b"}}, true},
		{"one of two required documents", Profile{Documents: []documents.Kind{"a"}}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.profile.Selects(rule); got != test.want {
				t.Errorf("Selects(%s) = %t, want %t", rule.ID, got, test.want)
			}
		})
	}
}

func TestFindProfile_FindsOnlyBuiltinProfiles(t *testing.T) {
	for _, want := range Profiles() {
		if diff := cmp.Diff(&want, FindProfile(want.Name)); diff != "" {
			t.Errorf("FindProfile(%q) mismatch (-want +got):\n%s", want.Name, diff)
		}
	}
	if got := FindProfile("other"); got != nil {
		t.Errorf("FindProfile(other) = %+v, want nil", got)
	}
}

// Of four findings of one rule, one has no fix, and the others set the values a, b and a.
func TestGroupProblems_SeparatesSettingsByTheirFix(t *testing.T) {
	for _, test := range []struct {
		name         string
		subject      lint.Subject
		wantProblems int
	}{
		{"about a setting", lint.SettingSubject("roles"), 3},
		{"about the cluster", lint.Subject{}, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			findings := []lint.Finding{{Subject: test.subject}}
			for _, value := range []string{"a", "b", "a"} {
				fix := actions.EditConfiguration.Described("Set {}.", value)
				findings = append(findings, lint.Finding{Subject: test.subject, Actions: actions.List{fix}})
			}
			if got := len(GroupProblems(findings)); got != test.wantProblems {
				t.Errorf("GroupProblems() returns %d problems, want %d", got, test.wantProblems)
			}
		})
	}
}

// An error and a note of the rule a cause a warning and a note of the rule b, which is about
// outages.
func TestProblems_TreatLesserSeveritiesApart(t *testing.T) {
	g := grouper{rules: []*lint.Rule{{ID: "b", Urgency: lint.Urgency{Topic: lint.TopicOutage}}}}
	problems := g.problems(parseFindings(t, "error a@1", "note a@2", "warning b@1 < a@1", "note b@2 < a@2").Findings)
	if len(problems) != 1 {
		t.Fatalf("problems() returns %d problems, want 1: a note with effects joins its rule", len(problems))
	}
	if problems[0].Outage {
		t.Error("Outage = true, want false: a warning is not an outage")
	}
	if got := len(problems[0].Effects); got != 2 {
		t.Errorf("a warning and a note form %d groups, want 2", got)
	}
}

func TestTitleOf_NamesAllNodesOrPartitionsWithSameProblem(t *testing.T) {
	for _, test := range []struct {
		name     string
		subjects string   // one for each finding: "N1" is a node, "p1" a partition and "1" a log
		plurals  []string // the predicate of each finding for several subjects
		want     string
	}{
		{"nodes with one problem", "N1 N2", []string{"lag", "lag"}, "N1 and N2 lag"},
		{"nodes with different problems", "N1 N2", []string{"lag", "hang"}, "Title 0"},
		{"nodes without a plural", "N1 N2", []string{"", ""}, "Title 0"},
		{"some partitions with one problem", "p1 p2 p3", []string{"lag", "hang", "lag"}, "Partitions 1 and 3 lag"},
		{"partitions with different problems", "p1 p2", []string{"lag", "hang"}, "Title 0"},
		{"partitions without a plural", "p1 p2", []string{"", ""}, "Title 0"},
		{"logs with one problem", "1 2", []string{"lag", "lag"}, "Title 0"},
	} {
		t.Run(test.name, func(t *testing.T) {
			result := Result{grouper: grouper{origins: make(map[string]origin)}}
			var findings []*lint.Finding
			for i, subject := range parseSubjects(t, test.subjects) {
				f := &lint.Finding{Title: fmt.Sprint("Title ", i), Fingerprint: fmt.Sprint(i), Subject: subject}
				f.Affected = f.Elements()
				findings = append(findings, f)
				result.grouper.origins[f.Fingerprint] = origin{plural: test.plurals[i]}
			}
			if got := result.TitleOf(findings); got != test.want {
				t.Errorf("TitleOf(%s) = %q, want %q", test.subjects, got, test.want)
			}
		})
	}
}

func TestTitle_JoinsAtMostThreeSentences(t *testing.T) {
	for _, test := range []struct {
		name     string
		subjects string // one for each finding: "N1" is a node, and "p1" a partition
		plurals  string // the predicate of each finding for several subjects
		want     string
	}{
		{"three nodes", "N1 N2 N3", "a a b", "Title 0. Title 1. Title 2"},
		{"four nodes", "N1 N2 N3 N4", "a a b c", "Title 0. Also affected: N2, N3 and N4"},
		{"partitions with three problems", "p1 p2 p3 p4", "lag lag b c", "Partitions 1-2 lag. Title 2. Title 3"},
		{"partitions with four problems", "p1 p2 p3 p4", "a b c d", "Title 0. Also affected: partitions 2-4"},
	} {
		t.Run(test.name, func(t *testing.T) {
			g := grouper{origins: make(map[string]origin)}
			var findings []*lint.Finding
			for i, subject := range parseSubjects(t, test.subjects) {
				id := fmt.Sprint(i)
				findings = append(findings, &lint.Finding{Title: "Title " + id, Fingerprint: id, Subject: subject})
				g.origins[id] = origin{plural: strings.Fields(test.plurals)[i]}
			}
			if got := g.title(findings); got != test.want {
				t.Errorf("title(%s) = %q, want %q", test.subjects, got, test.want)
			}
		})
	}
}

func TestFormatSubjects_NamesMemberInsteadOfItsSegments(t *testing.T) {
	member := &lint.Finding{Subject: parseSubjects(t, "N4")[0], Affected: lint.NewSet(lint.SegmentUnit, lint.Range{})}
	if got := formatSubjects([]*lint.Finding{member}); got != "N4" {
		t.Errorf("formatSubjects() = %q, want N4", got)
	}
}

func TestResolvePositions_ReturnsSourceLines(t *testing.T) {
	startOfLine2 := text.FromBytes("input", []byte("a\nb")).Pos(2, "")
	lines, err := ResolvePositions([]*text.Position{&startOfLine2})
	if err != nil {
		t.Fatal(err)
	}
	if got := string(lines[startOfLine2].Text); got != "b" {
		t.Errorf("ResolvePositions() returns the line %q, want b", got)
	}
}
