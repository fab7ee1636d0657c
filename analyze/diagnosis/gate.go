package diagnosis

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// MayStop decides whether the nodes ids may stop at the same time, keeping their disks. budget
// limits a series of such questions.
func (r *Result) MayStop(budget *sim.Budget, ids ...cluster.NodeID) health.Decision {
	isUnchecked := !r.InputOutcome().IsComplete() || r.IsPartialExport()
	isAbsent := r.Health.IsAssessed() && slices.ContainsFunc(ids, r.Health.IsAbsent)
	return r.Health.Decide(r.Health.LossWithout(budget, ids...),
		health.Objections{IsForbidden: r.forbidsRestart(ids...), IsUnchecked: isUnchecked, IsAbsent: isAbsent})
}

// forbidsRestart reports whether a finding, or a step of the plan, forbids the restart of one of
// the nodes ids. Suppressing a finding does not make the restart safe.
func (r *Result) forbidsRestart(ids ...cluster.NodeID) bool {
	byFinding := func(f lint.Finding) bool {
		concernsNodes := f.Subject.Node == nil || slices.Contains(ids, *f.Subject.Node)
		return concernsNodes && slices.ContainsFunc(f.Actions, remediation.ForbidsRestarts)
	}
	byStep := func(step actions.Step) bool {
		return slices.ContainsFunc(ids, func(id cluster.NodeID) bool {
			return !r.Health.IsUnresponsive(id) && remediation.ForbidsRestartOf(step, id)
		})
	}
	return slices.ContainsFunc(r.Findings, byFinding) || slices.ContainsFunc(r.Steps, byStep)
}
