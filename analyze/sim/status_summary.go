package sim

import (
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A StatusSummary classifies the nodes in the output of `restatectl status`, for captures that
// contain nothing else. All lists are in ascending order.
type StatusSummary struct {
	// Responsive, Offline and Unreadable are the nodes whose row shows them as alive, shows them as
	// dead or offline, or has no readable state.
	Responsive, Offline, Unreadable []cluster.NodeID
	// MetadataMembers are the metadata servers, and OfflineMembers is the subset that is offline.
	MetadataMembers, OfflineMembers []cluster.NodeID
}

// NewStatusSummary classifies the targets of observations, which must be sorted by target.
func NewStatusSummary(observations evidence.Observations) (summary StatusSummary) {
	for i := range observations {
		observation := &observations[i]
		add := func(list *[]cluster.NodeID, belongs bool) {
			isListed := len(*list) > 0 && (*list)[len(*list)-1] == observation.Target.ID
			if belongs && !isListed {
				*list = append(*list, observation.Target.ID)
			}
		}
		offline := observation.State == evidence.Dead || observation.State == evidence.Offline
		add(&summary.Responsive, observation.State == evidence.Alive)
		add(&summary.Offline, offline)
		add(&summary.Unreadable, observation.State == "")
		add(&summary.MetadataMembers, observation.IsMetadataMember)
		add(&summary.OfflineMembers, observation.IsMetadataMember && offline)
	}
	return summary
}

// MissingForQuorum returns how many offline metadata servers must return to restore the metadata
// quorum.
func (s StatusSummary) MissingForQuorum() int {
	online := len(s.MetadataMembers) - len(s.OfflineMembers)
	missing := max(cluster.Majority(len(s.MetadataMembers))-online, 0)
	return min(missing, len(s.OfflineMembers))
}
