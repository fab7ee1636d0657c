package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverlog"
)

// afterNodeRepairs returns the scenarios in which all missing and impaired nodes are repaired. If those
// repairs fail, the next capture results in a different plan.
func (p *triage) afterNodeRepairs() sim.Scenarios {
	return p.status.Scenarios.AfterRepair(&lint.Repair{Nodes: slices.Concat(p.missing.withData, p.status.Impaired), Logs: p.status.Logs.Unavailable})
}

// repairPartitions returns the actions for the partitions that stay unavailable even after their nodes
// and logs are repaired.
func (p *triage) repairPartitions(c *health.Condition) actions.List {
	status := p.status
	stoppedLogs, stoppedPartitions := status.StoppedIn(p.afterNodeRepairs())
	stoppedDespiteLog := filter(c.Partitions, func(id cluster.PartitionID) bool {
		log := p.snapshot.EffectiveMetadata().Partitions.Get(id).Log
		if state := p.evidence.PartitionState(id); state.IsStranded() && len(state.Stranded[0].Absent) > 0 && !state.LeadershipFrozen {
			return false // it needs the absent members, which are faults of their own
		}
		// repairStore has the actions for a rejected write
		return !has(stoppedLogs, log) && !status.MayLackTail(log) && p.snapshot.RejectedWrite(log) == nil &&
			(p.evidence.PartitionState(id).LeadershipFrozen || has(stoppedPartitions, id))
	})
	kill, unexplained := p.killCrashingInvocations(stoppedDespiteLog)
	return slices.Concat(
		actions.UnfreezePlacement.UnlessEmpty(message.Partitions(filter(c.Partitions, p.isFrozenOnDownNodes)...)),
		kill,
		p.diagnoseFailedStarts(unexplained),
		p.restoreLeaders(unexplained),
	)
}

// repairUnwritableLogs returns the action for an unsatisfiable log replication, or for logs that need
// a new segment although Restate cannot open one.
func (p *triage) repairUnwritableLogs(c *health.Condition) actions.List {
	if p.status.Has(health.DocumentUndecodable) || p.status.Has(health.NodesLostData) {
		return nil // the steps for these problems come first
	}
	repaired := p.afterNodeRepairs()
	stopped := filter(p.status.Logs.Unavailable, repaired.IsLogUnwritable)
	provider := p.snapshot.Logs.ReplicatedProvider()
	selectFrom := func(servers []cluster.Member) cluster.Selection {
		return cluster.SelectNodeset(servers, provider.Replication, int(provider.TargetNodesetSize))
	}
	mayBeRejected := selectFrom(p.evidence.EffectiveNodes.Candidates((*snapshots.Node).IsNodesetCandidate)).MayBeRejected
	if mayBeRejected && len(stopped) > 0 || repaired.Unanimous((*sim.Scenario).CanPlaceSegment) == sim.No {
		if len(p.undoDrain(c)) > 0 {
			return nil // undoing the cause keeps the replication
		}
		logServers := p.evidence.EffectiveNodes.Candidates(func(n *snapshots.Node) bool {
			return n.IsNodesetCandidate() && (p.status.IsUp(n.ID) || slices.Contains(p.missing.withData, n.ID) || p.status.IsImpaired(n.ID))
		})
		located := filter(logServers, func(m cluster.Member) bool { return m.Location.Zone != "" })
		if !mayBeRejected && selectFrom(located).Possible() {
			return actions.DrainUnlocatedServers.UnlessEmpty(message.Nodes(selectFrom(logServers).Unlocated...))
		}
		if lower, ok := cluster.LowerForLogs(provider.Replication, logServers); ok {
			return actions.List{actions.LowerLogReplication.For(message.Args{Replication: lower})}
		}
		return actionsOf(actions.AddLogServer)
	}
	if repaired.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No {
		return nil
	}
	return actions.MoveLogWrites.UnlessEmpty(message.Logs(stopped...))
}

// isFrozenOnDownNodes reports whether a partition's placement is frozen and no replica is up.
func (p *triage) isFrozenOnDownNodes(id cluster.PartitionID) bool {
	state := p.evidence.PartitionState(id)
	return state.PlacementFrozen && !slices.ContainsFunc(state.Replicas, p.status.IsUp)
}

