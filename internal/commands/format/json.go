package format

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text/escape"
)

var jsonFormat = Format{
	Name:          "json",
	Usage:         "the whole report, for machines",
	needsHashes:   true,
	escapesItself: true,
	makePrinter:   newJSONPrinter,
	WriteAnswer:   func(w io.Writer, _ Options, a page.Answer) error { return a.WriteJSON(w) },
}

// A jsonPrinter writes a Report. It writes each result at once, and keeps none.
type jsonPrinter struct {
	w          io.Writer
	tool       analyze.Tool
	hasResults bool
}

func newJSONPrinter(w io.Writer, options Options) Printer {
	p := &jsonPrinter{w: w, tool: options.Tool}
	return Printer{p.printResult, p.finish}
}

// frame returns the text of the report before and after the elements of Report.Captures. head does
// not depend on total.
func (p *jsonPrinter) frame(total *report.Tally) (head, tail string, err error) {
	empty, err := escape.MarshalJSON(Report{
		SchemaVersion: analyze.SchemaVersion,
		Tool:          p.tool,
		Captures:      []diagnosis.ResultJSON{},
		Failures:      lists.Map(total.Failures, report.NewFailure),
		ConfigNotices: total.Remarks,
		Summary:       report.Summary(total.Summary),
	}, "", "  ")
	const listStart = `"captures": [` // no JSON string can contain this, because of the quotes
	head, tail, _ = strings.Cut(string(empty), listStart)
	return head + listStart, tail, err
}

func (p *jsonPrinter) printResult(r *diagnosis.Result) error {
	const indent = "    "
	result, err := escape.MarshalJSON(diagnosis.NewResultJSON(r), indent, "  ")
	if err != nil {
		return err
	}
	before := ","
	if !p.hasResults {
		before, _, err = p.frame(new(report.Tally))
		if err != nil {
			return err
		}
	}
	p.hasResults = true
	if _, err := io.WriteString(p.w, before+"\n"+indent); err != nil {
		return err
	}
	_, err = p.w.Write(result)
	return err
}

func (p *jsonPrinter) finish(total *report.Tally) error {
	before, tail, err := p.frame(total)
	if err != nil {
		return err
	}
	if p.hasResults {
		before = "\n  "
	}
	_, err = io.WriteString(p.w, before+tail+"\n")
	return err
}

// encodeJSONWithList writes what escape.EncodeJSON would write for frame if the given items were in one
// of its lists, but never holds the whole text in memory. That list must be empty in frame. listStart is
// the beginning of its line, with the indentation and the opening bracket.
func encodeJSONWithList[T any](w io.Writer, frame any, listStart string, items []T) error {
	empty, err := escape.MarshalJSON(frame, "", "  ")
	head, tail, _ := strings.Cut(string(empty), listStart)
	indent := strings.TrimSuffix(listStart, strings.TrimLeft(listStart, " "))
	buffered := bufio.NewWriter(w)
	_, _ = fmt.Fprint(buffered, head, listStart) // Flush returns any error
	for i, item := range items {
		text, itemErr := escape.MarshalJSON(item, indent+"  ", "  ")
		_, _ = fmt.Fprintf(buffered, "%s\n%s  %s", wording.If(i > 0, ","), indent, text)
		err = cmp.Or(err, itemErr)
	}
	_, _ = fmt.Fprint(buffered, wording.If(len(items) > 0, "\n"+indent), tail, "\n")
	return cmp.Or(err, buffered.Flush())
}

// A Report holds the results of one run on any number of captures.
type Report struct {
	SchemaVersion int          `json:"schema_version"`
	Tool          analyze.Tool `json:"tool"`
	// Captures and Failures are sorted by name.
	Captures      []diagnosis.ResultJSON `json:"captures"`
	Failures      []report.Failure       `json:"failures,omitempty"`
	ConfigNotices []analyze.ConfigNotice `json:"config_notices,omitempty"`
	Summary       report.Summary         `json:"summary"`
}
