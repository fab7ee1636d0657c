package statediff

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// concealmentAdvice stands in for the plan of check, which cannot see a concealed member.
const concealmentAdvice = "Keep the old disk, and do not remove another log server, until these segments are trimmed."

// ReturnedDiskCaveat is the sentence for DoubtIDRegisteredAgain that says why it is only a doubt.
const ReturnedDiskCaveat = "The exports cannot tell whether the old disk has returned."

// isConcealed reports whether c is about an absent member that the later state does not show.
func (c FindingChange) isConcealed() bool {
	return c.Doubt.ConcealsAbsence() || c.Concealment != NoDoubt
}

// addConcealedMembers reports the servers that left untrimmed segments between the two states,
// although neither state has an absent member: another server took the id, or the nodeset was
// edited.
func (c *comparer) addConcealedMembers() {
	isEdit := func(e Event) bool { return e.Fact == editedNodesetFact }
	hasSign := len(c.ReplacedNodes) > 0 || slices.ContainsFunc(c.Events, isEdit)
	if !hasSign || !c.canShowRepair() || !c.after.ranRule(removedNodeRule) {
		return
	}
	wasAbsent, isAbsent := c.before.absentMembers(), c.after.absentMembers()
	for id, ranges := range lists.SortedEntries(c.segmentsOfFormerMembers()) {
		segments := c.after.withoutTrimmed(c.before.withoutTrimmed(lint.NewSet(lint.SegmentUnit, ranges...)))
		hadNoCopies := cluster.StorageState(c.before.nodeFacts(id)[StorageFact].Text).IsProvisioning()
		if !segments.IsZero() && !hadNoCopies && !wasAbsent[id] && !isAbsent[id] {
			c.Findings = append(c.Findings, c.concealedMember(id, segments))
		}
	}
}

// concealedMember returns the new error about a server that has left the given segments.
func (c *comparer) concealedMember(id cluster.NodeID, segments lint.Set) FindingChange {
	count := wording.Count(segments.Len(), "log segment")
	concealment := DoubtNodesetEdited
	f := &lint.Finding{
		Rule:     removedNodeRule,
		Subject:  lint.Subject{Node: &id},
		Title:    fmt.Sprintf("%v was edited out of %s that still needed it", id, count),
		Expected: "the same members until a segment is trimmed",
		Why:      "Editing a nodeset copies no records, so some may have too few copies.",
	}
	if c.isReplaced(id) {
		concealment = DoubtIDRegisteredAgain
		f.Title = fmt.Sprintf("The id %v was reused while %s still needed its old disk", id, count)
		f.Why = "A server with another disk lacks the node's records, so some may have too few copies."
	}
	f.SetAffected(segments)
	analyze.AssignFingerprints(f)
	return FindingChange{Kind: FindingNew, Record: RecordOf(f), IsFromComparison: true, Concealment: concealment}
}

func (c *comparer) isReplaced(id cluster.NodeID) bool {
	_, isFound := slices.BinarySearch(c.ReplacedNodes, id)
	return isFound
}

// segmentsOfFormerMembers returns, by node, the segments of both states that have lost that server.
// It returns nil if the states have different segments under one index. That happens after a
// restore of the metadata whose versions have caught up, which also lowers generations.
func (c *comparer) segmentsOfFormerMembers() map[cluster.NodeID][]lint.Range {
	segments := make(map[cluster.NodeID][]lint.Range)
	for log := range c.after.logs.All() {
		earlier := replicatedSegments(c.before.Chains[log.ID])
		for index, now := range lists.SortedEntries(replicatedSegments(log)) {
			was := earlier[index]
			if was == nil {
				continue
			}
			hasLeft := func(id cluster.NodeID) bool {
				return c.isReplaced(id) || !slices.Contains(now.Placement.Nodeset, id)
			}
			// An edit may replace a removed sequencer too.
			hasOtherSequencer := was.Sequencer != now.Sequencer && c.after.nodeFacts(was.Sequencer.ID) != nil
			if was.BaseLSN != now.BaseLSN || hasOtherSequencer {
				return nil
			}
			for _, id := range lists.Filter(was.Placement.Nodeset, hasLeft) {
				segments[id] = append(segments[id], lint.SegmentRange(cluster.NewLogletID(log.ID, index), lint.Error))
			}
		}
	}
	return segments
}

// replicatedSegments returns the segments of log that have a nodeset, by index. log may be nil.
func replicatedSegments(log *snapshots.Log) map[cluster.SegmentIndex]*snapshots.Segment {
	if log == nil {
		return nil
	}
	segments := make(map[cluster.SegmentIndex]*snapshots.Segment, len(log.Segments))
	for i := range log.Segments {
		if segment := &log.Segments[i]; segment.Placement != nil {
			segments[segment.Index] = segment
		}
	}
	return segments
}
