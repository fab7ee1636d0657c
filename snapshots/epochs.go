package snapshots

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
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
	// Epoch is the leader epoch. Restate 1.3 and older did not store it, and used the document
	// version.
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

func compareEpochs(a, b *Epoch) int { return cmp.Compare(a.Partition, b.Partition) }

// An Affinity names the preferred leader of a partition: one node, or any node at a location.
type Affinity struct {
	// Node is the preferred node. It is unset if Location is set.
	Node     cluster.NodeID
	Location text.Untrusted
	Pos      text.Position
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

// decodeEpoch decodes an epoch metadata document. It returns nil if the partition is unknown.
func decodeEpoch(d *documents.RawDocument) *Epoch {
	id, isKnown := partitionOfEpoch(d)
	d.Partition = id
	if !isKnown {
		d.AddGap("the partition id is missing")
		return nil
	}
	e := &Epoch{Document: d.Document, Partition: id, Epoch: cluster.LeaderEpoch(d.Version)}
	d.Fields.NameSuffix = " of partition " + strconv.FormatUint(uint64(e.Partition), 10)
	e.decode(d.Fields)
	return e
}

// partitionOfEpoch returns the partition that epoch metadata belongs to. The key in the store
// decides, then the id in the leader's claim, and last the file name. The document itself names no
// partition until the first leader is elected.
func partitionOfEpoch(d *documents.RawDocument) (id cluster.PartitionID, isKnown bool) {
	leader := d.Fields.Get("leader_metadata", "leader")
	claimed, isValid := text.ExactUint(leader.Get("partition_id"), math.MaxUint16)
	if stored, isStored := documents.ParseEpochKey(d.StoreKey); isStored {
		agrees := isValid && cluster.PartitionID(claimed) == stored
		if leader.IsObject() && !agrees {
			leader.ReportInvalid(fmt.Sprintf("a leader of partition %d, to which this epoch metadata belongs", stored))
		}
		return stored, true
	}
	if leader.IsObject() {
		if isValid {
			return cluster.PartitionID(claimed), true
		}
		leader.ReportInvalid("a leader with a partition id from 0 to 65535")
	}
	return documents.ParseEpochKey(documents.KeyFromFileName(string(d.Source.Name)))
}

// decode fills e from an epoch metadata document or from a row of the table partitions.
func (e *Epoch) decode(fields *text.Object) {
	if epoch := fields.Get("epoch", "leader epoch"); !epoch.IsNull() {
		e.Epoch = documents.DecodeLeaderEpoch(epoch)
	}
	node := fields.Optional("leader_metadata", "leader", nil).Object().Get("node_id", "leader")
	if id, ok := documents.DecodeGenerationalNodeID(node); ok {
		e.Leader = &Leader{Node: id, Pos: node.Pos()}
	}
	e.Current = decodeConfiguration(fields.Optional("current", "current configuration", nil).Object())
	e.Next = decodeConfiguration(fields.Optional("next", "next configuration", nil).Object())
	placement := fields.Optional("placement_policy", "placement policy", nil).Object()
	e.PlacementFreeze = decodeFreeze(placement.Get("freeze", "placement freeze"))
	leadership := fields.Optional("leadership_policy", "leadership policy", nil).Object()
	e.LeadershipFreeze = decodeFreeze(leadership.Get("freeze", "leadership freeze"))
	e.Affinity = decodeAffinity(leadership.Optional("affinity", "leadership affinity", nil).Object())
}

// decodeAffinity decodes {"Node": id} or {"Location": text}. It returns nil for anything else.
func decodeAffinity(fields *text.Object) *Affinity {
	if node := fields.Get("Node", "leadership affinity"); !node.IsNull() {
		if id, ok := node.UintUpTo(math.MaxUint32); ok {
			return &Affinity{Node: cluster.NodeID(id), Pos: fields.Pos()}
		}
	} else if location := fields.Get("Location", "leadership affinity").Text(); location != "" {
		return &Affinity{Location: location, Pos: fields.Pos()}
	}
	return nil
}

// decodeFreeze decodes {"reason": text}. It returns nil if v is missing or null.
func decodeFreeze(v text.Value) *Freeze {
	if v.IsNull() {
		return nil
	}
	reason := v.Object().Optional("reason", "", nil).WithName("reason of the " + v.Name())
	return &Freeze{Reason: reason.Text(), Pos: v.Pos()}
}

// decodeConfiguration decodes the field "current" or "next". It returns nil if there is none.
func decodeConfiguration(fields *text.Object) *PartitionConfiguration {
	if !fields.Found {
		return nil
	}
	fields.NameSuffix = " of the " + fields.Name()
	c := &PartitionConfiguration{
		Version:        text.Uint[cluster.Version](fields.Get("version", "version")),
		Pos:            fields.Pos(),
		ReplicationPos: fields.Pos(),
	}
	if ms, _ := fields.Optional("modified_at", "modification time", nil).UintUpTo(math.MaxInt64); ms > 0 {
		c.ModifiedAt = time.UnixMilli(int64(ms)).UTC()
	}
	// Version 0 is a placeholder, whose replication property is not worth checking.
	if c.Version != 0 {
		c.Replication = decodeReplication(fields.Optional("replication", "replication", &c.ReplicationPos))
	}
	replicas := fields.Optional("replica_set", "replica set", &c.Pos)
	if replicas.InRow() {
		c.ReplicaSet = text.ParseString(replicas, parseNodeList, "")
		return c
	}
	for member := range replicas.Elements(text.MaxElements) {
		if id, ok := member.UintUpTo(math.MaxUint32); ok {
			c.ReplicaSet = append(c.ReplicaSet, cluster.NodeID(id))
		}
	}
	return c
}
