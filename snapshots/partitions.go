package snapshots

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// Partitions is the partition table: how the key space is cut.
type Partitions struct {
	Document *documents.Document
	// Count is the number of partitions as the document states it (num_partitions), at most 65,536 in Restate.
	Count uint64
	// Replication is the zero value when the document does not state it, or says "everywhere", as in Restate 1.2.
	Replication cluster.Replication
	// ReplicationAt is the replication, or the document where it is left out.
	ReplicationAt text.Position

	partitions []*Partition // ascending by id
	byLog      map[cluster.LogID]*Partition
}

// A Partition is a range of keys.
type Partition struct {
	ID cluster.PartitionID
	// Start and End are the first and the last key; both are part of the range.
	Start, End uint64
	// Log is the log of the partition; by default it has the partition's number.
	Log cluster.LogID
	At  text.Position
}

// noPartitions stand for a table that was not captured.
var noPartitions = new(Partitions)

// Len is the number of partitions that the table lists; tables of Restate 1.0 list none.
func (p *Partitions) Len() int { return len(cmp.Or(p, noPartitions).partitions) }

// All yields the partitions in ascending order of ids. It may be called on nil.
func (p *Partitions) All() iter.Seq[*Partition] {
	return slices.Values(cmp.Or(p, noPartitions).partitions)
}

// OfLog returns the first partition that reads a log, or nil. It may be called on nil.
func (p *Partitions) OfLog(id cluster.LogID) *Partition { return cmp.Or(p, noPartitions).byLog[id] }

// IDOfLog returns the id of the partition that a log belongs to. By default both have the same number. It may be called on nil.
func (p *Partitions) IDOfLog(id cluster.LogID) cluster.PartitionID {
	if partition := p.OfLog(id); partition != nil {
		return partition.ID
	}
	return cluster.PartitionID(id)
}

// Get returns a partition, or nil when the table does not list it. It may be called on nil.
func (p *Partitions) Get(id cluster.PartitionID) *Partition {
	return lookup(cmp.Or(p, noPartitions).partitions, func(p *Partition) int { return cmp.Compare(p.ID, id) })
}

// index puts the partitions in order and makes OfLog work, once all are there.
func (p *Partitions) index() {
	slices.SortStableFunc(p.partitions, func(a, b *Partition) int { return cmp.Compare(a.ID, b.ID) })
	p.byLog = make(map[cluster.LogID]*Partition, len(p.partitions))
	for _, partition := range slices.Backward(p.partitions) {
		p.byLog[partition.Log] = partition
	}
}

// ids are those that the cluster has by this table: the listed ones, or 0 to Count-1 for a table that lists none.
func (p *Partitions) ids() (ids []cluster.PartitionID) {
	for _, partition := range p.partitions {
		ids = append(ids, partition.ID)
	}
	for id := uint64(0); len(p.partitions) == 0 && id < min(p.Count, math.MaxUint16+1); id++ {
		ids = append(ids, cluster.PartitionID(id))
	}
	return ids
}

// decodePartitions makes the partition table of a document, whose entries are [id, {"key_range": …, "log_id": …}]. Restate 1.0 listed none.
func decodePartitions(d *documents.RawDocument) *Partitions {
	p := &Partitions{Document: d.Document, ReplicationAt: d.Fields.At()}
	var ends []text.Value // a start may be a power of two, which says nothing about rounding
	d.Each("partitions", func(entry text.Value) bool {
		key, config, ok := entry.Pair()
		if !ok {
			return false
		}
		key = key.Called("partition id")
		id, ok := key.UpTo(math.MaxUint32)
		if !ok {
			return false
		}
		if id > math.MaxUint16 {
			key.Invalid("a partition id of 0 to 65535")
		}
		fields := config.Called("partition " + strconv.FormatUint(id, 10)).Object()
		if fields.Found {
			partition, end := decodePartition(cluster.PartitionID(id), fields)
			p.partitions, ends = append(p.partitions, partition), append(ends, end)
		}
		return fields.Found
	})
	p.index()
	text.ReportRounded(ends...)
	count := d.Needed("num_partitions", "number of partitions")
	p.Count = text.Uint[uint64](count)
	if p.Count > math.MaxUint16+1 {
		count.Invalid("a number of partitions of 0 to 65536")
	}
	if v := d.Fields.Optional("replication", "partition replication", &p.ReplicationAt); v.IsObject() {
		limit := v.Object().Get("limit", v.Name())
		p.Replication, p.ReplicationAt = replication(limit), limit.At()
	} else if v.Str != "everywhere" {
		v.Invalid(`"everywhere" or {"limit": …}`)
	}
	return p
}

// partitionColumns are those of the table partitions, which has a part of the epoch metadata as well.
var partitionColumns = text.Columns{
	{"key_range", "start"}: "start_key", {"key_range", "end"}: "end_key", {"", "epoch"}: "leader_epoch", {"leader_metadata", "node_id"}: "leader_gen_node_id",
	{"", "current"}: "current_replica_set", {"current", "replica_set"}: "current_replica_set", {"current", "version"}: "v_current",
	{"", "next"}: "next_replica_set", {"next", "replica_set"}: "next_replica_set", {"next", "version"}: "v_next",
}

// decodePartition reads a partition: its entry of the partition table, or its row of the table partitions. It also returns its last key.
func decodePartition(id cluster.PartitionID, fields *text.Object) (p *Partition, end text.Value) {
	fields.Of = " of " + fields.Name()
	keys := fields.Get("key_range", "key range").Object()
	end = keys.Get("end", "last key")
	p = &Partition{ID: id, Start: text.Uint[uint64](keys.Get("start", "first key")), End: text.Uint[uint64](end), Log: cluster.LogID(id), At: fields.At()}
	if log, ok := fields.Optional("log_id", "log", nil).UpTo(math.MaxUint32); ok {
		p.Log = cluster.LogID(log)
	}
	return p, end
}

// replication reads a replication property in any of its spellings: 3, "{node: 3}" or {"node": 3}. What is none of them is the zero
// value, with an oddity.
func replication(v text.Value) cluster.Replication {
	var property cluster.Replication
	err := errors.New("none of the spellings")
	switch {
	case v.Type == gjson.Number:
		property, err = cluster.ParseReplication(v.Raw)
	case v.Type == gjson.String:
		property, err = cluster.ParseReplication(v.Str)
	case v.IsObject():
		if property, err = replicationObject(v.Result); err == nil {
			err = property.Validate()
		}
	}
	if err != nil {
		v.Invalid("a replication property such as {node: 2}")
		return cluster.Replication{}
	}
	return property
}

// replicationObject reads the form {"node": 3, "zone": 2} and the prototype form of Restate 1.1, {"replication_factor": 2, …}. An
// error says what in it is no scope or no factor, and the property is then empty; factors that do not fit each other are not looked at.
func replicationObject(result gjson.Result) (property cluster.Replication, problem error) {
	for key, factor := range result.ForEach {
		name, scope := strings.ToLower(key.Str), property.Given(key.Str)
		if name == "replication_factor" {
			scope = &property.Node
		}
		switch n, ok := text.Exact(factor, math.MaxUint8); {
		case name == "extra_copies" || name == "durability":
		case scope == nil:
			problem = fmt.Errorf("%s is not a scope (node, zone, region)", text.Shown(key))
		case !ok || n < 1:
			problem = fmt.Errorf("factor %s of scope %s is not 1 to 255", text.Shown(factor), key.Str)
		default:
			*scope = uint8(n)
		}
	}
	if problem != nil {
		return cluster.Replication{}, problem
	}
	return property, nil
}
