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

// isWithin reports whether age is less than limit. An age of 0 is unknown, and never is.
func isWithin(age, limit time.Duration) bool { return age > 0 && age < limit }

func (e *ClusterEvidence) newPartitionState(id cluster.PartitionID, log *logState) *PartitionState {
	state := &PartitionState{Leader: NoNode}
	epochLeader := NoNode
	restarted := false // whether the last leader has restarted since its election
	if epoch := e.Capture.Epoch(id); epoch != nil {
		state.LeadershipFrozen = epoch.LeadershipFreeze != nil
		state.PlacementFrozen = epoch.PlacementFreeze != nil
		if epoch.Current != nil {
			state.Replicas = slices.DeleteFunc(slices.Clone(epoch.Current.ReplicaSet), e.lacksWorkerRole)
			state.ReplicasKnown = true
		}
		if epoch.Leader != nil {
			epochLeader = epoch.Leader.Node.ID
			leader := e.Node(epochLeader)
			restarted = leader != nil && leader.Generation.Generation > epoch.Leader.Node.Generation
		}
	}
	processors := e.Capture.Live.ProcessorsOf(id)
	for i := range processors {
		processor := &processors[i]
		state.reportingNodes = append(state.reportingNodes, processor.Node.ID)
		if processor.ReplayStatus == cluster.ReplayActive && isWithin(processor.IdleDuration, recentApplyWindow) {
			state.recentlyApplied = true
		}
	}
	if len(processors) > 0 {
		state.applyProcessorStatuses(e, id, processors)
		stalled, _ := e.Capture.Live.StalledLeader(id, log.Log)
		state.Stalled = state.Stalled || stalled != nil
	}
	// Measured with Restate 1.8.1: partitions responded while an active candidate was taking over.
	handingOver := state.recentlyApplied && slices.ContainsFunc(processors, func(p evidence.ProcessorStatus) bool {
		return p.EffectiveMode == cluster.Candidate && p.ReplayStatus == cluster.ReplayActive
	})
	if state.Leader == NoNode && !handingOver {
		state.awaitsLeader = e.queriedAllRunning(append([]cluster.NodeID{epochLeader}, state.Replicas...))
	}
	// frozen elections prevent even the re-election of the same node
	if state.LeadershipFrozen && restarted && state.Leader == NoNode && e.HasLivenessData {
		state.Stalled = true
		return state
	}
	// A node that was not queried may be the leader if the epoch metadata names it, or if it is the
	// sequencer of the log.
	for _, id := range []cluster.NodeID{epochLeader, log.tail().Sequencer.ID} {
		if state.Leader == NoNode && id != NoNode && id != 0 && !e.reportedProcessors[id] {
			state.Leader = id
		}
	}
	return state
}

