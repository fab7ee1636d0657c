package durability

import (
	"iter"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// Members returns the distinct members of the nodeset of a replicated segment, each with all that
// the capture shows about its copies. See [cluster.Member.Holding].
func (m *Model) Members(segment *snapshots.Segment) []cluster.Member {
	// This function is inlined, so the list of a caller that does not keep it stays on the stack.
	return m.MembersInto(make([]cluster.Member, 0, cluster.UsualNodesetSize), segment)
}

// MembersInto is like Members, but overwrites buffer, which may be nil. It is meant for loops over
// all segments.
func (m *Model) MembersInto(buffer []cluster.Member, segment *snapshots.Segment) []cluster.Member {
	nodeset := segment.Nodeset()
	members := slices.Grow(buffer[:0], len(nodeset))
	for _, id := range nodeset {
		if member := m.members.Get(id); member != nil {
			members = append(members, *member)
		} else {
			members = append(members, m.nodes.Member(id))
		}
	}
	if segment.Placement == nil || segment.Placement.MemberCounts.Distinct != len(nodeset) {
		members = cluster.RemoveDuplicates(members)
	}
	if m.LogStores.isEmpty() {
		return members
	}
	for i := range members {
		if defect := m.LogStores.defectOf(members[i].Node, segment.Loglet); defect != 0 {
			members[i].Defect = defect
		}
	}
	return members
}

// CountLost returns how many of the Members of segment have lost their copies.
func (m *Model) CountLost(segment *snapshots.Segment) int {
	if segment.Placement != nil && m.LogStores.isEmpty() {
		return segment.Placement.MemberCounts.Lost
	}
	if count, isKnown := m.lostCounts[segment]; isKnown {
		return count
	}
	return len(lists.Filter(m.Members(segment), cluster.Member.IsLost))
}

// countLostInAdvance returns the result of CountLost for each segment of logs. It returns nil if no
// log server is known to lack records, because Placement.MemberCounts then has the answer. Rules
// ask about a segment once for each of its absent members, which without this cache would take
// minutes for a corrupt nodeset with thousands of members.
func (m *Model) countLostInAdvance(logs *snapshots.Logs) map[*snapshots.Segment]int {
	if m.LogStores.isEmpty() {
		return nil
	}
	counts := make(map[*snapshots.Segment]int)
	for log := range logs.All() {
		for i := range log.Segments {
			counts[&log.Segments[i]] = m.CountLost(&log.Segments[i])
		}
	}
	return counts
}

// MayLackCopies reports whether some member of segment may lack its copies. It is a fast check: if
// it returns false, MayHaveCopies is true for all Members of the segment, and the caller need not
// examine them.
func (m *Model) MayLackCopies(segment *snapshots.Segment) bool {
	return segment.Placement.MemberCounts.Lost > 0 || !m.LogStores.isEmpty()
}

// MayHaveNoCopy reports whether some record of a replicated segment may have no copy left. That is
// so if the members that lost their copies could form a write quorum, because the record may have
// been stored only on them. members is the result of [Model.Members].
func MayHaveNoCopy(segment *snapshots.Segment, members []cluster.Member) bool {
	lost := make([]cluster.Member, 0, cluster.UsualNodesetSize)
	for _, member := range members {
		if member.IsLost() {
			lost = append(lost, member)
		}
	}
	replication := segment.Placement.Replication
	return len(lost) >= max(replication.Copies(), 1) && cluster.MayBeWriteQuorum(slices.Clone(lost), replication)
}

// MayNeedMissingRole reports whether some record of a replicated segment may be unreadable until a
// member gets the log-server role back. That is so if a member awaits its role, and the members that
// do not serve their copies could form a write quorum. members is the result of [Model.Members].
func MayNeedMissingRole(segment *snapshots.Segment, members []cluster.Member) bool {
	if !slices.ContainsFunc(members, cluster.Member.AwaitsRole) {
		return false
	}
	silent := slices.DeleteFunc(slices.Clone(members), cluster.Member.ServesCopies)
	return cluster.MayBeWriteQuorum(silent, segment.Placement.Replication)
}

// NeededSegments yields the index of each replicated or local segment of the partition's log that a
// new replica has to read: the open one, and those with records that are neither trimmed nor in a
// snapshot that every worker can use.
func (p *Partition) NeededSegments() iter.Seq[int] {
	return func(yield func(int) bool) {
		if p.Log == nil {
			return
		}
		obsolete := p.TrimPoint()
		if p.SnapshotLSN > obsolete && p.snapshotCoversForAll(p.SnapshotLSN) == Yes {
			obsolete = p.SnapshotLSN
		}
		for i := range p.Log.Segments {
			isStored := p.Log.Segments[i].Placement != nil || p.Log.Segments[i].Kind == snapshots.Local
			_, hasRecords := sealedRange(p.Log, i, obsolete)
			isNeeded := hasRecords || p.Log.IsOpen(i)
			if !isStored || !isNeeded {
				continue
			}
			if !yield(i) {
				return
			}
		}
	}
}

// CanReadLog reports whether the nodes for which isUp is true have all records that a new replica
// of the partition needs.
func (p *Partition) CanReadLog(isUp func(cluster.NodeID) bool) Tristate {
	answer := Yes
	for i := range p.NeededSegments() {
		answer = min(answer, p.model.IsReadable(&p.Log.Segments[i], isUp))
	}
	return answer
}

// NeededForReplay returns, in ascending order, the unavailable or emptied nodes whose records the
// partition may need to start again after all its replicas crash. mayRun reports whether a node is
// available. isCertain is true if the partition is known not to start without them.
//
// After a crash, even the most advanced replica may have to read some sealed segments again, and
// one missing record stops it. A remaining member does not rule that out: even in a healthy
// cluster, some records reach only a write quorum. Measured with Restate 1.7.12 and 1.8.1: 0.4 to
// 0.8 % of the records did. The result is nil if no available node reported a replica.
func (p *Partition) NeededForReplay(mayRun func(cluster.NodeID) bool) (nodes []cluster.NodeID, isCertain bool) {
	resume, isShown := p.resumeAfterCrash(mayRun)
	if isShown == No {
		return nil, false
	}
	holders := OncePerPlacement(p.model, func(segment *snapshots.Segment) (ids []cluster.NodeID) {
		readable := p.model.IsReadable(segment, mayRun)
		for _, member := range p.model.Members(segment) {
			if readable != Yes && (!member.ServesCopies() || !mayRun(member.Node)) {
				ids = append(ids, member.Node)
				isCertain = isCertain || readable == No && isShown == Yes
			}
		}
		return ids
	})
	for i := range p.Log.Segments {
		if _, hasRecords := sealedRange(p.Log, i, resume); hasRecords && p.Log.Segments[i].Placement != nil {
			nodes = append(nodes, holders(&p.Log.Segments[i])...)
		}
	}
	return lists.SortedUnion(nodes), isCertain
}

// resumeAfterCrash returns the LSN after which the most advanced replica would resume reading its
// log after a crash. It considers only the nodes for which mayRun is true. isShown is No if none of
// them reported a replica with a store. It is Unknown if the capture does not show where some
// replica would resume, and lsn is then a lower bound.
//
// A replica resumes at its durable LSN, and loads a snapshot only if that LSN is below the trim
// point (measured with Restate 1.7.12 and 1.8.1).
func (p *Partition) resumeAfterCrash(mayRun func(cluster.NodeID) bool) (lsn cluster.LSN, isShown Tristate) {
	if p.Log == nil {
		return 0, No
	}
	epoch := p.model.capture.Epoch(p.ID)
	isSilent := func(id cluster.NodeID) bool { return mayRun(id) && p.processorOn(id) == nil }
	isLowerBound := epoch != nil && epoch.Current != nil && slices.ContainsFunc(epoch.Current.ReplicaSet, isSilent)
	lsn = p.TrimPoint()
	for i := range p.processors {
		switch replica := &p.processors[i]; {
		case !mayRun(replica.Node.ID), replica.BrokenReason != "", p.startsWithoutStore(replica):
			continue
		case !replica.ReportsDurableLSN, p.opening[replica.Node.ID]:
			isLowerBound = true
		case replica.DurableLSN >= p.TrimPoint():
			lsn = max(lsn, replica.DurableLSN)
		case p.SnapshotLSN < p.TrimPoint(): // a snapshot may exist that the nodes forgot at a restart
			isLowerBound = true
		default:
			lsn = max(lsn, p.SnapshotLSN)
		}
		isShown = Yes
	}
	if isLowerBound {
		return lsn, min(isShown, Unknown)
	}
	return lsn, isShown
}

// maxStoreOpening is how long after the start of its node a replica may still be opening a partition
// store that it had before the restart. Package sim allows the same time for the start of a replica.
const maxStoreOpening = 10 * time.Second

// startsWithoutStore reports whether a replica is in the state "starting", and the capture gives no
// reason to expect that it has a partition store. Such a replica cannot bring its partition back
// after a crash. An example is the replacement for the replica of a dead node, which stays in that
// state while the snapshot repository refuses its requests (Restate 1.7.12).
//
// It returns false for a replica that is not overdue yet, and whose node has just restarted.
func (p *Partition) startsWithoutStore(replica *evidence.ProcessorStatus) bool {
	uptime := p.model.capture.Observations.Uptime(replica.Node.ID)
	mayBeReopening := p.opening[replica.Node.ID] && uptime > 0 && uptime < maxStoreOpening
	return replica.ReplayStatus == cluster.ReplayStarting && replica.DurableLSN == 0 && !mayBeReopening
}

// OnlyMembers returns, in ascending order, the nodes that are alone in the nodeset of a sealed
// segment which a new replica has to read.
func (m *Model) OnlyMembers() (nodes []cluster.NodeID) {
	for _, p := range m.Partitions() {
		for i := range p.NeededSegments() {
			if placement := p.Log.Segments[i].Placement; !p.Log.IsOpen(i) && HasOneMember(placement) {
				nodes = append(nodes, placement.Nodeset[0])
			}
		}
	}
	return lists.SortedUnion(nodes)
}

// HasOneMember reports whether placement, which may be nil, has a single node in its nodeset.
func HasOneMember(placement *snapshots.Placement) bool {
	return placement != nil && placement.MemberCounts.Distinct == 1
}

// ReadableOn returns a function that is equivalent to IsReadable with the given isUp, but faster in
// a loop over many segments. It is not safe for concurrent use.
func (m *Model) ReadableOn(isUp func(cluster.NodeID) bool) func(*snapshots.Segment) Tristate {
	supplies := cluster.OncePerNode(func(id cluster.NodeID) bool {
		return m.nodes.Member(id).ServesAllCopies() && isUp(id)
	})
	return func(segment *snapshots.Segment) Tristate {
		if placement := segment.Placement; placement != nil && m.LogStores.isEmpty() {
			others := 0
			for _, id := range placement.Nodeset {
				if !supplies(id) {
					others++
				}
			}
			if others < min(placement.Replication.Copies(), len(placement.Nodeset)) {
				return Yes // too few to hold all copies of a record
			}
		}
		return m.IsReadable(segment, isUp)
	}
}

// IsReadable reports whether every record of a needed segment has a copy on a node for which isUp
// is true. It returns No if none of these nodes can have a copy. It returns Unknown if the other
// members could form a write quorum, and so may hold all copies of a record: the SQL tables do not
// show which records a member missed.
func (m *Model) IsReadable(segment *snapshots.Segment, isUp func(cluster.NodeID) bool) Tristate {
	if segment.Placement == nil { // a local segment is on one worker, which the metadata does not name
		if slices.ContainsFunc(m.Workers, func(id cluster.NodeID) bool { return !isUp(id) }) {
			return Unknown
		}
		return Yes
	}
	others := make([]cluster.Member, 0, cluster.UsualNodesetSize)
	maySupply := false
	for _, member := range m.Members(segment) {
		serves := member.ServesCopies() && isUp(member.Node)
		maySupply = maySupply || serves
		if !serves || !member.ServesAllCopies() {
			others = append(others, member)
		}
	}
	switch {
	case !maySupply:
		return No
	case len(others) > 0 && cluster.MayBeWriteQuorum(others, segment.Placement.Replication):
		return Unknown
	}
	return Yes
}
