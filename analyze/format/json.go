package format

import (
	"encoding/json"
	"errors"
	"io"

	"restate-lint/analyze"
)

var jsonFormat = Format{
	Name:            "json",
	Usage:           "the whole report, for machines",
	needsFullResult: true,
	escapesItself:   true,
	makePrinter:     newJSONPrinter,
	WriteAnswer: func(w io.Writer, _ Options, a Answer) (err error) {
		if a.completeJSON != nil {
			a.completeJSON()
		}
		for _, value := range a.jsonValues {
			err = errors.Join(err, EncodeJSON(w, value))
		}
		return err
	},
}

// newJSONPrinter returns a Printer that writes an analyze.Report. It encodes each result at once
// and keeps only the bytes, so the snapshot can be freed.
func newJSONPrinter(w io.Writer, options Options) (p Printer) {
	report := analyze.ReportOf[json.RawMessage]{SchemaVersion: analyze.SchemaVersion, Tool: options.Tool, Captures: []json.RawMessage{}}
	p.Result = func(r *analyze.Result) error {
		text, err := MarshalJSON(r, "", "")
		if err == nil {
			report.Captures = append(report.Captures, text)
		}
		return err
	}
	p.End = func(total *Tally) error {
		report.Failures, report.ConfigNotices = total.Failures, total.Remarks
		report.Summary = total.Summary
		return EncodeJSON(w, report)
	}
	return p
}
