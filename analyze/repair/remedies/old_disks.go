package remedies

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// OldDiskWarning is part of every step that asks for the old disk of a node. In both measured runs,
// writes that the other members had were lost after a member returned from a volume snapshot.
const OldDiskWarning = "A backup or a volume snapshot is not the old disk: it can lose acknowledged writes."

// OwnDiskActions returns the actions to try first if a snapshot and a trim may not repair the
// absence of some nodes. That is the case if, without these nodes, a segment has no write quorum,
// or some records may have no copy. The actions start the nodes from their old disks. If the disks
// are gone, the repair depends on a full capture, so the actions ask for one unless the input is
// one already.
func OwnDiskActions(status *health.Status) actions.List {
	facts := status.Evidence()
	needsLostMembers := func(segment health.LogPlacement) bool {
		placement := segment.Placement
		if placement.MemberCounts.Lost == 0 {
			return false
		}
		holders := lists.Filter(facts.EffectiveNodes.Members(placement.Nodeset), cluster.Member.MayHaveCopies)
		return !cluster.MayBeWriteQuorum(holders, placement.Replication)
	}
	members := health.MembersOf(lists.Filter(status.SegmentsWithoutWriteQuorum(), needsLostMembers))
	for _, p := range facts.Durability.Partitions() {
		members = append(members, soleHolders(facts, p)...)
	}
	absent := absentAmong(facts, lists.SortedUnion(members))
	list := actions.StartRemovedNode.UnlessEmpty(message.Nodes(absent...))
	trimMayFail := len(list) > 0 || status.Has(health.LastCopiesMissing) || status.Has(health.RecordsLost)
	if trimMayFail && !status.IsFullCapture() {
		list = append(list, actions.Action{Kind: actions.CheckFullCapture})
	}
	return list
}

// soleHolders returns the absent nodes that may hold the only copies of records that partition
// still has to read. The list may repeat a node. It always includes the nodes of
// awaitedAbsentNodes. Apart from these, sealed segments do not count if the partition has an active
// replica, because that replica has already read them.
func soleHolders(facts *sim.ClusterEvidence, partition *durability.Partition) (ids []cluster.NodeID) {
	ids = awaitedAbsentNodes(facts, partition.ID)
	lostEnough := func(s snapshots.Segment) bool {
		return s.Placement != nil && s.Placement.MemberCounts.Lost >= s.Placement.Replication.Copies()
	}
	if partition.Log == nil || !slices.ContainsFunc(partition.Log.Segments, lostEnough) { // the usual case
		return ids
	}
	var isListed cluster.IDMap[cluster.NodeID, bool]
	isNew := func(id cluster.NodeID) bool { return !isListed.Get(id) && facts.EffectiveNodes.Class(id).IsAbsent() }
	for i := range partition.NeededSegments() {
		segment := &partition.Log.Segments[i]
		if !lostEnough(*segment) || !slices.ContainsFunc(segment.Placement.Nodeset, isNew) {
			continue
		}
		mustBeRead := partition.Log.IsOpen(i) || !HasActiveReplica(facts, partition)
		if mustBeRead && durability.MayHaveNoCopy(segment, facts.Durability.Members(segment)) {
			for _, id := range absentAmong(facts, segment.Placement.Nodeset) {
				ids = append(ids, id)
				isListed.Set(id, true)
			}
		}
	}
	return ids
}

// awaitedAbsentNodes returns the nodes whose records the partition id is stuck waiting for (see
// sim.PartitionState.IsStranded), in a new slice. It returns nil if the partition is not stuck, or
// if one of these nodes is still in the nodes configuration.
func awaitedAbsentNodes(facts *sim.ClusterEvidence, id cluster.PartitionID) []cluster.NodeID {
	hasReplicas := len(facts.Capture.Live.ProcessorsOf(id)) > 0
	if !hasReplicas || !facts.PartitionState(id).IsStranded() {
		return nil
	}
	awaited := facts.PartitionState(id).Stranded[0].Absent
	if absent := absentAmong(facts, awaited); len(absent) == len(awaited) {
		return absent
	}
	return nil
}

// WaitsForAbsentNodes reports whether partition has replicas, none of which is active, while
// records of its log may be only on absent nodes.
func WaitsForAbsentNodes(facts *sim.ClusterEvidence, partition *durability.Partition) bool {
	hasReplicas := len(facts.Capture.Live.ProcessorsOf(partition.ID)) > 0
	return hasReplicas && !HasActiveReplica(facts, partition) && len(soleHolders(facts, partition)) > 0
}

// HasActiveReplica reports whether a replica of p has finished its first replay of the log, and so
// has applied all records of the sealed segments.
func HasActiveReplica(facts *sim.ClusterEvidence, p *durability.Partition) bool {
	return slices.ContainsFunc(facts.Capture.Live.ProcessorsOf(p.ID), func(r evidence.ProcessorStatus) bool {
		return p.IsActiveOn(r.Node.ID)
	})
}

func absentAmong(facts *sim.ClusterEvidence, ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool { return facts.EffectiveNodes.Class(id).IsAbsent() })
}
