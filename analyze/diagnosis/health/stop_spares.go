package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// The scenarios predict whether a partition is available once a failover is over. This file decides
// whether the failover would be prompt, which takes a spare: the replica that Restate will elect
// must be able to lead at once.
//
// The status active does not show that. Restate reports it when a replica has reached the tail that
// its log had at the replica's start. Measured with Restate 1.8.1 and 1.7.12: with the only
// follower active, but 19,000 and 147,000 records behind, a clean stop of the leader cost 39 and
// 66 s.

// A readiness states whether a member of a replica set can lead its partition at once.
type readiness int

const (
	replicaReady      readiness = iota
	replicaLagging              // is active, but does not keep up with its leader
	replicaInDoubt              // is active, but its node is shutting down, or its pace is unknown
	replicaCatchingUp           // has not started, is starting, or replays the log
	replicaBlocked              // is parked, or has had enough time to start
	replicaUnobserved           // is on a node that is down, or whose rows the capture lacks
)

// A Replica is a member of the current replica set of a partition.
type Replica struct {
	Partition cluster.PartitionID
	Node      cluster.NodeID
	// Lag is the number of records by which an active replica that does not keep up is behind its
	// leader. It is 0 for all other replicas.
	Lag cluster.LSN

	readiness readiness
}

func (r Replica) isReady() bool { return r.readiness == replicaReady }

// IsActive reports whether Restate calls the replica active. Such a replica only needs time to
// become ready, whereas another may be waiting for a repair.
func (r Replica) IsActive() bool {
	return r.isReady() || r.readiness == replicaLagging || r.readiness == replicaInDoubt
}

// isAwaited reports whether the replica is not ready, and a later capture may show it as ready.
func (r Replica) isAwaited() bool {
	return r.readiness == replicaLagging || r.readiness == replicaInDoubt || r.readiness == replicaCatchingUp
}

// readinessOf decides, for all gates, whether the member of the replica set of partition on node id
// is a spare. lost are the failed requests. lag is the value of Replica.Lag.
func (a *assessor) readinessOf(
	partition *snapshots.Partition, id cluster.NodeID, lost []LostEvidence,
) (_ readiness, lag cluster.LSN) {
	if node := a.evidence.Node(id); node == nil || node.Running == sim.No {
		return replicaUnobserved, 0
	}
	processors := a.capture.Live.ProcessorsOf(partition.ID)
	i := slices.IndexFunc(processors, func(p evidence.ProcessorStatus) bool { return p.Node.ID == id })
	switch {
	case i < 0 && lacksRowsOf(lost, documents.LiveProcessors, id) && !a.evidence.HasJustStarted(id):
		return replicaUnobserved, 0
	case i < 0:
		return replicaCatchingUp, 0
	case processors[i].BrokenReason != "", slices.Contains(a.evidence.PartitionState(partition.ID).OverdueReplicas, id):
		return replicaBlocked, 0
	case processors[i].ReplayStatus != cluster.ReplayActive:
		return replicaCatchingUp, 0
	}
	switch pace, lag := a.evidence.PaceOf(partition, &processors[i]); {
	case pace == evidence.PaceBehind:
		return replicaLagging, lag
	case pace != evidence.PaceKeepsUp, a.status.isShuttingDown(id):
		return replicaInDoubt, 0
	}
	return replicaReady, 0
}

// findUnsettledReplicaSets returns the replica sets that have a member which is not ready, by
// ascending partition and each in the order of election. lost are the failed requests.
func (a *assessor) findUnsettledReplicaSets(lost []LostEvidence) (sets [][]Replica) {
	if !a.hasProcessorRows() {
		return nil
	}
	for i := range a.evidence.EffectivePartitions {
		partition := &a.evidence.EffectivePartitions[i]
		members := lists.Map(a.evidence.ElectionOrder(partition.ID), func(id cluster.NodeID) Replica {
			readiness, lag := a.readinessOf(partition, id, lost)
			return Replica{Partition: partition.ID, Node: id, Lag: lag, readiness: readiness}
		})
		if !lists.All(members, Replica.isReady) {
			sets = append(sets, members)
		}
	}
	return sets
}

// catchingUpReplicas returns the replicas that are about to become active, of the running
// partitions that have at most one active replica. The cluster is then recovering, and no node
// should stop.
func (a *assessor) catchingUpReplicas() (replicas []Replica) {
	if a.status.hasAssumedFailures || a.status.service() == Outage {
		return nil
	}
	for _, members := range a.status.unsettledSets {
		active := lists.Filter(members, func(r Replica) bool { return r.IsActive() && a.status.IsUp(r.Node) })
		catchingUp := lists.Filter(members, func(r Replica) bool {
			return r.readiness == replicaCatchingUp && !a.isDownOrImpaired(r.Node)
		})
		isRunning := len(a.capture.Live.ProcessorsOf(members[0].Partition)) > 0
		if isRunning && len(active) <= 1 && len(active)+len(catchingUp) > 1 {
			replicas = append(replicas, catchingUp...)
		}
	}
	return replicas
}

