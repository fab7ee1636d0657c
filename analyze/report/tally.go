package report

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/wording"
)

// A Tally accumulates the totals of a report across its captures. The zero value is ready to use.
type Tally struct {
	analyze.Summary
	Captures, Rules int
	// Failures are the captures that could not be checked. Remarks are the report's notices about
	// the configuration file. The caller sets both.
	Failures []analyze.CaptureFailure
	Remarks  []analyze.ConfigNotice
	// ConfigErrors fail the run whatever the captures show. The caller sets them.
	ConfigErrors []ConfigError

	problemsBySeverity [lint.Error + 1]int
	partlySuppressed   int // the number of partly suppressed findings
	rulesByState       map[analyze.RuleState]int
	hasUnreadable      bool // some document could not be read, or some nodeset was not checked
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
	t.Rules += len(r.RuleResults)
	if t.rulesByState == nil {
		t.rulesByState = make(map[analyze.RuleState]int)
	}
	for _, o := range r.RuleResults {
		t.rulesByState[o.State]++
	}
	t.hasUnreadable = t.hasUnreadable || r.Coverage.Unchecked != nil || slices.ContainsFunc(r.Gaps, IsUnreadable)
}

// FormatFindings returns the numbers of problems by severity, such as
// "1 error, 2 notes (2 not shown)". Like the verdict, it counts problems and not individual
// findings. The argument is the lowest severity that the report prints, and less severe problems
// are counted as not shown.
func (t *Tally) FormatFindings(show lint.Severity) (found page.RichText) {
	counts := t.problemsBySeverity
	hidden := 0
	for severity := lint.Error; severity >= lint.Note; severity-- {
		if severity < show {
			hidden += counts[severity]
		}
		if n := counts[severity]; n > 0 {
			count := page.SeverityStyles[severity].Span(wording.Count(n, severity.String()))
			found = page.Join(found, wording.If(len(found) > 0, ", "), count)
		}
	}
	suppressed := t.FormatSuppressed()
	switch {
	case len(found) > 0:
		notShown := wording.If(hidden > 0, " ("+wording.GroupDigits(hidden)+" not shown)")
		return page.Join(found, notShown, wording.If(suppressed != "", " · "+suppressed))
	case suppressed != "":
		return page.Join(suppressed)
	case t.hasUnreadable || len(t.Failures) > 0:
		return page.Join("no findings in what could be read")
	}
	return page.Join(page.Green.Span("no findings"))
}

// FormatSuppressed returns "2 suppressed findings, 1 partly suppressed finding", or "" for none.
func (t *Tally) FormatSuppressed() string {
	return wording.JoinNonEmpty(", ",
		wording.If(t.Suppressed > 0, wording.Count(t.Suppressed, "suppressed finding")),
		wording.If(t.partlySuppressed > 0, wording.Count(t.partlySuppressed, "partly suppressed finding")))
}

// FormatGrouping returns "grouped from 9 findings", or "" if each problem is one finding.
func (t *Tally) FormatGrouping() string {
	counts := t.problemsBySeverity
	problems := counts[lint.Error] + counts[lint.Warning] + counts[lint.Note]
	findings := t.Error + t.Warning + t.Note
	return wording.If(findings > problems, "grouped from "+wording.Count(findings, "finding"))
}

var ruleStateLabels = map[analyze.RuleState]string{analyze.Found: "with findings", analyze.Crashed: "CRASHED"}

// FormatRuleStates returns counts such as "64 rules: 53 passed, 8 with findings, 3 undecided".
func (t *Tally) FormatRuleStates() string {
	var list []string
	for _, state := range analyze.RuleStates {
		if n := t.rulesByState[state]; n > 0 {
			list = append(list, wording.GroupDigits(n)+" "+cmp.Or(ruleStateLabels[state], string(state)))
		}
	}
	noun := "rule"
	if t.Captures > 1 {
		noun = "check"
	}
	return wording.Count(t.Rules, noun) + ": " + strings.Join(list, ", ")
}
