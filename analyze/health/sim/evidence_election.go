package sim

import (
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A preference states which of several equal replicas the cluster controller elects as leader.
type preference int

const (
	unknownPreference preference = iota
	prefersFirst                 // in the order of the replica set
	prefersLast
)

// preferenceOf returns the preference of a cluster controller that runs the given release. It is
// unknown before Restate 1.7, where it was not measured, and for a pre-release of the change.
func preferenceOf(release cluster.Release) preference {
	switch {
	case release.Has(cluster.FirstReplicaLeads):
		return prefersFirst
	case release.Has(cluster.LastReplicaLeads) && !release.Final().Has(cluster.FirstReplicaLeads):
		return prefersLast
	}
	return unknownPreference
}

// findPreference returns the preference of the cluster controller. Any admin node that is not known
// to be down can become the controller, so the result is unknown unless they all agree.
func (e *ClusterEvidence) findPreference() preference {
	var all []preference
	for i := range e.NodeStates {
		if node := &e.NodeStates[i]; node.Running != No && !node.LacksRole(cluster.RoleAdmin) {
			all = append(all, preferenceOf(node.Releases.Oldest()))
		}
	}
	if all = slices.Compact(all); len(all) != 1 {
		return unknownPreference
	}
	return all[0]
}

// ElectionOrder returns the current replica set of the given partition, in the order in which
// Restate prefers the members as leader. Restate elects the first of them that is alive and active.
// The order is meaningless unless ShowsElectionOrder is true.
//
// The cluster controller prefers the members that match the partition's leader affinity and, among
// equals, the one that comes first or last in the replica set, depending on its release. When a
// leader stops, it ignores how far a replica lags. Measured with Restate 1.7.12: it elected a
// follower that was 15,000 records behind, although another was up to date, and the partition was
// down for 51 s.
func (e *ClusterEvidence) ElectionOrder(id cluster.PartitionID) []cluster.NodeID {
	order := slices.Clone(e.PartitionState(id).Replicas)
	if e.preference != prefersFirst {
		slices.Reverse(order)
	}
	epoch := e.Capture.Epoch(id)
	if epoch == nil || epoch.Affinity == nil {
		return order
	}
	nodes := e.Capture.EffectiveMetadata().Nodes
	isPreferred := func(node cluster.NodeID) bool { return epoch.Affinity.Matches(nodes.Get(node)) }
	preferred := lists.Filter(order, isPreferred)
	return append(preferred, slices.DeleteFunc(order, isPreferred)...)
}

// ShowsElectionOrder reports whether the result of ElectionOrder is reliable for the given
// partition. That requires the partition's epoch metadata from the metadata store, no pending
// replica set that could replace the current one, and a known preference of the cluster controller.
func (e *ClusterEvidence) ShowsElectionOrder(id cluster.PartitionID) bool {
	epoch := e.Capture.Epoch(id)
	isStored := epoch != nil && epoch.Document.Kind == documents.EpochMetadata && epoch.Document.Complete
	return isStored && epoch.Next == nil && e.preference != unknownPreference
}
