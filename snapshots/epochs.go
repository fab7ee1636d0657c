package snapshots

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// An Epoch is the epoch metadata of one partition (pp_epoch_<partition id>): who leads it and where its replicas are.
type Epoch struct {
	Document  *Document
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
	Location Untrusted
	At       Position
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
	Reason Untrusted
	At     Position
}

// A Leader is a claim to lead a partition.
type Leader struct {
	Node cluster.GenerationalNodeID
	At   Position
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
	At, ReplicationAt Position
}

// decodeEpoch makes the epoch metadata of a document. It fails if the partition is unknown: before a leader was chosen, only the key or the
// file name tells it.
func decodeEpoch(d *draft) (e *Epoch, ok bool) {
	stored, isStored := documents.EpochKey(d.StoreKey)
	named, isNamed := documents.EpochKey(documents.KeyOf(string(d.Source.Name)))
	if isStored {
		named, isNamed = stored, true
	}
	e = &Epoch{Document: d.Document, Partition: named}
	leader := d.Fields.Get("leader_metadata", "leader")
	if leader.IsObject() {
		id, rounded, ok := text.ParseUint(leader.Result.Get("partition_id"))
		ok = ok && !rounded && id <= math.MaxUint16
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
		return nil, false
	}
	of := " of partition " + strconv.FormatUint(uint64(e.Partition), 10)
	get := func(name, what string) text.Value { return d.Fields.Get(name, what+of) }
	e.Epoch = cluster.LeaderEpoch(d.Version)
	if v := get("epoch", "leader epoch"); !v.IsNull() {
		epoch, _ := v.Uint(math.MaxUint64)
		e.Epoch = cluster.LeaderEpoch(epoch)
	}
	if fields, ok := get("leader_metadata", "leader").Fields(); ok {
		node := fields.Get("node_id", fields.What)
		if id, ok := generationalNodeID(node); ok {
			e.Leader = &Leader{Node: id, At: node.At()}
		}
	}
	e.Current, e.Next = decodeConfiguration(get("current", "current configuration")), decodeConfiguration(get("next", "next configuration"))
	if policy, ok := get("placement_policy", "placement policy").Fields(); ok {
		e.PlacementFreeze = decodeFreeze(policy.Get("freeze", "placement freeze"+of))
	}
	if policy, ok := get("leadership_policy", "leadership policy").Fields(); ok {
		e.LeadershipFreeze = decodeFreeze(policy.Get("freeze", "leadership freeze"+of))
		e.Affinity = decodeAffinity(policy.Get("affinity", "leadership affinity"+of))
	}
	return e, true
}

func decodeAffinity(v text.Value) *Affinity {
	fields, ok := v.Fields()
	if !ok {
		return nil
	}
	affinity := &Affinity{At: v.At()}
	if node := fields.Get("Node", v.What); !node.IsNull() {
		var id uint64
		id, ok = node.Uint(math.MaxUint32)
		affinity.Node = cluster.NodeID(id)
	} else {
		affinity.Location, ok = fields.Get("Location", v.What).Text()
	}
	if !ok {
		return nil
	}
	return affinity
}

func decodeFreeze(v text.Value) *Freeze {
	if v.IsNull() {
		return nil
	}
	freeze := &Freeze{At: v.At()}
	if fields, ok := v.Object(); ok {
		if reason := fields.Get("reason", "reason of the "+v.What); !reason.IsNull() {
			freeze.Reason, _ = reason.Text()
		}
	}
	return freeze
}

func decodeConfiguration(v text.Value) *PartitionConfiguration {
	fields, ok := v.Fields()
	if !ok {
		return nil
	}
	of := " of the " + v.What
	c := &PartitionConfiguration{At: v.At(), ReplicationAt: v.At()}
	version, _ := fields.Get("version", "version"+of).Uint(math.MaxUint32)
	c.Version = cluster.Version(version)
	if v := fields.Get("modified_at", "modification time"+of); !v.IsNull() {
		if ms, ok := v.Uint(math.MaxInt64); ok && ms > 0 {
			c.ModifiedAt = time.UnixMilli(int64(ms)).UTC()
		}
	}
	// The placeholder that a controller replaces (version 0) states no replication worth checking.
	if version != 0 {
		if v, ok := fields.Optional("replication", "replication"+of, &c.ReplicationAt); ok {
			c.Replication = replication(v)
		}
	}
	if v, ok := fields.Optional("replica_set", "replica set"+of, &c.At); ok {
		for _, member := range v.Elements(text.MaxElements) {
			if id, ok := member.Uint(math.MaxUint32); ok {
				c.ReplicaSet = append(c.ReplicaSet, cluster.NodeID(id))
			}
		}
	}
	return c
}
