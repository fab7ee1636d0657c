package health

import (
	"slices"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// UnreadableSegments lists, in ascending order, the segments that a new replica needs and that the
// responsive log servers cannot supply completely.
type UnreadableSegments struct {
	// Certain are the segments of which no responsive node has a copy.
	Certain []cluster.LogletID `json:"certain,omitempty"`
	// Possible are the segments of which some records may have been stored only on other nodes.
	Possible []cluster.LogletID `json:"possible,omitempty"`
}

// UnreadableSegments returns the needed segments that are unreadable without the nodes in
// Unresponsive.
func (st *Status) UnreadableSegments() (unreadable UnreadableSegments) {
	model := st.evidence.Durability
	for _, partition := range model.Partitions() {
		for i := range partition.NeededSegments() {
			segment := &partition.Log.Segments[i]
			id := cluster.NewLogletID(partition.Log.ID, segment.Index)
			switch model.IsReadable(segment, st.isResponsive) {
			case sim.No:
				unreadable.Certain = append(unreadable.Certain, id)
			case sim.Unknown:
				unreadable.Possible = append(unreadable.Possible, id)
			}
		}
	}
	slices.Sort(unreadable.Certain)
	slices.Sort(unreadable.Possible)
	return unreadable
}

func (st *Status) isResponsive(id cluster.NodeID) bool { return !st.IsUnresponsive(id) }

// readsAfterAnyFailure reports whether all needed segments stay readable if one more node fails. It
// assumes that no member has lost its copies.
func (st *Status) readsAfterAnyFailure() sim.Tristate {
	model := st.evidence.Durability
	// Only these nodes and the one that fails may be unable to supply their copies.
	doubtful := make(nodeSet)
	for i := range st.evidence.NodeStates {
		id := st.evidence.NodeStates[i].ID
		holding, _ := st.evidence.EffectiveNodes.Member(id).Holding()
		doubtful[id] = holding != cluster.HoldsCopies || st.IsUnresponsive(id)
	}
	isDoubtful := func(id cluster.NodeID) bool { return doubtful[id] }
	answer := sim.Yes
	var latest *snapshots.Placement // consecutive segments often share a placement
	for _, partition := range model.Partitions() {
		for i := range partition.NeededSegments() {
			segment := &partition.Log.Segments[i]
			placement := segment.Placement
			if placement == nil {
				answer = min(answer, sim.Unknown)
				continue
			}
			if placement == latest {
				continue
			}
			latest = placement
			if placement.Replication.Copies() > 1 && !slices.ContainsFunc(placement.Nodeset, isDoubtful) {
				continue
			}
			for _, failed := range placement.Nodeset[:min(len(placement.Nodeset), cluster.MaxNodesetSize)] {
				isUp := func(id cluster.NodeID) bool { return id != failed && st.isResponsive(id) }
				answer = min(answer, model.IsReadable(segment, isUp))
				if answer == sim.No {
					return answer
				}
			}
		}
	}
	return answer
}
