package report

import (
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

// printedProblems groups findings into problems, and returns what list prints for them, on one
// line.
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
		name    string
		list    ProblemList
		finding lint.Finding
		want    string // what follows the title and the rule
	}{
		{name: "observation on line 1", finding: lint.Finding{Observed: "x", Pos: line1}},
		{name: "no observation to show", finding: lint.Finding{ShowObserved: true}},
		{name: "setting without a position", finding: lint.Finding{Subject: setting}},
		{name: "setting in a file to edit", finding: lint.Finding{Subject: setting, Pos: line1}, want: " at f"},
		{name: "setting with its value",
			finding: lint.Finding{Subject: setting, Pos: line1, Observed: "x", ShowObserved: true}, want: " Found: x"},
		{name: "partly suppressed", finding: partlySuppressed(), want: " suppressed for log 1"},
		{name: "capture in the working directory", list: ProblemList{CaptureDir: "."},
			finding: lint.Finding{Pos: line2}, want: " at f:2:3"},
		{name: "capture in another directory", list: ProblemList{CaptureDir: "dir"},
			finding: lint.Finding{Pos: line2}, want: " at dir/f:2:3"},
		{name: "nodeset without a position", list: ProblemList{CaptureDir: "dir"},
			finding: memberFinding(lint.Error), want: " log 0, segment 0 [N4]"},
		{name: "steps of a warning", finding: lint.Finding{Severity: lint.Warning, Steps: steps}, want: " Fix: Own."},
		{name: "steps of an error", finding: lint.Finding{Severity: lint.Error, Steps: steps}, want: " Fix: Own."},
		{name: "steps omitted", list: ProblemList{OmitsSteps: true}, finding: lint.Finding{Steps: steps}},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.finding.Rule = "rule"
			_, details, _ := strings.Cut(printedProblems(test.list, test.finding), "[rule]")
			if details != test.want {
				t.Errorf("AddProblems() prints the details %q, want %q", details, test.want)
			}
		})
	}
}

// The problems a and b share an effect with a nodeset, and a command. The problems c and d share
// only advice, which is repeated.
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
		if count := strings.Count(got, phrase); count != want {
			t.Errorf("AddProblems() prints %q %d times, want %d:\n%s", phrase, count, want, got)
		}
	}
}

func TestAddProblems_LimitsOnlyComments(t *testing.T) {
	problems := slices.Repeat(analyze.GroupProblems([]lint.Finding{{Title: "Title"}}), maxCommentProblems+2)
	for _, test := range []struct {
		name      string
		isComment bool
		want      int
	}{
		{"comment", true, maxCommentProblems},
		{"terminal", false, len(problems)},
	} {
		t.Run(test.name, func(t *testing.T) {
			list := ProblemList{Page: &page.Page{IsComment: test.isComment}}
			list.AddProblems(problems, nil)
			output := string(page.RenderText(list.Page))
			if got := strings.Count(output, "Title"); got != test.want {
				t.Errorf("AddProblems() prints %d problems, want %d", got, test.want)
			}
			if got := strings.Contains(output, "and 2 more problems"); got != test.isComment {
				t.Errorf("AddProblems() counts 2 omitted problems: %t, want %t:\n%s", got, test.isComment, output)
			}
		})
	}
}

