package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/sim"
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
var idsAreNoSequencers = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.logsSequencedBy(args.Nodes)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List {
		return actions.MoveLogWrites.UnlessEmpty(message.Logs(model.logsSequencedBy(args.Nodes)...))
	},
	obstacle: says("{nodes} must not start while an open segment names {it|one of them} as its sequencer."),
}

func (m *model) logsSequencedBy(ids []cluster.NodeID) []cluster.LogID {
	return m.logsWithOpenSegment(func(open *snapshots.Segment) bool { return lists.HasSorted(ids, open.Sequencer.ID) })
}

// logsWithOpenSegment returns, in ascending order, the logs that no step has moved, and that end
// with a replicated segment for which match is true.
func (m *model) logsWithOpenSegment(match func(*snapshots.Segment) bool) []cluster.LogID {
	return lists.Filter(allLogs(m.snapshot()), func(id cluster.LogID) bool {
		tail := m.status.LatestSegment(id)
		return tail.Placement != nil && !lists.HasSorted(m.movedLogs, id) && match(tail)
	})
}
