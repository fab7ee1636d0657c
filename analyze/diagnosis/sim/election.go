package sim

import (
	"slices"
	"time"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// ElectionOrder returns the current replica set of partition id, sorted so that Restate elects the
// first member that is alive and active. The order is meaningless unless ShowsElectionOrder is true.
//
// The cluster controller prefers the members that match the affinity, and then the last one in the
// replica set. Lag plays no part. Measured with Restate 1.7.12: it elected a follower that was
// 15,000 records behind, although another was up to date, and the partition was down for 51 s.
func (e *ClusterEvidence) ElectionOrder(id cluster.PartitionID) []cluster.NodeID {
	order := slices.Clone(e.PartitionState(id).Replicas)
	slices.Reverse(order)
	epoch := e.Capture.Epoch(id)
	if epoch == nil || epoch.Affinity == nil {
		return order
	}
	nodes := e.Capture.EffectiveMetadata().Nodes
	isPreferred := func(node cluster.NodeID) bool { return epoch.Affinity.Matches(nodes.Get(node)) }
	preferred := lists.Filter(order, isPreferred)
	return append(preferred, slices.DeleteFunc(order, isPreferred)...)
}

// ShowsElectionOrder reports whether the capture shows in which order Restate elects the replicas of
// partition id. That takes the stored epoch metadata, no pending replica set that could replace the
// current one, and a release whose order was measured.
func (e *ClusterEvidence) ShowsElectionOrder(id cluster.PartitionID) bool {
	epoch := e.Capture.Epoch(id)
	isStored := epoch != nil && epoch.Document.Kind == documents.EpochMetadata && epoch.Document.Complete
	return isStored && epoch.Next == nil && e.release.Has(cluster.LastReplicaLeads)
}

// leaderReturnTime is how long after the start of a node its partitions may still be returning to
// it. Measured with Restate 1.7.12 and 1.8.1 under traffic: they returned after 10 to 35 s.
const leaderReturnTime = time.Minute

// IsSettling reports whether a start or an election during the capture explains why partition id
// did not respond. It is false if something shows that waiting will not help: a crash loop, a logged
// error, or a replica that cannot catch up.
func (e *ClusterEvidence) IsSettling(id cluster.PartitionID) bool {
	processors := e.Capture.Live.ProcessorsOf(id)
	nodes := e.nodesServing(id)
	isStuck := func(p evidence.ProcessorStatus) bool { return e.isObstructed(&p) }
	isCrashing := func(n *Node) bool { return n.RestartsOften || e.Capture.ExitError(n.ID) != nil }
	canLead := func(n *Node) bool { return n.Running == Yes && n.HasRole(cluster.RoleWorker) }
	if !slices.ContainsFunc(nodes, canLead) {
		return false
	}
	hasLoggedError := e.Capture.ProcessorError(id, 0) != nil
	if hasLoggedError || slices.ContainsFunc(processors, isStuck) || slices.ContainsFunc(nodes, isCrashing) {
		return false
	}
	leadership := e.Capture.Leadership(id)
	return leadership.IsChangeSampled || slices.ContainsFunc(nodes, func(n *Node) bool {
		isYoung := isWithin(e.Capture.Observations.Uptime(n.ID), leaderReturnTime)
		return n.Restarted || e.HasJustStarted(n.ID) || isYoung && (leadership.HasChanged || n.Starting)
	})
}

// nodesServing returns the registered nodes that have or are getting a replica of partition id, and
// the members of the open segment of its log.
func (e *ClusterEvidence) nodesServing(id cluster.PartitionID) []*Node {
	ids := slices.Clone(e.PartitionState(id).reportingNodes)
	if epoch := e.Capture.Epoch(id); epoch != nil {
		ids = append(ids, epoch.Replicas()...)
	}
	if partition := e.Capture.EffectiveMetadata().Partitions.Get(id); partition != nil {
		if placement := e.TailSegment(partition.Log).Placement; placement != nil {
			ids = append(ids, placement.Nodeset...)
		}
	}
	return lists.Filter(lists.Map(lists.SortedUnion(ids), e.Node), func(n *Node) bool { return n != nil })
}
