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
	print: func(w io.Writer, options Options) Printer {
		return &jsonPrinter{w: w, tool: options.Tool, captures: []json.RawMessage{}}
	},
	Answer: func(w io.Writer, _ Options, a Answer) (err error) {
		for _, value := range a.values {
			err = errors.Join(err, EncodeJSON(w, value))
		}
		return err
	},
}

// A jsonPrinter writes an analyze.Report, and keeps no more of a result than its text.
type jsonPrinter struct {
	w        io.Writer
	tool     analyze.Tool
	captures []json.RawMessage
}

func (p *jsonPrinter) Result(r *analyze.Result) error {
	text, err := MarshalJSON(r, "", "")
	if err == nil {
		p.captures = append(p.captures, text)
	}
	return err
}

func (p *jsonPrinter) End(total *Tally) error {
	return EncodeJSON(p.w, struct {
		SchemaVersion int               `json:"schema_version"`
		Tool          analyze.Tool      `json:"tool"`
		Captures      []json.RawMessage `json:"snapshots"`
		Failures      []analyze.Failure `json:"failures,omitempty"`
		Remarks       []analyze.Remark  `json:"remarks,omitempty"`
		Summary       analyze.Summary   `json:"summary"`
	}{analyze.SchemaVersion, p.tool, p.captures, total.Failures, total.Remarks, total.Summary})
}
