package format

import (
	"bufio"
	"bytes"
	"fmt"
	"io"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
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

// newJSONPrinter returns a Printer that writes a report.Report. It encodes each result at once,
// in its final indentation, and keeps only the bytes, so the snapshot can be freed.
func newJSONPrinter(w io.Writer, options Options) (p Printer) {
	const listIndent, resultIndent = "  ", "    "
	var results [][]byte
	p.Result = func(r *diagnosis.Result) error {
		text, err := escape.MarshalJSON(diagnosis.NewResultJSON(r), resultIndent, "  ")
		if err == nil {
			results = append(results, text)
		}
		return err
	}
	p.End = func(total *report.Tally) error {
		frame, err := escape.MarshalJSON(Report{
			SchemaVersion: analyze.SchemaVersion, Tool: options.Tool, Captures: []diagnosis.ResultJSON{},
			Failures:      lists.Map(total.Failures, report.NewFailure),
			ConfigNotices: total.Remarks, Summary: report.Summary(total.Summary),
		}, "", "  ")
		if err != nil {
			return err
		}
		// The results go into the empty list. No string can contain its key, because of the quotes.
		const listStart = `"captures": [`
		head, tail, _ := bytes.Cut(frame, []byte(listStart))
		out := bufio.NewWriter(w) // keeps the first error for Flush
		_, _ = fmt.Fprintf(out, "%s%s", head, listStart)
		for i, result := range results {
			_, _ = fmt.Fprint(out, wording.If(i > 0, ","), "\n", resultIndent)
			_, _ = out.Write(result)
		}
		_, _ = fmt.Fprintf(out, "%s%s\n", wording.If(len(results) > 0, "\n"+listIndent), tail)
		return out.Flush()
	}
	return p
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
