package format

import (
	"encoding/xml"
	"fmt"
	"io"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// junitFormat writes a test suite for each capture, with one test for the cluster status and one
// for each rule. A capture that could not be checked gets a test error, so that it is not mistaken
// for a pass.
var junitFormat = Format{
	Name: "junit", Usage: "JUnit XML, for test reports", makePrinter: newJUnitPrinter, WriteGolden: writeGoldenJUnit,
}

type (
	junitSuite struct {
		XMLName  xml.Name    `xml:"testsuite"`
		Name     string      `xml:"name,attr"`
		Tests    int         `xml:"tests,attr"`
		Failures int         `xml:"failures,attr"`
		Errors   int         `xml:"errors,attr"`
		Skipped  int         `xml:"skipped,attr"`
		Cases    []junitCase `xml:"testcase"`
	}
	junitCase struct {
		Class   string        `xml:"classname,attr"`
		Name    string        `xml:"name,attr"`
		Failure *junitProblem `xml:"failure"`
		Error   *junitProblem `xml:"error"`
		Skipped *junitProblem `xml:"skipped"`
		Out     *junitText    `xml:"system-out"`
	}
	junitProblem struct {
		Type    string `xml:"type,attr,omitempty"`
		Message string `xml:"message,attr"`
		junitText
	}
	junitText struct {
		Text string `xml:",cdata"`
	}
)

func newJUnitSuite(result *diagnosis.Result, notes []captureNote) junitSuite {
	suite := junitSuite{Name: result.Name.String()}
	for _, note := range notes {
		test := junitCase{Class: junitClassEscaper.Replace(suite.Name), Name: note.name}
		switch {
		case note.kind == unreadableNote, note.kind == notCheckedNote:
			test.Error = &junitProblem{note.kind.title(), note.text, junitText{note.text}}
			if note.pos.Line > 0 { // JUnit has no field for a position
				test.Error.Text = note.pos.String() + ": " + note.text
			}
		case note.kind == failedNote:
			test.Failure = &junitProblem{note.kind.title(), note.text, junitText{note.text}}
		case note.kind == ruleCrashNote, note.kind == undecidedNote:
			continue // reported by the rule's own test case
		case note.kind == decisionNote:
			test.Out = &junitText{note.text}
		case note.kind == gapNote, result.Health.Service == health.ServiceUnknown && note.severity > 0:
			test.Skipped = &junitProblem{Message: note.text}
		case result.HasFailingOutage():
			test.Failure = &junitProblem{string(health.Outage), result.Verdict.Text(), junitText{note.text}}
		default:
			test.Out = &junitText{note.text}
		}
		suite.add(test)
	}
	for i := range result.RuleResults {
		suite.add(junitRuleCase(result, &result.RuleResults[i]))
	}
	return suite
}

// junitClassEscaper turns a capture name into a JUnit class name. It replaces dots, because report
// viewers treat the text before the last dot as a package.
var junitClassEscaper = strings.NewReplacer(".", "_")

func (s *junitSuite) add(test junitCase) {
	s.Tests++
	switch {
	case test.Error != nil:
		s.Errors++
	case test.Failure != nil:
		s.Failures++
	case test.Skipped != nil:
		s.Skipped++
	}
	s.Cases = append(s.Cases, test)
}

// junitRuleCase returns the JUnit test case for one rule. The test fails if the rule reported the
// root cause of a problem that is severe enough to fail the capture. Findings of the rule that are
// not part of that failure are written to the test's system-out element.
func junitRuleCase(result *diagnosis.Result, rule *analyze.RuleResult) junitCase {
	test := junitCase{Class: junitClassEscaper.Replace(result.Name.String()), Name: rule.Rule}
	problem := lists.FindFirst(result.Problems, func(p *analyze.Problem) bool { return p.Rule() == rule.Rule })
	failing := problem != nil && result.Criteria.Fails(problem.Severity)
	var others []*lint.Finding
	for i := range result.Findings {
		f := &result.Findings[i]
		isInFailure := failing && f.Suppressed == nil && len(f.CausedBy) == 0
		if f.Rule == rule.Rule && !isInFailure {
			others = append(others, f)
		}
	}
	if len(others) > 0 {
		test.Out = &junitText{junitFindings(others)}
	}
	text := ""
	if failing {
		text = junitFindings(problem.Causes)
		for _, line := range report.EffectLines(problem) {
			text += "\neffect: " + line + "\n"
		}
	}
	switch {
	case rule.State == analyze.Crashed:
		details := junitText{"this is a bug in restate-lint: please report it\n" + text}
		test.Error = &junitProblem{"crashed", rule.Crash, details}
	case failing:
		test.Failure = &junitProblem{problem.Severity.String(), problem.Title, junitText{text}}
	case rule.State == analyze.Undecided:
		test.Skipped = &junitProblem{Message: "undecided, " + rule.WhyUndecided()}
	case rule.State == analyze.NotApplicable:
		test.Skipped = &junitProblem{Message: "does not apply to this release of Restate, or to this cluster"}
	case rule.State == analyze.Suppressed:
		test.Skipped = &junitProblem{Message: wording.Count(rule.Suppressed, "finding") + " suppressed"}
	case problem == nil && rule.State == analyze.Found:
		test.Skipped = &junitProblem{Message: "see the rules that found the cause"}
	}
	return test
}

const maxJUnitFindings = 100

func junitFindings(findings []*lint.Finding) string {
	var text strings.Builder
	for i, f := range findings {
		if i == maxJUnitFindings {
			fmt.Fprintf(&text, "\n… and %s more\n", wording.GroupDigits(len(findings)-i))
			break
		}
		fmt.Fprintf(&text, "\n%s: %s\n", f.Severity, f.Title)
		if f.Pos.File != "" {
			fmt.Fprintf(&text, "  at         %s\n", report.FormatPos(&f.Pos))
		}
		for _, detail := range report.FindingDetails(f) {
			fmt.Fprintf(&text, "  %-10s %s\n", detail[0], detail[1])
		}
	}
	return text.String()
}

func newJUnitPrinter(w io.Writer, _ Options) Printer {
	out := &junitWriter{w: w}
	return Printer{
		Result: func(result *diagnosis.Result) error { return out.add(newJUnitSuite(result, captureNotes(result))) },
		End: func(total *report.Tally) error {
			for _, f := range total.Failures {
				r := failureResult(f)
				if err := out.add(newJUnitSuite(r, outcomeNotes(r))); err != nil {
					return err
				}
			}
			return out.finish()
		},
	}
}

const junitStart = xml.Header + `<testsuites name="restate-lint">`

// A junitWriter writes a JUnit report, one suite at a time.
type junitWriter struct {
	w         io.Writer
	hasSuites bool
}

func (j *junitWriter) add(suite junitSuite) error {
	text, err := xml.MarshalIndent(suite, "  ", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(j.w, "%s%s\n", wording.If(!j.hasSuites, junitStart+"\n"), text)
	j.hasSuites = true
	return err
}

func (j *junitWriter) finish() error {
	_, err := io.WriteString(j.w, wording.If(!j.hasSuites, junitStart)+"</testsuites>\n")
	return err
}
