package health

import (
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// The scenarios predict whether a partition is available once a failover is over. This file decides
// whether the failover would be prompt. That requires a spare: the replica that Restate will elect
// must be able to lead at once.
//
// The replay status "active" does not prove that. Restate reports this status as soon as a replica
// has reached the position at which its log ended when the replica started. Measured with Restate
// 1.8.1 and 1.7.12: the only follower was active, but 19,000 and 147,000 records behind, and a
// clean stop of the leader cost 39 and 66 s.

// A readiness states whether a member of a replica set can lead its partition at once.
type readiness int

const (
	replicaReady      readiness = iota
	replicaLagging              // is active, but does not keep up with its leader
	replicaInDoubt              // is active, but may not keep up, or its node is shutting down
	replicaCatchingUp           // has not started, is starting, or replays the log
	replicaBlocked              // is parked, or should have finished starting by now
	replicaUnobserved           // its node is down, or the query lacks that node's rows
)

// A Replica is a member of the current replica set of a partition.
type Replica struct {
	Partition cluster.PartitionID
	Node      cluster.NodeID
	// Lag is the number of records by which the replica is behind its leader. It is set only if the
	// replica is active but does not keep up, and is 0 otherwise.
	Lag cluster.LSN

	readiness readiness
}

func (r Replica) isReady() bool { return r.readiness == replicaReady }

// IsActive reports whether Restate reports the replay status "active" for the replica. An active
// replica needs at most time to become ready, whereas an inactive one may be waiting for a repair.
func (r Replica) IsActive() bool {
	return r.isReady() || r.readiness == replicaLagging || r.readiness == replicaInDoubt
}

// isAwaited reports whether the replica is not ready, but may become ready if the operator waits.
func (r Replica) isAwaited() bool {
	return r.readiness == replicaLagging || r.readiness == replicaInDoubt || r.readiness == replicaCatchingUp
}

// readinessOf returns whether the replica of partition on the given node could lead at once, and if
// not, why. All gates rely on this one classification. lost lists the failed requests of the
// capture. lag is the number of records by which a lagging replica is behind, and 0 for any other.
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

// findUnsettledReplicaSets returns the replica sets in which some member is not ready to lead. The
// sets are sorted by partition, and the members of each set by the order in which Restate would
// elect them. lost lists the failed requests of the capture.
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

// catchingUpReplicas returns the replicas for the condition ReplicasCatchingUp, during which no
// node should stop. These replicas are not active yet and are on healthy nodes. Their partition is
// running with at most one active replica, and will have at least two once they have caught up.
//
// It returns nil during an outage, and if the caller assumed failures.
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

// A Departure is the way in which nodes leave the cluster: temporarily or permanently. It
// determines which replicas have to be ready beforehand.
type Departure int

const (
	// Stop means that the nodes keep their disks and return. Other members of the same replica sets
	// lead meanwhile.
	Stop Departure = iota
	// Drain means that the nodes leave permanently. Restate then chooses new replica sets, so any
	// replica may have to lead, and a blocked replica has to be repaired first.
	Drain
)

// AwaitedSpares returns the replicas to wait for before the given nodes depart: those that are not
// ready, but may have to lead afterwards. They are sorted by partition. Replicas on the given
// nodes, and on nodes that are down, are omitted. All gates and plans use this one function.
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

// needsElection reports whether a partition may have to elect another leader if the nodes in
// stopped go down. members is the partition's replica set.
func (st *Status) needsElection(members []Replica, stopped []cluster.NodeID) bool {
	state := st.evidence.PartitionState(members[0].Partition)
	stoppedMembers := lists.Filter(members, func(r Replica) bool { return slices.Contains(stopped, r.Node) })
	isReadyLeader := func(r Replica) bool { return r.Node == state.Leader && r.isReady() && st.IsUp(r.Node) }
	switch {
	case slices.Contains(stopped, state.Leader): // even if a move has taken it out of the replica set
		return true
	case state.LeaderChanged: // after an election during the capture, any active member may lead
		return slices.ContainsFunc(stoppedMembers, Replica.IsActive)
	case slices.ContainsFunc(members, isReadyLeader):
		return false
	}
	// The leader is not ready, so a ready member on a stopped node would have replaced it.
	return slices.ContainsFunc(stoppedMembers, Replica.isReady)
}

// electionCandidates returns the members of a replica set that Restate may elect as leader once the
// nodes in stopped are down. members must be sorted as by sim.ClusterEvidence.ElectionOrder.
func (st *Status) electionCandidates(members []Replica, stopped []cluster.NodeID) []Replica {
	partition := members[0].Partition
	remaining := lists.Filter(members, func(r Replica) bool {
		return st.IsUp(r.Node) && !slices.Contains(stopped, r.Node)
	})
	// If the order of election is known, the candidates end with the first ready or lagging member. An
	// earlier member that is still replaying counts too: it is elected as soon as it turns active.
	isElectable := func(r Replica) bool { return r.isReady() || r.readiness == replicaLagging }
	if next := slices.IndexFunc(remaining, isElectable); next >= 0 && st.evidence.ShowsElectionOrder(partition) {
		return remaining[:next+1]
	}
	return remaining
}

// sparesBehind returns the replicas for the condition SparesBehind: the unready spares that make
// Decide answer Wait for the stop of some single node. It returns nil if every stop has to wait
// anyway (see Status.MustWait), or if the caller assumed failures.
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

// AboutReplicas returns a condition of the given kind that describes the given replicas. It lists
// their nodes and their partitions, and its Lag is the largest of their lags.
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
