package report

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/lists"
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

// AddProblems prints the details of a problem after its title and rule. A row without want has
// none.
func TestAddProblems_ShowsOnlyUsefulDetails(t *testing.T) {
	setting := lint.SettingSubject("roles")
	line1, line2 := text.Position{File: "file", Line: 1}, text.Position{File: "file", Line: 2, Column: 3}
	steps := []actions.Step{{Number: 1, Do: message.New("Planned.")}, {Do: message.New("Own.")}}
	for _, test := range []struct {
		name    string
		list    ProblemList
		finding lint.Finding
		want    string
	}{
		// An observed value needs ShowObserved. Line 1 is omitted, as much JSON has only one line.
		{name: "observation on line 1", finding: lint.Finding{Observed: "x", Pos: line1}},
		{name: "no observation to show", finding: lint.Finding{ShowObserved: true}},
		// A setting shows its value if requested, and otherwise the file to edit.
		{name: "setting without a position", finding: lint.Finding{Subject: setting}},
		{name: "setting in a file to edit", finding: lint.Finding{Subject: setting, Pos: line1}, want: " at file"},
		{name: "setting with its value",
			finding: lint.Finding{Subject: setting, Pos: line1, Observed: "x", ShowObserved: true}, want: " Found: x"},
		// A suppressed part is named.
		{name: "log 1 of two logs is suppressed", finding: partlySuppressed(), want: " suppressed for log 1"},
		// The directory of the capture precedes a position, if there is one.
		{name: "capture in the working directory", list: ProblemList{CaptureDir: "."},
			finding: lint.Finding{Pos: line2}, want: " at file:2:3"},
		{name: "capture in another directory", list: ProblemList{CaptureDir: "dir"},
			finding: lint.Finding{Pos: line2}, want: " at dir/file:2:3"},
		{name: "nodeset without a position", list: ProblemList{CaptureDir: "dir"},
			finding: memberFinding(lint.Error), want: " log 0, segment 0 [N4]"},
		// A step with a number is left to the remediation plan.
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

// Two problems share an effect with the nodeset [N4], and a command. These are printed once, and
// the second problem refers to the "same steps". Two other problems share advice without a command,
// which is printed for both.
func TestAddProblems_RepeatsNeitherEffectsNorCommands(t *testing.T) {
	command, advice := []actions.Step{{Command: message.New("repair")}}, []actions.Step{{Do: message.New("Wait")}}
	effect := memberFinding(lint.Error)
	effect.Title = "Consequence"
	effect.CausedBy = []string{"cause-1", "cause-2"}
	got := printedProblems(ProblemList{}, effect,
		lint.Finding{Rule: "cause-1", Fingerprint: "cause-1", Steps: command},
		lint.Finding{Rule: "cause-2", Fingerprint: "cause-2", Steps: command},
		lint.Finding{Rule: "other-1", Steps: advice}, lint.Finding{Rule: "other-2", Steps: advice})
	for phrase, wantCount := range map[string]int{
		"Consequence": 1, "[N4]": 1, "repair": 1, "same steps": 1, "Wait": 2,
	} {
		if count := strings.Count(got, phrase); count != wantCount {
			t.Errorf("AddProblems() prints %q %d times, want %d:\n%s", phrase, count, wantCount, got)
		}
	}
}

// A pull request comment lists up to maxCommentProblems problems, and counts the rest.
func TestAddProblems_LimitsOnlyComments(t *testing.T) {
	problems := slices.Repeat(analyze.GroupProblems([]lint.Finding{{Title: "Title"}}), maxCommentProblems+2)
	for _, test := range []struct {
		name            string
		isComment       bool
		wantListed      int
		wantRestCounted bool
	}{
		{name: "comment", isComment: true, wantListed: maxCommentProblems, wantRestCounted: true},
		{name: "terminal", wantListed: len(problems)},
	} {
		t.Run(test.name, func(t *testing.T) {
			list := ProblemList{Page: &page.Page{IsComment: test.isComment}}
			list.AddProblems(problems, nil)
			output := string(page.RenderText(list.Page))
			if got := strings.Count(output, "Title"); got != test.wantListed {
				t.Errorf("AddProblems() prints %d problems, want %d", got, test.wantListed)
			}
			if got := strings.Contains(output, "and 2 more problems"); got != test.wantRestCounted {
				t.Errorf("AddProblems() counts 2 omitted problems: %t, want %t:\n%s", got, test.wantRestCounted, output)
			}
		})
	}
}

// Segment 0 has a note, which is below the minimum. Segments 1 to 4 have warnings, and 5 has an
// error. Each call of Next lists up to four segments, and continues where the last one ended.
func TestNodesetLister_ListsMostSevereFirstAndNothingTwice(t *testing.T) {
	findings := []*lint.Finding{
		new(memberFinding(lint.Note, lint.Warning, lint.Warning, lint.Warning, lint.Warning, lint.Error)),
		new(partlySuppressed()), // ignored, because it affects logs and not segments
	}
	var lister NodesetLister
	for call, want := range []struct {
		listed []cluster.SegmentIndex
		left   int
	}{
		{listed: []cluster.SegmentIndex{5, 1}, left: 3},
		{listed: []cluster.SegmentIndex{2, 3, 4}, left: 0}, // a single segment is not left over
		{listed: nil, left: 0},
	} {
		rows, rest := lister.Next(findings, lint.SegmentUnit, lint.Warning, 2)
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
	effect := memberFinding(lint.Error) // about N4, in a segment with the nodeset [N4]
	effect.Subject.Node = nil           // now about the segment alone
	effect.CausedBy = []string{"cause"}
	if got := printedProblems(ProblemList{}, lint.Finding{Fingerprint: "cause"}, effect); strings.Contains(got, "N4") {
		t.Errorf("AddProblems() prints %q, want it without the nodeset [N4]", got)
	}
}
