package remediation

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// atRiskPartitions returns the partitions in status.DataRisks, in ascending order.
func atRiskPartitions(status *health.Status) (ids []cluster.PartitionID) {
	for _, risk := range status.DataRisks {
		ids = append(ids, risk.Partition)
	}
	return ids
}

// ProtectDataActions returns the actions that make the given partitions rebuildable, or that
// preserve what is left of their data. ids must be in ascending order.
//
// A running replica that has the records can create a snapshot. So can a drained worker after it
// has been recalled. Records that are only in a parked or another former replica can merely be
// preserved.
func ProtectDataActions(facts *sim.ClusterEvidence, ids ...cluster.PartitionID) actions.List {
	var needSnapshot, abandoned, stranded []cluster.PartitionID
	var preserve message.Args
	var drained []cluster.NodeID
	for _, id := range ids {
		partition := facts.Durability.Partition(id)
		gap := partition.LastHole()
		isUncovered := gap != nil && gap.Covered != sim.Yes
		isStranded := isUncovered && len(gap.Holders) == 0 && len(facts.Capture.Live.ProcessorsOf(id)) > 0
		if partition.SnapshotAheadOfLog {
			abandoned = append(abandoned, id)
		}
		var recalled []cluster.NodeID
		if isStranded {
			recalled = drainingWorkers(facts, gap.PossibleHolders)
			drained = append(drained, recalled...)
		}
		isAheadOfLog := len(partition.AheadOfLog) > 0
		if isStranded && len(recalled) == 0 {
			if partition.Safety() == durability.Lost || isAheadOfLog {
				stranded = append(stranded, id)
			}
		} else if isUncovered {
			needSnapshot = append(needSnapshot, id)
		}
		mayBeOnlyOnDisks := isStranded || isAheadOfLog
		if keep := partition.DisksToKeep(); len(keep) > 0 && mayBeOnlyOnDisks {
			preserve.Nodes = append(preserve.Nodes, keep...)
			preserve.Partitions = append(preserve.Partitions, id)
		}
	}
	preserve.Nodes = lists.SortedUnion(preserve.Nodes)
	list := slices.Concat(
		actions.PreservePartitionStores.UnlessEmpty(preserve),
		actions.RecallDrainedWorker.UnlessEmpty(message.Nodes(lists.SortedUnion(drained)...)),
		actions.AbandonSnapshots.UnlessEmpty(message.Partitions(abandoned...)),
		actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(needSnapshot...)),
	)
	if len(stranded) > 0 {
		list = append(list, actions.Action{Kind: actions.NoKnownRepair, Args: message.Partitions(stranded...)})
	}
	return list
}

// drainingWorkers returns those of ids that are registered with the worker state draining.
func drainingWorkers(facts *sim.ClusterEvidence, ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		return facts.Node(id) != nil && facts.Node(id).WorkerState.IsDraining()
	})
}

// saveRunningReplicas returns the action for partitions whose open segments lost all members. While
// such a log takes no writes, its leader can still create a snapshot (Restate 1.7.12 and 1.8.1).
func (t *triage) saveRunningReplicas(*health.Condition) actions.List {
	ids := t.evidence.Durability.PartitionsWhere(func(partition *durability.Partition) bool {
		isUnsaved := partition.OpenSegmentLost && partition.SnapshotLSN < partition.Tail
		return isUnsaved && t.evidence.LeaderStatus(partition.ID) != nil
	})
	return actions.CreateMissingSnapshots.UnlessEmpty(message.Partitions(ids...))
}

// preserveLocalLogs returns the actions for partitions that moved away from their local logs.
func (t *triage) preserveLocalLogs(fault *health.Condition) actions.List {
	nodes := t.evidence.Durability.Partition(fault.Partitions[0]).DisksToKeep()
	return actions.List{
		actions.PreservePartitionStores.For(message.Args{Nodes: nodes, Partitions: fault.Partitions}),
		actions.NoKnownRepair.Described(localLogsObstacle),
	}
}

// admitUnusableReplicas states that no step brings back the unavailable partitions of fault whose
// records are in no snapshot and no replica, although every node works and no drained worker can be
// recalled.
func (t *triage) admitUnusableReplicas(fault *health.Condition) actions.List {
	allNodesWork := len(t.status.Unresponsive)+len(t.status.Impaired) == 0 && !t.status.Has(health.NodesStarting)
	if !allNodesWork || len(t.status.LostEvidence) > 0 {
		return nil
	}
	unusable := lists.Filter(fault.Partitions, func(id cluster.PartitionID) bool {
		gap := t.evidence.Durability.Partition(id).LastHole()
		isUncovered := gap != nil && gap.Covered == sim.No
		return t.status.Partitions.State(id) == health.Unavailable && isUncovered &&
			len(gap.Holders) == 0 && len(drainingWorkers(t.evidence, gap.PossibleHolders)) == 0
	})
	return actions.NoKnownRepair.UnlessEmpty(message.Partitions(unusable...))
}
