package report

import (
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

func TestAddFindings_PrintsEachFindingOnceInFull(t *testing.T) {
	finding := &lint.Finding{
		Rule: "rule", Severity: lint.Error, Title: "Title", Fingerprint: "rule@node/N4",
		Subject: lint.Subject{Node: new(cluster.NodeID(4))},
		Pos:     text.FromBytes("f", []byte("[\n1, 4]")).Pos(5, ""),
		Steps:   []actions.Step{{Number: 3, Do: message.New("Act.")}},
	}
	suppressed := &lint.Finding{
		Rule: "rule", Severity: lint.Note, Title: "Other", Fingerprint: "rule@cluster#2",
		Suppressed: &lint.Suppression{By: lint.ByConfiguration, Reason: "known", Owner: "ops", Expires: "2027-01-31"},
	}
	problem := &analyze.Problem{Causes: []*lint.Finding{finding}}
	render := func(isComment bool) string {
		list := ProblemList{Page: &page.Page{Options: page.Options{ShowAll: true}, IsComment: isComment}}
		list.AddFindings([]ListedProblem{{Problem: problem}, {Problem: problem}}, []*lint.Finding{suppressed})
		return string(page.RenderText(list.Page))
	}
	assertText(t, render(false), `
error[rule]: Title
  --> f:2:4
    |
  2 | 1, 4]
    |    ^ N4
    = entity    node/N4
    = remediation
      3. Act.

note[rule] (suppressed): Other
    = entity    rule@cluster#2
    = reason    by configuration: known (ops, until 2027-01-31)
`)
	if got := render(true); strings.Contains(got, "1, 4]") {
		t.Errorf("a comment has an excerpt:\n%s", got)
	}
}

func TestFindingDetails_OmitsWhatOnlyRepeats(t *testing.T) {
	seen := []lint.Evidence{{Message: "a"}}
	oneLog := lint.NewSet(lint.LogUnit, lint.Range{})
	twoLogs := lint.NewSet(lint.LogUnit, lint.Range{Last: 1, Severity: lint.Note})
	for want, finding := range map[string]lint.Finding{
		"observed=a; expected=b; why=c": {Observed: "a", Expected: "b", Why: "c"},
		"caused by=a, b; fix=c":         {CausedBy: []string{"a", "b"}, Steps: []actions.Step{{Do: message.New("c")}}},
		"observed=a":                    {Observed: "a", Evidence: seen, Affected: oneLog},

		"affects=note: logs 0-1; observed=a; evidence=a": {Observed: "a", Evidence: seen, Affected: twoLogs},
		"evidence=log 0, segment 0: nodeset [N4]":        memberFinding(lint.Error),
	} {
		details := lists.Map(FindingDetails(&finding, " "), func(d [2]string) string { return d[0] + "=" + d[1] })
		assertText(t, strings.Join(details, "; "), want)
	}
}

func TestFindingDetails_CountsLinesBeyondLimit(t *testing.T) {
	for extra, want := range map[cluster.LogID]string{0: "log 11", 2: "and 2 more lines"} {
		finding := lint.Finding{Affected: lint.Set{Unit: lint.SegmentUnit}}
		for log := range MaxRangeLinesShown + extra {
			finding.Affected.Append(lint.Range{Log: log})
		}
		details := FindingDetails(&finding, " ")
		if len(details) > MaxRangeLinesShown+1 || !strings.Contains(details[len(details)-1][1], want) {
			t.Errorf("got %q, want %q in the last line", details, want)
		}
	}
}

func TestFindingParagraph_HasOnlyFirstNodeset(t *testing.T) {
	finding := lint.Finding{Title: "a", Observed: "b", Why: "c", Evidence: []lint.Evidence{{Message: "d"}}}
	assertText(t, FindingParagraph(&finding), "a; b; c")
	finding.Evidence = memberFinding(lint.Error, lint.Error).Evidence
	assertText(t, FindingParagraph(&finding), "a; log 0, segment 0: nodeset [N4]; b; c")
}

func TestFormatSuppression_OmitsAbsentTerms(t *testing.T) {
	assertText(t, formatSuppression(&lint.Suppression{By: lint.ByConfiguration, Reason: "a"}), "by configuration: a")
}

func TestCutExcerpt_KeepsLineThatJustFits(t *testing.T) {
	want := strings.Repeat("a", excerptWidth)
	got, _ := CutExcerpt(text.Line{Text: []byte(want), StartColumn: 1, Pos: text.Position{Column: excerptWidth}})
	assertText(t, got, want)
}