// lacksWorkerRole reports whether a registered node is known to run no replicas. Restate 1.8.1
// accepts a placement that names such a node.
func (e *ClusterEvidence) lacksWorkerRole(id cluster.NodeID) bool {
	node := e.Node(id)
	return node != nil && node.lacksRole(cluster.RoleWorker)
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
func IsReplicaWaiting(processor *evidence.ProcessorStatus) bool {
	isStuckBehind := isFollowerBehind(processor) && !isAdvancing(processor)
	return processor.ReplayStatus == cluster.ReplayStarting || isStuckBehind
}

func isFollowerBehind(processor *evidence.ProcessorStatus) bool {
	return processor.ReplayStatus == cluster.ReplayCatchingUp && processor.EffectiveMode != cluster.Leader
}

// isAdvancing reports whether a processor applied a record within replicaStartTimeout.
func isAdvancing(processor *evidence.ProcessorStatus) bool {
	return isWithin(processor.IdleDuration, replicaStartTimeout)
}

// IsHeadingForGap reports whether a follower that is behind the log needs records that it cannot
// get: they are on no log server and in no snapshot, or only in a local segment on another node.
func (e *ClusterEvidence) IsHeadingForGap(processor *evidence.ProcessorStatus) bool {
	return isFollowerBehind(processor) &&
		e.Durability.Partition(processor.Partition).StartOn(processor.Node.ID).Possible == No
}

// applyProcessorStatuses updates p from the statuses that the partition's processors reported.
func (p *PartitionState) applyProcessorStatuses(
	inferred *ClusterEvidence, id cluster.PartitionID, processors []evidence.ProcessorStatus,
) {
	p.AllReplicasQueried, p.CannotStart = true, true
	newest := cluster.LeaderEpoch(0)
	electing := false
	for i := range processors {
		processor := &processors[i]
		node := processors[i].Node.ID
		if !electing && !p.LeadershipFrozen {
			electing = inferred.mayBeElecting(processor)
		}
		stranded := inferred.findStranded(processor)
		if stranded != nil {
			p.Stranded = append(p.Stranded, stranded)
		}
		isStrandedFollower := stranded != nil && processor.EffectiveMode != cluster.Leader
		if isStrandedFollower || inferred.IsHeadingForGap(processor) {
			p.StartingReplicas = append(p.StartingReplicas, node)
			p.OverdueReplicas = append(p.OverdueReplicas, node)
			continue
		}
		if processor.BrokenReason != "" || IsReplicaWaiting(processor) {
			p.StartingReplicas = append(p.StartingReplicas, node)
			late, known := IsReplicaStartOverdue(inferred.Capture, id, node)
			if late && known && !inferred.Capture.Live.RejectsWrites(node) {
				p.OverdueReplicas = append(p.OverdueReplicas, node)
			}
			mayStillCatchUp := !known && processor.ReplayStatus == cluster.ReplayCatchingUp
			mayTakeOver := !late || mayStillCatchUp
			if processor.BrokenReason == "" && mayTakeOver {
				p.CannotStart = false
				electing = true
			}
			continue
		}
		p.CannotStart = false
		// If two processors claim leadership, only the one with the newer epoch can write.
		if processor.EffectiveMode != cluster.Leader {
			continue
		}
		if p.Leader != NoNode && !p.dualLeaders {
			p.dualLeaders = inferred.considersDead(p.Leader, node) || inferred.considersDead(node, p.Leader)
		}
		if processor.LeaderEpoch >= newest {
			p.Leader = node
			newest = processor.LeaderEpoch
			p.leaderCatchingUp = processor.ReplayStatus == cluster.ReplayCatchingUp && !isAdvancing(processor)
		}
	}
	hasSilentReplica := p.allowForSilentReplicas(inferred)
	p.Stalled = p.Leader == NoNode && len(p.Replicas) > 0 && !p.CannotStart && !electing && !hasSilentReplica
}

// allowForSilentReplicas withdraws the conclusions that a replica without a reported status could
// disprove, and reports whether there is such a replica.
func (p *PartitionState) allowForSilentReplicas(inferred *ClusterEvidence) (found bool) {
	for _, replica := range p.Replicas {
		if slices.Contains(p.reportingNodes, replica) {
			continue
		}
		found = true
		p.CannotStart = p.CannotStart && !inferred.mayLackRows(documents.LiveProcessors, replica)
		if live := inferred.Capture.Live.Node(replica); live != nil && live.State == evidence.Alive {
			p.AllReplicasQueried = false // the replica that did not report may be the leader
		}
	}
	return found
}

// mayBeElecting reports whether a processor applied a record, or its node started, so recently that
// an election may still be in progress.
func (e *ClusterEvidence) mayBeElecting(processor *evidence.ProcessorStatus) bool {
	if isWithin(processor.IdleDuration, leaderElectionTimeout) {
		return true
	}
	node := e.Node(processor.Node.ID)
	return node != nil && !node.CrashLooping && isWithin(e.Capture.Observations.Uptime(node.ID), leaderElectionTimeout)
}

// IsReplicaStartOverdue reports whether the replica of partition id on node, which has no data yet,
// has had enough time to start. known is false if the result depends on the node's uptime or the
// time of the placement and the capture lacks it.
func IsReplicaStartOverdue(capture *evidence.Capture, id cluster.PartitionID, node cluster.NodeID) (late, known bool) {
	uptime := capture.Observations.Uptime(node)
	placed := time.Duration(0)
	if epoch := capture.Epoch(id); epoch != nil && epoch.Current != nil {
		placedAt := epoch.Current.ModifiedAt
		isInNextSet := epoch.Next != nil && slices.Contains(epoch.Next.ReplicaSet, node)
		if isInNextSet && !slices.Contains(epoch.Current.ReplicaSet, node) {
			placedAt = epoch.Next.ModifiedAt
		}
		if !placedAt.IsZero() && !capture.Live.Time.IsZero() {
			placed = max(capture.Live.Time.Sub(placedAt), 1)
		}
	}
	if isWithin(uptime, replicaStartTimeout) || isWithin(placed, replicaStartTimeout) {
		return false, true
	}
	return true, uptime > 0 && placed > 0
}

// ReplicaProgress returns the members of a partition's replica set that are active, and those that
// are on their way: starting, replaying the log, or on a node that started too recently to run
// them. Replicas that are parked or overdue are in neither list. Only a replica that reports the
// status active is known to be ready.
func (e *ClusterEvidence) ReplicaProgress(id cluster.PartitionID) (active, catchingUp []cluster.NodeID) {
	state := e.PartitionState(id)
	processors := e.Capture.Live.ProcessorsOf(id)
	if len(processors) == 0 {
		return nil, nil
	}
	for _, node := range state.Replicas {
		switch i := slices.IndexFunc(processors, func(p evidence.ProcessorStatus) bool { return p.Node.ID == node }); {
		case i < 0:
			if isWithin(e.Capture.Observations.Uptime(node), gossipSettleTime) {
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
