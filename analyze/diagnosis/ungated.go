package diagnosis

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/planner"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// An UngatedRestart is a restart that a repair needs, although MayStop refuses it while data is at
// risk.
type UngatedRestart struct {
	// Step restarts the node, or has a check that may ask for the restart.
	Step actions.Step
	// Exception has the obstacles that the repair does not waive, and the price.
	health.Exception
	// PendingSteps and UnverifiableSteps precede Step. See planner.StepsBefore.
	PendingSteps, UnverifiableSteps []actions.Step
	// LeavingNodes are down and not awaited, because the plan removes them. Only the operator knows
	// whether they have stopped for good.
	LeavingNodes []cluster.NodeID
}

// IsConditional reports whether only the operator can tell that the repair needs the restart.
func (u *UngatedRestart) IsConditional() bool { return !u.Step.IsUngated }

// MustWait reports whether something other than a stalled replica stands in the way.
func (u *UngatedRestart) MustWait() bool { return len(u.PendingSteps)+len(u.Obstacles) > 0 }

// IsAllowed reports whether the node may restart now.
func (u *UngatedRestart) IsAllowed() bool { return !u.MustWait() && len(u.Stalled) == 0 }

// IsClearCut reports whether the node may restart now, and the permission leaves nothing for the
// operator to judge: no condition, no branch of the plan, no unconfirmed step and no downtime.
func (u *UngatedRestart) IsClearCut() bool {
	hasCondition := u.IsConditional() || u.Step.Branch != "" || len(u.LeavingNodes)+len(u.UnverifiableSteps) > 0
	return u.IsAllowed() && !hasCondition && u.Price.IsZero()
}

// UngatedRestartOf decides on a restart of the node id for the plan. It returns nil if the plan
// needs none that MayStop refuses, or if the node must not restart in the cluster as it is now.
func (r *Result) UngatedRestartOf(id cluster.NodeID) *UngatedRestart {
	if r.Health.IsAbsent(id) || !r.Health.IsUp(id) || len(r.ProhibitionsAgainst(id)) > 0 {
		return nil
	}
	if logs, _ := r.Health.OpenOnExcludedNodes(); len(logs) > 0 {
		return nil
	}
	var first *UngatedRestart
	steps := r.wholePlan // the printed plan may end before the restarts
	for i := range steps {
		if !r.mayRestartUngated(&steps[i], id) {
			continue
		}
		restart := r.assessRestart(steps, i, id)
		if len(restart.PendingSteps) == 0 { // each branch may have such a step
			return restart
		}
		if first == nil {
			first = restart
		}
	}
	return first
}

// mayRestartUngated reports whether step, or one of its checks, restarts the node id without the
// gate.
func (r *Result) mayRestartUngated(step *actions.Step, id cluster.NodeID) bool {
	if step.IsUngated {
		return step.Downtime.AnyNode || slices.Contains(step.Downtime.Nodes, id)
	}
	return step.MayNeedUngatedRestarts && slices.Contains(r.Health.Evidence().Durability.Workers, id)
}

// assessRestart returns what stands in the way of restarting the node id for steps[i].
func (r *Result) assessRestart(steps []actions.Step, i int, id cluster.NodeID) *UngatedRestart {
	status := r.Health
	mayStayDown := func(other cluster.NodeID) bool { return planner.MayStayDownDuring(status, steps, i, other) }
	var budget sim.Budget
	restart := &UngatedRestart{
		Step:      steps[i],
		Exception: status.ExceptionFor(id, status.LossWithout(&budget, id), r.stopContext(&budget, id), mayStayDown),
		LeavingNodes: lists.Filter(status.NodesNotAlive(), func(other cluster.NodeID) bool {
			return !status.IsUp(other) && mayStayDown(other) && planner.MayReturnUnaided(status, steps, other)
		}),
	}
	restart.PendingSteps, restart.UnverifiableSteps = planner.StepsBefore(steps, i)
	return restart
}
