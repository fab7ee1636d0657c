package format

import (
	"io"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/wording"
)

var ndjsonFormat = Format{
	Name:  "ndjson",
	Usage: "many clusters: a row for each of them, each finding and each undecided rule",
	exact: true,
	print: func(w io.Writer, _ Options) Printer {
		return Printer{
			Result: func(r *analyze.Result) error { return writeRows(w, rowsOf(r)) },
			End:    func(total *Tally) error { return writeRows(w, failedRows(total.Failures)) },
		}
	},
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

func rowsOf(r *analyze.Result) []Row {
	rows := []Row{{Row: string(conditionCheck), Title: r.Condition.Headline.String(), Step: firstStep(r.Condition.Steps)}}
	for i := range r.Findings {
		f, kind := &r.Findings[i], "finding"
		if f.Suppressed != nil {
			kind = "suppressed"
		}
		rows = append(rows, Row{
			Row: kind, Rule: f.Rule, Severity: f.Severity.String(), Entity: f.Subject.Entity(), Fingerprint: f.Fingerprint,
			Title: f.Title, File: string(f.At.File), Line: f.At.Line, Step: firstStep(f.Steps),
		})
	}
	for _, n := range notesOf(r) {
		if n.check != conditionCheck && n.check != undecidedCheck {
			rows = append(rows, Row{Row: string(n.check), Severity: positive(n.severity), Title: n.text, File: string(n.file)})
		}
	}
	for _, o := range r.Outcomes {
		if o.State == analyze.Undecided {
			rows = append(rows, Row{Row: string(undecidedCheck), Rule: o.Rule, Severity: o.Severity.String(), Title: "missing: " + wording.Joined(o.Missing, ", ")})
		}
	}
	for i := range rows {
		row := &rows[i]
		row.Capture, row.Cluster = string(r.Name), string(r.ClusterName)
		row.Service, row.Data = string(r.Condition.Service), string(r.Condition.Data)
		if !r.CapturedAt.IsZero() {
			row.CapturedAt = &r.CapturedAt
		}
	}
	return rows
}

func failedRows(failures []analyze.Failure) (rows []Row) {
	for _, f := range failures {
		rows = append(rows, Row{Capture: string(f.Capture), Row: string(unreadableCheck), Severity: lint.Error.String(), Title: f.Reason})
	}
	return rows
}

func writeRows(w io.Writer, rows []Row) error {
	for _, row := range rows {
		line, err := MarshalJSON(row, "", "")
		if err == nil {
			_, err = w.Write(append(line, '\n'))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
