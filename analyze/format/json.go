package format

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/text/escape"
)

var jsonFormat = Format{
	Name:          "json",
	Usage:         "the whole report, for machines",
	needsHashes:   true,
	escapesItself: true,
	makePrinter:   newJSONPrinter,
	WriteAnswer: func(w io.Writer, _ Options, a PrintableAnswer) (err error) {
		for _, value := range a.jsonValues {
			err = errors.Join(err, escape.EncodeJSON(w, value()))
		}
		return err
	},
}

// newJSONPrinter returns a Printer that writes a report.Report. It encodes each result at once,
// in its final indentation, and keeps only the bytes, so the snapshot can be freed.
func newJSONPrinter(w io.Writer, options Options) (p Printer) {
	const listIndent, resultIndent = "  ", "    "
	var results [][]byte
	p.Result = func(r *diagnosis.Result) error {
		text, err := escape.MarshalJSON(CaptureJSON(r), resultIndent, "  ")
		if err == nil {
			results = append(results, text)
		}
		return err
	}
	p.End = func(total *Tally) error {
		frame, err := escape.MarshalJSON(report.Report{
			SchemaVersion: analyze.SchemaVersion, Tool: options.Tool, Captures: []report.Capture{},
			Failures:      lists.Map(total.Failures, func(f analyze.CaptureFailure) report.Failure { return report.Failure(f) }),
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
			_, _ = fmt.Fprint(out, textIf(i > 0, ","), "\n", resultIndent)
			_, _ = out.Write(result)
		}
		_, _ = fmt.Fprintf(out, "%s%s\n", textIf(len(results) > 0, "\n"+listIndent), tail)
		return out.Flush()
	}
	return p
}
