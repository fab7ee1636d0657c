package sim

import (
	"time"

	"restate-lint/snapshots/cluster"
)

// A node that restarts all the time has many more generations than the others, and lives for less than a minute on average. Nobody says when it
// had them: those of a cluster that was restarted as a whole since then do not count.
const (
	manyGenerations = 5
	shortLife       = time.Minute
)

// restarting are the nodes that end soon after each start. One that started once while the capture was made is none: its process may have run for days.
func (e *Evidence) restarting() map[cluster.NodeID]bool {
	restarting, uptime := make(map[cluster.NodeID]bool), make(map[cluster.NodeID]time.Duration)
	first, last := make(map[cluster.NodeID]uint32), make(map[cluster.NodeID]uint32)
	for i := range e.Snapshot.Observations {
		sight := &e.Snapshot.Observations[i]
		uptime[sight.Target.ID] = max(uptime[sight.Target.ID], sight.Uptime)
		seen := first
		if sight.Last {
			seen = last
		}
		seen[sight.Target.ID] = max(seen[sight.Target.ID], sight.Target.Generation)
	}
	for i := range e.Snapshot.Observations {
		id := e.Snapshot.Observations[i].Target.ID
		generation := e.Snapshot.Observations[i].Target.Generation
		life := e.Snapshot.Observations[i].Uptime
		if generation > 0 && generation < last[id] && (last[id] > first[id]+1 || life > 0 && life < shortLife) {
			restarting[id] = true
		}
	}
	if len(e.NodeStates) > mostPaired {
		return restarting
	}
	young := false
	for i := range e.NodeStates {
		young = young || uptime[e.NodeStates[i].ID] > 0 && e.NodeStates[i].Generation.Generation == 1
	}
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		if uptime[node.ID] == 0 && !young {
			continue
		}
		starts, since := uint32(0), time.Duration(0) // of the others that run
		for j := range e.NodeStates {
			if other := &e.NodeStates[j]; j != i && uptime[other.ID] > 0 {
				starts, since = max(starts, other.Generation.Generation), max(since, uptime[other.ID])
			}
		}
		ahead := int(node.Generation.Generation) - int(starts)
		if since > 0 && ahead >= manyGenerations && uptime[node.ID] < shortLife && since/time.Duration(ahead) < shortLife {
			restarting[node.ID] = true
		}
	}
	return restarting
}
