package format

import (
	"fmt"
	"io"
	"strings"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/wording"
)

// A Verdict says how the report of a capture stands to its accepted one.
type Verdict struct {
	Capture string
	// Problem says what is wrong; empty if the report is as accepted.
	Problem string
	// Difference is nil if there is nothing to compare.
	*statediff.Difference
}

// VerdictFormats are those in which verdicts can be written, besides text and JSON.
var VerdictFormats = map[string]func(Text, io.Writer, []Verdict) error{"markdown": verdictsMarkdown, "github": verdictsGitHub, "junit": verdictsJUnit}

// verdictsMarkdown writes nothing if all reports are as accepted.
func verdictsMarkdown(t Text, w io.Writer, verdicts []Verdict) error {
	p := &page{Text: t}
	for _, v := range *cleaned(&verdicts) {
		if v.Problem == "" {
			continue
		}
		p.heading(2, v.Capture, ": ", v.Problem)
		if v.Difference != nil {
			p.differenceAlone(v.Difference)
		}
	}
	_, err := w.Write(asMarkdown(p))
	return err
}

// verdictsGitHub writes an annotation for each report that is not as accepted, and a line of the log about all.
func verdictsGitHub(t Text, w io.Writer, verdicts []Verdict) error {
	var lines []string
	for _, v := range verdicts {
		if v.Problem != "" {
			lines = append(lines, githubCommand("error", "", "golden", strings.TrimSpace(Clean(v.Capture+": "+v.Problem)+"\n"+t.said(v))))
		}
	}
	_, err := fmt.Fprintf(w, "%s%s: %s not as accepted\n", strings.Join(lines, ""), wording.Count(len(verdicts), "capture"), wording.Thousands(len(lines)))
	return err
}

// verdictsJUnit writes a test for each capture.
func verdictsJUnit(t Text, w io.Writer, verdicts []Verdict) error {
	suite := junitSuite{Name: "golden"}
	for _, v := range verdicts {
		test := junitCase{Class: "golden", Name: Clean(v.Capture)}
		if v.Problem != "" {
			test.Failure = &junitProblem{Type: "golden", Message: Clean(v.Problem), junitText: junitText{t.said(v)}}
		}
		suite.add(test)
	}
	return writeJUnit(w, Options{}, []junitSuite{suite}, nil)
}

// said is what a difference is in plain text.
func (t Text) said(v Verdict) string {
	if v.Difference == nil {
		return ""
	}
	return strings.TrimSpace(Text{Width: t.Width}.Of(Difference(v.Difference)))
}
