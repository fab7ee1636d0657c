package sim

import (
	"iter"
	"slices"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A Loss lists what becomes unavailable if some nodes fail. It omits what was already unavailable
// before the failure. Its lists are in ascending order, and must not be modified. The zero value
// means that nothing stops.
type Loss struct {
	// Metadata is true if the metadata store loses its quorum.
	Metadata bool `json:"metadata,omitempty"`
	// Voters is the number of metadata servers that can still work together.
	Voters int `json:"-"`
	// Logs are no longer writable.
	Logs []cluster.LogID `json:"logs,omitempty"`
	// Partitions lists the partitions that become unavailable. If the capture has no partition table,
	// they are derived from the logs: the partitions of Logs or, if no worker or no ingress remains,
	// the partitions of all logs.
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// NewSegments is true if too few log servers are left for a new segment. That alone stops
	// nothing.
	NewSegments bool `json:"-"`
	// Uncertain is true if other parts that are available may stop, or if Incomplete is true.
	Uncertain bool `json:"uncertain,omitempty"`
	// Incomplete is true if nothing was simulated, because the Budget was spent.
	Incomplete bool `json:"incomplete,omitempty"`

	evidence *ClusterEvidence
	effects  iter.Seq[Effect]
}

// An Effect is the availability of a part before and after nodes fail.
type Effect struct {
	Part
	Before Tristate
	After  Availability
}

// IsCertain reports whether something stops in every scenario.
func (l Loss) IsCertain() bool { return l.Metadata || len(l.Logs)+len(l.Partitions) > 0 }

// Describe names what is certain to stop, such as "the metadata store and partitions 0-3". It names
// logs only if no partition stops, and returns "" if nothing is certain.
func (l Loss) Describe() string {
	var parts []string
	if l.Metadata {
		parts = append(parts, "the metadata store")
	}
	if len(l.Partitions) > 0 {
		parts = append(parts, wording.NounWithIDs("partition", l.Partitions))
	} else if len(l.Logs) > 0 {
		parts = append(parts, wording.NounWithIDs("log", l.Logs))
	}
	return wording.JoinAnd(parts)
}

// Effects yields each part that is not certain to be available while the nodes are down, even if it
// was not before either. The order is unspecified.
func (l Loss) Effects(yield func(Effect) bool) {
	if l.effects != nil {
		l.effects(yield)
	}
}

// LeavesUnknown reports whether the availability of the metadata store, a log or a partition is
// unknown after the failure. Unlike Loss.Uncertain, it also counts those whose availability was
// already unknown before. It ignores those that were already unavailable, and is always true if
// l.Incomplete is set.
func (l Loss) LeavesUnknown() bool {
	for effect := range l.Effects {
		if effect.After.Unanimous == Unknown && effect.Before != No {
			return true
		}
	}
	return l.Incomplete
}

// withEffects returns a copy of l with the given effects. It recomputes the fields Metadata, Logs,
// Partitions and Uncertain from them.
func (l Loss) withEffects(effects iter.Seq[Effect]) Loss {
	l.effects = effects
	l.Metadata = false
	l.Logs = nil
	l.Partitions = nil
	l.Uncertain = l.Incomplete
	for effect := range effects {
		switch {
		case effect.Before == No: // already unavailable
		case effect.After.Unanimous == Unknown:
			l.Uncertain = l.Uncertain || effect.Before == Yes
		case effect.Kind == MetadataPart:
			l.Metadata = true
		case effect.Kind == PartitionPart:
			l.Partitions = append(l.Partitions, effect.Partition)
		default:
			l.Logs = append(l.Logs, effect.Log)
			if l.evidence.EffectivePartitions == nil {
				l.Partitions = append(l.Partitions, effect.Partition)
			}
		}
	}
	slices.Sort(l.Logs)
	slices.Sort(l.Partitions)
	l.Partitions = slices.Compact(l.Partitions)
	return l
}

// Mitigated returns a copy of l in which the availability of each part is raised to at least the
// value that the given function returns for that part.
func (l Loss) Mitigated(atLeast func(Part) Tristate) Loss {
	var remaining []Effect
	for effect := range l.Effects {
		floor := atLeast(effect.Part)
		effect.After = Availability{max(effect.After.Unanimous, floor), max(effect.After.Worst, floor)}
		if effect.After.Worst != Yes {
			remaining = append(remaining, effect)
		}
	}
	return l.withEffects(slices.Values(remaining))
}

// InRollingRestart returns a copy of l whose Partitions are those that stop during a rolling
// restart, in which other nodes have restarted earlier. The earlier restarts replace the open
// segments. So all partitions stop if the failed node is one that every new segment needs.
//
// Measured with Restate 1.7.12: one of three log servers was read-only, and no partition was
// available while either of the other two restarted, although a captured segment had a write
// quorum.
func (l Loss) InRollingRestart() Loss {
	if l.NewSegments {
		l.Partitions = l.evidence.PartitionsOfLogs()
	}
	return l
}
