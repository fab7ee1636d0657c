package durability

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A shortfall is a sealed segment whose last record has fewer copies than its replication requires,
// although every member reported its tail. A write quorum stored that record, so some member has
// lost it, or has changed its location. Measured with Restate 1.8.1 on emptied and on intact log
// servers, and with 1.7.12 after a change of zone.
type shortfall struct {
	loglet cluster.LogletID
	short  []cluster.NodeID // the members whose tails are below the end of the segment
	// hasEnoughNodes is true if the members that have the last record are enough in number, but are in
	// too few zones or regions. The record may then have been written while a member had another
	// location.
	hasEnoughNodes bool
}

// findShortfalls returns the shortfalls of all untrimmed segments.
func findShortfalls(capture *evidence.Capture) (found []shortfall) {
	for log := range capture.Logs.All() {
		// The chain may have been read after the rows, which are final only once the log has moved
		// on.
		laterSegmentReported := false
		for i := len(log.Segments) - 1; i >= 0; i-- {
			segment := &log.Segments[i]
			rows := capture.Live.LogletWorkers(segment)
			if len(rows) == 0 {
				continue
			}
			records, isNeeded := sealedRange(log, i, TrimPoint(log))
			if isNeeded && laterSegmentReported {
				if short := shortMembers(capture.Nodes, segment, records.Last, rows); short != nil {
					hasEnough := len(segment.Placement.Nodeset)-len(short) >= segment.Placement.Replication.Copies()
					found = append(found, shortfall{segment.Loglet, short, hasEnough})
				}
			}
			laterSegmentReported = true
		}
	}
	return found
}

// shortMembers returns the members of segment that lack its last record, but only if the remaining
// members do not form a write quorum. It returns nil if some member did not report on the segment,
// or is already marked as having lost its copies.
func shortMembers(
	nodes *snapshots.NodesConfiguration, segment *snapshots.Segment, last cluster.LSN, rows []*evidence.LogletWorker,
) (short []cluster.NodeID) {
	placement := segment.Placement
	for _, id := range placement.Nodeset {
		row := rowOf(rows, id)
		if row == nil || row.LocalTail == 0 {
			return nil
		}
		if row.LocalTail.LSN(segment.BaseLSN) <= last {
			short = append(short, id)
		}
	}
	if short == nil || placement.MemberCounts.Lost > 0 || placement.ReplicationErr != nil {
		return nil
	}
	checker := cluster.NewChecker(nodes.Members(placement.Nodeset), placement.Replication)
	isSatisfiable := checker.WriteQuorum(func(cluster.Member) bool { return true })
	hasLast := func(member cluster.Member) bool { return !slices.Contains(short, member.Node) }
	if !isSatisfiable || checker.WriteQuorum(hasLast) {
		return nil
	}
	return short
}

// addShortfalls attributes each shortfall to the members that probably lost its last record, and
// adds the loglet to their entries in stores.Damaged. These are the short members that are already
// known to be damaged or, failing that, the only short member that may have been emptied. In any
// other case, it lists all short members in stores.Short.
func (stores *LogStores) addShortfalls(shortfalls []shortfall, histories map[cluster.NodeID]*storeHistory) {
	emptied := make(map[cluster.NodeID][]cluster.LogletID)
	for _, segment := range shortfalls {
		damaged := lists.Filter(segment.short, func(id cluster.NodeID) bool { return stores.Damaged[id] != nil })
		empty := lists.Filter(segment.short, func(id cluster.NodeID) bool { return histories[id].mayBeEmptied() })
		addTo := func(loglets map[cluster.NodeID][]cluster.LogletID, ids []cluster.NodeID) {
			for _, id := range ids {
				loglets[id] = append(loglets[id], segment.loglet)
			}
		}
		switch {
		case len(damaged) > 0:
			addTo(stores.Damaged, damaged)
		case len(empty) == 1: // of several, some may have been down
			addTo(emptied, empty)
		default:
			addTo(stores.Short, segment.short)
			if !segment.hasEnoughNodes {
				stores.onTooFewNodes = append(stores.onTooFewNodes, segment.loglet)
			}
		}
	}
	for id, loglets := range emptied {
		stores.Damaged[id] = slices.Concat(loglets, histories[id].empty)
	}
	// Restore the order of the lists. A server with a proven defect is no longer merely suspected.
	slices.Sort(stores.onTooFewNodes)
	for _, byNode := range []map[cluster.NodeID][]cluster.LogletID{stores.Damaged, stores.Short} {
		for id, loglets := range byNode {
			byNode[id] = lists.SortedUnion(loglets)
			delete(stores.PossiblyEmptied, id)
		}
	}
}

// LocationMayExplain reports whether the given log server is listed in Short, but possibly without
// any lost copy. That is so if, in each of its segments there, the last record is on enough nodes,
// and only in too few zones or regions. A change of a member's location has the same effect.
func (stores *LogStores) LocationMayExplain(id cluster.NodeID) bool {
	isOnTooFewNodes := func(loglet cluster.LogletID) bool { return lists.HasSorted(stores.onTooFewNodes, loglet) }
	return stores.Short[id] != nil && !slices.ContainsFunc(stores.Short[id], isOnTooFewNodes)
}
