package analyze

import (
	"cmp"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/internal/wording"
)

// Criteria say what a capture must meet in order to pass. With the zero value, errors fail.
type Criteria struct {
	// FailOn is the lowest severity that fails; 0 means lint.Error. Above lint.Error, no finding fails.
	FailOn lint.Severity
	// RequireComplete leaves a capture unchecked if a rule lacked its input.
	RequireComplete bool
}

// Fails reports whether a problem of the given severity fails a capture.
func (c Criteria) Fails(severity lint.Severity) bool { return severity >= cmp.Or(c.FailOn, lint.Error) }

// FindingsOutcome returns the part of the outcome that follows from the input and the findings.
func (r *Result) FindingsOutcome(criteria Criteria) outcome.Outcome {
	parts := []outcome.Outcome{r.InputOutcome()}
	var worst lint.Severity
	for finding := range r.Unsuppressed {
		worst = max(worst, finding.Severity)
	}
	if criteria.Fails(worst) {
		parts = append(parts, outcome.Fail("a finding has the severity "+worst.String()))
	}
	var summary Summary
	summary.Add(r)
	if criteria.RequireComplete && summary.Undecided > 0 {
		reason := "a complete check is required, but " + wording.Count(summary.Undecided, "rule") + " lacked input"
		parts = append(parts, outcome.Unchecked(outcome.Inconclusive, reason))
	}
	return outcome.Combine(parts...)
}

// InputOutcome returns the part of the outcome that holds for every command, whatever it makes of
// the findings: whether the nodesets were checked, and the rules ran.
func (r *Result) InputOutcome() outcome.Outcome {
	return cmp.Or(r.RuleFailure(), r.Coverage.Unchecked).Outcome()
}

// RuleFailure returns why the selected rules did not all run to their end: they are invalid, or one
// of them crashed. It returns nil if they all did.
func (r *Result) RuleFailure() *Unchecked {
	if r.rulesErr != nil {
		return &Unchecked{outcome.InvalidRules, "no rule ran: " + r.rulesErr.Error()}
	}
	for _, o := range r.RuleResults {
		if o.State == Crashed {
			return &Unchecked{outcome.Crashed, "the rule " + o.Rule + " crashed; please report it: " + o.Crash}
		}
	}
	return nil
}

// Outcome returns the outcome of the capture, which was not checked.
func (f CaptureFailure) Outcome() outcome.Outcome {
	if f.Crashed {
		return outcome.Unchecked(outcome.Crashed, f.Reason)
	}
	return outcome.Unchecked(cmp.Or(f.Cause, outcome.Unreadable), f.Reason)
}
