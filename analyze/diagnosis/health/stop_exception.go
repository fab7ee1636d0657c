package health

import (
	"cmp"
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// The gate refuses every stop while data is at risk, but the repair may need restarts. This file
// derives the exception for such a restart from the obstacles of the gate.

// An Exception is what stands in the way of restarting one node for a repair, and what that restart
// costs.
type Exception struct {
	// Obstacles are the reasons that no waiver covers, each with only the nodes and the replicas
	// that remain.
	Obstacles []Reason
	// Stalled are the replicas on other nodes that are not ready, and show neither progress nor a
	// reason for that. They may be downloading a snapshot, or be unable to read a segment until the
	// cluster is repaired, so only a second capture shows whether waiting helps. They are sorted by
	// partition.
	Stalled []Replica
	Price   Price
}

// A Price is the downtime of a restart that no wait is known to avoid.
type Price struct {
	// Outage states whether the stop causes an outage although all replicas that remain can lead.
	Outage sim.Tristate
	// UnreadySpares are the stalled and the parked replicas of those partitions that the stopped
	// node hosts, and that are not part of a certain outage. They are sorted by partition.
	UnreadySpares []Replica
}

// IsZero reports whether the restart is expected to cause no downtime.
func (p Price) IsZero() bool { return p.Outage == sim.No && len(p.UnreadySpares) == 0 }

// The grounds that only an exception has. The gate asks whether the cluster stays available, which
// is not enough while copies are missing.
const (
	// GroundNodesNotAlive holds even if the cluster can do without those nodes.
	GroundNodesNotAlive Ground = "nodes-not-alive"
	// GroundLaggards is about all replicas that do not keep up. Restate moves replicas while a node
	// is down, so any of them may have to lead, as after a drain.
	GroundLaggards Ground = "laggards"
	// GroundNoLiveState means that the capture does not show the state of the nodes and the
	// replicas.
	GroundNoLiveState Ground = "no-live-state"
)

// A waiver is the part of a reason that a restart for a repair disregards.
type waiver struct {
	// all waives the whole reason.
	all bool
	// ownNode waives the node that is to restart.
	ownNode bool
	// givenUp waives the nodes that are not dependable, and that the plan does not wait for.
	givenUp bool
	// stuckReplicas waives the replicas of the node that is to restart, and those that do not
	// advance. The latter become part of the price, and of Exception.Stalled unless they are
	// parked.
	stuckReplicas bool
	// outage is the least value of Price.Outage if the reason occurs.
	outage sim.Tristate
}

// waivers has all that a repair waives. A reason whose ground is missing here blocks the exception.
var waivers = map[Ground]waiver{
	GroundDataAtRisk: {all: true},

	GroundDowntime:         {all: true, outage: sim.Yes},
	GroundPossibleDowntime: {all: true, outage: sim.Unknown},
	GroundNeededDeadNodes:  {givenUp: true, outage: sim.Unknown},

	// The node that is to restart must be alive too: its last restart may still be under way.
	GroundNodesNotAlive:    {givenUp: true},
	Ground(NodesStarting):  {givenUp: true},
	Ground(NodesRestarted): {givenUp: true},
	Ground(NodesDeadAtEnd): {givenUp: true},
	// A node that awaits its repair, perhaps this very restart, may exit or be silent until then.
	Ground(CrashLoop):  {ownNode: true, givenUp: true},
	GroundLostEvidence: {ownNode: true, givenUp: true},

	Ground(ReplicasCatchingUp): {stuckReplicas: true},
	GroundUnreadySpares:        {stuckReplicas: true},
	GroundLaggards:             {stuckReplicas: true},
}

// ExceptionFor decides on a restart of the node id that a repair needs. loss and context are the
// arguments of Decide for that node. mayStayDown reports whether the plan goes on without a node.
func (st *Status) ExceptionFor(
	id cluster.NodeID, loss sim.Loss, context StopContext, mayStayDown func(cluster.NodeID) bool,
) Exception {
	undependable := slices.Concat(st.NodesNotAlive(), st.NodesWith(CrashLoop))
	isGivenUp := func(other cluster.NodeID) bool { return slices.Contains(undependable, other) && mayStayDown(other) }
	reasons := slices.AppendSeq(st.reasonsBeyondCriteria(id), st.obstacles(loss, context))
	return st.waive(reasons, id, loss, isGivenUp)
}

// reasonsBeyondCriteria returns the reasons against a restart of the node id that no row of
// stopCriteria has.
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

// waive applies the table waivers to the reasons against a stop of the node id, which causes loss.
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
	exception.Stalled = lists.Filter(stuck, func(r Replica) bool { return !st.isParked(r) })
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

// isParked reports whether replica has given up, and reports why.
func (st *Status) isParked(replica Replica) bool { return st.ProcessorOf(replica).BrokenReason != "" }

// isAdvancing reports whether replica is not parked, and applied records during the capture or is
// on a node that has only just started.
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
