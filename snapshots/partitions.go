package snapshots

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/sorted"
	"restate-lint/snapshots/text"
)

// Partitions is the partition table: the division of the key space into partitions.
type Partitions struct {
	Document *documents.Document
	// Count is the document's field num_partitions. Restate allows at most 65,536.
	Count uint64
	// Replication is the partition replication. It is the zero value if the field is omitted or is
	// "everywhere", as in Restate 1.2.
	Replication cluster.Replication
	// ReplicationPos is the position of the replication, or of the document if the field is
	// omitted.
	ReplicationPos text.Position

	partitions []*Partition // sorted by id
	byLog      map[cluster.LogID]*Partition
}

// A Partition is one entry of the partition table: a key range and its log.
type Partition struct {
	ID cluster.PartitionID
	// Start and End are the inclusive bounds of the key range.
	Start, End uint64
	// Log is the id of the partition's log, which defaults to the partition id.
	Log cluster.LogID
	Pos text.Position
}

// emptyPartitions substitutes for a nil *Partitions in methods that accept a nil receiver.
var emptyPartitions = new(Partitions)

// Len returns the number of partitions listed in the table. Tables of Restate 1.0 list none. The
// receiver may be nil.
func (p *Partitions) Len() int { return len(cmp.Or(p, emptyPartitions).partitions) }

// All iterates over the partitions in order of id. The receiver may be nil.
func (p *Partitions) All() iter.Seq[*Partition] {
	return slices.Values(cmp.Or(p, emptyPartitions).partitions)
}

// OfLog returns the first partition that reads the log with the given id, or nil. The receiver may
// be nil.
func (p *Partitions) OfLog(id cluster.LogID) *Partition { return cmp.Or(p, emptyPartitions).byLog[id] }

// IDOfLog returns the id of the partition that reads the given log. If the table lists no such
// partition, it assumes Restate's default, in which a partition has the same id as its log. The
// receiver may be nil.
func (p *Partitions) IDOfLog(id cluster.LogID) cluster.PartitionID {
	if partition := p.OfLog(id); partition != nil {
		return partition.ID
	}
	return cluster.PartitionID(id)
}

// Get returns the partition with the given id, or nil if the table does not list it. The receiver
// may be nil.
func (p *Partitions) Get(id cluster.PartitionID) *Partition {
	return sorted.Find(cmp.Or(p, emptyPartitions).partitions, func(p *Partition) int { return cmp.Compare(p.ID, id) })
}

// buildIndex sorts the partitions and indexes them by log. It must be called after the last
// partition is added.
func (p *Partitions) buildIndex() {
	slices.SortStableFunc(p.partitions, func(a, b *Partition) int { return cmp.Compare(a.ID, b.ID) })
	p.byLog = make(map[cluster.LogID]*Partition, len(p.partitions))
	for _, partition := range slices.Backward(p.partitions) {
		p.byLog[partition.Log] = partition
	}
}

// ids returns the ids of all partitions: the listed ones, or 0 to Count-1 if the table lists none.
func (p *Partitions) ids() (ids []cluster.PartitionID) {
	for _, partition := range p.partitions {
		ids = append(ids, partition.ID)
	}
	if len(ids) > 0 {
		return ids
	}
	for id := range min(p.Count, math.MaxUint16+1) {
		ids = append(ids, cluster.PartitionID(id))
	}
	return ids
}
