package snapshots

import (
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// PartialMetadata holds what is known about the nodes and the nodesets from restatectl's
// human-readable tables, which a user may paste in place of an export. The tables prove less than
// the documents do, because they omit tombstones and most segments.
type PartialMetadata struct {
	// Loglets lists the loglets whose whole nodeset is known, sorted by id.
	Loglets []*Loglet
	// Presence returns whether a node id is registered, as far as the tables prove it.
	Presence func(cluster.NodeID) Presence
	// WithoutLogServer lists the nodes that the tables show without the log-server role, in ascending
	// order.
	WithoutLogServer []cluster.NodeID
	// NodesVersion is the highest version of the nodes configuration that a table states, or 0.
	NodesVersion uint64
	// HasAllNodes is set if the tables list every registered node.
	HasAllNodes bool
	// LacksNodesets is set if a table of loglets was shortened, or has an unreadable nodeset.
	LacksNodesets bool
}

// PastedLoglets returns the loglets to check apart from the two documents. The caller can look up
// their members with s.Presence. They include s.Later.Loglets. If pasted tables replace a missing
// document, they also include all loglets of the log metadata, or else all those of the tables.
func (s *Snapshot) PastedLoglets() (loglets []*Loglet) {
	if s.Partial == nil {
		return s.Later.Loglets
	}
	if s.Logs == nil {
		return s.Partial.Loglets
	}
	for log := range s.Logs.All() {
		for i, segment := range log.Segments {
			if segment.Nodeset() != nil {
				loglets = append(loglets, log.loglet(i))
			}
		}
	}
	return append(loglets, s.Later.Loglets...)
}

// loglet returns segment i, which must have a nodeset, as a Loglet.
func (l *Log) loglet(i int) *Loglet {
	segment := &l.Segments[i]
	loglet := &Loglet{
		ID:      cluster.NewLogletID(l.ID, segment.Index),
		Sealed:  !l.IsOpen(i),
		Nodeset: segment.Nodeset(),
		Pos:     l.MemberPos(i, 0),
	}
	if segment.Placement != nil {
		loglet.Sequencer, loglet.Replication = segment.Sequencer, segment.Placement.Replication
	}
	return loglet
}

// Presence returns whether the node with the given id is registered, disabled, removed or unknown,
// or Unverified if the capture cannot tell. It prefers the SQL table "nodes" if that is newer than
// the nodes configuration, and consults pasted tables only if neither decides the question.
func (s *Snapshot) Presence(id cluster.NodeID) Presence {
	switch {
	case s.Later.joined[id]:
		return Unverified
	case !s.hasNewerCachedNodes() || s.Nodes.Get(id) == nil:
		return s.presenceIn(s.Nodes, id)
	case s.Cached.Nodes.Get(id) == nil: // the table omits the tombstone
		return Removed
	}
	return s.presenceIn(s.Cached.Nodes, id)
}

// presenceIn is like Presence for one version of the nodes configuration, which may be nil.
func (s *Snapshot) presenceIn(nodes *NodesConfiguration, id cluster.NodeID) Presence {
	switch class := nodes.Class(id); {
	case nodes.Member(id).State.HoldsNoData():
		return Disabled
	case nodes.Member(id).HasUnknownState():
		return Unverified
	case class == cluster.Registered:
		return Registered
	case class == cluster.Unlisted:
		return RemovedOrUnknown
	case class == cluster.Removed:
		return Removed
	case class == cluster.Unknown && nodes != nil:
		return Unknown
	case s.Partial != nil:
		return s.Partial.Presence(id)
	}
	return Unverified
}

// A Loglet describes one replicated loglet and its nodeset. Unlike a Segment, it is not part of a
// Log, so it can also come from a pasted table.
type Loglet struct {
	ID cluster.LogletID
	// Sealed is set if the loglet's segment is known to be sealed.
	Sealed bool
	// Sequencer and Replication are zero if the pasted table does not show them.
	Sequencer   cluster.GenerationalNodeID
	Replication cluster.Replication
	Nodeset     []cluster.NodeID
	// Pos is the position of the nodeset.
	Pos text.Position
}

// A Presence says whether a node id is registered in the nodes configuration, as far as is known.
type Presence string

// The presences. The values are the labels that reports print.
const (
	Unverified Presence = "not captured"
	Registered Presence = "registered"
	Removed    Presence = "removed"
	// Disabled means that the node is registered, but Restate ignores it in nodesets as if it were
	// removed.
	Disabled Presence = "disabled"
	// Unknown means that the nodes configuration has no entry for the id, not even a tombstone. Only
	// the document nodes_config can prove that.
	Unknown Presence = "unknown"
	// RemovedOrUnknown means that the node is not registered, and the evidence does not show why.
	RemovedOrUnknown Presence = "removed or unknown"
)

// IsExcluded reports whether the node is known to be absent or disabled. In either case, a nodeset gets
// no copies of its records from the node.
func (p Presence) IsExcluded() bool { return p != Unverified && p != Registered }
