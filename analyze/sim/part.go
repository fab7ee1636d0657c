package sim

import "restate-lint/snapshots/cluster"

// A Part is the metadata store, a log or a partition. The zero value is the metadata store.
type Part struct {
	kind partKind
	id   uint32
}

type partKind uint32

const (
	metadataPart partKind = iota
	logPart
	partitionPart
	partitionWithLogPart
	partKinds // the number of kinds
)

// MetadataPart returns the Part for the metadata store, which is available if it has a quorum.
func MetadataPart() Part { return Part{} }

// LogPart returns the Part for a log, which is available if it is writable.
func LogPart(id cluster.LogID) Part { return Part{logPart, uint32(id)} }

// PartitionPart returns the Part for a partition, which is available if it serves requests.
func PartitionPart(id cluster.PartitionID) Part { return Part{partitionPart, uint32(id)} }

// PartitionWithLogPart returns the Part that is available if a partition serves requests and its
// log is writable.
func PartitionWithLogPart(id cluster.PartitionID) Part { return Part{partitionWithLogPart, uint32(id)} }

// availableIn reports whether the part is available in s.
func (p Part) availableIn(s *Scenario) Tristate {
	switch p.kind {
	case logPart:
		return s.LogWritable(cluster.LogID(p.id))
	case partitionPart:
		return s.PartitionAvailable(cluster.PartitionID(p.id))
	case partitionWithLogPart:
		available := s.PartitionAvailable(cluster.PartitionID(p.id))
		if partition := s.evidence.partition(cluster.PartitionID(p.id)); partition != nil {
			return min(available, s.LogWritable(partition.Log))
		}
		return available
	}
	return s.HasMetadataQuorum()
}

// An Availability summarizes whether a part is available in each of several scenarios.
type Availability struct {
	// Unanimous is the common result of all scenarios, or Unknown if they disagree.
	Unanimous Tristate
	// Worst is the lowest result of any scenario.
	Worst Tristate
}

func (ss Scenarios) availability(part Part) Availability {
	worst, best := Yes, No
	for _, s := range ss {
		result := part.availableIn(s)
		worst, best = min(worst, result), max(best, result)
	}
	if worst != best {
		return Availability{Unanimous: Unknown, Worst: worst}
	}
	return Availability{Unanimous: worst, Worst: worst}
}
