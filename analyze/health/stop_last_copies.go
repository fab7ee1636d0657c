package health

import (
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/cluster"
)

// MayHoldLastCopies reports whether a stop of the given nodes may take the last copy of needed records
// offline, because another member of their segments may have lost its copies (see PossiblyWiped). A
// capture shows that member's records of only some segments, so all its sealed segments are in doubt.
func (st *Status) MayHoldLastCopies(ids ...cluster.NodeID) bool {
	doubted := st.NodesWith(PossiblyWiped)
	if len(doubted) == 0 {
		return false
	}
	model := st.evidence.Durability
	supplies := func(id cluster.NodeID) bool {
		return st.isResponsive(id) && !slices.Contains(ids, id) && !slices.Contains(doubted, id)
	}
	for _, partition := range model.Partitions() {
		for i := range partition.NeededSegments() {
			segment := &partition.Log.Segments[i]
			if segment.Placement == nil || i == len(partition.Log.Segments)-1 {
				continue
			}
			members := segment.Placement.Nodeset
			backsUpDoubted := func(id cluster.NodeID) bool {
				isOtherMember := func(other cluster.NodeID) bool { return other != id && slices.Contains(members, other) }
				return st.isResponsive(id) && slices.Contains(members, id) && slices.ContainsFunc(doubted, isOtherMember)
			}
			if slices.ContainsFunc(ids, backsUpDoubted) && model.IsReadable(segment, supplies) != sim.Yes {
				return true
			}
		}
	}
	return false
}
