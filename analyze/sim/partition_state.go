package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// replicaStartTimeout is how long a replica may take to start. A longer delay is attributed to the
// lack of a readable snapshot, which would block new replicas on other nodes too.
const replicaStartTimeout = 10 * time.Second

// leaderElectionTimeout is how long a partition may be leaderless during an election. In trials,
// partitions that stayed leaderless had lost their leader at least 20 s earlier.
const leaderElectionTimeout = 10 * time.Second

// recentApplyWindow is how recently a partition must have applied a record to count as serving
// requests now.
const recentApplyWindow = 3 * time.Second

func (e *ClusterEvidence) newPartitionState(id cluster.PartitionID, log *logState) *PartitionState {
	p, epochLeader := &PartitionState{Leader: NoNode}, NoNode
	restarted := false // whether the last leader has restarted since its election
	if epoch := e.Capture.Epoch(id); epoch != nil {
		p.LeadershipFrozen, p.PlacementFrozen = epoch.LeadershipFreeze != nil, epoch.PlacementFreeze != nil
		if epoch.Current != nil {
			p.Replicas, p.ReplicasKnown = slices.DeleteFunc(slices.Clone(epoch.Current.ReplicaSet), e.lacksWorkerRole), true
		}
		if epoch.Leader != nil {
			epochLeader = epoch.Leader.Node.ID
			restarted = e.Node(epochLeader) != nil && e.Node(epochLeader).Generation.Generation > epoch.Leader.Node.Generation
		}
	}
	processors := e.Capture.Live.ProcessorsOf(id)
	for i := range processors {
		p.reportingNodes = append(p.reportingNodes, processors[i].Node.ID)
		p.recentlyApplied = p.recentlyApplied ||
			processors[i].ReplayStatus == cluster.ReplayActive && processors[i].IdleDuration > 0 &&
				processors[i].IdleDuration < recentApplyWindow
	}
	if len(processors) > 0 {
		p.applyProcessorStatuses(e, id, processors)
		stalled, _ := e.Capture.Live.StalledLeader(id, log.Log)
		p.Stalled = p.Stalled || stalled != nil
	}
	// Measured with Restate 1.8.1: partitions responded while an active candidate was taking over.
	handingOver := p.recentlyApplied && slices.ContainsFunc(processors, func(p evidence.ProcessorStatus) bool {
		return p.EffectiveMode == cluster.Candidate && p.ReplayStatus == cluster.ReplayActive
	})
	p.awaitsLeader = p.Leader == NoNode && !handingOver && e.queriedAllRunning(append([]cluster.NodeID{epochLeader}, p.Replicas...))
	// frozen elections prevent even the re-election of the same node
	if p.LeadershipFrozen && restarted && p.Leader == NoNode && e.HasLivenessData {
		p.Stalled = true
		return p
	}
	// A node that was not queried may be the leader if the epoch metadata names it, or if it is the
	// sequencer of the log.
	for _, id := range []cluster.NodeID{epochLeader, log.tail().Sequencer.ID} {
		if p.Leader == NoNode && id != NoNode && id != 0 && !e.reportedProcessors[id] {
			p.Leader = id
		}
	}
	return p
}

// lacksWorkerRole reports whether a registered node is known to run no replicas. Restate 1.8.1
// accepts a placement that names such a node.
func (e *ClusterEvidence) lacksWorkerRole(id cluster.NodeID) bool {
	node := e.Node(id)
	return node != nil && len(node.Roles) > 0 && !node.HasRole(cluster.RoleWorker)
}

// queriedAllRunning reports whether some of nodes reported the status of their processors, and all
// others are down.
func (e *ClusterEvidence) queriedAllRunning(nodes []cluster.NodeID) bool {
	reported := func(id cluster.NodeID) bool { return e.reportedProcessors[id] }
	return slices.ContainsFunc(nodes, reported) && !slices.ContainsFunc(nodes, func(id cluster.NodeID) bool {
		return !reported(id) && e.Node(id) != nil && e.Node(id).Running != No
	})
}

// IsReplicaWaiting reports whether a processor is neither active nor seen to get there: it is
// starting, or it is behind the log and has not applied a record recently. Measured with Restate
// 1.8.1: a replica whose records are on no log server stays in catching_up, and reports no error.
func IsReplicaWaiting(p *evidence.ProcessorStatus) bool {
	return p.ReplayStatus == cluster.ReplayStarting ||
		p.ReplayStatus == cluster.ReplayCatchingUp && p.EffectiveMode != cluster.Leader && !isAdvancing(p)
}

// isAdvancing reports whether a processor applied a record within replicaStartTimeout.
func isAdvancing(p *evidence.ProcessorStatus) bool {
	return p.IdleDuration > 0 && p.IdleDuration < replicaStartTimeout
}

// IsHeadingForGap reports whether a follower that is behind the log needs records that it cannot
// get: they are on no log server and in no snapshot, or only in a local segment on another node.
func (e *ClusterEvidence) IsHeadingForGap(p *evidence.ProcessorStatus) bool {
	return p.ReplayStatus == cluster.ReplayCatchingUp && p.EffectiveMode != cluster.Leader &&
		e.Durability.Partition(p.Partition).StartOn(p.Node.ID).Possible == No
}

