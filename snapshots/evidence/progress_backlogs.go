package evidence

import (
	"cmp"

	"restate-lint/snapshots/cluster"
)

// A logletCopy identifies a loglet in one process of a log server.
type logletCopy struct {
	server cluster.GenerationalNodeID
	loglet cluster.LogletID
}

// A backlog has the tails of a logletCopy: local_tail, which is synced to disk, and
// staging_local_tail.
type backlog struct{ stored, accepted LogletOffset }

// Backlogs returns two sets of log servers. Those in syncing had records to store in some sample.
// Those in stalled have not stored a record that they had accepted at least 3 s earlier.
//
// The size of a backlog proves nothing. Measured with Restate 1.7.12 and 1.8.1: healthy servers were
// up to 1,572 records behind, and had stored them 3 s later in all of 960 readings.
func (p *Progress) Backlogs() (syncing, stalled map[cluster.NodeID]bool) {
	syncing, stalled = make(map[cluster.NodeID]bool), make(map[cluster.NodeID]bool)
	for _, samples := range cmp.Or(p, new(Progress)).series {
		earlier, last := lastPair(samples)
		for _, sample := range samples {
			for key, tails := range sample.backlogs {
				syncing[key.server.ID] = true
				if sample == last && earlier != nil && tails.stored < earlier.backlogs[key].accepted {
					stalled[key.server.ID] = true
				}
			}
		}
	}
	return syncing, stalled
}
