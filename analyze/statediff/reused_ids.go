package statediff

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// reusedIDRule is the rule whose page documents the findings of addReusedIDs, and with which they
// are turned off.
const reusedIDRule = "node-id-reused"

// addReusedIDs adds a finding for each node of after that has taken the id of another server, with
// the segments that still mean that server. No rule can report that: Restate keeps no trace of it in
// the metadata, and counts the new server as a member of these segments (1.7.12 and 1.8.1).
func (d *Difference) addReusedIDs(before, after *State) {
	if _, isEnabled := after.outcomes[reusedIDRule]; !isEnabled || after.nodesVersion() <= before.nodesVersion() {
		return // the captures may be given in reverse order
	}
	for _, node := range after.snapshot.Nodes.Registered(func(node *snapshots.Node) bool { return !node.Unreadable }) {
		// A server that changes its name gets a new id, and its generation never decreases.
		entity := analyze.NumberedEntity("node", node.ID)
		was := before.Facts[entity]
		isReplaced := was["name"].Text != "" && was["name"].Text != after.Facts[entity]["name"].Text ||
			node.Generation.Generation > 0 && uint64(node.Generation.Generation) < was["generation"].Number
		if !isReplaced && !before.IsKnownAbsent(entity) {
			continue
		}
		orphaned := after.segmentsOf(node.ID)
		switch {
		case !isReplaced:
			orphaned = orphaned.Intersect(before.segmentsThatMiss(node.ID))
		case before.snapshot != nil: // a golden file does not tell which segments are new
			orphaned = orphaned.Intersect(before.segmentsOf(node.ID))
		}
		if orphaned = orphaned.Without(after.segmentsThatMiss(node.ID)); !orphaned.IsZero() {
			d.Findings = append(d.Findings, newChange(FindingNew, after.reusedIDFinding(node, orphaned)))
			// the later capture alone counts the new server's copies
			d.Events = slices.DeleteFunc(d.Events, func(e Event) bool {
				return e.Fact == "data" && e.Entities[0].After.Text == "safe"
			})
		}
	}
}

// nodesVersion returns the version of the nodes configuration, or 0 if the state does not have it.
func (state *State) nodesVersion() cluster.Version {
	if state.snapshot == nil {
		return 0
	}
	if nodes := state.snapshot.EffectiveMetadata().Nodes; nodes != nil {
		return nodes.Document.Version
	}
	return 0
}

// segmentsOf returns the untrimmed segments whose nodesets contain a node, as errors.
func (state *State) segmentsOf(id cluster.NodeID) lint.Set {
	var ranges []lint.Range
	for log := range state.snapshot.Logs.All() {
		trimPoint := log.TrimPoint
		for i := range log.Segments {
			segment := &log.Segments[i]
			if segment.Placement != nil && slices.Contains(segment.Placement.Nodeset, id) &&
				noderefs.NewSegment(log, i, trimPoint).State != noderefs.Trimmed {
				index := uint32(segment.Index)
				ranges = append(ranges, lint.Range{Log: log.ID, First: index, Last: index, Severity: lint.Error})
			}
		}
	}
	return lint.NewSet(lint.SegmentUnit, ranges...)
}

// absentMemberRules report the segments that reference an absent node.
var absentMemberRules = []string{"nodeset-removed-node", "nodeset-unknown-node"}

// segmentsThatMiss returns the segments for which findings report a node as absent.
func (state *State) segmentsThatMiss(id cluster.NodeID) lint.Set {
	set := lint.Set{Unit: lint.SegmentUnit}
	for i := range state.Findings {
		if f := &state.Findings[i]; slices.Contains(absentMemberRules, f.Rule) && f.Subject.Node != nil && *f.Subject.Node == id {
			set = lint.Union(set, f.Affected)
		}
	}
	return set
}

// reusedIDFinding returns the finding for segments of the state that mean a predecessor of node.
func (state *State) reusedIDFinding(node *snapshots.Node, segments lint.Set) *lint.Finding {
	var logs, open []cluster.LogID
	for _, r := range segments.Ranges {
		logs = append(logs, r.Log)
		if tail := state.snapshot.Logs.Get(r.Log).Tail(); tail.Placement != nil && uint32(tail.Index) == r.Last {
			open = append(open, r.Log)
		}
	}
	trim := retire.TrimAction(state.snapshot, slices.Compact(logs)...)
	trim.Warning = message.New("Do not remove any log server until the logs are trimmed: it may have the last copy of some records.")
	list := append(actions.MoveLogWrites.UnlessEmpty(message.Logs(open...)), trim)
	f := &lint.Finding{
		Rule: reusedIDRule, Subject: lint.Subject{Node: new(node.ID), NodeName: node.Name, Part: "segments"},
		Title: fmt.Sprintf("%s still %s %v, whose id was reused by another server", wording.Capitalize(segments.String()),
			wording.Plural(segments.Len(), "references", "reference"), node.ID),
		Observed: fmt.Sprintf("%v is registered as %v", node.ID, node.Generation),
		Expected: "an id that no segment references for a new server",
		Why:      "Unless the server runs on the disk of its predecessor, it counts as a member without having the older records.",
		Pos:      node.Pos, Steps: state.model.Plan(list),
	}
	f.SetAffected(segments)
	analyze.AssignFingerprints(f)
	return f
}