// applyProcessorStatuses updates p from the statuses that the partition's processors reported.
func (p *PartitionState) applyProcessorStatuses(e *ClusterEvidence, id cluster.PartitionID, processors []evidence.ProcessorStatus) {
	p.AllReplicasQueried, p.CannotStart = true, true
	newest := cluster.LeaderEpoch(0)
	electing := false
	for i := range processors {
		processor, node := &processors[i], processors[i].Node.ID
		electing = electing || !p.LeadershipFrozen && e.mayBeElecting(processor)
		stranded := e.findStranded(processor)
		if stranded != nil {
			p.Stranded = append(p.Stranded, stranded)
		}
		if stranded != nil && processor.EffectiveMode != cluster.Leader || e.IsHeadingForGap(processor) {
			p.StartingReplicas, p.OverdueReplicas = append(p.StartingReplicas, node), append(p.OverdueReplicas, node)
			continue
		}
		if processor.BrokenReason != "" || IsReplicaWaiting(processor) {
			p.StartingReplicas = append(p.StartingReplicas, node)
			late, known := IsReplicaStartOverdue(e.Capture, id, node)
			if late && known && !e.Capture.Live.RejectsWrites(node) {
				p.OverdueReplicas = append(p.OverdueReplicas, node)
			}
			// the replica may be about to take over
			if processor.BrokenReason == "" && (!late || !known && processor.ReplayStatus == cluster.ReplayCatchingUp) {
				p.CannotStart, electing = false, true
			}
			continue
		}
		p.CannotStart = false
		// If two processors claim leadership, only the one with the newer epoch can write.
		if processor.EffectiveMode != cluster.Leader {
			continue
		}
		p.dualLeaders = p.dualLeaders || p.Leader != NoNode && (e.considersDead(p.Leader, node) || e.considersDead(node, p.Leader))
		if processor.LeaderEpoch >= newest {
			p.Leader, newest = node, processor.LeaderEpoch
			p.leaderCatchingUp = processor.ReplayStatus == cluster.ReplayCatchingUp && !isAdvancing(processor)
		}
	}
	allReplicasReported := true
	for _, replica := range p.Replicas {
		if slices.Contains(p.reportingNodes, replica) {
			continue
		}
		allReplicasReported = false
		p.CannotStart = p.CannotStart && !e.mayLackRows(documents.LiveProcessors, replica)
		if live := e.Capture.Live.Node(replica); live != nil && live.State == evidence.Alive {
			p.AllReplicasQueried = false // the replica that did not report may be the leader
		}
	}
	p.Stalled = p.Leader == NoNode && len(p.Replicas) > 0 && !p.CannotStart && !electing && allReplicasReported
}

// mayBeElecting reports whether a processor applied a record, or its node started, so recently that
// an election may still be in progress.
func (e *ClusterEvidence) mayBeElecting(p *evidence.ProcessorStatus) bool {
	isRecent := func(age time.Duration) bool { return age > 0 && age < leaderElectionTimeout }
	node := e.Node(p.Node.ID)
	return isRecent(p.IdleDuration) || node != nil && !node.CrashLooping && isRecent(e.Capture.Observations.Uptime(node.ID))
}

// IsReplicaStartOverdue reports whether the replica of partition id on node, which has no data yet,
// has had enough time to start. known is false if the result depends on the node's uptime or the
// time of the placement and the capture lacks it.
func IsReplicaStartOverdue(s *evidence.Capture, id cluster.PartitionID, node cluster.NodeID) (late, known bool) {
	uptime, placed := s.Observations.Uptime(node), time.Duration(0)
	if epoch := s.Epoch(id); epoch != nil && epoch.Current != nil {
		placedAt := epoch.Current.ModifiedAt
		if epoch.Next != nil && slices.Contains(epoch.Next.ReplicaSet, node) && !slices.Contains(epoch.Current.ReplicaSet, node) {
			placedAt = epoch.Next.ModifiedAt
		}
		if !placedAt.IsZero() && !s.Live.Time.IsZero() {
			placed = max(s.Live.Time.Sub(placedAt), 1)
		}
	}
	early := uptime > 0 && uptime < replicaStartTimeout || placed > 0 && placed < replicaStartTimeout
	return !early, early || uptime > 0 && placed > 0
}

// ReplicaProgress returns the members of a partition's replica set that are active, and those that
// are on their way: starting, replaying the log, or on a node that started too recently to run
// them. Replicas that are parked or overdue are in neither list. Only a replica that reports the
// status active is known to be ready.
func (e *ClusterEvidence) ReplicaProgress(id cluster.PartitionID) (active, catchingUp []cluster.NodeID) {
	state, processors := e.PartitionState(id), e.Capture.Live.ProcessorsOf(id)
	if len(processors) == 0 {
		return nil, nil
	}
	for _, node := range state.Replicas {
		switch i := slices.IndexFunc(processors, func(p evidence.ProcessorStatus) bool { return p.Node.ID == node }); {
		case i < 0:
			if uptime := e.Capture.Observations.Uptime(node); uptime > 0 && uptime < gossipSettleTime {
				catchingUp = append(catchingUp, node)
			}
		case processors[i].BrokenReason != "", slices.Contains(state.OverdueReplicas, node):
		case processors[i].ReplayStatus == cluster.ReplayActive:
			active = append(active, node)
		default:
			catchingUp = append(catchingUp, node)
		}
	}
	return active, catchingUp
}
