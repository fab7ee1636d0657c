package snapshots

import (
	"cmp"
	"slices"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/internal/sorted"
)

// LaterReferences are the references to absent nodes that the two documents of a capture lack, and
// that its SQL tables or its pasted output show. Such input may have been read after the documents.
type LaterReferences struct {
	// Loglets are the untrimmed loglets with an absent member, sorted by id. Either the log metadata
	// lacks the loglet, or the member became absent after the nodes configuration was read.
	Loglets []*Loglet
	// Unsettled lists, in ascending order, the members about which only a new export can give a full
	// answer. A member may merely have joined or left between two reads, or it is absent from a loglet
	// that Snapshot.EffectiveMetadata lacks, so that no quorum accounts for it.
	Unsettled []cluster.NodeID
	// NewMembers lists, in ascending order, the members of later loglets that no nodeset of the log
	// metadata has, whether they are absent or not. The documents wrongly suggest that no log needs them.
	NewMembers []cluster.NodeID

	joined map[cluster.NodeID]bool // see noteIfJoined
}

// FindLaterReferences sets s.Later. pasted holds the pasted tables of the capture, and may be nil.
// Call it once, after s.Partial and the trim points are set.
//
// Older input proves nothing, because a trim may have deleted its segments since. A segment is
// examined only if its table has at least the version of the log metadata, or if it comes after the
// last segment of its log.
func (s *Snapshot) FindLaterReferences(pasted *PartialMetadata) {
	if s.Logs == nil || pasted == nil && s.Cached.Nodes == nil && len(s.logTables) == 0 {
		return
	}
	later, effective := &s.Later, s.EffectiveMetadata().Logs
	isExcluded := cluster.OncePerNode(func(id cluster.NodeID) bool { return s.Presence(id).IsExcluded() })
	hasLeft := cluster.OncePerNode(func(id cluster.NodeID) bool {
		return isExcluded(id) && !s.presenceIn(s.Nodes, id).IsExcluded()
	})
	hasLaterMember := func(loglet cluster.LogletID, nodeset []cluster.NodeID) (found bool) {
		if s.Logs.endsBefore(loglet) {
			later.NewMembers = append(later.NewMembers, nodeset...)
		}
		if !slices.ContainsFunc(nodeset, isExcluded) {
			return false
		}
		if !slices.ContainsFunc(nodeset, hasLeft) && slices.Equal(nodeset, s.Logs.nodesetOf(loglet)) {
			return false // the usual case: the table repeats the documents
		}
		stored, inEffect := lists.SortedUnion(s.Logs.nodesetOf(loglet)), lists.SortedUnion(effective.nodesetOf(loglet))
		for _, id := range nodeset {
			if isExcluded(id) && (hasLeft(id) || !lists.HasSorted(stored, id)) && !s.noteIfJoined(id, pasted) {
				found = true
				if !lists.HasSorted(inEffect, id) {
					later.Unsettled = append(later.Unsettled, id)
				}
			}
		}
		return found
	}

	hasCurrentTable := false
	for _, table := range s.logTables {
		isCurrent := table == s.Logs || table.Document.Version >= max(s.Logs.Document.Version, 1)
		hasCurrentTable = hasCurrentTable || isCurrent && table.Document.Complete
		for log, i := range table.untrimmedSegments {
			id := cluster.NewLogletID(log.ID, log.Segments[i].Index)
			if (isCurrent || s.Logs.endsBefore(id)) && hasLaterMember(id, log.Segments[i].Nodeset()) {
				later.Loglets = append(later.Loglets, log.loglet(i))
			}
		}
	}
	if !hasCurrentTable && s.hasNewerCachedNodes() { // the logs may have been trimmed before a member left
		for log, i := range s.Logs.untrimmedSegments {
			later.Unsettled = append(later.Unsettled, lists.Filter(log.Segments[i].Nodeset(), hasLeft)...)
		}
	}
	for _, loglet := range cmp.Or(pasted, new(PartialMetadata)).Loglets {
		if s.Logs.endsBefore(loglet.ID) && hasLaterMember(loglet.ID, loglet.Nodeset) {
			later.Loglets = append(later.Loglets, loglet)
		}
	}
	later.Loglets = sorted.Unique(later.Loglets, func(a, b *Loglet) int { return cmp.Compare(a.ID, b.ID) })
	later.Unsettled = lists.SortedUnion(later.Unsettled)
	later.NewMembers = s.Logs.withoutMembers(lists.SortedUnion(later.NewMembers))
}

// withoutMembers returns those of ids that are in no nodeset of l.
func (l *Logs) withoutMembers(ids []cluster.NodeID) []cluster.NodeID {
	if len(ids) == 0 {
		return nil
	}
	isMember := make(map[cluster.NodeID]bool)
	for log := range l.All() {
		for i := range log.Segments {
			for _, id := range log.Segments[i].Nodeset() {
				isMember[id] = true
			}
		}
	}
	return slices.DeleteFunc(ids, func(id cluster.NodeID) bool { return isMember[id] })
}

// noteIfJoined reports whether a member of a later loglet, which is absent from the nodes
// configuration, has or may have joined after that document was read. It records the member in
// s.Later. Only a list of nodes from the later input rules out that an unknown member is new.
func (s *Snapshot) noteIfJoined(id cluster.NodeID, pasted *PartialMetadata) bool {
	if s.Nodes == nil || s.Later.joined[id] {
		return s.Later.joined[id]
	}
	listed, table, version := Unverified, s.Cached.Nodes, s.Nodes.Document.Version
	if pasted != nil {
		listed = pasted.Presence(id)
	}
	hasCurrentTable := table != nil && table.Document.Complete && table.Document.Version >= version
	switch isUnknown := s.Presence(id) == Unknown; {
	case listed == Registered && (isUnknown || pasted.NodesVersion > uint64(version)):
	case isUnknown && !hasCurrentTable && !listed.IsExcluded():
		s.Later.Unsettled = append(s.Later.Unsettled, id)
	default:
		return false
	}
	if s.Later.joined == nil {
		s.Later.joined = make(map[cluster.NodeID]bool)
	}
	s.Later.joined[id] = true
	return true
}

// untrimmedSegments yields the log and the position of each segment that is not below the trim point.
func (l *Logs) untrimmedSegments(yield func(*Log, int) bool) {
	for log := range l.All() {
		for i := range log.Segments {
			if !log.TrimPoint.Covers(log, i) && !yield(log, i) {
				return
			}
		}
	}
}

// nodesetOf returns the nodeset of the given loglet, or nil if l lacks the segment.
func (l *Logs) nodesetOf(id cluster.LogletID) []cluster.NodeID {
	if log := l.Get(id.Log()); log != nil {
		byIndex := func(s Segment, index cluster.SegmentIndex) int { return cmp.Compare(s.Index, index) }
		if i, found := slices.BinarySearchFunc(log.Segments, id.Index(), byIndex); found {
			return log.Segments[i].Nodeset()
		}
	}
	return nil
}

// endsBefore reports whether the given loglet was created after l was read. Restate never deletes a
// log, and gives each new segment a higher index than the last.
func (l *Logs) endsBefore(id cluster.LogletID) bool {
	log := l.Get(id.Log())
	if log == nil {
		return l.Document.Complete
	}
	return log.Tail() != nil && log.Tail().Index < id.Index()
}
