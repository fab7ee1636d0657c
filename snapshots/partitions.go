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
	"restate-lint/snapshots/text"
)

// Partitions is the partition table: how the key space is cut.
type Partitions struct {
	Document *Document
	// Count is the number of partitions as the document states it (num_partitions), at most 65,536 in Restate.
	Count uint64
	// Replication is the zero value when the document does not state it, or says "everywhere", as in Restate 1.2.
	Replication cluster.Replication
	// ReplicationAt is the replication, or the document where it is left out.
	ReplicationAt Position

	partitions []Partition // ascending by id
	byLog      map[cluster.LogID]*Partition
}

// A Partition is a range of keys.
type Partition struct {
	ID cluster.PartitionID
	// Start and End are the first and the last key; both are part of the range.
	Start, End uint64
	// Log is the log of the partition; by default it has the partition's number.
	Log cluster.LogID
	At  Position
}

// Len is the number of partitions that the table lists; tables of Restate 1.0 list none.
func (p *Partitions) Len() int {
	if p == nil {
		return 0
	}
	return len(p.partitions)
}

// All yields the partitions in ascending order of ids. It may be called on nil.
func (p *Partitions) All() iter.Seq[*Partition] {
	return func(yield func(*Partition) bool) {
		for i := range p.Len() {
			if !yield(&p.partitions[i]) {
				return
			}
		}
	}
}

// OfLog returns the first partition that reads a log, or nil. It may be called on nil.
func (p *Partitions) OfLog(id cluster.LogID) *Partition {
	if p == nil {
		return nil
	}
	return p.byLog[id]
}

// IDOfLog returns the id of the partition that a log belongs to. By default both have the same number. It may be called on nil.
func (p *Partitions) IDOfLog(id cluster.LogID) cluster.PartitionID {
	if partition := p.OfLog(id); partition != nil {
		return partition.ID
	}
	return cluster.PartitionID(id)
}

// Get returns a partition, or nil when the table does not list it. It may be called on nil.
func (p *Partitions) Get(id cluster.PartitionID) *Partition {
	if p == nil {
		return nil
	}
	if found := about(p.partitions, func(p *Partition) int { return cmp.Compare(p.ID, id) }); len(found) > 0 {
		return &found[0]
	}
	return nil
}

// index makes OfLog work, once all partitions are there and in order.
func (p *Partitions) index() {
	p.byLog = make(map[cluster.LogID]*Partition, len(p.partitions))
	for i := range p.partitions {
		if partition := &p.partitions[i]; p.byLog[partition.Log] == nil {
			p.byLog[partition.Log] = partition
		}
	}
}

// ids yields the ids that the cluster has by this table: the listed ones, or 0 to Count-1 for a table that lists none.
func (p *Partitions) ids() iter.Seq[cluster.PartitionID] {
	return func(yield func(cluster.PartitionID) bool) {
		if len(p.partitions) == 0 {
			for id := range min(p.Count, math.MaxUint16+1) {
				if !yield(cluster.PartitionID(id)) {
					return
				}
			}
			return
		}
		for _, partition := range p.partitions {
			if !yield(partition.ID) {
				return
			}
		}
	}
}

// decodePartitions makes the partition table of a document. Restate 1.0 listed no partitions.
func decodePartitions(d *draft) *Partitions {
	p := &Partitions{Document: d.Document, ReplicationAt: d.At(d.Offset, "")}
	var ends []text.Value // a start may be a power of two, which says nothing about rounding
	d.Each("partitions", func(entry text.Value) bool {
		partition, end, ok := decodePartition(entry)
		if ok {
			p.partitions, ends = append(p.partitions, partition), append(ends, end)
		}
		return ok
	})
	slices.SortStableFunc(p.partitions, func(a, b Partition) int { return cmp.Compare(a.ID, b.ID) })
	p.index()
	text.ReportRounded(ends)
	if v := d.Fields.Get("num_partitions", "number of partitions"); !v.IsNull() || d.Complete {
		p.Count, _ = v.Uint(math.MaxUint64)
		if p.Count > math.MaxUint16+1 {
			v.Invalid("a number of partitions of 0 to 65536")
		}
	}
	v, ok := d.Fields.Optional("replication", "partition replication", &p.ReplicationAt)
	switch {
	case !ok, v.Type == gjson.String && v.Str == "everywhere":
	case v.IsObject():
		limit, _ := v.Object()
		v = limit.Get("limit", v.What)
		p.Replication, p.ReplicationAt = replication(v), v.At()
	default:
		v.Invalid(`"everywhere" or {"limit": …}`)
	}
	return p
}

// decodePartition reads an entry [id, {"key_range": …, "log_id": …}]. It fails when not even the id can be told.
func decodePartition(entry text.Value) (partition Partition, end text.Value, ok bool) {
	key, config, ok := entry.Pair()
	if !ok {
		return partition, end, false
	}
	key.What = "partition id"
	id, ok := key.Uint(math.MaxUint32)
	if !ok {
		return partition, end, false
	}
	if id > math.MaxUint16 {
		key.Invalid("a partition id of 0 to 65535")
	}
	config.What = "partition " + strconv.FormatUint(id, 10)
	fields, ok := config.Object()
	if !ok {
		return partition, end, false
	}
	partition = Partition{ID: cluster.PartitionID(id), Log: cluster.LogID(id), At: config.At()}
	if keyRange, ok := fields.Get("key_range", "key range of "+config.What).Object(); ok {
		end = keyRange.Get("end", "last key of "+config.What)
		partition.Start, _ = keyRange.Get("start", "first key of "+config.What).Uint(math.MaxUint64)
		partition.End, _ = end.Uint(math.MaxUint64)
	}
	if v := fields.Get("log_id", "log of "+config.What); !v.IsNull() {
		if log, ok := v.Uint(math.MaxUint32); ok {
			partition.Log = cluster.LogID(log)
		}
	}
	return partition, end, true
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
	result.ForEach(func(key, factor gjson.Result) bool {
		var scope *uint8
		switch strings.ToLower(key.Str) {
		case "node", "replication_factor":
			scope = &property.Node
		case "zone":
			scope = &property.Zone
		case "region":
			scope = &property.Region
		case "extra_copies", "durability":
			return true
		default:
			problem = fmt.Errorf("%s is not a scope (node, zone, region)", text.Shown(key))
			return true
		}
		n, rounded, ok := text.ParseUint(factor)
		if !ok || rounded || n < 1 || n > math.MaxUint8 {
			problem = fmt.Errorf("factor %s of scope %s is not 1 to 255", text.Shown(factor), key.Str)
			return true
		}
		*scope = uint8(n)
		return true
	})
	if problem != nil {
		return cluster.Replication{}, problem
	}
	return property, nil
}
