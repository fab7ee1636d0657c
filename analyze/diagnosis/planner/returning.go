package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// absentMembers returns the absent nodes in the nodeset of placement, which may be nil.
func (m *model) absentMembers(placement *snapshots.Placement) []cluster.NodeID {
	if placement == nil {
		return nil
	}
	return lists.Filter(placement.Nodeset, m.status.IsAbsent)
}

// idsAreNoSequencers requires that no open segment names one of the absent Args.Nodes as its
// sequencer, so that they can return while workers run.
var idsAreNoSequencers = establishedBy(
	"{nodes} must not start while an open segment names {it|one of them} as its sequencer.",
	func(model *model, args message.Args) actions.List {
		isSequenced := func(open *snapshots.Segment) bool { return lists.HasSorted(args.Nodes, open.Sequencer.ID) }
		return actions.MoveLogWrites.UnlessEmpty(message.Logs(model.logsWithOpenSegment(isSequenced)...))
	})

// logsWithOpenSegment returns, in ascending order, the logs that no step has moved, and that end
// with a replicated segment for which match is true.
func (m *model) logsWithOpenSegment(match func(*snapshots.Segment) bool) []cluster.LogID {
	return lists.Filter(allLogs(m.capture()), func(id cluster.LogID) bool {
		tail := m.status.LatestSegment(id)
		return tail.Placement != nil && !lists.HasSorted(m.movedLogs, id) && match(tail)
	})
}
