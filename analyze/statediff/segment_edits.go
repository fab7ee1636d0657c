package statediff

import (
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// The values of Event.Fact for a log in which an existing segment was edited. Restate never changes
// the parameters of a segment: a replacement gets a higher index (Restate 1.8.1).
const (
	editedNodesetFact     = "nodes of segment"
	editedReplicationFact = "replication of segment"
	editedSequencerFact   = "sequencer of segment"
)

func (e Event) isSegmentEdit() bool {
	return e.Fact == editedNodesetFact || e.Fact == editedReplicationFact || e.Fact == editedSequencerFact
}

// addSegmentEdits adds a change for each segment whose nodeset, replication or sequencer differs
// between two versions of a log. Either version may be nil.
func (changes factChanges) addSegmentEdits(before, after *snapshots.Log) {
	if before == nil || after == nil || slices.EqualFunc(before.Segments, after.Segments, isUnedited) {
		return
	}
	log := analyze.NumberedEntity(analyze.LogEntity, before.ID)
	nodesets := factKey{analyze.LogEntity, editedNodesetFact}
	oldSegments, newSegments := replicatedSegments(before), replicatedSegments(after)
	// Consecutive segments that share a placement share their change too.
	var lastOld, lastNew *snapshots.Placement
	var change *FactChange
	for _, index := range slices.Sorted(maps.Keys(oldSegments)) {
		older, newer := oldSegments[index], newSegments[index]
		if newer == nil {
			continue
		}
		was, now := older.Placement, newer.Placement
		if hasEditedReplication(older, newer) {
			changes.add(log, editedReplicationFact,
				analyze.FactValue{Text: was.Replication.String()}, analyze.FactValue{Text: now.Replication.String()})
		}
		if hasEditedSequencer(older, newer) {
			changes.add(log, editedSequencerFact,
				analyze.FactValue{Text: older.Sequencer.String()}, analyze.FactValue{Text: newer.Sequencer.String()})
		}
		if slices.Equal(was.Nodeset, now.Nodeset) || isSortedCopy(was.Nodeset, now.Nodeset) {
			continue
		}
		if was != lastOld || now != lastNew {
			lastOld, lastNew = was, now
			change = &FactChange{
				Entity: log.Name, ID: log.ID,
				Before: analyze.NodeSetValue(was.Nodeset), After: analyze.NodeSetValue(now.Nodeset),
			}
		}
		if !change.Before.Equal(change.After) {
			changes[nodesets] = append(changes[nodesets], change)
		}
	}
}

// hasEditedReplication reports whether the replication differs between two versions of a replicated
// segment. It returns false if either is unknown, as in a golden file before version 9.
func hasEditedReplication(was, now *snapshots.Segment) bool {
	a, b := was.Placement.Replication, now.Placement.Replication
	return a != b && a.Copies() > 0 && b.Copies() > 0 && hasSameStart(was, now)
}

// hasEditedSequencer is like hasEditedReplication, for the sequencer and its generation.
func hasEditedSequencer(was, now *snapshots.Segment) bool {
	a, b := was.Sequencer, now.Sequencer
	return a != b && a.ID != 0 && b.ID != 0 && hasSameStart(was, now)
}

// hasSameStart reports whether two segments with the same index begin at the same LSN. If they do
// not, another segment has taken the index, which FindRewind reports. It returns true if the earlier
// base LSN is unknown, because a golden file records only those of the newest segments.
func hasSameStart(was, now *snapshots.Segment) bool {
	return was.BaseLSN == 0 || was.BaseLSN == now.BaseLSN
}

// isSortedCopy reports whether the list recorded equals nodeset in sorted order, which is how a
// nodeset is read from a golden file. It returns false for a nodeset of more than 32 members, to
// avoid sorting a large nodeset again for each segment that shares it.
func isSortedCopy(recorded, nodeset []cluster.NodeID) bool {
	var buffer [32]cluster.NodeID
	sorted := buffer[:copy(buffer[:], nodeset)]
	slices.Sort(sorted)
	return len(sorted) == len(nodeset) && slices.Equal(recorded, sorted)
}

// isUnedited reports whether a and b have the same index, and their parameters are not known to differ.
func isUnedited(a, b snapshots.Segment) bool {
	if a.Placement == nil || b.Placement == nil {
		return a.Index == b.Index && a.Placement == b.Placement
	}
	return a.Index == b.Index && slices.Equal(a.Placement.Nodeset, b.Placement.Nodeset) &&
		!hasEditedReplication(&a, &b) && !hasEditedSequencer(&a, &b)
}
