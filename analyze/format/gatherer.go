package format

import (
	"io"

	"restate-lint/analyze"
	"restate-lint/rules"
)

// A gatherer is a printer that makes some items of each capture, and writes all of them at the end. Of a capture that could not be checked, it
// has a result with nothing but its name and place, and one note.
type gatherer[T any] struct {
	w       io.Writer
	options Options
	items   []T
	of      func(Options, *analyze.Result, []note) []T
	write   func(io.Writer, Options, []T, *Tally) error
}

// gathered makes the printers of a format that gathers.
func gathered[T any](of func(Options, *analyze.Result, []note) []T, write func(io.Writer, Options, []T, *Tally) error) func(io.Writer, Options) Printer {
	return func(w io.Writer, options Options) Printer { return &gatherer[T]{w, options, []T{}, of, write} }
}

func (g *gatherer[T]) Result(r *analyze.Result) error {
	g.items = append(g.items, g.of(g.options, r, notesOf(r))...)
	return nil
}

func (g *gatherer[T]) End(total *Tally) error {
	for _, f := range total.Failures {
		n := note{failedCheck, string(failedCheck), "capture", rules.Error, "", f.Reason}
		g.items = append(g.items, g.of(g.options, &analyze.Result{Name: f.Capture, Archive: f.Path}, []note{n})...)
	}
	return g.write(g.w, g.options, g.items, total)
}
