package format

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
)

// A Tally accumulates the totals of a report across its captures. The zero value is ready to use.
type Tally struct {
	analyze.Summary
	Captures, Rules int
	// Failures are the captures that could not be checked. Remarks are the report's notices about
	// the configuration file. The caller sets both.
	Failures []analyze.CaptureFailure
	Remarks  []analyze.ConfigNotice

	problemsBySeverity [lint.Error + 1]int
	partlySuppressed   int // findings
	rulesByState       map[analyze.OutcomeState]int
	hasUnreadable      bool // some captured document could not be read
}

// Add adds the findings and rule outcomes of r to the totals.
func (t *Tally) Add(r *analyze.Result) {
	t.Summary.Add(r)
	for _, problem := range r.Problems {
		t.problemsBySeverity[problem.Severity]++
	}
	for f := range r.Unsuppressed {
		if suppressedPart(f) != nil {
			t.partlySuppressed++
		}
	}
	t.Captures++
	t.Rules += len(r.Outcomes)
	if t.rulesByState == nil {
		t.rulesByState = make(map[analyze.OutcomeState]int)
	}
	for _, o := range r.Outcomes {
		t.rulesByState[o.State]++
	}
	t.hasUnreadable = t.hasUnreadable || slices.ContainsFunc(r.Gaps, isUnreadable)
}

// formatFindings counts the problems by severity, as the verdict does: "1 error, 2 notes (2 not
// shown)". Problems below the severity show count as not shown.
func (t *Tally) formatFindings(show lint.Severity) (found richText) {
	counts, comma, hidden := t.problemsBySeverity, "", 0
	for severity := lint.Error; severity >= lint.Note; severity-- {
		if severity < show {
			hidden += counts[severity]
		}
		if n := counts[severity]; n > 0 {
			found, comma = joinSpans(found, comma, severityStyles[severity].span(wording.Count(n, severity.String()))), ", "
		}
	}
	suppressed := joinNonEmpty(", ", textIf(t.Suppressed > 0, wording.Count(t.Suppressed, "suppressed finding")),
		textIf(t.partlySuppressed > 0, wording.Count(t.partlySuppressed, "partly suppressed finding")))
	switch {
	case len(found) > 0:
		return joinSpans(found, textIf(hidden > 0, " ("+wording.GroupDigits(hidden)+" not shown)"), textIf(suppressed != "", " · "+suppressed))
	case suppressed != "":
		return joinSpans(suppressed)
	case t.hasUnreadable:
		return joinSpans("nothing found in what could be read")
	}
	return joinSpans(greenStyle.span("nothing found"))
}

// formatGrouping returns "grouped from 9 findings", or "" if each problem is one finding.
func (t *Tally) formatGrouping() string {
	counts, findings := t.problemsBySeverity, t.Error+t.Warning+t.Note
	return textIf(findings > counts[lint.Error]+counts[lint.Warning]+counts[lint.Note], "grouped from "+wording.Count(findings, "finding"))
}

var outcomeLabels = map[analyze.OutcomeState]string{analyze.Found: "with findings", analyze.Crashed: "CRASHED"}

// formatOutcomes returns counts such as "64 rules: 53 passed, 8 with findings, 3 undecided".
func (t *Tally) formatOutcomes() string {
	var list []string
	for _, state := range analyze.OutcomeStates {
		if n := t.rulesByState[state]; n > 0 {
			list = append(list, wording.GroupDigits(n)+" "+cmp.Or(outcomeLabels[state], string(state)))
		}
	}
	noun := "rule"
	if t.Captures > 1 {
		noun = "check"
	}
	return wording.Count(t.Rules, noun) + ": " + strings.Join(list, ", ")
}
