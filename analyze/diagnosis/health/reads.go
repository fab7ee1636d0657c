package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/durability"
	"restate-lint/analyze/diagnosis/sim"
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
	doubtful := st.doubtfulSuppliers()
	isDoubtful := cluster.OncePerNode(func(id cluster.NodeID) bool { return doubtful[id] })
	answer := sim.Yes
	isReadable := durability.OncePerPlacement(st.evidence.Durability, st.isReadableAfterAnyFailure)
	for _, partition := range st.evidence.Durability.Partitions() {
		for i := range partition.NeededSegments() {
			segment := &partition.Log.Segments[i]
			placement := segment.Placement
			if placement == nil {
				answer = min(answer, sim.Unknown)
				continue
			}
			hasSpareCopy := placement.Replication.Copies() > 1 && !slices.ContainsFunc(placement.Nodeset, isDoubtful)
			if hasSpareCopy {
				continue
			}
			answer = min(answer, isReadable(segment))
			if answer == sim.No {
				return answer
			}
		}
	}
	return answer
}

// doubtfulSuppliers returns the registered nodes that may already be unable to supply their copies.
func (st *Status) doubtfulSuppliers() nodeSet {
	doubtful := make(nodeSet)
	for i := range st.evidence.NodeStates {
		id := st.evidence.NodeStates[i].ID
		holding, _ := st.evidence.EffectiveNodes.Member(id).Holding()
		doubtful[id] = holding != cluster.HoldsCopies || st.IsUnresponsive(id)
	}
	return doubtful
}

// isReadableAfterAnyFailure reports whether a replicated segment stays readable if any one of its
// members fails.
func (st *Status) isReadableAfterAnyFailure(segment *snapshots.Segment) sim.Tristate {
	nodeset := segment.Placement.Nodeset
	answer := sim.Yes
	for _, failed := range nodeset[:min(len(nodeset), cluster.MaxNodesetSize)] {
		isUp := func(id cluster.NodeID) bool { return id != failed && st.isResponsive(id) }
		answer = min(answer, st.evidence.Durability.IsReadable(segment, isUp))
		if answer == sim.No {
			break
		}
	}
	return answer
}
