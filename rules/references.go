package rules

import (
	"cmp"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

// References are what a snapshot names some nodes for. They are why a node cannot leave yet, and what shows that one left
// too early.
type References struct {
	snapshot *snapshots.Snapshot
	nodes    map[cluster.NodeID]*NodeReferences

	// Local are the segments that a single node holds without being named, in files of its own or in memory.
	Local Loglets
	// Unaddressable are the segments whose loglet does not have the id that restatectl composes of log and index.
	Unaddressable Loglets
	// Undecodable counts the segments whose nodeset cannot be decoded. A log without segments is damaged, and counts as one.
	Undecodable int
	// LocalRefusals are the first segments of kind local or in-memory of each log.
	LocalRefusals []Refusal
}

// A NodeReferences is what a snapshot names one node for.
type NodeReferences struct {
	Node cluster.NodeID
	// Open and Sealed are the segments whose nodeset names the node, without Trimmed: sealed ones below the trim point of
	// their log, as captured log servers show. Nobody needs those, and the next trim drops them. Sequences are the open
	// segments that the node sequences.
	Open, Sealed, Trimmed, Sequences Loglets
	// Current and Next are the partitions whose replica set it is in. Pinned are those whose leader ought to be the node,
	// Frozen those that it led last and whose elections are frozen. All are ascending.
	Current, Next, Pinned, Frozen []cluster.PartitionID
	// Refusals are the first segments of each log that name it in their nodeset, unless one of kind local comes before.
	Refusals []Refusal
	// PartitionAt is the first replica set or policy that names it.
	PartitionAt snapshots.Position
}

// A Refusal is a segment for which restatectl refuses to remove a node. It stops at the first one, of a log that differs
// from run to run.
type Refusal struct {
	Loglet cluster.LogletID // composed of log and segment index, as restatectl does
	Kind   snapshots.LogletKind
}

// NewReferences looks for references to some nodes.
func NewReferences(snapshot *snapshots.Snapshot, nodes []cluster.NodeID) *References {
	r := &References{snapshot: snapshot, nodes: make(map[cluster.NodeID]*NodeReferences, len(nodes))}
	for _, id := range nodes {
		r.nodes[id] = &NodeReferences{Node: id}
	}
	for log := range snapshot.Logs.All() {
		r.ofLog(log)
	}
	for _, epoch := range snapshot.Epochs {
		if snapshot.Partitions.Len() == 0 || !snapshot.Captured(snapshots.PartitionTable) || snapshot.Partitions.Get(epoch.Partition) != nil {
			r.ofEpoch(epoch) // others are left over: there is no such partition
		}
	}
	return r
}

// Of returns what names a node; nil unless it was asked for.
func (r *References) Of(id cluster.NodeID) *NodeReferences { return r.nodes[id] }

// Any reports whether anything that counts names the node: what is trimmed does not.
func (n *NodeReferences) Any() bool {
	return len(n.Open.IDs)+len(n.Sealed.IDs)+len(n.Sequences.IDs)+len(n.Current)+len(n.Next)+len(n.Pinned)+len(n.Frozen) > 0
}

func (r *References) ofLog(log *snapshots.Log) {
	trimmed := r.snapshot.Live.TrimPoint(log)
	local := false
	if len(log.Segments) == 0 {
		r.Undecodable++
	}
	for i := range log.Segments {
		segment := &log.Segments[i]
		id := cluster.NewLogletID(log.ID, segment.Index)
		switch {
		case segment.Kind == snapshots.Local || segment.Kind == snapshots.InMemory:
			if !local {
				r.LocalRefusals = append(r.LocalRefusals, Refusal{id, segment.Kind})
			}
			local = true
			r.Local.add(log, i, log.SegmentAt)
			continue
		case segment.Kind != snapshots.Replicated:
			continue
		case segment.Placement == nil:
			r.Undecodable++
			continue
		case segment.Loglet != id:
			r.Unaddressable.add(log, i, log.LogletAt)
		}
		for k, member := range segment.Placement.Nodeset {
			n := r.nodes[member]
			if n == nil {
				continue
			}
			list := &n.Sealed
			switch {
			case log.Open(i):
				list = &n.Open
			case below(log, i, trimmed):
				list = &n.Trimmed
			}
			if last := len(list.IDs) - 1; last >= 0 && list.IDs[last] == id {
				continue // it names the node twice
			}
			list.add(log, i, func(i int) snapshots.Position { return log.MemberAt(i, k) })
			if last := len(n.Refusals) - 1; !local && (last < 0 || n.Refusals[last].Loglet.Log() != log.ID) {
				n.Refusals = append(n.Refusals, Refusal{id, segment.Kind})
			}
		}
		if n := r.nodes[segment.Sequencer.ID]; n != nil && log.Open(i) {
			n.Sequences.add(log, i, log.SequencerAt)
		}
	}
}

func (r *References) ofEpoch(epoch *snapshots.Epoch) {
	node := func(id cluster.NodeID, at snapshots.Position) *NodeReferences {
		n := cmp.Or(r.nodes[id], new(NodeReferences)) // nobody asked for the latter
		if n.PartitionAt.Source == nil {
			n.PartitionAt = at
		}
		return n
	}
	note := func(list *[]cluster.PartitionID) {
		if !slices.Contains(*list, epoch.Partition) {
			*list = append(*list, epoch.Partition)
		}
	}
	if epoch.Current != nil {
		for _, id := range epoch.Current.ReplicaSet {
			note(&node(id, epoch.Current.At).Current)
		}
	}
	if epoch.Next != nil {
		for _, id := range epoch.Next.ReplicaSet {
			note(&node(id, epoch.Next.At).Next)
		}
	}
	if epoch.Affinity != nil && epoch.Affinity.Location == "" {
		note(&node(epoch.Affinity.Node, epoch.Affinity.At).Pinned)
	}
	if epoch.LeadershipFreeze != nil && epoch.Leader != nil {
		note(&node(epoch.Leader.Node.ID, epoch.LeadershipFreeze.At).Frozen)
	}
}

// Needs are what has to be done before nothing needs a node: other nodes lead and run its partitions, and no log has a segment that counts on it.
// The copies of its records may be lost, or out of reach.
func (r *References) Needs(n *NodeReferences, now *condition.Condition, lost bool) condition.Needs {
	needs := make(condition.Needs)
	add := func(need condition.Need, ids []cluster.PartitionID) {
		if len(ids) > 0 {
			needs[need] = condition.Partitions(ids...)
		}
	}
	add(condition.Unpin, n.Pinned)
	add(condition.UnfreezeLeadership, n.Frozen)
	replicas := slices.Concat(n.Current, n.Next)
	if len(replicas) > 0 {
		needs[condition.PartitionsMove] = condition.Nodes(n.Node)
	}
	slices.Sort(replicas)
	add(condition.UnfreezePlacement, slices.DeleteFunc(slices.Compact(replicas), func(id cluster.PartitionID) bool {
		epoch := r.snapshot.Epoch(id)
		return epoch == nil || epoch.PlacementFreeze == nil
	}))
	if open := logsOf(&n.Open, &n.Sequences); len(open) > 0 {
		needs[condition.WriteElsewhere] = condition.Logs(open...)
	}
	if named := logsOf(&n.Open, &n.Sealed, &n.Trimmed, &r.Local); len(named) > 0 {
		trim := condition.Trim
		if lost {
			trim = condition.NewCopies
		}
		needs.AddTrim(trim, r.snapshot, named...)
		if down := trimsWaitFor(r.snapshot, now, named); len(down) > 0 {
			needs.AddStart(now, down[0].ID)
			needs[condition.ComeBackEmpty] = condition.Nodes(down[0].ID)
		}
	}
	return needs
}
