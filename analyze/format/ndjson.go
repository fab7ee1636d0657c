package format

import (
	"io"
	"strings"
	"time"

	"restate-lint/analyze"
)

var ndjsonFormat = Format{
	Name:  "ndjson",
	Usage: "many clusters: a row for each of them, each finding and each undecided rule",
	exact: true,
	print: func(w io.Writer, _ Options) Printer { return ndjsonPrinter{w} },
}

// A Row is a line of ndjson. Every row has all columns, so that databases find out their types from any of them.
type Row struct {
	Capture    string     `json:"snapshot"`
	Cluster    string     `json:"cluster"`
	CapturedAt *time.Time `json:"captured_at"` // null where nobody knows, so that databases keep the type
	Service    string     `json:"service"`
	Data       string     `json:"data"`
	// Row is "condition" for the first row of a capture, then "finding", "suppressed" or "undecided", and what notes are about.
	Row         string `json:"row"`
	Rule        string `json:"rule"`
	Severity    string `json:"severity"`
	Entity      string `json:"entity"`
	Fingerprint string `json:"fingerprint"`
	Title       string `json:"title"`
	File        string `json:"file"`
	Line        int64  `json:"line"`
	Step        string `json:"step"` // what to do first, and what never
}

type ndjsonPrinter struct{ w io.Writer }

func (p ndjsonPrinter) Result(r *analyze.Result) error {
	of := Row{Capture: string(r.Name), Cluster: string(r.ClusterName), Service: string(r.Condition.Service), Data: string(r.Condition.Data)}
	if !r.CapturedAt.IsZero() {
		of.CapturedAt = &r.CapturedAt
	}
	condition := of
	condition.Row = "condition"
	condition.Title = r.Condition.Headline
	condition.Step = firstStep(r.Condition.Steps)
	rows := []Row{condition}
	for i := range r.Findings {
		f, row := &r.Findings[i], of
		row.Row = "finding"
		row.Rule = f.Rule
		row.Severity = f.Severity.String()
		row.Title = f.Title
		row.Step = firstStep(f.Steps)
		row.Entity = f.Subject.Entity()
		row.Fingerprint = f.Fingerprint
		row.File = string(f.At.File)
		row.Line = f.At.Line
		if f.Suppressed != nil {
			row.Row = "suppressed"
		}
		rows = append(rows, row)
	}
	for _, n := range notesOf(r) {
		if n.check != "condition" && n.check != "undecided" {
			rows = append(rows, of.note(n))
		}
	}
	for _, o := range r.Outcomes {
		if o.State == analyze.Undecided {
			row := of
			row.Row = "undecided"
			row.Rule = o.Rule
			row.Severity = o.Severity.String()
			row.Title = "missing: " + strings.Join(o.Missing, ", ")
			rows = append(rows, row)
		}
	}
	return p.write(rows...)
}

func (row Row) note(n note) Row {
	row.Row = n.check
	row.Title = n.text
	row.File = string(n.file)
	if n.severity > 0 {
		row.Severity = n.severity.String()
	}
	return row
}

func (p ndjsonPrinter) End(total *Tally) error {
	for _, f := range total.Failures {
		_, n := failed(f)
		n.check = "unreadable"
		if err := p.write(Row{Capture: string(f.Capture)}.note(n)); err != nil {
			return err
		}
	}
	return nil
}

func (p ndjsonPrinter) write(rows ...Row) error {
	for _, row := range rows {
		line, err := MarshalJSON(row, "", "")
		if err != nil {
			return err
		}
		if _, err := p.w.Write(append(line, '\n')); err != nil {
			return err
		}
	}
	return nil
}
