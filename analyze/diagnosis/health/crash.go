package health

import (
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// addCrashDependencies adds CannotReplay and CannotSeal: the reasons why a partition that serves
// could not start again without the nodes that are down. A start has to replay the log and to seal
// its open segment, and serving needs neither.
//
// A harmless restart of a node has the same state as its loss, so neither condition changes the
// service, the safety of the data, or a gate. Neither is added for failures that are only assumed.
func (a *assessor) addCrashDependencies() {
	status := a.status
	down := a.evidence.NodesWhere(func(n *sim.Node) bool { return n.Running == sim.No })
	if len(down) == 0 || status.Basis != Observed || status.hasAssumedFailures {
		return
	}
	mayRun := func(id cluster.NodeID) bool { return !lists.HasSorted(down, id) }
	scenarios := status.Scenarios
	if starting := status.NodesWith(NodesStarting); len(starting) > 0 { // they are about to respond
		scenarios = scenarios.AfterRepair(&lint.Repair{Nodes: starting})
	}
	replay, seal := Condition{Kind: CannotReplay}, Condition{Kind: CannotSeal}
	for _, partition := range a.evidence.Durability.Partitions() {
		if state := status.Partitions.State(partition.ID); state == Unavailable || state == Unknown || partition.Log == nil {
			continue
		}
		if needed := partition.NeededForReplay(mayRun); len(needed) > 0 {
			replay.Nodes, replay.Partitions = lists.SortedUnion(replay.Nodes, needed), append(replay.Partitions, partition.ID)
		}
		if needed := a.neededForSeal(scenarios, partition.Log.ID, mayRun); len(needed) > 0 {
			seal.Nodes, seal.Logs = lists.SortedUnion(seal.Nodes, needed), append(seal.Logs, partition.Log.ID)
		}
	}
	seal.Logs = lists.SortedUnion(seal.Logs)
	status.addIfAny(replay)
	status.addIfAny(seal)
}

// neededForSeal returns the members of the open segment of log that are down and may have their
// copies, if the other members cannot seal the segment in any of scenarios. Otherwise it returns nil.
func (a *assessor) neededForSeal(
	scenarios sim.Scenarios, log cluster.LogID, mayRun func(cluster.NodeID) bool,
) []cluster.NodeID {
	isMissing := func(id cluster.NodeID) bool {
		return !mayRun(id) && a.evidence.EffectiveNodes.Member(id).MayHaveCopies()
	}
	missing := lists.Filter(a.evidence.TailSegment(log).Nodeset(), isMissing)
	canSeal := func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(log).Seal }
	if len(missing) == 0 || scenarios.Unanimous(canSeal) != sim.No {
		return nil
	}
	return missing
}
