// Package references says who refers to a node: which segments list it, and which partitions name it. That is why a node cannot
// leave yet, and what shows that one left too early, or never existed.
package noderefs

import (
	"maps"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// An Index has what a capture names some nodes for.
type Index struct {
	// Local are the segments that a single node holds without being named, in files of its own or in memory.
	Local Segments
	// Undecodable counts the segments that may name any node. A log without segments is damaged, and counts as one.
	Undecodable int
	// Unaddressable is true if some loglet does not have the id that restatectl composes of log and index.
	Unaddressable bool

	want  func(cluster.NodeID) bool
	nodes map[cluster.NodeID]*Node
}

// A Node is what a capture names one node for.
type Node struct {
	ID cluster.NodeID
	// Nodesets are the segments that list the node, and Sequences those that it sequences, in any generation.
	Nodesets, Sequences Segments
	// Current and Next are the partitions whose replica set it is in. Leads are those that it claimed last, Frozen those of them
	// whose elections are frozen, and Pinned those whose leader ought to be the node. All are ascending.
	Current, Next, Leads, Frozen, Pinned []cluster.PartitionID
	// At is the first place that names it, and PartitionAt the first replica set or policy.
	At, PartitionAt text.Position
}

// To looks for references to some nodes.
func To(s *snapshots.Snapshot, nodes ...cluster.NodeID) *Index {
	nodes = slices.Sorted(slices.Values(nodes))
	return Find(s, func(id cluster.NodeID) bool {
		_, found := slices.BinarySearch(nodes, id)
		return found
	})
}

// Find looks for references to the wanted nodes, whether the nodes configuration knows them or not.
func Find(s *snapshots.Snapshot, want func(cluster.NodeID) bool) *Index {
	index := &Index{want: want, nodes: make(map[cluster.NodeID]*Node)}
	for log := range s.Logs.All() {
		index.addLog(log, s.Live.TrimPoint(log))
	}
	for _, epoch := range s.Epochs {
		if s.Partitions.Len() == 0 || !s.Captured(documents.PartitionTable) || s.Partitions.Get(epoch.Partition) != nil {
			index.addEpoch(epoch) // others are left over: there is no such partition
		}
	}
	return index
}

// Named are the wanted nodes that something names, in ascending order.
func (index *Index) Named() []cluster.NodeID { return slices.Sorted(maps.Keys(index.nodes)) }

// Of returns what names a wanted node. It is never nil.
func (index *Index) Of(id cluster.NodeID) *Node {
	if n := index.nodes[id]; n != nil {
		return n
	}
	return &Node{ID: id}
}

// Needed reports whether anything counts on the node: what is trimmed does not, nor does a sealed segment on its sequencer.
func (n *Node) Needed() bool {
	return len(n.Nodesets.Only(Untrimmed))+len(n.Sequences.Only(Open))+len(n.Current)+len(n.Next)+len(n.Pinned)+len(n.Frozen) > 0
}

// Used reports whether the node is needed, or stands in a segment until the next trim.
func (n *Node) Used() bool { return len(n.Nodesets) > 0 || n.Needed() }

// meet returns the entry of a node that stands at some place. Few places are ever asked for, and finding one takes time.
func (index *Index) meet(id cluster.NodeID, at func() text.Position) *Node {
	if index.nodes[id] == nil {
		index.nodes[id] = &Node{ID: id, At: at()}
	}
	return index.nodes[id]
}

func (index *Index) addLog(log *snapshots.Log, trimmed snapshots.TrimPoint) {
	if len(log.Segments) == 0 {
		index.Undecodable++
	}
	for i := range log.Segments {
		switch segment := &log.Segments[i]; {
		case segment.Kind == snapshots.Local || segment.Kind == snapshots.InMemory:
			index.Local = append(index.Local, At(log, i, trimmed))
		case segment.Undecodable():
			index.Undecodable++
		case segment.Placement != nil:
			index.addSegment(At(log, i, trimmed))
		}
	}
}

func (index *Index) addSegment(at Segment) {
	segment := at.Get()
	index.Unaddressable = index.Unaddressable || segment.Loglet != at.ID()
	for k, id := range segment.Placement.Nodeset {
		if index.want(id) {
			n := index.meet(id, func() text.Position { return at.Log.MemberAt(at.Place, k) })
			n.Nodesets = appendOnce(n.Nodesets, at)
		}
	}
	if id := segment.Sequencer.ID; index.want(id) {
		n := index.meet(id, func() text.Position { return at.Log.SequencerAt(at.Place) })
		n.Sequences = append(n.Sequences, at)
	}
}

func (index *Index) addEpoch(epoch *snapshots.Epoch) {
	meet := func(id cluster.NodeID, at text.Position) *Node {
		if !index.want(id) {
			return new(Node)
		}
		return index.meet(id, func() text.Position { return at })
	}
	add := func(n *Node, list *[]cluster.PartitionID, at text.Position) {
		*list = appendOnce(*list, epoch.Partition)
		if n.PartitionAt.Source == nil {
			n.PartitionAt = at
		}
	}
	leader := new(Node)
	if epoch.Leader != nil {
		leader = meet(epoch.Leader.Node.ID, epoch.Leader.At)
		leader.Leads = append(leader.Leads, epoch.Partition)
	}
	if current := epoch.Current; current != nil {
		for _, id := range current.ReplicaSet {
			n := meet(id, current.At)
			add(n, &n.Current, current.At)
		}
	}
	if next := epoch.Next; next != nil {
		for _, id := range next.ReplicaSet {
			n := meet(id, next.At)
			add(n, &n.Next, next.At)
		}
	}
	if pin := epoch.Affinity; pin != nil && pin.Location == "" {
		n := meet(pin.Node, pin.At)
		add(n, &n.Pinned, pin.At)
	}
	if freeze := epoch.LeadershipFreeze; freeze != nil {
		add(leader, &leader.Frozen, freeze.At)
	}
}
