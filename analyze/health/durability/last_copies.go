package durability

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

// LastCopies returns, in ascending order, the nodes that must keep running, because only their
// replicas have the last acknowledged writes: the log servers have lost these records from the open
// segment. A replica that starts then waits for the end of its log. Measured with Restate 1.8.1:
// after such a restart, all replicas stayed in the state "starting".
//
// Records that are missing from a sealed segment do not count, because a replica that has flushed
// them resumes after them.
func (p *Partition) LastCopies() []cluster.NodeID {
	if !p.lacksUnsavedRecords() || p.Missing.Last < p.Log.Tail().BaseLSN {
		return nil
	}
	return p.Missing.Holders
}

// IsStranded reports whether the partition has LastCopies, and none of them is its leader. Only a
// leader creates snapshots, so no step is known that puts these writes back into service.
func (p *Partition) IsStranded() bool { return len(p.LastCopies()) > 0 && !p.leaderHasMissingRecords() }

// NeedsFlush reports whether a replica has records only in memory that the log has lost, and no
// snapshot can save them at once, for lack of a shared repository or of a leader that has them.
func (p *Partition) NeedsFlush() bool {
	return p.lacksUnsavedRecords() && len(p.Missing.Unflushed) > 0 &&
		(p.model.Destinations != SharedDestination || !p.leaderHasMissingRecords())
}

func (p *Partition) lacksUnsavedRecords() bool {
	return p.Missing != nil && p.snapshotCovers(p.Missing.Last) != Yes
}

func (p *Partition) leaderHasMissingRecords() bool {
	return slices.ContainsFunc(p.Missing.Holders, func(id cluster.NodeID) bool {
		return p.processorOn(id).EffectiveMode == cluster.Leader
	})
}
