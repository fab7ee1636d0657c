package statediff

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// Restate seals the open segment of a log at the tail that the responding members report. If they
// have no record, the next segment replaces it at the same base LSN. Records that only absent
// members stored are then lost, and the metadata keeps no trace of them. Measured with Restate
// 1.7.12: one stale member sealed three segments as empty, which lost 31 acknowledged writes.

// AbsentMemberSegments returns the segments whose nodesets contain an absent node, according to the
// findings of the state.
func (state *State) AbsentMemberSegments() lint.Set {
	var sets []lint.Set
	for _, f := range state.Findings {
		if f.IsAboutAbsentMember() && f.Affected.Unit == lint.SegmentUnit {
			sets = append(sets, f.Affected)
		}
	}
	return lint.Union(sets...)
}

// openSegments computes State.OpenSegments: the base LSN of each open segment that has an absent
// member.
func (state *State) openSegments() map[cluster.LogletID]cluster.LSN {
	open := make(map[cluster.LogletID]cluster.LSN)
	for _, r := range state.AbsentMemberSegments().Ranges {
		log := state.logs.Get(r.Log)
		if log == nil {
			continue
		}
		if tail := log.Tail(); tail != nil && tail.Placement != nil && uint32(tail.Index) == r.Last {
			open[cluster.NewLogletID(log.ID, tail.Index)] = tail.BaseLSN
		}
	}
	return open
}

// sealedAsEmpty returns the segments that had an absent member in the earlier state, and that have
// since disappeared from their logs without being trimmed. Restate sealed such a segment as empty,
// and replaced it.
func (c *comparer) sealedAsEmpty() lint.Set {
	exposed := c.before.AbsentMemberSegments()
	if exposed.IsZero() || !c.canShowRepair() {
		return lint.Set{}
	}
	var replaced []lint.Range
	for log := range c.after.logs.All() {
		replaced = append(replaced, skippedIndexes(log)...)
	}
	for id, base := range c.before.OpenSegments {
		if isReplaced(c.after.logs.Get(id.Log()), id.Index(), base) {
			replaced = append(replaced, lint.SegmentRange(id, 0))
		}
	}
	return exposed.Intersect(lint.NewSet(lint.SegmentUnit, replaced...))
}

// skippedIndexes returns the ranges of segment indexes that are missing from the chain of log, and
// that a trim cannot explain, because a trim removes only the start of a chain.
func skippedIndexes(log *snapshots.Log) []lint.Range {
	var skipped []lint.Range
	var next uint64 // the index that follows the previous segment
	if head := log.Head(); head != nil && head.BaseLSN > cluster.OldestLSN {
		next = uint64(head.Index)
		if head.Kind == snapshots.SealMarker { // it may repeat the index of a trimmed segment
			next++
		}
	}
	for i := range log.Segments {
		segment := &log.Segments[i]
		end := uint64(segment.Index)
		if segment.Kind == snapshots.SealMarker { // it has the index of the segment that it sealed
			end++
		}
		if next < end {
			skipped = append(skipped, lint.Range{Log: log.ID, First: uint32(next), Last: uint32(end - 1)})
		}
		next = max(next, uint64(segment.Index)+1)
	}
	return skipped
}

// isReplaced reports whether the segment with the given index and base LSN was replaced in log,
// which means that a later segment or a seal marker begins at the same LSN. log may be nil.
func isReplaced(log *snapshots.Log, index cluster.SegmentIndex, base cluster.LSN) bool {
	if log == nil {
		return false
	}
	return slices.ContainsFunc(log.Segments, func(segment snapshots.Segment) bool {
		isSuccessor := segment.Index > index || segment.Kind == snapshots.SealMarker
		return isSuccessor && segment.BaseLSN == base
	})
}

// SealedEmptyCaveat is the sentence that accompanies each report of segments that were sealed as
// empty. The metadata shows neither whether a segment had records, nor whether its sequencer ran.
const SealedEmptyCaveat = "An empty segment is normal if its log was idle and its sequencer was running, " +
	"but otherwise its records may be lost, so keep the disks of its absent members."

// EmptySegmentFact is the Event.Fact for a log in which two things happened between the two states:
// its open segment was sealed as empty, and a member of that segment was removed too early. If the
// removal came first, records may be lost.
//
// FactChange.Before.Number is the index of the segment, and FactChange.After.Nodes lists the
// removed members. If a member was already absent in the earlier state, FindingSealedEmpty is
// reported instead.
const EmptySegmentFact = "empty segment"

// addEmptySegments adds a change of EmptySegmentFact for each log whose open segment was sealed as
// empty, if a member of that segment became absent between the two states.
func (c *comparer) addEmptySegments(changes factChanges) {
	wasAbsent, isAbsent := c.before.absentMembers(), c.after.absentMembers()
	if len(isAbsent) == 0 {
		return
	}
	for id, log := range lists.SortedEntries(c.before.Chains) {
		tail, later := log.Tail(), c.after.logs.Get(id)
		if tail == nil || tail.Placement == nil || !isReplaced(later, tail.Index, tail.BaseLSN) {
			continue
		}
		hasLeft := func(n cluster.NodeID) bool { return isAbsent[n] && !wasAbsent[n] }
		left := lists.Without(lists.Filter(tail.Placement.Nodeset, hasLeft), membersOfSuccessor(later, tail))
		if len(left) > 0 {
			segment := analyze.FactValue{Text: cluster.NewLogletID(id, tail.Index).String(), Number: uint64(tail.Index)}
			changes.add(analyze.NumberedEntity(analyze.LogEntity, id), EmptySegmentFact,
				segment, analyze.NodeSetValue(left))
		}
	}
}

// membersOfSuccessor returns the nodeset of the segment in log that directly replaced the given
// empty segment, or nil if that successor is gone too.
//
// The members of the successor were still present when the empty segment was sealed, because
// Restate does not choose a removed or disabled node, even if `restatectl logs reconfigure
// --nodeset` lists it (measured with 1.7.12). The nodeset of a later segment would not prove that,
// because an id can be registered again.
func membersOfSuccessor(log *snapshots.Log, empty *snapshots.Segment) []cluster.NodeID {
	for _, segment := range log.Segments {
		if segment.Index == empty.Index+1 && segment.BaseLSN == empty.BaseLSN && segment.Placement != nil {
			return segment.Placement.Nodeset
		}
	}
	return nil
}

// absentMembers returns the set of the absent nodes that untrimmed segments reference.
func (state *State) absentMembers() map[cluster.NodeID]bool {
	absent := make(map[cluster.NodeID]bool)
	for _, f := range state.Findings {
		if f.IsAboutAbsentMember() && !f.Affected.IsTrimmed() {
			absent[*f.Subject.Node] = true
		}
	}
	return absent
}

func describeEmptySegment(level int, _, after analyze.FactValue) string {
	members := "a member"
	if level == 0 {
		members = wording.Join(after.Nodes, " or ")
	}
	return "a segment was sealed as empty. If " + members + " was absent by then, records may be lost"
}
