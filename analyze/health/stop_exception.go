package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// Status.Decide refuses every stop while data is at risk, but the repair itself may need restarts.
// This file decides whether such a restart may go ahead as an exception. It starts from the same
// reasons as Decide, and waives those that a repair has to accept.

// An Exception is the result of Status.ExceptionFor: what still prevents the restart of one node
// for a repair, and how much downtime the restart would cause.
type Exception struct {
	// Obstacles are the reasons that still prevent the restart. Nodes and replicas that a waiver
	// covers have been removed from each reason.
	Obstacles []Reason
	// Stalled are the replicas on other nodes that are not ready, make no visible progress, and report
	// no reason for that. They may be downloading a snapshot, or be unable to read a segment until the
	// cluster is repaired, so only a second capture shows whether waiting helps. They are sorted by
	// partition.
	Stalled []Replica
	Price   Price
}

// A Price describes the downtime that the operator has to accept for a restart, because waiting is
// not known to avoid it.
type Price struct {
	// Outage is whether the stop causes an outage even if every remaining replica is able to lead.
	Outage sim.Tristate
	// UnreadySpares are the stalled or parked replicas that may be unable to take over from the
	// stopped node. They belong to partitions that this node leads or replicates, apart from the
	// partitions that are certain to stop anyway. They are sorted by partition.
	UnreadySpares []Replica
}

// IsZero reports whether the restart is expected to cause no downtime.
func (p Price) IsZero() bool { return p.Outage == sim.No && len(p.UnreadySpares) == 0 }

// The grounds that Status.ExceptionFor checks in addition to stopCriteria. Those criteria ask
// whether the cluster stays available, which is not enough while copies of records are missing.
const (
	// GroundNodesNotAlive means that Status.NodesNotAlive is not empty. It applies even if the cluster
	// would stay available without those nodes.
	GroundNodesNotAlive Ground = "nodes-not-alive"
	// GroundLaggards means that some replica on another node is not ready, in any partition. Restate
	// moves replicas while a node is down, so any replica may have to lead, as after a Drain.
	GroundLaggards Ground = "laggards"
	// GroundNoLiveState means that the capture does not show the state of the nodes and the
	// replicas.
	GroundNoLiveState Ground = "no-live-state"
)

// A waiver specifies how much of a Reason is disregarded if the restart is part of a repair. A
// reason that lists nodes or replicas no longer applies once all of them are waived.
type waiver struct {
	// all waives the whole reason.
	all bool
	// ownNode removes the node that is to restart from Reason.Nodes.
	ownNode bool
	// givenUp removes from Reason.Nodes each node that is not alive or may be in a crash loop,
	// provided that the plan continues without it.
	givenUp bool
	// stuckReplicas removes from Reason.Replicas the replicas on the node that is to restart, and the
	// other replicas that are not advancing. The latter are candidates for Price.UnreadySpares, and
	// are listed in Exception.Stalled unless the capture shows why they do not advance.
	stuckReplicas bool
	// outage is the minimum to which Price.Outage is raised if the reason occurs, waived or not.
	outage sim.Tristate
}

// waivers maps each ground to what a restart for a repair may disregard. A reason whose ground is
// not in the map always prevents the restart.
var waivers = map[Ground]waiver{
	GroundDataAtRisk:       {all: true},
	GroundPossibleDataLoss: {all: true},
	// The capturing machine may only lack a route, which must not hold up a repair.
	GroundUnconnectedNodes: {all: true},

	GroundDowntime:         {all: true, outage: sim.Yes},
	GroundPossibleDowntime: {all: true, outage: sim.Unknown},
	GroundNeededDeadNodes:  {givenUp: true, outage: sim.Unknown},

	// ownNode is not set here, because the node that is to restart must be alive too: its previous
	// restart may still be under way.
	GroundNodesNotAlive:    {givenUp: true},
	Ground(NodesStarting):  {givenUp: true},
	Ground(NodesRestarted): {givenUp: true},
	Ground(NodesDeadAtEnd): {givenUp: true},
	// A node that still awaits its repair, which may be this very restart, can keep exiting or fail to
	// respond until then.
	Ground(CrashLoop):  {ownNode: true, givenUp: true},
	GroundLostEvidence: {ownNode: true, givenUp: true},

	Ground(ReplicasCatchingUp): {stuckReplicas: true},
	GroundUnreadySpares:        {stuckReplicas: true},
	GroundLaggards:             {stuckReplicas: true},
}

// ExceptionFor returns what would still prevent the given node from restarting as part of a repair,
// and what the restart would cost. Unlike Decide, it disregards the reasons in the table waivers,
// such as data at risk.
//
// loss and context are the arguments that Decide would get for this node. mayStayDown reports
// whether the plan continues without a given node, instead of waiting for it.
func (st *Status) ExceptionFor(
	id cluster.NodeID, loss sim.Loss, context StopContext, mayStayDown func(cluster.NodeID) bool,
) Exception {
	undependable := slices.Concat(st.NodesNotAlive(), st.NodesWith(CrashLoop))
	isGivenUp := func(other cluster.NodeID) bool { return slices.Contains(undependable, other) && mayStayDown(other) }
	reasons := slices.AppendSeq(st.reasonsBeyondCriteria(id), st.obstacles(loss, context))
	return st.waive(reasons, id, loss, isGivenUp)
}

