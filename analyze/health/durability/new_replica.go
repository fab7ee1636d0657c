package durability

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// MayLackRecords reports whether a new replica of the partition may have to read a record that no
// log server supplies, even while all nodes are up. That is so if the record is known to be missing,
// or if it may be only on members that have lost their copies or their role. A record does not count
// if it is in a snapshot that every worker can use.
//
// The result assumes that the nodes in returned serve their copies again, as after the return of their
// old disks.
//
// Such a replica waits for the record forever. It does not load a later snapshot, and a flush of the
// other replicas does not help it. Measured with Restate 1.8.1: five of eight new replicas stalled.
func (p *Partition) MayLackRecords(returned ...cluster.NodeID) bool {
	hasNoReturnedMember := func(segment *snapshots.Segment) bool {
		return segment == nil || !lists.Overlap(segment.Nodeset(), returned)
	}
	if p.Missing != nil && p.Missing.Covered != Yes && hasNoReturnedMember(p.SegmentWith(p.Missing.Last)) {
		return true
	}
	if p.OpenSegmentLost && hasNoReturnedMember(p.Log.Tail()) {
		return true
	}
	for i := range p.NeededSegments() {
		if segment := &p.Log.Segments[i]; segment.Placement != nil && p.model.mayLackRecord(segment, returned) {
			return true
		}
	}
	return false
}

// mayLackRecord reports whether some record of a replicated segment may be only on members that do
// not serve it, apart from the nodes in returned.
func (m *Model) mayLackRecord(segment *snapshots.Segment, returned []cluster.NodeID) bool {
	if m.CountLost(segment)+segment.Placement.MemberCounts.AwaitingRole == 0 { // nearly always
		return false
	}
	others := slices.DeleteFunc(m.Members(segment), func(member cluster.Member) bool {
		return slices.Contains(returned, member.Node)
	})
	return MayHaveNoCopy(segment, others) || MayNeedMissingRole(segment, others)
}
