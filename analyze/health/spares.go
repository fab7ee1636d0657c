package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// The scenarios predict whether a partition is available once a failover is over. This file decides
// whether the failover would be prompt, which takes a spare: a replica that can lead at once.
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
	replicaInDoubt              // is active, but its node is shutting down, or its samples are missing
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

// isActive reports whether Restate calls the replica active.
func (r Replica) isActive() bool {
	return r.isReady() || r.readiness == replicaLagging || r.readiness == replicaInDoubt
}

// isAwaited reports whether the replica is not ready, and a later capture may show it as ready.
func (r Replica) isAwaited() bool {
	return r.readiness == replicaLagging || r.readiness == replicaInDoubt || r.readiness == replicaCatchingUp
}

// readinessOf decides, for all gates, whether the member of the replica set of partition on node id
// is a spare. lag is the value of Replica.Lag.
func (a *assessor) readinessOf(partition *snapshots.Partition, id cluster.NodeID) (_ readiness, lag cluster.LSN) {
	if node := a.evidence.Node(id); node == nil || node.Running == sim.No {
		return replicaUnobserved, 0
	}
	processors := a.capture.Live.ProcessorsOf(partition.ID)
	i := slices.IndexFunc(processors, func(p evidence.ProcessorStatus) bool { return p.Node.ID == id })
	switch {
	case i < 0 && a.status.LacksRowsOf(documents.LiveProcessors, id) && !a.evidence.HasJustStarted(id):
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
// ascending partition. It requires Status.LostEvidence.
func (a *assessor) findUnsettledReplicaSets() (sets [][]Replica) {
	if !a.hasProcessorRows() {
		return nil
	}
	for i := range a.evidence.EffectivePartitions {
		partition := &a.evidence.EffectivePartitions[i]
		members := lists.Map(a.evidence.PartitionState(partition.ID).Replicas, func(id cluster.NodeID) Replica {
			readiness, lag := a.readinessOf(partition, id)
			return Replica{Partition: partition.ID, Node: id, Lag: lag, readiness: readiness}
		})
		if !lists.All(members, Replica.isReady) {
			sets = append(sets, members)
		}
	}
	return sets
}

// UnreadyReplicas returns the replicas of which the capture shows that they could not lead at once,
// by ascending partition and in a new slice. It omits those on nodes that are down, or whose rows
// the capture lacks.
func (st *Status) UnreadyReplicas() []Replica {
	return lists.Filter(slices.Concat(st.unsettledSets...), func(r Replica) bool {
		isUnready := r.isAwaited() || r.readiness == replicaBlocked
		return isUnready && !st.LacksRowsOf(documents.LiveProcessors, r.Node)
	})
}

// catchingUpReplicas returns the replicas that are about to become active, of the running
// partitions that have at most one active replica. The cluster is then recovering, and no node
// should stop.
func (a *assessor) catchingUpReplicas() (replicas []Replica) {
	if a.status.hasAssumedFailures || a.status.service() == Outage {
		return nil
	}
	for _, members := range a.status.unsettledSets {
		active := lists.Filter(members, func(r Replica) bool { return r.isActive() && a.status.IsUp(r.Node) })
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

// SparesAwaitedWithout returns the replicas that are not ready yet, but of which one would have to
// take over if the nodes ids stopped. They are sorted by partition, and none is on those nodes.
func (st *Status) SparesAwaitedWithout(ids ...cluster.NodeID) (awaited []Replica) {
	for _, members := range st.unsettledSets {
		awaited = append(awaited, st.awaitedAmong(members, ids)...)
	}
	return awaited
}

// ActiveSparesAwaitedWithout returns the replicas of SparesAwaitedWithout that are already active.
// They only need time, whereas the others may be waiting for a repair.
func (st *Status) ActiveSparesAwaitedWithout(ids ...cluster.NodeID) []Replica {
	return lists.Filter(st.SparesAwaitedWithout(ids...), Replica.isActive)
}

// awaitedAmong is like SparesAwaitedWithout for the members of one replica set.
func (st *Status) awaitedAmong(members []Replica, stopped []cluster.NodeID) []Replica {
	// During a move, the leader may have left the replica set already.
	stopsLeader := slices.Contains(stopped, st.evidence.PartitionState(members[0].Partition).Leader)
	isReadyAndStopped := func(r Replica) bool { return r.isReady() && slices.Contains(stopped, r.Node) }
	if !stopsLeader && !slices.ContainsFunc(members, isReadyAndStopped) {
		return nil
	}
	remaining := lists.Filter(members, func(r Replica) bool {
		return st.IsUp(r.Node) && !slices.Contains(stopped, r.Node)
	})
	if slices.ContainsFunc(remaining, Replica.isReady) {
		return nil
	}
	return lists.Filter(remaining, Replica.isAwaited)
}

// sparesBehind returns the replicas for which the stop of some node has to wait, unless every stop
// has to wait anyway.
func (a *assessor) sparesBehind() (behind []Replica) {
	status := a.status
	if status.hasAssumedFailures || status.MustWait() {
		return nil
	}
	for _, id := range a.upNodes(anyNode) {
		awaited := status.SparesAwaitedWithout(id)
		if len(awaited) == 0 {
			continue
		}
		if status.Decide(status.LossWithout(&a.budget, id), Objections{AwaitedSpares: awaited}).Answer == Wait {
			behind = append(behind, awaited...)
		}
	}
	return behind
}

// AboutReplicas returns the condition of the given kind with the nodes, the partitions and the
// largest lag of replicas.
func AboutReplicas(kind Kind, replicas []Replica) Condition {
	condition := Condition{Kind: kind}
	for _, replica := range replicas {
		condition.Nodes = append(condition.Nodes, replica.Node)
		condition.Partitions = append(condition.Partitions, replica.Partition)
		condition.Lag = max(condition.Lag, replica.Lag)
	}
	condition.Nodes = lists.SortedUnion(condition.Nodes)
	condition.Partitions = lists.SortedUnion(condition.Partitions)
	return condition
}
