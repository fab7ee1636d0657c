package remedies

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverlog"
)

// afterNodeRepairs returns the scenarios in which all missing and impaired nodes are repaired. If
// those repairs fail, the next capture results in a different plan.
func (t *triage) afterNodeRepairs() sim.Scenarios {
	return t.status.ResponsiveView().AfterRepair(&lint.Repair{
		Nodes: slices.Concat(t.missing.withData, t.status.Impaired),
		Logs:  t.status.Logs.Unavailable,
	})
}

// repairPartitions returns the actions for the partitions that stay unavailable even after their
// nodes and logs are repaired.
func (t *triage) repairPartitions(fault *health.Condition) actions.List {
	if t.evidence.EffectivePartitions == nil {
		return nil // only the roles show this outage, and the nodes that are down are faults of their own
	}
	status := t.status
	if uncreated := status.Find(health.LogsNotCreated); uncreated.BlocksFirstLogs() {
		return nil // the partitions start as soon as their logs can be created
	}
	stoppedLogs, stoppedPartitions := status.StoppedIn(t.afterNodeRepairs())
	stoppedDespiteLog := lists.Filter(fault.Partitions, func(id cluster.PartitionID) bool {
		log := t.snapshot.EffectiveMetadata().Partitions.Get(id).Log
		state := t.evidence.PartitionState(id)
		needsAbsentMembers := state.IsStranded() && len(state.Stranded[0].Absent) > 0
		if needsAbsentMembers && !state.LeadershipFrozen {
			return false // the absent members are faults of their own
		}
		// repairStore has the actions for a rejected write
		if lists.HasSorted(stoppedLogs, log) || status.MayLackTail(log) || status.RejectsNewSegment(log) {
			return false
		}
		return state.LeadershipFrozen || lists.HasSorted(stoppedPartitions, id)
	})
	kill, unexplained := t.killCrashingInvocations(stoppedDespiteLog)
	frozen := lists.Filter(fault.Partitions, t.isFrozenOnDownNodes)
	return slices.Concat(
		actions.UnfreezePlacement.UnlessEmpty(message.Partitions(frozen...)),
		kill,
		t.diagnoseFailedStarts(unexplained),
		t.restoreLeaders(unexplained),
	)
}

// createFirstLogs returns the action for a new cluster that has not created its logs yet. That is a
// switch to replicated logs if the in-memory provider is the cause, and otherwise a wait for the
// leaders. There is no such wait during an outage or while nodes are starting, because those
// conditions have their own remedies.
func (t *triage) createFirstLogs(uncreated *health.Condition) actions.List {
	if uncreated.Cause == health.CauseInMemoryProvider {
		return actions.List{ReplicateLogsAction(len(t.nodesetCandidates()))}
	}
	if t.status.Service == health.Outage || t.status.Has(health.NodesStarting) {
		return nil // these conditions have their own steps
	}
	return actions.List{actions.AwaitNewLeaders.Described(
		"Wait until each partition has a leader, which normally takes less than a minute. Then capture again.")}
}

// repairUnwritableLogs returns the action for an unsatisfiable log replication, or for logs that
// need a new segment although Restate cannot open one.
func (t *triage) repairUnwritableLogs(fault *health.Condition) actions.List {
	if t.status.Has(health.DocumentUndecodable) || t.status.Has(health.NodesLostData) {
		return nil // the steps for these problems come first
	}
	repaired := t.afterNodeRepairs()
	stopped := lists.Filter(t.status.Logs.Unavailable, repaired.IsLogUnwritable)
	mayBeRejected := t.selectNodeset(t.nodesetCandidates()).MayBeRejected
	isStoppedByRejection := mayBeRejected && len(stopped) > 0
	if isStoppedByRejection || repaired.Unanimous((*sim.Scenario).CanPlaceSegment) == sim.No {
		if len(t.undoDrain(fault)) > 0 {
			return nil // undoing the cause keeps the replication
		}
		return t.satisfyLogReplication(mayBeRejected)
	}
	if repaired.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No {
		return nil
	}
	return actions.MoveLogWrites.UnlessEmpty(message.Logs(stopped...))
}

