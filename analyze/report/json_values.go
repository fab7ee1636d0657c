package report

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
)

// NewIdentity returns the names and the time of the capture that r is about.
func NewIdentity(r *analyze.Result) Identity {
	return Identity{
		Name:         r.Name,
		Path:         r.Path,
		Archive:      r.Archive,
		ClusterName:  r.ClusterName,
		CapturedAt:   r.CapturedAt,
		NodeNames:    r.NodeNames,
		NewerRelease: r.Inventory.NewerRelease,
	}
}

// NewContent returns the JSON form of the findings, gaps and unchecked rules of r. The result
// shares slices with r. The given steps are the numbered steps of the remediation plan (see
// NewPlan), or nil if there is no plan.
func NewContent(r *analyze.Result, steps []Step) Content {
	c := Content{
		Documents: analyze.OrEmpty(r.Documents),
		Gaps:      analyze.OrEmpty(r.Gaps),
		Outcome:   r.Outcome,
		Coverage:  Coverage{Nodesets: r.Coverage.Nodesets, Unchecked: r.Coverage.Unchecked},
		Unchecked: []UncheckedRule{},
	}
	plan := StepIndex{Steps: analyze.OrEmpty(steps)}
	c.Findings = lists.Map(r.Findings, func(f lint.Finding) Finding {
		return NewFinding(&f, lists.Map(f.Steps, plan.IDOf))
	})
	c.Plan = plan.Steps
	for _, export := range r.Coverage.Missing {
		c.Coverage.Missing = append(c.Coverage.Missing, export.Kind)
	}
	for _, o := range r.RuleResults {
		mayHaveMoreFindings := o.Incomplete && o.Findings > 0
		if o.State == analyze.Undecided || o.State == analyze.Crashed || mayHaveMoreFindings {
			rule := UncheckedRule{Rule: o.Rule, Missing: o.Missing, Reason: o.Reason, Crash: o.Crash}
			c.Unchecked = append(c.Unchecked, rule)
		}
	}
	return c
}

// NewFinding returns the JSON form of f. The argument steps holds the ids that the steps of f have
// in the plan (see StepIndex.IDOf).
func NewFinding(f *lint.Finding, steps []int) Finding {
	converted := Finding{
		Rule:        f.Rule,
		Severity:    f.Severity,
		Fingerprint: f.Fingerprint,
		Subject:     Subject(f.Subject),
		Title:       f.Title,
		Why:         f.Why,
		Affected:    NewSet(f.Affected),
		CausedBy:    f.CausedBy,
		Steps:       steps,
		Suppressed:  (*Suppression)(f.Suppressed),
	}
	evidence := f.Evidence
	hasObservation := f.Observed != "" || f.Pos.File != ""
	isListed := len(evidence) > 0 && evidence[0].Message == f.Observed
	if hasObservation && !isListed {
		evidence = append([]lint.Evidence{{Message: f.Observed, Pos: f.Pos}}, evidence...)
	}
	for _, e := range evidence {
		converted.Evidence = append(converted.Evidence, Evidence{
			Subject:  Subject{Log: e.Subject.Log, Segment: e.Subject.Segment, Partition: e.Subject.Partition},
			Message:  e.Message,
			Location: Location{Source: e.Pos.File, Line: e.Pos.Line, Column: e.Pos.Column, Pointer: e.Pos.Pointer},
			Nodeset:  lists.Map(e.Nodeset, func(m lint.Member) Member { return Member(m) }),
		})
	}
	return converted
}

// NewSet returns the JSON form of a set. For an empty set it returns the zero value, which is
// omitted from the JSON output.
func NewSet(set lint.Set) Set {
	if set.IsZero() {
		return Set{}
	}
	return Set{Unit: set.Unit, Count: set.Len(), Ranges: lists.Map(set.Ranges, func(r lint.Range) Range {
		converted := Range{First: r.First, Last: r.Last, Severity: r.Severity, Suppressed: (*Suppression)(r.Suppressed)}
		if set.Unit == lint.SegmentUnit {
			converted.Log, converted.IsTrimmed = new(r.Log), r.IsTrimmed
		}
		return converted
	})}
}

// NewStep returns the JSON form of s. It leaves Stage empty, for the caller to set.
func NewStep(s actions.Step) Step {
	s.Args.Count, s.Args.Total, s.Args.Text = 0, 0, "" // they serve only to word the step
	var checks []string
	for _, check := range s.Checks {
		checks = append(checks, string(check))
	}
	return Step{
		ID:                  s.Number,
		Action:              string(s.Action),
		Args:                s.Args,
		Branch:              string(s.Branch),
		When:                s.When.String(),
		Do:                  s.FullInstruction(),
		Command:             s.Command.String(),
		Warning:             s.Warning.String(),
		Risk:                string(s.Risk),
		Verification:        s.Verification.String(),
		Precondition:        s.Preconditions.Prose(),
		PreconditionCommand: s.Preconditions.CommandLine(),
		Checks:              checks,
		Goal:                s.Goal,
		Reason:              s.Reason.String(),
		Problems:            s.Problems,
	}
}

// NewPlan returns the JSON form of the numbered steps of a remediation plan. The first list holds
// the steps for outages and errors, which get the stage Repair. The second holds the steps that can
// wait until afterwards, which get the stage Later.
func NewPlan(repairs, later []actions.Step) []Step {
	steps := lists.Map(slices.Concat(repairs, later), NewStep)
	for i := range steps {
		steps[i].Stage = Repair
		if i >= len(repairs) {
			steps[i].Stage = Later
		}
	}
	return steps
}

// A StepIndex assigns ids to remediation steps, so that the findings in a JSON report can refer to
// them. Initialize Steps with the numbered steps of the plan. IDOf appends the steps that belong
// only to a finding, and have no number in the plan.
type StepIndex struct {
	Steps []Step
	// separate maps the content of each appended step to its id, so that equal steps share one id.
	separate map[string]int
}

// IDOf returns the id by which a finding in a JSON report refers to the step s. If s is a numbered
// step of the remediation plan, the id is its number. Otherwise IDOf appends s to index.Steps, with
// the next free id and the stage Separate. If it has appended an equal step before, it returns the
// id of that step instead.
func (index *StepIndex) IDOf(s actions.Step) int {
	if s.Number > 0 {
		return s.Number
	}
	if index.separate == nil {
		index.separate = make(map[string]int)
	}
	step := NewStep(s)
	content := fmt.Sprint(step)
	if index.separate[content] == 0 {
		step.ID = len(index.Steps) + 1
		step.Stage = Separate
		index.Steps = append(index.Steps, step)
		index.separate[content] = step.ID
	}
	return index.separate[content]
}
