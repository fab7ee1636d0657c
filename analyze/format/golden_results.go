package format

import (
	"fmt"
	"io"
	"strings"

	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/text/escape"
)

// A GoldenResult is the outcome of comparing one capture with its golden file.
type GoldenResult struct {
	Capture string
	Outcome outcome.Outcome
	// Difference holds the changes from the golden file to the capture, or nil if the two could not
	// be compared.
	*statediff.Difference
}

// problem describes the mismatch or error. It is empty if the capture matches its golden file.
func (r GoldenResult) problem() string {
	if r.Outcome.State == outcome.NotChecked {
		return r.Outcome.String()
	}
	return r.Outcome.Reason
}

// GoldenResultFormats maps format names to writers of golden results. Text and JSON are left to the
// caller.
var GoldenResultFormats = map[string]func(page.Options, io.Writer, []GoldenResult) error{
	"markdown": writeGoldenMarkdown,
	"github":   writeGoldenGitHub,
	"junit":    writeGoldenJUnit,
}

// writeGoldenMarkdown writes a section for each mismatch, and nothing if all captures match their
// golden files.
func writeGoldenMarkdown(options page.Options, w io.Writer, verdicts []GoldenResult) error {
	p := &page.Page{Options: options}
	for _, v := range *page.SanitizedCopy(&verdicts) {
		if v.problem() == "" {
			continue
		}
		p.AddHeading(2, v.Capture, ": ", v.problem())
		if v.Difference != nil {
			statediff.AddStandaloneDifference(p, v.Difference)
		}
	}
	_, err := w.Write(page.RenderMarkdown(p))
	return err
}

// writeGoldenGitHub writes an error annotation for each mismatch, followed by a summary line.
func writeGoldenGitHub(options page.Options, w io.Writer, verdicts []GoldenResult) error {
	var lines []string
	for _, v := range verdicts {
		if v.problem() != "" {
			lines = append(lines, githubCommand("error", "", "golden",
				strings.TrimSpace(escape.Sanitize(v.Capture+": "+v.problem())+"\n"+plainDifference(options, v))))
		}
	}
	summary := wording.CountWithVerb(len(verdicts), "capture", "matches its golden file", "match their golden files")
	if len(lines) > 0 {
		comparisons := wording.Count(len(verdicts), "golden file comparison")
		summary = wording.GroupDigits(len(lines)) + " of " + comparisons + " failed"
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "")+summary)
	return err
}

// writeGoldenJUnit writes a JUnit test case for each capture, which fails on a mismatch.
func writeGoldenJUnit(options page.Options, w io.Writer, verdicts []GoldenResult) error {
	suite := junitSuite{Name: "golden"}
	for _, v := range verdicts {
		test := junitCase{Class: "golden", Name: escape.Sanitize(v.Capture)}
		message := escape.Sanitize(v.Outcome.Reason)
		details := junitText{plainDifference(options, v)}
		if !v.Outcome.IsComplete() {
			test.Error = &junitProblem{notCheckedNote.title(), message, details}
		} else if v.Outcome.State == outcome.Failed {
			test.Failure = &junitProblem{"golden", message, details}
		}
		suite.add(test)
	}
	out := &junitWriter{w: w}
	if err := out.add(suite); err != nil {
		return err
	}
	return out.finish()
}

// plainDifference renders the difference in v as text without colours, or returns "" if v has none.
func plainDifference(options page.Options, v GoldenResult) string {
	if v.Difference == nil {
		return ""
	}
	return strings.TrimSpace(page.Options{Width: options.Width}.Render(statediff.Printable(v.Difference)))
}