// killCrashingInvocations returns the action for those of the stopped partitions whose processors an
// invocation crashes repeatedly, according to a server log. It also returns the other partitions.
func (p *triage) killCrashingInvocations(stopped []cluster.PartitionID) (list actions.List, others []cluster.PartitionID) {
	var crashing []cluster.PartitionID
	var invocations []string
	for _, id := range stopped {
		i := slices.IndexFunc(p.snapshot.UnresolvedErrors, func(m serverlog.Message) bool {
			return m.Kind == serverlog.ProcessorFailed && m.ID == uint32(id) && m.Subject != ""
		})
		if i < 0 {
			others = append(others, id)
			continue
		}
		crashing, invocations = append(crashing, id), append(invocations, p.snapshot.UnresolvedErrors[i].Subject)
	}
	return actions.KillInvocation.UnlessEmpty(message.Args{Partitions: crashing, Invocations: invocations}), others
}

// diagnoseFailedStarts returns the actions for those of the stopped partitions that no node can
// start.
func (p *triage) diagnoseFailedStarts(stopped []cluster.PartitionID) actions.List {
	s := p.snapshot
	failing := filter(stopped, func(id cluster.PartitionID) bool {
		gap := p.evidence.Durability.Partition(id).LastHole()
		// see ProtectDataActions
		isExplained := gap != nil && gap.Covered == sim.No && !p.status.HasForeignSnapshots()
		return p.evidence.PartitionState(id).CannotStart && !isExplained
	})
	switch {
	case len(failing) == 0:
		return nil
	case !s.CanReadSchema(p.evidence.Release()):
		return actions.List{{Kind: actions.StartNewerRelease}}
	case p.status.HasForeignSnapshots():
		return actions.List{{Kind: actions.ChangeSnapshotDestination}}
	}
	explained, failing := split(failing, p.hasProcessorError)
	list := actions.FixReplicaError.UnlessEmpty(message.Partitions(explained...))
	if len(failing) == 0 {
		return list
	}
	first, list := failing[0], append(list, actions.DiagnosePartitionStart.For(message.Partitions(failing...)))
	neverStarted := s.EffectiveMetadata().Logs.Len() == 0 && s.IsFullyCaptured(documents.BifrostConfig)
	if neverStarted || s.Repository.HasPartition(first) && p.evidence.TrimPoint(s.EffectiveMetadata().Partitions.Get(first).Log) == 0 {
		// the partition needs no snapshot, but one may block it
		list = append(list, actions.Action{Kind: actions.CheckSnapshotDestination})
	}
	reportsCause := slices.ContainsFunc(s.Live.ProcessorsOf(first), func(p evidence.ProcessorStatus) bool { return p.BrokenReason != "" })
	mayLackRecords := p.evidence.Durability.Partition(first).CanReadLog(func(cluster.NodeID) bool { return true }) != sim.Yes
	if !neverStarted && !reportsCause && !mayLackRecords && showsNewerRelease(s) {
		list = append(list, actions.Action{Kind: actions.UndoDowngrade})
	}
	return list
}

// showsNewerRelease reports whether a node or a cluster marker records a newer release than the
// oldest one that a node runs. Otherwise nothing suggests a downgrade.
func showsNewerRelease(s *evidence.Capture) bool {
	return len(s.Nodes.Registered(func(n *snapshots.Node) bool { return s.Release().IsBefore(n.Release) })) > 0 ||
		slices.ContainsFunc(s.Markers, func(m *disks.Marker) bool { return m.MaxRelease.Compare(m.CurrentRelease) > 0 })
}

// restoreLeaders returns the actions for those of the stopped partitions that are stalled or whose
// leader election is frozen.
func (p *triage) restoreLeaders(stopped []cluster.PartitionID) actions.List {
	var stalledNodes []cluster.NodeID
	var frozen []cluster.PartitionID
	for _, id := range stopped {
		switch state := p.evidence.PartitionState(id); {
		case p.status.IsBlockedByFreeze(id):
			frozen = append(frozen, id)
		case !state.Stalled && p.evidence.ObservedAvailability(id) != sim.No, state.Leader != sim.NoNode && !p.status.IsUp(state.Leader):
		case state.Leader != sim.NoNode:
			stalledNodes = append(stalledNodes, state.Leader)
		default:
			stalledNodes = append(stalledNodes, state.Replicas...)
		}
	}
	list := actions.UnfreezeLeadership.UnlessEmpty(message.Partitions(frozen...))
	if len(stalledNodes) > 0 {
		list = append(list, actions.RestartNodes.For(message.Nodes(sortedUnique(stalledNodes)...)))
	}
	return list
}
