package sim

import "restate-lint/snapshots/cluster"

// A Part is the metadata store, a log or a partition. The zero value is the metadata store.
type Part struct {
	Kind PartKind
	// Log and Partition belong together, and are both set for a log and for a partition.
	Log       cluster.LogID
	Partition cluster.PartitionID
}

// A PartKind is the kind of a Part.
type PartKind uint8

// The kinds of Part.
const (
	MetadataPart  PartKind = iota // available if it has a quorum
	LogPart                       // available if it is writable
	PartitionPart                 // available if it serves requests
)

// availableIn reports whether the part is available in s.
func (p Part) availableIn(s *Scenario) Tristate {
	switch p.Kind {
	case LogPart:
		return s.LogWritable(p.Log)
	case PartitionPart:
		return s.PartitionAvailable(p.Partition)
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

// Availability evaluates part in all scenarios.
func (ss Scenarios) Availability(part Part) Availability {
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