// satisfyLogReplication returns the action after which Restate can select a nodeset. mayBeRejected
// is true if it can select one now, but may reject it.
func (t *triage) satisfyLogReplication(mayBeRejected bool) actions.List {
	logServers := t.evidence.EffectiveNodes.Candidates(func(n *snapshots.Node) bool {
		if !n.IsNodesetCandidate() {
			return false
		}
		return t.status.IsUp(n.ID) || slices.Contains(t.missing.withData, n.ID) || t.status.IsImpaired(n.ID)
	})
	located := lists.Filter(logServers, func(m cluster.Member) bool { return m.Location.Zone != "" })
	if !mayBeRejected && t.selectNodeset(located).Possible() {
		return actions.DrainUnlocatedServers.UnlessEmpty(message.Nodes(t.selectNodeset(logServers).Unlocated...))
	}
	if lower, ok := cluster.LowerForLogs(t.snapshot.Logs.ReplicatedProvider().Replication, logServers); ok {
		return actions.List{actions.LowerLogReplication.For(message.Args{Replication: lower})}
	}
	return actions.Of(actions.AddLogServer)
}

func (t *triage) nodesetCandidates() []cluster.Member {
	return t.evidence.EffectiveNodes.Candidates((*snapshots.Node).IsNodesetCandidate)
}

// selectNodeset returns Restate's selection among servers, under the captured log configuration.
func (t *triage) selectNodeset(servers []cluster.Member) cluster.Selection {
	provider := t.snapshot.Logs.ReplicatedProvider()
	return cluster.SelectNodeset(servers, provider.Replication, int(provider.TargetNodesetSize))
}

// isFrozenOnDownNodes reports whether a partition's placement is frozen and no replica is up.
func (t *triage) isFrozenOnDownNodes(id cluster.PartitionID) bool {
	state := t.evidence.PartitionState(id)
	return state.PlacementFrozen && !slices.ContainsFunc(state.Replicas, t.status.IsUp)
}

// killCrashingInvocations returns the action for those of the stopped partitions whose processors
// an invocation crashes repeatedly, according to a server log. It also returns the other
// partitions.
func (t *triage) killCrashingInvocations(
	stopped []cluster.PartitionID,
) (list actions.List, others []cluster.PartitionID) {
	var crashing []cluster.PartitionID
	var invocations []string
	for _, id := range stopped {
		i := slices.IndexFunc(t.snapshot.UnresolvedErrors, func(m serverlog.Message) bool {
			return m.Kind == serverlog.ProcessorFailed && m.ID == uint32(id) && m.Subject != ""
		})
		if i < 0 {
			others = append(others, id)
			continue
		}
		crashing = append(crashing, id)
		invocations = append(invocations, t.snapshot.UnresolvedErrors[i].Subject)
	}
	return actions.KillInvocation.UnlessEmpty(message.Args{Partitions: crashing, Invocations: invocations}), others
}

// diagnoseFailedStarts returns the actions for those of the stopped partitions that no node can
// start.
func (t *triage) diagnoseFailedStarts(stopped []cluster.PartitionID) actions.List {
	failing := lists.Filter(stopped, func(id cluster.PartitionID) bool {
		gap := t.evidence.Durability.Partition(id).LastHole()
		// see ProtectDataActions
		isExplained := gap != nil && gap.Covered == sim.No && !t.status.HasForeignSnapshots()
		return t.evidence.PartitionState(id).CannotStart && !isExplained
	})
	switch {
	case len(failing) == 0:
		return nil
	case !t.snapshot.CanReadSchema(t.evidence.Release()):
		return actions.List{{Kind: actions.StartNewerRelease}}
	case t.status.HasForeignSnapshots():
		return actions.List{{Kind: actions.ChangeSnapshotDestination}}
	}
	explained, unexplained := lists.Split(failing, t.hasProcessorError)
	list := actions.FixReplicaError.UnlessEmpty(message.Partitions(explained...))
	if len(unexplained) == 0 {
		return list
	}
	list = append(list, actions.DiagnosePartitionStart.For(message.Partitions(unexplained...)))
	return append(list, t.ruleOutLikelyCauses(unexplained[0])...)
}

