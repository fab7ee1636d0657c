package format

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/wording"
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
	t.unread = t.unread || slices.ContainsFunc(r.Gaps, unreadable)
}

// found is "1 error, 7 warnings, 2 notes (3 not shown)".
func (t *Tally) found(show lint.Severity) (found words) {
	counts := [...]int{lint.Note: t.Note, lint.Warning: t.Warning, lint.Error: t.Error}
	comma, hidden := "", 0
	for severity := lint.Error; severity >= lint.Note; severity-- {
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
	for _, state := range analyze.States {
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
