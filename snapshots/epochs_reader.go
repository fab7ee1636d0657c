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

// partitionOfEpoch returns the partition that an epoch metadata document belongs to. It tries the
// key in the metadata store, then the partition id in the field leader_metadata, and last the file
// name. The file name is needed because the document contains no partition id until the first
// leader is elected.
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
