package snapshots

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// An Epoch is the epoch metadata of one partition (pp_epoch_<partition id>): who leads it and where its replicas are.
type Epoch struct {
	Document  *documents.Document
	Partition cluster.PartitionID
	// Epoch is the leader epoch. Restate up to 1.3 kept none: it equalled the version.
	Epoch cluster.LeaderEpoch
	// Leader is the last node that claimed leadership, which does not prove that it leads; nil when none did.
	Leader *Leader
	// Current and Next are the replica sets; nil where the document has none (Current: Restate up to 1.3; Next: no
	// reconfiguration is pending).
	Current, Next *PartitionConfiguration
	// PlacementFreeze keeps the controller from changing the replica set; nil when it is free to (Restate 1.7.3).
	PlacementFreeze *Freeze
	// LeadershipFreeze blocks every election of a leader, even when the leader is dead; nil when there is none. Affinity is
	// who ought to lead; nil when anybody may (both Restate 1.7).
	LeadershipFreeze *Freeze
	Affinity         *Affinity
}

// An Affinity says who ought to lead a partition: one node, or any node at a location.
type Affinity struct {
	// Node is set unless Location is.
	Node     cluster.NodeID
	Location text.Untrusted
	At       text.Position
}

// String is "N4" or "location eu.a". The location is any text.
func (a *Affinity) String() string {
	if a.Location != "" {
		return "location " + a.Location.String()
	}
	return a.Node.String()
}

// A Freeze stops what the controller would do by itself until somebody lifts it.
type Freeze struct {
	// Reason is what the operator gave; it may be empty.
	Reason text.Untrusted
	At     text.Position
}

// A Leader is a claim to lead a partition.
type Leader struct {
	Node cluster.GenerationalNodeID
	At   text.Position
}

// A PartitionConfiguration says which nodes replicate a partition.
type PartitionConfiguration struct {
	// Version 0 is invalid: the cluster controller has to choose a configuration.
	Version     cluster.Version
	Replication cluster.Replication
	ReplicaSet  []cluster.NodeID
	// ModifiedAt is the zero time where it is not recorded.
	ModifiedAt time.Time
	// At is the replica set, ReplicationAt the replication; the configuration where they are left out.
	At, ReplicationAt text.Position
}

// decodeEpoch makes the epoch metadata of a document. It is nil if the partition is unknown: before a leader was chosen, only the key or the
// file name tells it.
func decodeEpoch(d *documents.RawDocument) *Epoch {
	stored, isStored := documents.EpochKey(d.StoreKey)
	named, isNamed := documents.EpochKey(documents.KeyOf(string(d.Source.Name)))
	if isStored {
		named, isNamed = stored, true
	}
	e := &Epoch{Document: d.Document, Partition: named, Epoch: cluster.LeaderEpoch(d.Version)}
	leader := d.Fields.Get("leader_metadata", "leader")
	if leader.IsObject() {
		id, ok := text.Exact(leader.Get("partition_id"), math.MaxUint16)
		switch {
		case isStored && (!ok || cluster.PartitionID(id) != stored):
			leader.Invalid(fmt.Sprintf("a leader of partition %d, whose epoch metadata this is", stored))
		case ok:
			e.Partition, isNamed = cluster.PartitionID(id), true
		default:
			leader.Invalid("a leader with a partition id of 0 to 65535")
		}
	}
	d.Partition = e.Partition
	if !isNamed {
		d.Gap("it does not say which partition it belongs to")
		return nil
	}
	d.Fields.Of = " of partition " + strconv.FormatUint(uint64(e.Partition), 10)
	e.decode(d.Fields)
	return e
}

// decode reads the epoch metadata of a partition: its document, or its row of the table partitions.
func (e *Epoch) decode(fields *text.Object) {
	if epoch := fields.Get("epoch", "leader epoch"); !epoch.IsNull() {
		e.Epoch = leaderEpoch(epoch)
	}
	node := fields.Optional("leader_metadata", "leader", nil).Object().Get("node_id", "leader")
	if id, ok := generationalNodeID(node); ok {
		e.Leader = &Leader{Node: id, At: node.At()}
	}
	e.Current = decodeConfiguration(fields.Optional("current", "current configuration", nil).Object())
	e.Next = decodeConfiguration(fields.Optional("next", "next configuration", nil).Object())
	e.PlacementFreeze = decodeFreeze(fields.Optional("placement_policy", "placement policy", nil).Object().Get("freeze", "placement freeze"))
	leadership := fields.Optional("leadership_policy", "leadership policy", nil).Object()
	e.LeadershipFreeze = decodeFreeze(leadership.Get("freeze", "leadership freeze"))
	e.Affinity = decodeAffinity(leadership.Optional("affinity", "leadership affinity", nil).Object())
}

// leaderEpoch reads a number, or a text such as "e2": tables differ.
func leaderEpoch(v text.Value) cluster.LeaderEpoch {
	if n, err := strconv.ParseUint(strings.TrimPrefix(v.Str, "e"), 10, 64); err == nil && v.InRow() {
		return cluster.LeaderEpoch(n)
	}
	return text.Uint[cluster.LeaderEpoch](v)
}

func decodeAffinity(fields *text.Object) *Affinity {
	if node := fields.Get("Node", "leadership affinity"); !node.IsNull() {
		if id, ok := node.UpTo(math.MaxUint32); ok {
			return &Affinity{Node: cluster.NodeID(id), At: fields.At()}
		}
	} else if location := fields.Get("Location", "leadership affinity").Text(); location != "" {
		return &Affinity{Location: location, At: fields.At()}
	}
	return nil
}

func decodeFreeze(v text.Value) *Freeze {
	if v.IsNull() {
		return nil
	}
	return &Freeze{Reason: v.Object().Optional("reason", "", nil).Called("reason of the " + v.Name()).Text(), At: v.At()}
}

func decodeConfiguration(fields *text.Object) *PartitionConfiguration {
	if !fields.Found {
		return nil
	}
	fields.Of = " of the " + fields.Name()
	c := &PartitionConfiguration{Version: text.Uint[cluster.Version](fields.Get("version", "version")), At: fields.At(), ReplicationAt: fields.At()}
	if ms, _ := fields.Optional("modified_at", "modification time", nil).UpTo(math.MaxInt64); ms > 0 {
		c.ModifiedAt = time.UnixMilli(int64(ms)).UTC()
	}
	// The placeholder that a controller replaces (version 0) states no replication worth checking.
	if c.Version != 0 {
		c.Replication = replication(fields.Optional("replication", "replication", &c.ReplicationAt))
	}
	replicas := fields.Optional("replica_set", "replica set", &c.At)
	if replicas.InRow() {
		c.ReplicaSet = text.Parsed(replicas, nodeList, "")
		return c
	}
	for member := range replicas.Elements(text.MaxElements) {
		if id, ok := member.UpTo(math.MaxUint32); ok {
			c.ReplicaSet = append(c.ReplicaSet, cluster.NodeID(id))
		}
	}
	return c
}
