package durability

import (
	"cmp"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// TrimPoint returns the highest LSN of log that is known to be trimmed, or 0 if there is none.
// A segment leaves the chain once its last LSN is trimmed, so the first base LSN is evidence too.
func TrimPoint(log *snapshots.Log) cluster.LSN {
	if log == nil || log.Head() == nil {
		return 0
	}
	return max(log.TrimPoint.LSN, lsnBefore(log.LatestStart().Head()))
}

// lsnBefore returns the LSN that precedes the first record of segment, or 0 if there is none.
func lsnBefore(segment *snapshots.Segment) cluster.LSN {
	return max(segment.BaseLSN, cluster.OldestLSN) - 1
}

// sealedRange returns the LSNs of segment i that are above trimPoint. ok is false if there are
// none, or if the segment is the last of the chain.
func sealedRange(log *snapshots.Log, i int, trimPoint cluster.LSN) (records Range, ok bool) {
	if i+1 == len(log.Segments) {
		return records, false
	}
	base := log.Segments[i].BaseLSN
	end := log.Segments[i+1].BaseLSN
	records = Range{First: max(base, trimPoint+1), Last: end - 1}
	return records, base < end && trimPoint < records.Last
}

// SegmentWith returns the segment that holds the record lsn, or nil if that record is trimmed or
// not known to exist.
func (p *Partition) SegmentWith(lsn cluster.LSN) *snapshots.Segment {
	if p.Log == nil || lsn <= p.TrimPoint() || lsn > p.Tail {
		return nil
	}
	for i := len(p.Log.Segments) - 1; i >= 0; i-- {
		if p.Log.Segments[i].BaseLSN <= lsn {
			return &p.Log.Segments[i]
		}
	}
	return nil
}

// firstWorker returns the lowest id of the nodes that are workers or were removed. It returns 0 if
// there is none, or if the cluster never had a second node. nodes may be nil.
func firstWorker(nodes *snapshots.NodesConfiguration) cluster.NodeID {
	if nodes == nil || nodes.Len() < 2 {
		return 0
	}
	for node := range nodes.All() {
		if node.Removed || node.HasRole(cluster.RoleWorker) {
			return node.ID
		}
	}
	return 0
}

// hasLeftLocalLog returns the value for Partition.LeftLocalLog. The metadata does not name the node
// of a local segment. It is taken to be the worker with the lowest id, which provisioned the
// cluster.
func (s *Sources) hasLeftLocalLog() Tristate {
	kind := s.Log.Tail().Kind
	isOnOneNode := kind == snapshots.Local || kind == snapshots.InMemory
	owner := s.model.firstWorker
	if !isOnOneNode || owner == 0 {
		return No
	}
	epoch := s.model.capture.Epoch(s.ID)
	if epoch == nil || epoch.Current == nil || len(epoch.Current.ReplicaSet) == 0 {
		return Unknown
	}
	current := epoch.Current
	hasOtherLeader := epoch.Leader != nil && epoch.Leader.Node.ID != owner
	runsElsewhere := !slices.Contains(current.ReplicaSet, owner) || hasOtherLeader
	hasOnlyFirstReplica := current.Version == 1 && len(current.ReplicaSet) == 1
	switch {
	case hasOnlyFirstReplica:
		return No
	case current.Version > 1 && runsElsewhere:
		return Yes
	}
	return Unknown // it may have moved and returned
}

// findTail returns the highest LSN that the chain implies, or that a log server or a replica
// reported.
func (s *Sources) findTail() cluster.LSN {
	tail := reportedTail(s.Log.Tail(), s.model.capture.Live.LogletWorkers(s.Log.Tail()))
	for i := range s.processors {
		tail = max(tail, s.processors[i].LastAppliedLSN, s.processors[i].SampledLSN)
	}
	return tail
}

// reportedTail returns the last LSN of segment that one of the given log servers stores, or knows
// to be committed.
func reportedTail(segment *snapshots.Segment, servers []*evidence.LogletWorker) cluster.LSN {
	tail := lsnBefore(segment)
	for _, server := range servers {
		if end := max(server.LocalTail, server.GlobalTail); end > emptyTail {
			tail = max(tail, end.LSN(segment.BaseLSN)-1)
		}
	}
	return tail
}

// findMissingRecords returns the smallest range that spans all records above trimPoint that are on
// no log server. found is false if the capture proves no such loss.
func (s *Sources) findMissingRecords(trimPoint cluster.LSN) (missing Range, found bool) {
	// The chain may have been read after the log servers were queried. Their rows for a segment are
	// final only if they are sealed, or if a later segment already existed.
	laterSegmentReported := false
	for i := len(s.Log.Segments) - 1; i >= 0; i-- {
		segment := &s.Log.Segments[i]
		if segment.Placement == nil {
			continue
		}
		servers := s.model.capture.Live.LogletWorkers(segment)
		records, hasRecords := sealedRange(s.Log, i, trimPoint)
		if s.Log.IsOpen(i) && trimPoint < cluster.MaxLSN {
			// A replica may already be in a later segment, which the captured chain lacks. So its LSN
			// counts only if all members are known to have lost records.
			records = Range{max(segment.BaseLSN, trimPoint+1), reportedTail(segment, servers)}
			if s.Tail > records.Last && lists.All(s.model.Members(segment), cluster.Member.IsLost) {
				records.Last = s.Tail
			}
			hasRecords = records.First <= records.Last // an open segment can be empty
		}
		if hasRecords {
			end, known := s.model.endOfCopies(segment, servers, laterSegmentReported)
			if known && end <= records.Last {
				missing.First = max(records.First, end)
				missing.Last = max(missing.Last, records.Last)
				found = true
			}
		}
		laterSegmentReported = laterSegmentReported || len(servers) > 0
	}
	return missing, found
}

// hasLostOpenSegment reports whether all members of the last segment are marked as having lost
// their copies, and no log server reported a row for that segment.
func (s *Sources) hasLostOpenSegment() bool {
	segment := s.Log.Tail()
	if segment.Placement == nil || len(s.model.capture.Live.LogletWorkers(segment)) > 0 {
		return false
	}
	nodeset := segment.Placement.Nodeset
	return segment.Placement.MemberCounts.Lost > 0 && len(nodeset) > 0 && lists.All(nodeset, s.model.IsMarkedLost)
}

// endOfCopies returns the LSN after the last record of segment that any member of its nodeset has.
// servers are the rows that log servers reported for the segment. If rowsAreFinal is set, even an
// unsealed row is taken to show the server's last record. known is false if a member may have more
// records than the capture shows.
func (m *Model) endOfCopies(
	segment *snapshots.Segment, servers []*evidence.LogletWorker, rowsAreFinal bool,
) (end cluster.LSN, known bool) {
	// A member without a row may have records, unless it has lost its copies. If there are no rows at
	// all, the member counts decide that without a loop over the nodeset.
	counts := segment.Placement.MemberCounts
	areAllLost := counts.Lost > 0 && counts.Lost == counts.Distinct
	hasEvidence := len(servers) > 0 || areAllLost
	if !hasEvidence || len(segment.Placement.Nodeset) == 0 {
		return 0, false
	}
	end = segment.BaseLSN
	for _, id := range segment.Placement.Nodeset {
		i, reported := slices.BinarySearchFunc(servers, id, func(row *evidence.LogletWorker, id cluster.NodeID) int {
			return cmp.Compare(row.Node.ID, id)
		})
		if !reported {
			if m.IsMarkedLost(id) {
				continue
			}
			return 0, false
		}
		row := servers[i]
		isFinal := rowsAreFinal || row.Sealed
		if row.LocalTail == 0 || !isFinal {
			return 0, false
		}
		end = max(end, row.LocalTail.LSN(segment.BaseLSN))
	}
	return end, true
}

// lastLocalLSN returns the last LSN above trimPoint that is in a sealed segment of the local
// provider, or 0 if there is none.
func lastLocalLSN(log *snapshots.Log, trimPoint cluster.LSN) cluster.LSN {
	for i := len(log.Segments) - 1; i >= 0; i-- {
		if log.Segments[i].Kind != snapshots.Local {
			continue
		}
		if records, ok := sealedRange(log, i, trimPoint); ok {
			return records.Last
		}
	}
	return 0
}

// IsMarkedLost reports whether the nodes configuration shows that a node's copies of records are
// lost or no longer readable. That includes an unknown member, whose entry was erased.
func (m *Model) IsMarkedLost(id cluster.NodeID) bool {
	if m.capture.Nodes == nil {
		return false
	}
	return m.capture.Nodes.Member(id).IsLost()
}
