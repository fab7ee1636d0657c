package health

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// Laggards are replicas that do not keep up, grouped by whether waiting helps. Each list is sorted
// by partition.
type Laggards struct {
	// Advancing replicas applied records during the capture, or their nodes have only just started.
	Advancing []Replica
	// Stalled replicas show neither progress nor a reason for that. They may be downloading a
	// snapshot, or be unable to read a segment until the cluster is repaired.
	Stalled []Replica
	// Parked replicas have given up, and report why.
	Parked []Replica
}

// LaggardsBeside returns the laggards on all running nodes other than id. Restate moves replicas
// while a node is down, so any of them may have to lead, as after a drain.
func (st *Status) LaggardsBeside(id cluster.NodeID) (laggards Laggards) {
	for _, replica := range st.AwaitedSpares(Drain, id) {
		switch {
		case st.ProcessorOf(replica).BrokenReason != "":
			laggards.Parked = append(laggards.Parked, replica)
		case st.evidence.HasJustStarted(replica.Node), st.evidence.Capture.HasAdvanced(replica.Partition, replica.Node):
			laggards.Advancing = append(laggards.Advancing, replica)
		default:
			laggards.Stalled = append(laggards.Stalled, replica)
		}
	}
	return laggards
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
	var ids []cluster.NodeID
	for i := range st.evidence.NodeStates {
		if id := st.evidence.NodeStates[i].ID; !st.IsServing(id) || st.isShuttingDown(id) {
			ids = append(ids, id)
		}
	}
	return lists.SortedUnion(ids, lists.Filter(st.NodesWith(NodesStarting, NodesRestarted), st.IsUp))
}
