package sim

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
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
