package format

import (
	"io"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
)

// A Printer writes one report in one format: Result for every capture that was checked, in the order of their names, then
// End. What was written before End is no report yet. A result that makes it panic is left out, and the rest is whole.
type Printer struct {
	Result func(*analyze.Result) error
	End    func(*Tally) error
}

// Options are what printers are told about the report that they write. No printer needs all of it.
type Options struct {
	Tool  analyze.Tool
	Rules []*lint.Rule
	// FailOn is the mildest severity that makes a test of a capture fail; nil for Error.
	FailOn func(*analyze.Result) lint.Severity
	// Text is for the format of that name. Its Show and All hold for every format that people read.
	Text Text
}

// A Format is a way to write a report.
type Format struct {
	Name string
	// Usage says in a few words what the format is for.
	Usage string
	// whole is true for a format that has all of a result: it has to be hashed and arranged.
	whole bool
	// Exact formats get texts as they were captured, and escape them on their own. Others get clean ones.
	exact bool
	print func(w io.Writer, options Options) Printer
	// Answer writes the answer to a question. It is nil for a format that only reports have.
	Answer func(w io.Writer, options Options, a Answer) error
}

// New returns a printer that writes to w.
func (f Format) New(w io.Writer, options Options) Printer {
	if f.exact {
		return f.print(w, options)
	}
	options.Tool = *cleaned(&options.Tool)
	p := f.print(w, options)
	return Printer{
		Result: func(r *analyze.Result) error { return p.Result(cleaned(r)) },
		End:    func(total *Tally) error { return p.End(cleaned(total)) },
	}
}

// gathered makes printers that make some items of each capture, and write all of them at the end. Of a capture that could not be checked, they
// have a result with nothing but its name and place, and one note.
func gathered[T any](of func(Options, *analyze.Result, []note) []T, write func(io.Writer, Options, []T, *Tally) error) func(io.Writer, Options) Printer {
	return func(w io.Writer, options Options) (p Printer) {
		items := []T{}
		p.Result = func(r *analyze.Result) error {
			items = append(items, of(options, r, notesOf(r))...)
			return nil
		}
		p.End = func(total *Tally) error {
			for _, f := range total.Failures {
				n := note{failedCheck, string(failedCheck), "capture", lint.Error, "", f.Reason}
				items = append(items, of(options, &analyze.Result{Name: f.Capture, Archive: f.Path}, []note{n})...)
			}
			return write(w, options, items, total)
		}
		return p
	}
}
