package report

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

func printedProblems(list ProblemList, findings ...lint.Finding) string {
	return printed(page.Options{}, func(p *page.Page) {
		list.Page = p
		list.AddProblems(analyze.GroupProblems(findings), nil)
	})
}

// memberFinding returns an error about N4, in segments of log 0 with the given severities.
func memberFinding(severities ...lint.Severity) lint.Finding {
	f := lint.Finding{Severity: lint.Error, Subject: lint.Subject{Node: new(cluster.NodeID(4))}}
	f.Affected.Unit = lint.SegmentUnit
	for i, severity := range severities {
		element := lint.Range{First: uint32(i), Last: uint32(i), Severity: severity}
		f.Affected.Append(element)
		subject := f.Subject.WithElement(lint.SegmentUnit, element)
		f.Evidence = append(f.Evidence, lint.Evidence{Subject: subject, Nodeset: lint.Nodeset{{Node: 4}}})
	}
	return f
}

func TestAddProblems_ShowsOnlyUsefulDetails(t *testing.T) {
	setting := lint.SettingSubject("roles")
	line1, line2 := text.Position{File: "f", Line: 1}, text.Position{File: "f", Line: 2, Column: 3}
	steps := []actions.Step{{Number: 1, Do: message.New("Planned.")}, {Do: message.New("Own.")}}
	for _, test := range []struct {
		list    ProblemList
		finding lint.Finding
		want    string
	}{
		{finding: lint.Finding{Observed: "x", Pos: line1}},
		{finding: lint.Finding{ShowObserved: true}},
		{finding: lint.Finding{Subject: setting}},
		{finding: lint.Finding{Subject: setting, Pos: line1}, want: " at f"},
		{finding: lint.Finding{Subject: setting, Pos: line1, Observed: "x", ShowObserved: true}, want: " Found: x"},
		{finding: partlySuppressed(), want: " suppressed for log 1"},
		{ProblemList{CaptureDir: "."}, lint.Finding{Pos: line2}, " at f:2:3"},
		{ProblemList{CaptureDir: "dir"}, lint.Finding{Pos: line2}, " at dir/f:2:3"},
		{ProblemList{CaptureDir: "dir"}, memberFinding(lint.Error), " log 0, segment 0 [N4]"},
		{ProblemList{}, lint.Finding{Severity: lint.Warning, Steps: steps}, " Fix: Own."},
		{ProblemList{}, lint.Finding{Severity: lint.Error, Steps: steps}, " Fix: Own."},
		{ProblemList{OmitsSteps: true}, lint.Finding{Steps: steps}, ""},
	} {
		test.finding.Rule = "rule"
		_, details, _ := strings.Cut(printedProblems(test.list, test.finding), "[rule]")
		assertText(t, details, test.want)
	}
}

func TestAddProblems_RepeatsNeitherEffectsNorCommands(t *testing.T) {
	command, advice := []actions.Step{{Command: message.New("repair")}}, []actions.Step{{Do: message.New("Wait")}}
	effect := memberFinding(lint.Error)
	effect.Title = "Consequence"
	effect.CausedBy = []string{"a", "b"}
	got := printedProblems(ProblemList{}, effect,
		lint.Finding{Rule: "a", Fingerprint: "a", Steps: command},
		lint.Finding{Rule: "b", Fingerprint: "b", Steps: command},
		lint.Finding{Rule: "c", Steps: advice}, lint.Finding{Rule: "d", Steps: advice})
	for phrase, want := range map[string]int{"Consequence": 1, "[N4]": 1, "repair": 1, "same steps": 1, "Wait": 2} {
		if strings.Count(got, phrase) != want {
			t.Errorf("want %q %d times in %q", phrase, want, got)
		}
	}
}

func TestAddProblems_LimitsOnlyComments(t *testing.T) {
	problems := slices.Repeat(analyze.GroupProblems([]lint.Finding{{Title: "Title"}}), maxCommentProblems+2)
	for isComment, want := range map[bool]int{true: maxCommentProblems, false: len(problems)} {
		list := ProblemList{Page: &page.Page{IsComment: isComment}}
		list.AddProblems(problems, nil)
		got := string(page.RenderText(list.Page))
		if strings.Count(got, "Title") != want || strings.Contains(got, "and 2 more problems") != isComment {
			t.Errorf("want %d problems, got\n%s", want, got)
		}
	}
}

func TestNodesetLister_ListsMostSevereFirstAndNothingTwice(t *testing.T) {
	findings := []*lint.Finding{
		new(memberFinding(lint.Note, lint.Warning, lint.Warning, lint.Warning, lint.Warning, lint.Error)),
		new(partlySuppressed()), // of another unit
	}
	var lister NodesetLister
	for _, want := range []string{"[5 1 2 3], 1 more", "[4], 0 more", "[], 0 more"} {
		rows, rest := lister.Next(findings, lint.SegmentUnit, lint.Warning)
		indexes := lists.Map(rows, func(e lint.Evidence) cluster.SegmentIndex { return *e.Subject.Segment })
		assertText(t, fmt.Sprintf("%d, %d more", indexes, rest.Len()), want)
	}
}

func TestMinSeverity_HidesEffectsAndSuppressedParts(t *testing.T) {
	result := &analyze.Result{Problems: analyze.GroupProblems([]lint.Finding{
		{Fingerprint: "cause", Severity: lint.Warning},
		{Rule: "effect", Title: "Title", Severity: lint.Note, CausedBy: []string{"cause"}},
	})}
	for severity, want := range map[lint.Severity][]string{lint.Note: {"effect: Title"}, lint.Warning: nil} {
		options := page.Options{MinSeverity: severity, ShowSuppressed: true}
		if got := EffectLines(VisibleProblems(options, result)[0]); !slices.Equal(got, want) {
			t.Errorf("%v: got the effects %q, want %q", severity, got, want)
		}
		if got := VisibleSuppressed(options, []lint.Finding{partlySuppressed()}); len(got) != len(want) {
			t.Errorf("%v: got the suppressed parts %v", severity, got)
		}
	}
}

func TestAddProblems_ShowsMessageOfExampleWithoutNodeset(t *testing.T) {
	finding := memberFinding(lint.Error, lint.Error)
	finding.Evidence[1].Nodeset = nil
	finding.Evidence[1].Message = "sealed"
	if got := printedProblems(ProblemList{}, finding); !strings.HasSuffix(got, "[N4] log 0, segment 1 sealed") {
		t.Errorf("got %q", got)
	}
	finding.Evidence[0].Nodeset = nil
	if got := printedProblems(ProblemList{}, finding) + FindingParagraph(&finding); strings.Contains(got, "segment") {
		t.Errorf("without any nodeset, got %q", got)
	}
}

func TestAddProblems_OmitsNodesetsOfOtherEffects(t *testing.T) {
	effect := memberFinding(lint.Error)
	effect.Subject.Node = nil
	effect.CausedBy = []string{"cause"}
	if got := printedProblems(ProblemList{}, lint.Finding{Fingerprint: "cause"}, effect); strings.Contains(got, "N4") {
		t.Errorf("got %q", got)
	}
}