// ruleOutLikelyCauses returns the actions for a foreign snapshot and for a downgrade, if either may
// be what keeps the partition id from starting.
func (t *triage) ruleOutLikelyCauses(id cluster.PartitionID) (list actions.List) {
	capture := t.snapshot
	neverStarted := capture.EffectiveMetadata().Logs.Len() == 0 && capture.IsFullyCaptured(documents.BifrostConfig)
	hasUnneededSnapshot := func() bool {
		return capture.Repository.HasPartition(id) &&
			t.evidence.TrimPoint(capture.EffectiveMetadata().Partitions.Get(id).Log) == 0
	}
	if neverStarted || hasUnneededSnapshot() {
		// the partition needs no snapshot, but one may block it
		list = append(list, actions.Action{Kind: actions.CheckSnapshotDestination})
	}
	isBroken := func(replica evidence.ProcessorStatus) bool { return replica.BrokenReason != "" }
	reportsCause := slices.ContainsFunc(capture.Live.ProcessorsOf(id), isBroken)
	anyNode := func(cluster.NodeID) bool { return true }
	mayLackRecords := t.evidence.Durability.Partition(id).CanReadLog(anyNode) != sim.Yes
	if !neverStarted && !reportsCause && !mayLackRecords && showsNewerRelease(capture) {
		list = append(list, actions.Action{Kind: actions.UndoDowngrade})
	}
	return list
}

// showsNewerRelease reports whether the capture suggests that a node was downgraded. There are two
// signs of that. One node may run a newer release than another. Or the marker file in a data
// directory may record that a newer release used the data before the current one.
func showsNewerRelease(capture *evidence.Capture) bool {
	runsNewer := func(node *snapshots.Node) bool { return capture.Release().IsBefore(node.Release) }
	ranNewer := func(marker *disks.Marker) bool { return marker.MaxRelease.Compare(marker.CurrentRelease) > 0 }
	return len(capture.Nodes.Registered(runsNewer)) > 0 || slices.ContainsFunc(capture.Markers, ranNewer)
}

// restoreLeaders returns the actions that give the stopped partitions a working leader. Depending
// on the partition, they unfreeze its leader election, wait for a delayed replica or an election,
// or restart the nodes on which it is stalled.
func (t *triage) restoreLeaders(stopped []cluster.PartitionID) actions.List {
	var stalledNodes []cluster.NodeID
	var frozen []cluster.PartitionID
	var list actions.List
	for _, id := range stopped {
		wait := t.awaitTakeover(id)
		switch state := t.evidence.PartitionState(id); {
		case t.status.IsBlockedByFreeze(id):
			frozen = append(frozen, id)
		case !state.Stalled && t.evidence.ObservedAvailability(id) != sim.No: // no sign of a stall
		case state.Leader == sim.NoNode && state.LeadershipFrozen: // a restart would not elect a leader
			frozen = append(frozen, id)
		case wait != nil:
			list = append(list, wait...)
		case t.evidence.IsSettling(id):
			list = append(list, actions.AwaitNewLeaders.Described(
				"Wait a minute for new leaders: the capture was taken during a start or an election."))
		case state.Leader == sim.NoNode && len(t.evidence.Durability.Partition(id).AheadOfLog) > 0:
			// Do not restart: a replica that is parked because it is ahead of its log stays parked, and its
			// restart can move the partition to a replica with older state.
		case len(t.evidence.Durability.Partition(id).LastCopies()) > 0: // no restart brings lost records back
		case state.Leader == sim.NoNode:
			isRegistered := func(replica cluster.NodeID) bool { return !t.status.IsAbsent(replica) }
			stalledNodes = append(stalledNodes, lists.Filter(state.Replicas, isRegistered)...)
		case t.status.IsUp(state.Leader):
			stalledNodes = append(stalledNodes, state.Leader)
		}
	}
	list = append(list, actions.UnfreezeLeadership.UnlessEmpty(message.Partitions(frozen...))...)
	if len(stalledNodes) > 0 {
		list = append(list, actions.RestartNodes.For(message.Nodes(lists.SortedUnion(stalledNodes)...)))
	}
	return list
}
