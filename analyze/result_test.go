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
	got.Add(parseFindings(t, "warning a@1", "note a@2", "note a@3", "-note a@4"))
	if want := (Summary{Warning: 1, Note: 2, Suppressed: 1}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestDecide_JudgesWorstFindingAndKeepsCriteria(t *testing.T) {
	result := parseFindings(t, "note a@1", "warning a@2", "note a@3")
	criteria := Criteria{FailOn: lint.Warning}
	result.Decide(criteria)
	if result.Outcome.State != outcome.Failed || result.Criteria != criteria {
		t.Errorf("got %v under %+v", result.Outcome, result.Criteria)
	}
}

func TestWhyUndecided_JoinsDocumentsAndReason(t *testing.T) {
	for want, missing := range map[string][]documents.Kind{"why": nil, "missing: a, b; why": {"a", "b"}} {
		if got := (RuleResult{Missing: missing, Reason: "why"}).WhyUndecided(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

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
		{}, {Message: "a"}, {Kind: UnusedEntry}, {Entry: "a"}, {Line: 1}, {File: "z"},
		NewConfigNotice(UnusedEntry, `z\a.toml`), NewConfigNotice(UnusedEntry, "a/b.toml"),
	}
	if got := SortConfigNotices(reversed(want)); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestProfile_Selects(t *testing.T) {
	rule := &lint.Rule{ID: "node-dead", Requires: []documents.Kind{"a", "b"}}
	for want, profiles := range map[bool][]Profile{
		true:  {{}, {Rules: []string{"x", "node-*"}}, {Skip: []string{"log-*"}}, {Documents: rule.Requires}},
		false: {{Rules: []string{"log-*"}}, {Skip: []string{"node-*"}}, {Documents: rule.Requires[:1]}},
	} {
		for _, profile := range profiles {
			if got := profile.Selects(rule); got != want {
				t.Errorf("%+v: got %t, want %t", profile, got, want)
			}
		}
	}
}

func TestFindProfile_FindsOnlyBuiltinProfiles(t *testing.T) {
	for _, want := range Profiles() {
		if got := FindProfile(want.Name); got == nil || got.Name != want.Name {
			t.Errorf("%s: got %+v", want.Name, got)
		}
	}
	if got := FindProfile("other"); got != nil {
		t.Errorf("got %+v", got)
	}
}

func TestGroupProblems_SeparatesSettingsByTheirFix(t *testing.T) {
	for subject, want := range map[lint.Subject]int{lint.SettingSubject("roles"): 3, {}: 1} {
		findings := []lint.Finding{{Subject: subject}}
		for _, value := range []string{"a", "b", "a"} {
			fix := actions.EditConfiguration.Described("Set {}.", value)
			findings = append(findings, lint.Finding{Subject: subject, Actions: actions.List{fix}})
		}
		if got := len(GroupProblems(findings)); got != want {
			t.Errorf("%s: got %d problems, want %d", subject.Key(), got, want)
		}
	}
}

func TestProblems_TreatLesserSeveritiesApart(t *testing.T) {
	g := grouper{rules: []*lint.Rule{{ID: "b", Urgency: lint.Urgency{Topic: lint.TopicOutage}}}}
	problems := g.problems(parseFindings(t, "error a@1", "note a@2", "warning b@1 < a@1", "note b@2 < a@2").Findings)
	if len(problems) != 1 {
		t.Fatalf("a note with effects must join its rule, but there are %d problems", len(problems))
	}
	if problems[0].Outage {
		t.Error("a warning is an outage")
	}
	if got := len(problems[0].Effects); got != 2 {
		t.Errorf("a warning and a note form %d groups, want 2", got)
	}
}

func TestTitleOf_NamesAllNodesOrPartitionsWithSameProblem(t *testing.T) {
	for _, test := range []struct{ subjects, plurals, want string }{
		{"N1 N2", "lag,lag", "N1 and N2 lag"},
		{"N1 N2", "lag,hang", "Title 0"},
		{"N1 N2", ",", "Title 0"},
		{"p1 p2 p3", "lag,hang,lag", "Partitions 1 and 3 lag"},
		{"p1 p2", "lag,hang", "Title 0"},
		{"p1 p2", ",", "Title 0"},
		{"1 2", "lag,lag", "Title 0"},
	} {
		result := Result{grouper: grouper{origins: make(map[string]origin)}}
		var findings []*lint.Finding
		for i, subject := range parseSubjects(t, test.subjects) {
			f := &lint.Finding{Title: fmt.Sprint("Title ", i), Fingerprint: fmt.Sprint(i), Subject: subject}
			f.Affected = f.Elements()
			findings = append(findings, f)
			result.grouper.origins[f.Fingerprint] = origin{plural: strings.Split(test.plurals, ",")[i]}
		}
		if got := result.TitleOf(findings); got != test.want {
			t.Errorf("%+v: got %q, want %q", test, got, test.want)
		}
	}
}

func TestTitle_JoinsAtMostThreeSentences(t *testing.T) {
	for _, test := range []struct{ subjects, plurals, want string }{
		{"N1 N2 N3", "a a b", "0. 1. 2"},
		{"N1 N2 N3 N4", "a a b c", "0. Also affected: N2, N3 and N4"},
		{"p1 p2 p3 p4", "lag lag b c", "Partitions 1-2 lag. 2. 3"},
		{"p1 p2 p3 p4", "a b c d", "0. Also affected: partitions 2-4"},
	} {
		g := grouper{origins: make(map[string]origin)}
		var findings []*lint.Finding
		for i, subject := range parseSubjects(t, test.subjects) {
			id := fmt.Sprint(i)
			findings = append(findings, &lint.Finding{Title: id, Fingerprint: id, Subject: subject})
			g.origins[id] = origin{plural: strings.Fields(test.plurals)[i]}
		}
		if got := g.title(findings); got != test.want {
			t.Errorf("%+v: got %q, want %q", test, got, test.want)
		}
	}
}

func TestFormatSubjects_NamesMemberInsteadOfItsSegments(t *testing.T) {
	member := &lint.Finding{Subject: parseSubjects(t, "N4")[0], Affected: lint.NewSet(lint.SegmentUnit, lint.Range{})}
	if got := formatSubjects([]*lint.Finding{member}); got != "N4" {
		t.Errorf("got %q, want %q", got, "N4")
	}
}

func TestResolvePositions_ReturnsSourceLines(t *testing.T) {
	pos := text.FromBytes("input", []byte("a\nb")).Pos(2, "")
	if lines, err := ResolvePositions([]*text.Position{&pos}); err != nil || string(lines[pos].Text) != "b" {
		t.Errorf("got %v: %v", lines, err)
	}
}