// reasonsBeyondCriteria returns the reasons against restarting the given node for a repair that
// stopCriteria does not check: GroundNodesNotAlive, GroundLaggards and GroundNoLiveState.
func (st *Status) reasonsBeyondCriteria(id cluster.NodeID) (reasons []Reason) {
	if nodes := st.NodesNotAlive(); len(nodes) > 0 {
		reasons = append(reasons, Reason{Ground: GroundNodesNotAlive, Answer: Wait, Obstacle: Recovering, Nodes: nodes})
	}
	if replicas := st.AwaitedSpares(Drain, id); len(replicas) > 0 {
		reasons = append(reasons,
			Reason{Ground: GroundLaggards, Answer: Wait, Obstacle: Recovering, Replicas: replicas})
	}
	if live := st.evidence.Capture.Live; st.Basis != Observed || live == nil || len(live.Processors) == 0 {
		reasons = append(reasons, Reason{Ground: GroundNoLiveState, Answer: Undecided, Obstacle: MissingEvidence})
	}
	return reasons
}

// waive applies the table waivers to the reasons against stopping the given node, and returns the
// reasons that remain, with the price of the stop. loss is the simulated effect of the stop.
// isGivenUp selects the nodes for waiver.givenUp.
func (st *Status) waive(
	reasons []Reason, id cluster.NodeID, loss sim.Loss, isGivenUp func(cluster.NodeID) bool,
) (exception Exception) {
	var stuck []Replica
	for _, reason := range reasons {
		waived := waivers[reason.Ground]
		exception.Price.Outage = max(exception.Price.Outage, waived.outage)
		isAboutCluster := len(reason.Nodes)+len(reason.Replicas) == 0
		reason.Nodes = lists.Filter(reason.Nodes, func(other cluster.NodeID) bool {
			isOwn := waived.ownNode && other == id
			isDispensable := waived.givenUp && isGivenUp(other)
			return !isOwn && !isDispensable
		})
		if waived.stuckReplicas {
			others := lists.Filter(reason.Replicas, func(r Replica) bool { return r.Node != id })
			reason.Replicas = lists.Filter(others, st.isAdvancing)
			stuck = append(stuck, slices.DeleteFunc(others, st.isAdvancing)...)
		}
		remains := isAboutCluster || len(reason.Nodes)+len(reason.Replicas) > 0
		if remains && !waived.all {
			exception.Obstacles = append(exception.Obstacles, reason)
		}
	}
	stuck = sortAndCompactReplicas(stuck)
	exception.Stalled = lists.Filter(stuck, func(r Replica) bool { return !st.isParked(r) && !st.awaitsMissingRole(r) })
	exception.Price.UnreadySpares = lists.Filter(stuck, func(r Replica) bool {
		state := st.evidence.PartitionState(r.Partition)
		isHosted := state.Leader == id || slices.Contains(state.Replicas, id)
		return isHosted && !slices.Contains(loss.Partitions, r.Partition)
	})
	return exception
}

// sortAndCompactReplicas sorts replicas in place by partition and node, and returns them without
// duplicates.
func sortAndCompactReplicas(replicas []Replica) []Replica {
	slices.SortFunc(replicas, func(a, b Replica) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Node, b.Node))
	})
	return slices.Compact(replicas)
}

// isParked reports whether the partition processor of replica has given up, which its status shows
// by a BrokenReason.
func (st *Status) isParked(replica Replica) bool { return st.ProcessorOf(replica).BrokenReason != "" }

// awaitsMissingRole reports whether replica cannot become ready until some log server gets its role
// back, because no other node has the records that the replica must read first.
func (st *Status) awaitsMissingRole(replica Replica) bool {
	data := st.evidence.Durability.Partition(replica.Partition)
	lacksRole := data.Log != nil && lists.HasSorted(st.Find(RecordsUnreadable).DamagedLogs, data.Log.ID)
	if !lacksRole {
		return false
	}
	if stranded := st.evidence.PartitionState(replica.Partition).StrandedOn(replica.Node); stranded != nil {
		return lists.Overlap(stranded.Absent, st.AwaitingRole)
	}
	return !replica.IsActive() && data.CanReadLog(func(cluster.NodeID) bool { return true }) == sim.No
}

// isAdvancing reports whether replica can be expected to become ready by itself: it is not parked,
// and either it applied records during the capture or its node has only just started.
func (st *Status) isAdvancing(replica Replica) bool {
	hasAdvanced := st.evidence.Capture.HasAdvanced(replica.Partition, replica.Node)
	return !st.isParked(replica) && (hasAdvanced || st.evidence.HasJustStarted(replica.Node))
}

// ProcessorOf returns the captured status of replica, or the zero value if it has none.
func (st *Status) ProcessorOf(replica Replica) evidence.ProcessorStatus {
	processors := st.evidence.Capture.Live.ProcessorsOf(replica.Partition)
	isOnNode := func(p evidence.ProcessorStatus) bool { return p.Node.ID == replica.Node }
	if i := slices.IndexFunc(processors, isOnNode); i >= 0 {
		return processors[i]
	}
	return evidence.ProcessorStatus{}
}

// NodesNotAlive returns, in ascending order, the registered nodes that are down, are starting or
// shutting down, or restarted during the capture.
func (st *Status) NodesNotAlive() []cluster.NodeID {
	ids := st.evidence.NodesWhere(func(n *sim.Node) bool { return !st.IsServing(n.ID) || st.isShuttingDown(n.ID) })
	return lists.SortedUnion(ids, lists.Filter(st.NodesWith(NodesStarting, NodesRestarted), st.IsUp))
}
