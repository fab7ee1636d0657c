package report

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// With ShowAll, a finding is printed with all its details, and only once although its problem is
// listed twice. The suppressed finding follows. A pull request comment omits the source excerpt.
func TestAddFindings_PrintsEachFindingOnceInFull(t *testing.T) {
	finding := &lint.Finding{
		Rule: "rule", Severity: lint.Error, Title: "Title", Fingerprint: "rule@node/N4",
		Subject: lint.Subject{Node: new(cluster.NodeID(4))},
		Pos:     text.FromBytes("f", []byte("[\n1, 4]")).Pos(5, ""),
		Steps:   []actions.Step{{Number: 3, Do: message.New("Planned.")}, {Do: message.New("Act.")}},
	}
	suppressed := &lint.Finding{
		Rule: "rule", Severity: lint.Note, Title: "Other", Fingerprint: "rule@cluster#2",
		Suppressed: &lint.Suppression{By: lint.ByConfiguration, Reason: "known", Owner: "ops", Expires: "2027-01-31"},
	}
	problem := &analyze.Problem{Causes: []*lint.Finding{finding}}
	render := func(p *page.Page) string {
		p.ShowAll = true
		list := ProblemList{Page: p}
		list.AddFindings([]ListedProblem{{Problem: problem}, {Problem: problem}}, []*lint.Finding{suppressed})
		return string(page.RenderText(list.Page))
	}
	const want = `
error[rule]: Title
  --> f:2:4
    |
  2 | 1, 4]
    |    ^ N4
    = entity    node/N4
    = fix       step 3 of the remediation
    = remediation
      - Act.

note[rule] (suppressed): Other
    = entity    rule@cluster#2
    = reason    by configuration: known (ops, until 2027-01-31)
`
	t.Run("on a terminal", func(t *testing.T) {
		if diff := cmp.Diff(want, render(&page.Page{})); diff != "" {
			t.Errorf("AddFindings() mismatch (-want +got):\n%s", diff)
		}
	})
	t.Run("in a comment", func(t *testing.T) {
		if got := render(&page.Page{IsComment: true}); strings.Contains(got, "1, 4]") {
			t.Errorf("AddFindings() prints\n%s\nwant no excerpt of the source", got)
		}
	})
}

// Each field of a finding becomes a detail, written here as "label=text". If the finding affects
// only one log or segment, the details omit that set, and evidence that only repeats the observed
// value. memberFinding has one piece of evidence: the nodeset [N4] of log 0, segment 0.
func TestFindingDetails_OmitsWhatOnlyRepeats(t *testing.T) {
	seen := []lint.Evidence{{Message: "a"}}
	oneLog := lint.NewSet(lint.LogUnit, lint.Range{})
	twoLogs := lint.NewSet(lint.LogUnit, lint.Range{Last: 1, Severity: lint.Note})
	for _, test := range []struct {
		name    string
		finding lint.Finding
		want    string
	}{
		{"texts", lint.Finding{Observed: "a", Expected: "b", Why: "c"}, "observed=a; expected=b; why=c"},
		{"causes and steps", lint.Finding{CausedBy: []string{"a", "b"}, Steps: []actions.Step{{Do: message.New("c")}}},
			"caused by=a, b; fix=c"},
		{"evidence repeats the observation", lint.Finding{Observed: "a", Evidence: seen, Affected: oneLog},
			"observed=a"},
		{"evidence of one of two logs", lint.Finding{Observed: "a", Evidence: seen, Affected: twoLogs},
			"affects=note: logs 0-1; observed=a; evidence=a"},
		{"evidence with a nodeset", memberFinding(lint.Error), "evidence=log 0, segment 0: nodeset [N4]"},
	} {
		t.Run(test.name, func(t *testing.T) {
			details := lists.Map(FindingDetails(&test.finding), labelAndText)
			if got := strings.Join(details, "; "); got != test.want {
				t.Errorf("FindingDetails() = %q, want %q", got, test.want)
			}
		})
	}
}

// labelAndText returns one entry of FindingDetails as "label=text".
func labelAndText(detail [2]string) string { return detail[0] + "=" + detail[1] }

func TestFindingDetails_CountsLinesBeyondLimit(t *testing.T) {
	for _, test := range []struct {
		name     string
		logs     cluster.LogID // the number of affected logs, each of which takes one line
		wantLast string
	}{
		{"at the limit", MaxRangeLinesShown, "log 11"}, // the last of 12 logs
		{"beyond the limit", MaxRangeLinesShown + 2, "and 2 more lines"},
	} {
		t.Run(test.name, func(t *testing.T) {
			finding := lint.Finding{Affected: lint.Set{Unit: lint.SegmentUnit}}
			for log := range test.logs {
				finding.Affected.Append(lint.Range{Log: log})
			}
			details := FindingDetails(&finding)
			if got, limit := len(details), MaxRangeLinesShown+1; got > limit {
				t.Errorf("FindingDetails() has %d lines, want at most %d", got, limit)
			}
			if last := labelAndText(details[len(details)-1]); !strings.Contains(last, test.wantLast) {
				t.Errorf("FindingDetails() ends with %q, want %q in it", last, test.wantLast)
			}
		})
	}
}

func TestFindingParagraph_HasOnlyFirstNodeset(t *testing.T) {
	finding := lint.Finding{Title: "title", Observed: "seen", Why: "why", Evidence: []lint.Evidence{{Message: "other"}}}
	if got, want := FindingParagraph(&finding), "title; seen; why"; got != want {
		t.Errorf("FindingParagraph(no nodeset) = %q, want %q", got, want)
	}
	finding.Evidence = memberFinding(lint.Error, lint.Error).Evidence // the nodesets of segments 0 and 1
	if got, want := FindingParagraph(&finding), "title; log 0, segment 0: nodeset [N4]; seen; why"; got != want {
		t.Errorf("FindingParagraph(two nodesets) = %q, want %q", got, want)
	}
}

func TestFormatSuppression_OmitsAbsentTerms(t *testing.T) {
	got := formatSuppression(&lint.Suppression{By: lint.ByConfiguration, Reason: "a"})
	if want := "by configuration: a"; got != want {
		t.Errorf("formatSuppression(no owner, no expiry) = %q, want %q", got, want)
	}
}

func TestCutExcerpt_KeepsLineThatJustFits(t *testing.T) {
	want := strings.Repeat("a", excerptWidth)
	got, _ := CutExcerpt(text.Line{Text: []byte(want), StartColumn: 1, Pos: text.Position{Column: excerptWidth}})
	if got != want {
		t.Errorf("CutExcerpt() = %q, want the whole line of %d columns", got, excerptWidth)
	}
}
