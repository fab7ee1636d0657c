package sim

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A StatusSummary is what restatectl printed of the nodes, where nothing else was captured. Its lists are in ascending order.
type StatusSummary struct {
	// Answered, Offline and Unread are the nodes by what their rows say.
	Answered, Offline, Unread []cluster.NodeID
	// Members are the metadata servers, and Lost those of them that are offline.
	Members, Lost []cluster.NodeID
}

// NewGlimpse sorts the nodes that were looked at.
func NewGlimpse(sights snapshots.Observations) (g StatusSummary) {
	for i := range sights {
		sight := &sights[i]
		add := func(list *[]cluster.NodeID, belongs bool) {
			if n := len(*list); belongs && (n == 0 || (*list)[n-1] != sight.Target.ID) {
				*list = append(*list, sight.Target.ID)
			}
		}
		offline := sight.State == snapshots.Dead || sight.State == snapshots.Offline
		add(&g.Answered, sight.State == snapshots.Alive)
		add(&g.Offline, offline)
		add(&g.Unread, sight.State == "")
		add(&g.Members, sight.Metadata)
		add(&g.Lost, sight.Metadata && offline)
	}
	return g
}

// Needed is how many of the lost metadata servers have to be back for a majority.
func (g StatusSummary) Needed() int {
	return min(max(cluster.Majority(len(g.Members))-(len(g.Members)-len(g.Lost)), 0), len(g.Lost))
}
