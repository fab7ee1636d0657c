package remediation

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// atRiskPartitions returns the partitions in status.DataRisks, in ascending order.
func atRiskPartitions(status *health.Status) (ids []cluster.PartitionID) {
	for _, risk := range status.DataRisks {
		ids = append(ids, risk.Partition)
	}
	return ids
}

// ProtectDataActions returns the actions that make the given partitions rebuildable, or that preserve
// what is left of their data. ids must be in ascending order.
//
// A running replica that has the records can create a snapshot. So can a drained worker after it has
// been recalled. Records that are only in a parked or another former replica can merely be preserved.
func ProtectDataActions(e *sim.ClusterEvidence, ids ...cluster.PartitionID) actions.List {
	var needSnapshot, abandoned, stranded []cluster.PartitionID
	var preserve message.Args
	var drained []cluster.NodeID
	for _, id := range ids {
		p := e.Durability.Partition(id)
		gap := p.LastHole()
		isUncovered := gap != nil && gap.Covered != sim.Yes
		isStranded := isUncovered && len(gap.Holders) == 0 && len(e.Capture.Live.ProcessorsOf(id)) > 0
		if p.SnapshotAheadOfLog {
			abandoned = append(abandoned, id)
		}
		var recalled []cluster.NodeID
		if isStranded {
			recalled = filter(gap.PossibleHolders, func(id cluster.NodeID) bool {
				return e.Node(id) != nil && e.Node(id).WorkerState.IsDraining()
			})
			drained = append(drained, recalled...)
		}
		if isUncovered && (!isStranded || len(recalled) > 0) {
			needSnapshot = append(needSnapshot, id)
		} else if isStranded && (p.Safety() == durability.Lost || len(p.AheadOfLog) > 0) {
			stranded = append(stranded, id)
		}
		if keep := p.DisksToKeep(); len(keep) > 0 && (isStranded || len(p.AheadOfLog) > 0) {
			preserve.Nodes, preserve.Partitions = append(preserve.Nodes, keep...), append(preserve.Partitions, id)
		}
	}
	preserve.Nodes = sortedUnique(preserve.Nodes)
	list := slices.Concat(
		actions.PreservePartitionStores.UnlessEmpty(preserve),
		actions.RecallDrainedWorker.UnlessEmpty(message.Nodes(sortedUnique(drained)...)),
		actions.AbandonSnapshots.UnlessEmpty(message.Partitions(abandoned...)),
		actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(needSnapshot...)),
	)
	if len(stranded) > 0 {
		list = append(list, actions.Action{Kind: actions.NoKnownRepair, Args: message.Partitions(stranded...)})
	}
	return list
}

// saveRunningReplicas returns the action for partitions whose open segments lost all members. While
// such a log takes no writes, its leader can still create a snapshot (Restate 1.7.12 and 1.8.1).
func (p *triage) saveRunningReplicas(*health.Condition) actions.List {
	ids := p.evidence.Durability.PartitionsWhere(func(partition *durability.Partition) bool {
		isUnsaved := partition.OpenSegmentLost && partition.SnapshotLSN < partition.Tail
		return isUnsaved && p.evidence.LeaderStatus(partition.ID) != nil
	})
	return actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(ids...))
}

// preserveLocalLogs returns the actions for partitions that moved away from their local logs.
func (p *triage) preserveLocalLogs(c *health.Condition) actions.List {
	nodes := p.evidence.Durability.Partition(c.Partitions[0]).DisksToKeep()
	return actions.List{
		actions.PreservePartitionStores.For(message.Args{Nodes: nodes, Partitions: c.Partitions}),
		actions.NoKnownRepair.Described(localLogsObstacle),
	}
}

// admitUnusableReplicas states that no step brings back the unavailable partitions of c whose records
// are in no snapshot and no replica, although every node works and no drained worker can be recalled.
func (p *triage) admitUnusableReplicas(c *health.Condition) actions.List {
	if len(p.status.Unresponsive)+len(p.status.Impaired)+len(p.status.LostEvidence) > 0 || p.status.Has(health.NodesStarting) {
		return nil
	}
	isDrained := func(id cluster.NodeID) bool {
		return p.evidence.Node(id) != nil && p.evidence.Node(id).WorkerState.IsDraining()
	}
	return actions.NoKnownRepair.UnlessEmpty(message.Partitions(filter(c.Partitions, func(id cluster.PartitionID) bool {
		gap := p.evidence.Durability.Partition(id).LastHole()
		return p.status.Partitions.State(id) == health.Unavailable && gap != nil && gap.Covered == sim.No &&
			len(gap.Holders) == 0 && !slices.ContainsFunc(gap.PossibleHolders, isDrained)
	})...))
}