// A Departure is a way in which nodes give up their replicas.
type Departure int

const (
	// Stop means that the nodes keep their disks and return. Other members of the same replica sets
	// lead meanwhile.
	Stop Departure = iota
	// Drain means that the nodes leave for good. Restate then chooses new replica sets, so any
	// replica may have to lead, and one that is blocked has to be repaired first.
	Drain
)

// AwaitedSpares returns the replicas that are not ready, but may have to lead after the departure of
// the nodes ids. They are sorted by partition. None is on those nodes, or on a node that is down.
// All gates and plans take from here which replicas to wait for.
func (st *Status) AwaitedSpares(departure Departure, ids ...cluster.NodeID) (awaited []Replica) {
	blocksDrain := func(r Replica) bool {
		isUnready := r.isAwaited() || r.readiness == replicaBlocked
		return isUnready && !slices.Contains(ids, r.Node) && !st.LacksRowsOf(documents.LiveProcessors, r.Node)
	}
	for _, members := range st.unsettledSets {
		if departure == Drain {
			awaited = append(awaited, lists.Filter(members, blocksDrain)...)
		} else if st.needsElection(members, ids) {
			awaited = append(awaited, lists.Filter(st.electionCandidates(members, ids), Replica.isAwaited)...)
		}
	}
	return awaited
}

// needsElection reports whether the partition with the replica set members may need another leader
// once the nodes have stopped.
func (st *Status) needsElection(members []Replica, stopped []cluster.NodeID) bool {
	state := st.evidence.PartitionState(members[0].Partition)
	stoppedMembers := lists.Filter(members, func(r Replica) bool { return slices.Contains(stopped, r.Node) })
	isReadyLeader := func(r Replica) bool { return r.Node == state.Leader && r.isReady() && st.IsUp(r.Node) }
	switch {
	case slices.Contains(stopped, state.Leader): // it may have left the replica set during a move
		return true
	case state.LeaderChanged: // after an election during the capture, any active member may lead
		return slices.ContainsFunc(stoppedMembers, Replica.IsActive)
	case slices.ContainsFunc(members, isReadyLeader):
		return false
	}
	return slices.ContainsFunc(stoppedMembers, Replica.isReady) // it would have replaced the leader
}

// electionCandidates returns the members of one replica set that may be elected in place of the
// stopped nodes. members must be sorted as by sim.ClusterEvidence.ElectionOrder.
func (st *Status) electionCandidates(members []Replica, stopped []cluster.NodeID) []Replica {
	partition := members[0].Partition
	remaining := lists.Filter(members, func(r Replica) bool {
		return st.IsUp(r.Node) && !slices.Contains(stopped, r.Node)
	})
	// A preferred member that is still replaying counts too: it is elected as soon as it turns active.
	isElectable := func(r Replica) bool { return r.isReady() || r.readiness == replicaLagging }
	if next := slices.IndexFunc(remaining, isElectable); next >= 0 && st.evidence.ShowsElectionOrder(partition) {
		return remaining[:next+1]
	}
	return remaining
}

// sparesBehind returns the replicas for which the stop of some node has to wait, unless every stop
// has to wait anyway.
func (a *assessor) sparesBehind() (behind []Replica) {
	status := a.status
	if status.hasAssumedFailures || status.MustWait() {
		return nil
	}
	for _, id := range a.upNodes(anyNode) {
		awaited := status.AwaitedSpares(Stop, id)
		if len(awaited) == 0 {
			continue
		}
		if status.Decide(status.LossWithout(&a.budget, id), StopContext{AwaitedSpares: awaited}).Answer == Wait {
			behind = append(behind, awaited...)
		}
	}
	return behind
}

// AboutReplicas returns the condition of the given kind with the nodes, the partitions and the
// largest lag of replicas.
func AboutReplicas(kind Kind, replicas []Replica) Condition {
	condition := Condition{Kind: kind, replicas: replicas}
	for _, replica := range replicas {
		condition.Nodes = append(condition.Nodes, replica.Node)
		condition.Partitions = append(condition.Partitions, replica.Partition)
		condition.Lag = max(condition.Lag, replica.Lag)
	}
	condition.Nodes = lists.SortedUnion(condition.Nodes)
	condition.Partitions = lists.SortedUnion(condition.Partitions)
	return condition
}
