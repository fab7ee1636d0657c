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
func writeGoldenMarkdown(options page.Options, w io.Writer, results []GoldenResult) error {
	p := &page.Page{Options: options}
	for _, result := range *page.SanitizedCopy(&results) {
		if result.problem() == "" {
			continue
		}
		p.AddHeading(2, result.Capture, ": ", result.problem())
		if result.Difference != nil {
			statediff.AddStandaloneDifference(p, result.Difference)
		}
	}
	_, err := w.Write(page.RenderMarkdown(p))
	return err
}

// writeGoldenGitHub writes an error annotation for each mismatch, followed by a summary line.
func writeGoldenGitHub(options page.Options, w io.Writer, results []GoldenResult) error {
	var lines []string
	for _, result := range results {
		if result.problem() != "" {
			message := escape.Sanitize(result.Capture+": "+result.problem()) + "\n" + plainDifference(options, result)
			lines = append(lines, githubCommand("error", "", "golden", strings.TrimSpace(message)))
		}
	}
	summary := wording.CountWithVerb(len(results), "capture", "matches its golden file", "match their golden files")
	if len(lines) > 0 {
		comparisons := wording.Count(len(results), "golden file comparison")
		summary = wording.GroupDigits(len(lines)) + " of " + comparisons + " failed"
	}
	_, err := fmt.Fprintln(w, strings.Join(lines, "")+summary)
	return err
}

// writeGoldenJUnit writes a JUnit test case for each capture, which fails on a mismatch.
func writeGoldenJUnit(options page.Options, w io.Writer, results []GoldenResult) error {
	suite := junitSuite{Name: "golden"}
	for _, result := range results {
		test := junitCase{Class: "golden", Name: escape.Sanitize(result.Capture)}
		message := escape.Sanitize(result.Outcome.Reason)
		details := junitText{plainDifference(options, result)}
		if !result.Outcome.IsComplete() {
			test.Error = &junitProblem{notCheckedNote.title(), message, details}
		} else if result.Outcome.State == outcome.Failed {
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

// plainDifference renders the difference in result without colours, or returns "" if it has none.
func plainDifference(options page.Options, result GoldenResult) string {
	if result.Difference == nil {
		return ""
	}
	return strings.TrimSpace(page.Options{Width: options.Width}.Render(statediff.Printable(result.Difference)))
}
