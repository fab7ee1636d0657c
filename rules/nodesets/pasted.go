package nodesets

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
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
		reportLoglets(pass, absentMembers(pass.Snapshot, pass.Snapshot.PastedLoglets(), presences...))
	}
}

// logletsByMember maps absent nodes to the loglets whose nodesets contain them.
type logletsByMember map[cluster.NodeID][]*snapshots.Loglet

// absentMembers returns the members of the given loglets that have one of the given presences.
func absentMembers(s *snapshots.Snapshot, loglets []*snapshots.Loglet, presences ...snapshots.Presence) logletsByMember {
	members := make(logletsByMember)
	for _, loglet := range loglets {
		for _, id := range loglet.Nodeset {
			if slices.Contains(presences, s.Presence(id)) {
				members[id] = append(members[id], loglet)
			}
		}
	}
	return members
}

// take removes the node refs.ID from m, and returns those of its loglets that refs lacks.
func (m logletsByMember) take(refs *noderefs.NodeRefs) []*snapshots.Loglet {
	loglets := m[refs.ID]
	if len(loglets) == 0 {
		return nil
	}
	delete(m, refs.ID)
	stored := lists.SortedUnion(refs.Nodesets.IDs())
	return lists.Filter(loglets, func(l *snapshots.Loglet) bool { return !lists.HasSorted(stored, l.ID) })
}

func reportLoglets(pass *lint.Pass, members logletsByMember) {
	for id, loglets := range lists.SortedEntries(members) {
		reportPastedMember(pass, id, loglets)
	}
}

// recaptureLater is the action for a reference that only newer input than the documents shows. The
// repair needs the whole chain, with its trim point.
var recaptureLater = actions.Action{
	Kind: actions.Recapture,
	Do: message.New("Capture or export the cluster again, and follow the new report. " +
		"The metadata has changed since it was read."),
}

// reportPastedMember reports the loglets whose nodesets contain the absent node id.
func reportPastedMember(pass *lint.Pass, id cluster.NodeID, loglets []*snapshots.Loglet) {
	affected := segmentsOf(loglets)
	needed := withLoglets(noderefs.Tally{}, loglets)
	if pass.Snapshot.Logs == nil { // the paste may omit the later segments of a log
		needed.Open, needed.Undetermined = 0, needed.Open
	}
	repair := actions.List{recaptureLater}
	if pass.Snapshot.Partial != nil {
		repair = advice.ExportMetadata(pass.Snapshot)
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
		Actions: repair,
	})
}

// withLoglets returns the tally with the given loglets added.
func withLoglets(tally noderefs.Tally, loglets []*snapshots.Loglet) noderefs.Tally {
	open := segmentsOf(lists.Filter(loglets, func(l *snapshots.Loglet) bool { return !l.Sealed })).Len()
	tally.Open += open
	tally.Sealed += segmentsOf(loglets).Len() - open
	return tally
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
