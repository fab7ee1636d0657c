package timeline

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/evidence/serverlog"
)

// A clusterView is all that is known about the nodes: their states, how far the logs cover them,
// and when they certainly did not work. Stoppages, partitions, events and defects follow from it.
type clusterView struct {
	*nodeStates
	coverage
	absences absences
}

// wouldLogElections reports whether each node that may have worked during span has its log in the
// input, so that no partition got a leader unnoticed.
func (cv *clusterView) wouldLogElections(span Interval) bool {
	isAccountedFor := func(n *nodeHistory) bool {
		logged := min(n.logCoverageStart(), span.end())
		if logged <= span.From && n.HasLog || !n.isMemberAt(span.From) && !n.isMemberAt(span.end()) {
			return true
		}
		a := cv.absences.at(n.ID, span.From)
		return a != nil && a.end() >= logged && (n.HasLog || cv.goneBy[n.ID] != 0)
	}
	return lists.All(cv.sortedNodes, isAccountedFor) && firstOverlap(cv.logGaps, span) == nil &&
		len(cv.unmentionedNodes(span.From)) == 0
}

// failedWriteKinds are the messages that show that a partition cannot write.
var failedWriteKinds = []serverlog.Kind{
	serverlog.AppendWaveFailed, serverlog.ReconfigurationFailed, serverlog.LeaderElectionFailed,
}

// isFailedWrite reports whether a working node logged in m that a partition cannot write.
func (cv *clusterView) isFailedWrite(m message) bool {
	return slices.Contains(failedWriteKinds, m.Kind) && !cv.node(m.Process.Node.ID).isOutOfService(m.Time)
}
