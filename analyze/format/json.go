package format

import (
	"encoding/json"
	"errors"
	"io"

	"restate-lint/analyze"
)

var jsonFormat = Format{
	Name:  "json",
	Usage: "the whole report, for machines",
	whole: true,
	exact: true,
	print: printJSON,
	Answer: func(w io.Writer, _ Options, a Answer) (err error) {
		for _, value := range a.values {
			err = errors.Join(err, EncodeJSON(w, value))
		}
		return err
	},
}

// printJSON writes an analyze.Report, and keeps no more of a result than its text.
func printJSON(w io.Writer, options Options) (p Printer) {
	report := analyze.ReportOf[json.RawMessage]{SchemaVersion: analyze.SchemaVersion, Tool: options.Tool, Captures: []json.RawMessage{}}
	p.Result = func(r *analyze.Result) error {
		text, err := MarshalJSON(r, "", "")
		if err == nil {
			report.Captures = append(report.Captures, text)
		}
		return err
	}
	p.End = func(total *Tally) error {
		report.Failures, report.Remarks = total.Failures, total.Remarks
		report.Summary = total.Summary
		return EncodeJSON(w, report)
	}
	return p
}
