package diagnosis

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// An UngatedRestart describes the restart of a node that a repair needs, although MayStop refuses
// it because data is at risk. Its methods report whether the restart may go ahead as an exception.
type UngatedRestart struct {
	// Step is the step of the plan that restarts the node, or that contains a check which may ask for
	// the restart.
	Step actions.Step
	// Exception lists the obstacles that remain even for a repair, and the expected downtime.
	health.Exception
	// PendingSteps are the steps before Step that are not done yet. UnverifiableSteps are the steps
	// before it for which no capture shows whether they are done. See planner.StepsBefore.
	PendingSteps, UnverifiableSteps []actions.Step
	// LeavingNodes are the nodes that are down, and for which the restart does not wait, because the
	// plan removes them. Only the operator knows whether they have stopped permanently.
	LeavingNodes []cluster.NodeID
}

// IsConditional reports whether the restart is needed only if one of the step's checks fails, which
// only the operator can find out.
func (u *UngatedRestart) IsConditional() bool { return !u.Step.IsUngated }

// MustWait reports whether an earlier step is still pending, or an obstacle remains. It does not
// consider stalled replicas, for which waiting may not help.
func (u *UngatedRestart) MustWait() bool { return len(u.PendingSteps)+len(u.Obstacles) > 0 }

// IsAllowed reports whether the node may restart now.
func (u *UngatedRestart) IsAllowed() bool { return !u.MustWait() && len(u.Stalled) == 0 }

// IsClearCut reports whether the node may restart now, and the permission leaves nothing for the
// operator to judge: no condition, no branch of the plan, no unconfirmed step and no downtime.
func (u *UngatedRestart) IsClearCut() bool {
	hasCondition := u.IsConditional() || u.Step.Branch != "" || len(u.LeavingNodes)+len(u.UnverifiableSteps) > 0
	return u.IsAllowed() && !hasCondition && u.Price.IsZero()
}

// UngatedRestartOf checks whether the given node may restart as an exception: the repair plan needs
// the restart, although MayStop refuses it. If several steps need the restart, the result describes
// the first one that need not wait for earlier steps, or else the first one.
//
// It returns nil if the plan needs no such restart. It also returns nil if no exception is possible
// now: the node is absent or not up, a ban forbids its restart, or some open segment has an
// absent or disabled member. During an outage it returns nil too, because the steps do not ask the gate.
func (r *Result) UngatedRestartOf(id cluster.NodeID) *UngatedRestart {
	if r.Health.Service == health.Outage || r.Health.IsAbsent(id) || !r.Health.IsUp(id) || len(r.RestartBansAgainst(id)) > 0 {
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
		// Each branch of the plan may contain such a step. Prefer a step that is due now.
		if len(restart.PendingSteps) == 0 {
			return restart
		}
		if first == nil {
			first = restart
		}
	}
	return first
}

// mayRestartUngated reports whether step may require a restart of the given node even if MayStop
// refuses it. The restart can be part of the step itself, or become necessary if one of the step's
// checks fails.
func (r *Result) mayRestartUngated(step *actions.Step, id cluster.NodeID) bool {
	if step.IsUngated {
		return step.Downtime.AnyNode || slices.Contains(step.Downtime.Nodes, id)
	}
	return step.MayNeedUngatedRestarts && slices.Contains(r.Health.Evidence().Durability.Workers, id)
}

// assessRestart returns the UngatedRestart for restarting the given node as part of steps[i], with
// the obstacles and the earlier steps that it has to wait for.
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
