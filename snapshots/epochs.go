package snapshots

import (
	"cmp"
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// An Epoch is the epoch metadata of one partition (key pp_epoch_<partition id>): its leader and its
// replica sets.
type Epoch struct {
	Document  *documents.Document
	Partition cluster.PartitionID
	// Epoch is the leader epoch, which increases with each new leader. Restate 1.3 and older did not
	// store it, and used the document version instead.
	Epoch cluster.LeaderEpoch
	// Leader is the last node that claimed leadership, or nil if none has. The node may no longer
	// lead.
	Leader *Leader
	// Current and Next are the current replica set and the target of a pending reconfiguration.
	// Current is nil up to Restate 1.3; Next is nil if no reconfiguration is pending.
	Current, Next *PartitionConfiguration
	// PlacementFreeze, if not nil, prevents the cluster controller from changing the replica set
	// (since Restate 1.7.3).
	PlacementFreeze *Freeze
	// LeadershipFreeze, if not nil, blocks leader elections, even when the leader is dead (since
	// Restate 1.7).
	LeadershipFreeze *Freeze
	// Affinity is the preferred leader, or nil if there is no preference (since Restate 1.7).
	Affinity *Affinity
}

// Replicas returns the nodes of the current replica set, followed by those of the pending one. A
// node that is in both appears twice.
func (e *Epoch) Replicas() (replicas []cluster.NodeID) {
	for _, configuration := range []*PartitionConfiguration{e.Current, e.Next} {
		if configuration != nil {
			replicas = append(replicas, configuration.ReplicaSet...)
		}
	}
	return replicas
}

// HasLeaderWithoutReplica reports whether the partition has replicas, and its last leader is in
// neither the current nor the pending replica set. If leader election is frozen, such a partition
// is unavailable (measured with Restate 1.8.1, for 6 of 6 partitions).
func (e *Epoch) HasLeaderWithoutReplica() bool {
	if e.Leader == nil || e.Current == nil || len(e.Current.ReplicaSet) == 0 {
		return false
	}
	return !slices.Contains(e.Replicas(), e.Leader.Node.ID)
}

func compareEpochs(a, b *Epoch) int { return cmp.Compare(a.Partition, b.Partition) }

// An Affinity specifies the preferred leader of a partition: one node, or any node at a location.
type Affinity struct {
	// Node is the preferred node. It is unset if Location is set.
	Node     cluster.NodeID
	Location text.Untrusted
	Pos      text.Position
}

// Matches reports whether the affinity prefers node. It is false if node is nil or removed.
func (a *Affinity) Matches(node *Node) bool {
	if node == nil || node.Removed {
		return false
	}
	if a.Location == "" {
		return node.ID == a.Node
	}
	wanted, err := cluster.ParseLocation(string(a.Location))
	isInZone := wanted.Zone == "" || node.Location.Zone == wanted.Zone
	return err == nil && node.Location.Region == wanted.Region && isInZone
}

// String formats the affinity as "N4" or "location eu.a".
func (a *Affinity) String() string {
	if a.Location != "" {
		return "location " + a.Location.String()
	}
	return a.Node.String()
}

// A Freeze suspends an automatic action of the cluster controller until an operator lifts it.
type Freeze struct {
	// Reason is the operator's explanation for the freeze. It may be empty.
	Reason text.Untrusted
	Pos    text.Position
}

// A Leader is a node's claim to the leadership of a partition.
type Leader struct {
	Node cluster.GenerationalNodeID
	Pos  text.Position
}

// A PartitionConfiguration is the replica set of a partition, with its replication property.
type PartitionConfiguration struct {
	// Version is 0 for a placeholder that the cluster controller has yet to replace.
	Version     cluster.Version
	Replication cluster.Replication
	ReplicaSet  []cluster.NodeID
	// ModifiedAt is the time of the last change, or the zero time if it was not recorded.
	ModifiedAt time.Time
	// Pos and ReplicationPos are the positions of the replica set and of the replication property.
	// For an omitted field they are the position of the configuration.
	Pos, ReplicationPos text.Position
}
