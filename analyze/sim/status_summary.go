package sim

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A StatusSummary classifies the nodes in the output of `restatectl status`, for captures that
// contain nothing else. All lists are in ascending order.
type StatusSummary struct {
	// Responsive, Offline and Unreadable are the nodes whose row shows them as alive, shows them as
	// dead or offline, or has no readable state.
	Answered, Offline, Unread []cluster.NodeID
	// MetadataMembers are the metadata servers, and OfflineMembers is the subset that is offline.
	Members, Lost []cluster.NodeID
}

// NewStatusSummary classifies the targets of observations, which must be sorted by target.
func NewGlimpse(observations snapshots.Observations) (summary StatusSummary) {
	for i := range observations {
		observation := &observations[i]
		add := func(list *[]cluster.NodeID, belongs bool) {
			if n := len(*list); belongs && (n == 0 || (*list)[n-1] != observation.Target.ID) {
				*list = append(*list, observation.Target.ID)
			}
		}
		offline := observation.State == snapshots.Dead || observation.State == snapshots.Offline
		add(&summary.Answered, observation.State == snapshots.Alive)
		add(&summary.Offline, offline)
		add(&summary.Unread, observation.State == "")
		add(&summary.Members, observation.Metadata)
		add(&summary.Lost, observation.Metadata && offline)
	}
	return summary
}

// MissingForQuorum returns how many offline metadata servers must return to restore the metadata
// quorum.
func (s StatusSummary) Needed() int {
	return min(max(cluster.Majority(len(s.Members))-(len(s.Members)-len(s.Lost)), 0), len(s.Lost))
}
