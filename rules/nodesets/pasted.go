package nodesets

import (
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/lists"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// reportPastedMembers returns a function for lint.Rule.RunPartial. That function runs if the user
// has supplied text that restatectl printed, in place of the nodes configuration or the log
// metadata. It reports each nodeset member whose snapshots.Presence, such as Removed, is among the
// given values.
//
// Pasted output does not include trim points, so the findings make no statement about quorums or
// data loss, and their steps only collect evidence.
func reportPastedMembers(presences ...snapshots.Presence) func(*lint.Pass) {
	return func(pass *lint.Pass) {
		snapshot := pass.Snapshot
		byMember := make(map[cluster.NodeID][]*snapshots.Loglet)
		for _, loglet := range snapshot.PastedLoglets() {
			for _, id := range loglet.Nodeset {
				if slices.Contains(presences, snapshot.Presence(id)) {
					byMember[id] = append(byMember[id], loglet)
				}
			}
		}
		for id, loglets := range lists.SortedEntries(byMember) {
			reportPastedMember(pass, id, loglets)
		}
	}
}

// reportPastedMember reports the loglets whose nodesets contain the absent node id.
func reportPastedMember(pass *lint.Pass, id cluster.NodeID, loglets []*snapshots.Loglet) {
	affected := segmentsOf(loglets)
	notSealed := segmentsOf(lists.Filter(loglets, func(l *snapshots.Loglet) bool { return !l.Sealed })).Len()
	needed := noderefs.Tally{Open: notSealed, Sealed: affected.Len() - notSealed}
	if pass.Snapshot.Logs == nil { // the paste may omit the later segments of a log
		needed.Open, needed.Undetermined = 0, notSealed
	}
	pass.ReportAs(stillNeeded(pass, pastedAbsences[pass.Snapshot.Presence(id)], needed), lint.Finding{
		Subject:  lint.Subject{Node: &id},
		Affected: affected,
		Observed: fmt.Sprintf("%v in the nodeset of loglet %v", id, loglets[0].ID),
		Expected: "a nodeset of registered nodes that are not disabled",
		Why: "The segment may have fewer copies than configured, and tolerates fewer failures. " +
			"If `restatectl replicated-loglet info` panicked on it, that is a bug in restatectl, " +
			"not a cluster failure.",
		Pos:     loglets[0].Pos,
		Actions: advice.ExportMetadata(pass.Snapshot),
	})
}

func segmentsOf(loglets []*snapshots.Loglet) lint.Set {
	ranges := lists.Map(loglets, func(l *snapshots.Loglet) lint.Range { return lint.SegmentRange(l.ID, 0) })
	return lint.NewSet(lint.SegmentUnit, ranges...)
}

var pastedAbsences = map[snapshots.Presence]lint.Predicate{
	snapshots.Removed:          wasRemoved,
	snapshots.Unknown:          isUnknown,
	snapshots.RemovedOrUnknown: isUnlisted,
	snapshots.Disabled:         wasDisabled,
}