// Segment 0 has a note, which is below the minimum. Segments 1 to 4 have warnings, and 5 has an
// error. Each call of Next lists up to four segments, and continues where the last one ended.
func TestNodesetLister_ListsMostSevereFirstAndNothingTwice(t *testing.T) {
	findings := []*lint.Finding{
		new(memberFinding(lint.Note, lint.Warning, lint.Warning, lint.Warning, lint.Warning, lint.Error)),
		new(partlySuppressed()), // of another unit
	}
	var lister NodesetLister
	for call, want := range []struct {
		listed []cluster.SegmentIndex
		left   int
	}{
		{listed: []cluster.SegmentIndex{5, 1, 2, 3}, left: 1},
		{listed: []cluster.SegmentIndex{4}, left: 0},
		{listed: nil, left: 0},
	} {
		rows, rest := lister.Next(findings, lint.SegmentUnit, lint.Warning)
		indexes := lists.Map(rows, func(e lint.Evidence) cluster.SegmentIndex { return *e.Subject.Segment })
		if !slices.Equal(indexes, want.listed) {
			t.Errorf("call %d of Next lists the segments %d, want %d", call+1, indexes, want.listed)
		}
		if got := rest.Len(); got != want.left {
			t.Errorf("call %d of Next leaves %d segments, want %d", call+1, got, want.left)
		}
	}
}

func TestVisibleProblems_HidesEffectsBelowMinSeverity(t *testing.T) {
	result := &analyze.Result{Problems: analyze.GroupProblems([]lint.Finding{
		{Fingerprint: "cause", Severity: lint.Warning},
		{Rule: "effect", Title: "Title", Severity: lint.Note, CausedBy: []string{"cause"}},
	})}
	for severity, want := range map[lint.Severity][]string{lint.Note: {"effect: Title"}, lint.Warning: nil} {
		t.Run(severity.String(), func(t *testing.T) {
			options := page.Options{MinSeverity: severity, ShowSuppressed: true}
			if got := EffectLines(VisibleProblems(options, result)[0]); !slices.Equal(got, want) {
				t.Errorf("VisibleProblems() has the effects %q, want %q", got, want)
			}
		})
	}
}

func TestVisibleSuppressed_HidesPartsBelowMinSeverity(t *testing.T) {
	findings := []lint.Finding{partlySuppressed()} // a warning whose suppressed part is a note
	for severity, want := range map[lint.Severity]int{lint.Note: 1, lint.Warning: 0} {
		t.Run(severity.String(), func(t *testing.T) {
			options := page.Options{MinSeverity: severity, ShowSuppressed: true}
			if got := len(VisibleSuppressed(options, findings)); got != want {
				t.Errorf("VisibleSuppressed() returns %d parts, want %d", got, want)
			}
		})
	}
}

func TestAddProblems_ShowsMessageOfExampleWithoutNodeset(t *testing.T) {
	finding := memberFinding(lint.Error, lint.Error) // segments 0 and 1, each with the nodeset [N4]
	finding.Evidence[1].Nodeset = nil
	finding.Evidence[1].Message = "sealed"
	const want = "[N4] log 0, segment 1 sealed"
	if got := printedProblems(ProblemList{}, finding); !strings.HasSuffix(got, want) {
		t.Errorf("AddProblems() prints %q, want the suffix %q", got, want)
	}
}

func TestExamples_AreOmittedIfNoneHasNodeset(t *testing.T) {
	finding := memberFinding(lint.Error, lint.Error) // with segments 0 and 1 as examples
	finding.Evidence[0].Nodeset = nil
	finding.Evidence[1].Nodeset = nil
	finding.Evidence[1].Message = "sealed"
	if got := printedProblems(ProblemList{}, finding); strings.Contains(got, "segment") {
		t.Errorf("AddProblems() prints %q, want no segment", got)
	}
	if got := FindingParagraph(&finding); strings.Contains(got, "segment") {
		t.Errorf("FindingParagraph() = %q, want no segment", got)
	}
}

// An effect shows its nodesets only if it is about one of their members.
func TestAddProblems_OmitsNodesetsOfOtherEffects(t *testing.T) {
	effect := memberFinding(lint.Error)
	effect.Subject.Node = nil
	effect.CausedBy = []string{"cause"}
	if got := printedProblems(ProblemList{}, lint.Finding{Fingerprint: "cause"}, effect); strings.Contains(got, "N4") {
		t.Errorf("AddProblems() prints %q, want it without the nodeset [N4]", got)
	}
}
