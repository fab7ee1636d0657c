package snapshots

import (
	"slices"

	"restate-lint/snapshots/cluster"
)

// countsPending is the Placement.MemberCounts of a placement that countMembers has not seen yet.
var countsPending cluster.MemberCounts

// countMembers sets MemberCounts in every placement, by looking up the members in the given nodes
// configuration. If that is nil, only MemberCounts.Distinct is set.
func (l *Logs) countMembers(nodes *NodesConfiguration) {
	counter := newMemberCounter(nodes)
	// Few distinct counts occur, so the placements share them.
	shared := make(map[cluster.MemberCounts]*cluster.MemberCounts)
	for log := range l.All() {
		for i := range log.Segments {
			placement := log.Segments[i].Placement
			if placement == nil || placement.MemberCounts != &countsPending {
				continue
			}
			counts := counter.count(placement.Nodeset)
			placement.MemberCounts = shared[counts]
			if placement.MemberCounts == nil {
				placement.MemberCounts = new(counts)
				shared[counts] = placement.MemberCounts
			}
		}
	}
}

// A memberCounter classifies the members of many nodesets, and looks up each node only once.
type memberCounter struct {
	nodes    *NodesConfiguration // may be nil
	indexed  []indexedMember     // by node id
	nodesets int                 // the number of calls of count
	others   []cluster.NodeID    // reused for the members whose ids are beyond indexed
}

type indexedMember struct {
	member cluster.Member
	// isOrdinary is set if the member adds to no count but Distinct.
	isOrdinary bool
	// lastNodeset is the value of memberCounter.nodesets when the member was last counted. It keeps a
	// node that a nodeset lists twice from being counted twice.
	lastNodeset int
}

func newMemberCounter(nodes *NodesConfiguration) *memberCounter {
	c := &memberCounter{nodes: nodes}
	if nodes != nil {
		c.indexed = make([]indexedMember, min(nodes.MaxID()+1, maxIndexedNodes))
	}
	for id := range c.indexed {
		member := nodes.Member(cluster.NodeID(id))
		var counts cluster.MemberCounts
		counts.Add(member)
		c.indexed[id] = indexedMember{member: member, isOrdinary: counts == cluster.MemberCounts{}}
	}
	return c
}

func (c *memberCounter) count(nodeset []cluster.NodeID) (counts cluster.MemberCounts) {
	c.nodesets++
	c.others = c.others[:0]
	for _, id := range nodeset {
		if int(id) >= len(c.indexed) {
			c.others = append(c.others, id)
			continue
		}
		node := &c.indexed[id]
		if node.lastNodeset == c.nodesets {
			continue
		}
		node.lastNodeset = c.nodesets
		counts.Distinct++
		if !node.isOrdinary {
			counts.Add(node.member)
		}
	}
	slices.Sort(c.others)
	for _, id := range slices.Compact(c.others) {
		counts.Distinct++
		if c.nodes != nil {
			counts.Add(c.nodes.Member(id))
		}
	}
	return counts
}

// maxIndexedNodes limits the size of the array, indexed by node id, that speeds up countMembers.
// Real clusters have far fewer nodes.
const maxIndexedNodes = 1 << 12
