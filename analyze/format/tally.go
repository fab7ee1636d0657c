package format

import (
	"cmp"
	"io"
	"strings"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/rules"
)

// A Tally sums up a report.
type Tally struct {
	analyze.Summary
	Captures, Rules int
	// Failures are the captures that could not be checked, and Remarks those of the report.
	Failures []analyze.Failure
	Remarks  []analyze.Remark

	states map[analyze.State]int
	unread bool // something was captured and could not be read
}

// Add counts one more result.
func (t *Tally) Add(r *analyze.Result) {
	t.Summary.Add(r)
	t.Captures++
	t.Rules += len(r.Outcomes)
	if t.states == nil {
		t.states = make(map[analyze.State]int)
	}
	for _, o := range r.Outcomes {
		t.states[o.State]++
	}
	for _, gap := range r.Gaps {
		t.unread = t.unread || unreadable(gap)
	}
}

// found is "1 error, 7 warnings, 2 notes (3 not shown)".
func (t *Tally) found(show rules.Severity) (found words) {
	counts := [...]int{rules.Note: t.Note, rules.Warning: t.Warning, rules.Error: t.Error}
	comma, hidden := "", 0
	for severity := rules.Error; severity >= rules.Note; severity-- {
		if severity < show {
			hidden += counts[severity]
		}
		if n := counts[severity]; n > 0 {
			found, comma = phrase(found, comma, severityStyles[severity].of(wording.Count(n, severity.String()))), ", "
		}
	}
	if len(found) == 0 {
		nothing := green.of("nothing found" + when(t.Suppressed > 0, " that counts"))
		if t.unread {
			nothing = plain.of(nothing.Text + " in what could be read")
		}
		found = words{nothing}
	}
	beside := listed(", ", when(hidden > 0, wording.Thousands(hidden)+" not shown"), when(t.Suppressed > 0, wording.Thousands(t.Suppressed)+" suppressed"))
	return phrase(found, bracketed(beside))
}

var stateWords = map[analyze.State]string{analyze.Found: "found something", analyze.Crashed: "CRASHED"}

// outcomes is "64 rules: 53 passed, 8 found something, 3 undecided".
func (t *Tally) outcomes() string {
	var list []string
	for _, state := range []analyze.State{analyze.Passed, analyze.Found, analyze.Undecided, analyze.NotApplicable, analyze.Suppressed, analyze.Crashed} {
		if n := t.states[state]; n > 0 {
			list = append(list, wording.Thousands(n)+" "+cmp.Or(stateWords[state], string(state)))
		}
	}
	noun := "rule"
	if t.Captures > 1 {
		noun = "check"
	}
	return wording.Count(t.Rules, noun) + ": " + strings.Join(list, ", ")
}

// A Printer writes one report in one format: Result for every capture that was checked, in the order of their names, then
// End. What was written before End is no report yet. A result that makes it panic is left out, and the rest is whole.
type Printer interface {
	Result(*analyze.Result) error
	End(*Tally) error
}

// Options are what printers are told about the report that they write. No printer needs all of it.
type Options struct {
	Tool  analyze.Tool
	Rules []*rules.Rule
	// FailOn is the mildest severity that makes a test of a capture fail; nil for Error.
	FailOn func(*analyze.Result) rules.Severity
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
	return cleaning{f.print(w, options)}
}

// A cleaning printer hands on clean texts.
type cleaning struct{ Printer }

func (p cleaning) Result(r *analyze.Result) error { return p.Printer.Result(cleaned(r)) }
func (p cleaning) End(total *Tally) error         { return p.Printer.End(cleaned(total)) }
