package diagnosis

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/evidence"
)

// A Pass is one run of a rule that needs the diagnosis.
type Pass struct {
	*lint.Pass
	// Capture extends the metadata in lint.Pass by all other evidence.
	Capture *evidence.Capture
	// Health is the assessed status of the cluster. Rules query it instead of computing quorums
	// themselves.
	Health *health.Status
}

// Checks holds the functions of a rule that needs the diagnosis. The rule stores it in
// lint.Rule.WithModel. At least one of OnFault and Run must be set.
type Checks struct {
	// OnFault has a function for each kind of fault that the rule reports. The function is called
	// for each such fault, even if a required document is missing, and adds the evidence.
	OnFault Faults
	// Run checks for problems that are not faults of the assessed status. See lint.Rule.Run.
	Run func(*Pass)
	// RunPartial has the meaning of lint.Rule.RunPartial.
	RunPartial func(*Pass)
}

// Faults maps a kind of fault to the function with which a rule reports such faults as findings.
type Faults map[health.Kind]func(*Pass, *health.Condition)

// Bind implements lint.ModelChecks. m must be the model with which this package runs the engine.
func (c Checks) Bind(m lint.Model) lint.Checks {
	assessed := m.(model)
	checks := lint.Checks{Run: assessed.bind(c.runIfParsed), RunPartial: assessed.bind(c.RunPartial)}
	isReported := func(fault health.Condition) bool { return c.OnFault[fault.Kind] != nil }
	if slices.ContainsFunc(assessed.Conditions, isReported) {
		checks.ReportFaults = assessed.bind(c.OnFault.report)
	}
	return checks
}

// IsEmpty implements lint.ModelChecks.
func (c Checks) IsEmpty() bool { return c.Run == nil && len(c.OnFault) == 0 }

// runIfParsed calls c.Run, if any, unless a required document has a value that did not parse.
func (c Checks) runIfParsed(pass *Pass) {
	if pass.RequireUnderstood() && c.Run != nil {
		c.Run(pass)
	}
}

// RequireEvidence marks the rule as undecided if the cluster was not assessed, or if evidence for
// claim was lost. The absence of a fault then proves nothing.
func (pass *Pass) RequireEvidence(claim health.Claim) {
	pass.RequireKnown(pass.Health.IsAssessed(), "the health of the cluster could not be assessed")
	pass.RequireKnown(!pass.Health.LacksEvidence(claim), "a request of the capture failed, or its result is partial")
}

// bind returns a function that calls run with the diagnosis in m, or nil if run is nil.
func (m model) bind(run func(*Pass)) func(*lint.Pass) {
	if run == nil {
		return nil
	}
	return func(pass *lint.Pass) { run(&Pass{Pass: pass, Capture: m.Evidence().Capture, Health: m.Status}) }
}

// report looks up each condition of the cluster in the map, by its kind, and calls the function
// that it finds. The findings that the function reports are linked to that condition.
func (faults Faults) report(pass *Pass) {
	for i := range pass.Health.Conditions {
		fault := &pass.Health.Conditions[i]
		if report := faults[fault.Kind]; report != nil {
			reference := lint.Fault{Kind: string(fault.Kind), Index: i, IsSuspected: fault.IsSuspected}
			pass.ForFault(reference, func() { report(pass, fault) })
		}
	}
}

// FaultOf returns the condition of r.Health that f, a finding of r, reports. It returns nil if f
// was not reported through Checks.OnFault.
func (r *Result) FaultOf(f *lint.Finding) *health.Condition {
	if f.Fault == (lint.Fault{}) {
		return nil
	}
	return &r.Health.Conditions[f.Fault.Index]
}

// MayTrimAutomatically reports whether the workers may begin to create snapshots and to trim by
// themselves: all have reported the same snapshot destination, and no precondition of a trim is
// known to fail. The planner does not guard such trims, so a caller must check this before it
// advises a setting or a release that starts them.
func MayTrimAutomatically(status *health.Status) bool {
	return status.Evidence().Durability.ShowsOneDestination() &&
		planner.ObjectionTo(status, actions.Action{Kind: actions.TrimLogs}) == nil
}
