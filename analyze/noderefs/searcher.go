package noderefs

import (
	"maps"
	"slices"
	"sync"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Searcher answers the questions of one analysis about the references in a snapshot. Nearly all of
// them concern members that have lost their copies or their role, so it searches for those only once.
// Create a new Searcher after a change of the snapshot. Its results share their lists, which must not
// be modified.
type Searcher struct {
	snapshot *snapshots.Snapshot
	// common returns the references to those members, and the other nodes that are referenced.
	common func() (*Index, []cluster.NodeID)
}

// NewSearcher returns a Searcher for s. It searches nothing yet.
func NewSearcher(s *snapshots.Snapshot) *Searcher {
	return &Searcher{s, sync.OnceValues(func() (index *Index, others []cluster.NodeID) {
		var isOther cluster.IDMap[cluster.NodeID, bool]
		index = search(s, false, func(id cluster.NodeID) bool {
			member := s.Nodes.Member(id)
			isCommon := member.IsLost() || member.AwaitsRole()
			if !isCommon && !isOther.Get(id) {
				isOther.Set(id, true)
				others = append(others, id)
			}
			return isCommon
		})
		return index, others
	})}
}

// ForNodes is like the function ForNodes.
func (s *Searcher) ForNodes(nodes ...cluster.NodeID) *Index { return s.Find(isAmong(nodes)) }

// Find returns the references to the nodes for which want returns true, including nodes that are not
// in the nodes configuration. The result of want may depend only on the id.
func (s *Searcher) Find(want func(cluster.NodeID) bool) *Index {
	common, others := s.common()
	if slices.ContainsFunc(others, want) {
		return search(s.snapshot, false, want)
	}
	index := *common
	index.nodes = maps.Clone(index.nodes)
	maps.DeleteFunc(index.nodes, func(id cluster.NodeID, _ *NodeRefs) bool { return !want(id) })
	return &index
}

// FindIncludingMalformed is like Find, but also searches the readable nodesets of segments that
// have a malformed parameter. The field Placement is not set for such a segment, and the segment
// never counts as trimmed. The result is for reporting references, and not for deciding on quorums
// or repairs.
func (s *Searcher) FindIncludingMalformed(want func(cluster.NodeID) bool) *Index {
	if common, _ := s.common(); common.UndecodableSegments > 0 {
		return search(s.snapshot, true, want)
	}
	return s.Find(want)
}
