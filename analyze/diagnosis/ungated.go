package diagnosis

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// An UngatedRestart is a restart that a repair needs, although MayStop refuses it while data is at
// risk. Its fields say what stands in the way.
type UngatedRestart struct {
	// Step restarts the node, or has a check that may ask for the restart.
	Step actions.Step
	// PendingSteps and UnverifiableSteps precede Step. See remediation.StepsBefore.
	PendingSteps, UnverifiableSteps []int
	// AwaitedNodes have to be alive first. They are in ascending order.
	AwaitedNodes []cluster.NodeID
	// UnstableNodes are other nodes that run, but may be in a crash loop. The suspicion ends once
	// they have run for a minute.
	UnstableNodes []cluster.NodeID
	// LeavingNodes are down and not awaited, because the plan removes them. Only the operator knows
	// whether they have stopped for good.
	LeavingNodes []cluster.NodeID
	// LacksEvidence is true if the capture does not show the state of all other nodes and replicas.
	LacksEvidence bool
	// IsUnchecked is true if the input could not be checked, for example because a newer capture may
	// lie inside it.
	IsUnchecked bool
	// Laggards are the replicas on the other running nodes that do not keep up.
	health.Laggards
}

// IsConditional reports whether only the operator can tell that the repair needs the restart.
func (u *UngatedRestart) IsConditional() bool { return !u.Step.IsUngated }

// MustWait reports whether something other than a stalled replica stands in the way.
func (u *UngatedRestart) MustWait() bool {
	awaited := len(u.PendingSteps) + len(u.AwaitedNodes) + len(u.UnstableNodes) + len(u.Advancing)
	return u.IsUnchecked || u.LacksEvidence || awaited > 0
}

// IsAllowed reports whether the node may restart now.
func (u *UngatedRestart) IsAllowed() bool { return !u.MustWait() && len(u.Stalled) == 0 }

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
	steps := slices.Concat(r.Steps, r.LaterSteps)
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
	restart := &UngatedRestart{Step: steps[i], IsUnchecked: r.isUnchecked(), Laggards: status.LaggardsBeside(id)}
	restart.PendingSteps, restart.UnverifiableSteps = remediation.StepsBefore(steps, i)
	notAlive := status.NodesNotAlive()
	isAwaited := func(other cluster.NodeID) bool { return !remediation.MayStayDownDuring(status, steps, i, other) }
	restart.AwaitedNodes = lists.Filter(notAlive, isAwaited)
	restart.UnstableNodes = lists.Filter(status.NodesWith(health.CrashLoop), func(other cluster.NodeID) bool {
		return other != id && status.IsUp(other) && isAwaited(other)
	})
	restart.LeavingNodes = lists.Filter(notAlive, func(other cluster.NodeID) bool {
		return !status.IsUp(other) && !slices.Contains(restart.AwaitedNodes, other) &&
			remediation.MayReturnUnaided(status, steps, other)
	})
	// A node that awaits its repair, perhaps this very restart, may be unable to respond until then.
	shouldRespond := func(other cluster.NodeID) bool { return other != id && !slices.Contains(notAlive, other) }
	isNeeded := func(lost health.LostEvidence) bool {
		return len(lost.MissingNodes) == 0 || slices.ContainsFunc(lost.MissingNodes, shouldRespond)
	}
	live := r.Capture.Live
	restart.LacksEvidence = status.Basis != health.Observed || live == nil || len(live.Processors) == 0 ||
		slices.ContainsFunc(status.LostEvidenceFor(health.ClaimFaultTolerant), isNeeded)
	return restart
}
