package sim

import (
	"slices"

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
func NewStatusSummary(observations evidence.Observations) StatusSummary {
	targets := func(match func(*evidence.Observation) bool) (ids []cluster.NodeID) {
		for i := range observations {
			if match(&observations[i]) {
				ids = append(ids, observations[i].Target.ID)
			}
		}
		return slices.Compact(ids)
	}
	isOffline := func(o *evidence.Observation) bool { return o.State == evidence.Dead || o.State == evidence.Offline }
	return StatusSummary{
		Responsive:      targets(func(o *evidence.Observation) bool { return o.State == evidence.Alive }),
		Offline:         targets(isOffline),
		Unreadable:      targets(func(o *evidence.Observation) bool { return o.State == "" }),
		MetadataMembers: targets(func(o *evidence.Observation) bool { return o.IsMetadataMember }),
		OfflineMembers:  targets(func(o *evidence.Observation) bool { return o.IsMetadataMember && isOffline(o) }),
	}
}

// MissingForQuorum returns how many offline metadata servers must return to restore the metadata
// quorum.
func (s StatusSummary) MissingForQuorum() int {
	online := len(s.MetadataMembers) - len(s.OfflineMembers)
	missing := max(cluster.Majority(len(s.MetadataMembers))-online, 0)
	return min(missing, len(s.OfflineMembers))
}
