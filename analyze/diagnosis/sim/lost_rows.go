package sim

import (
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// HasRecentProgress reports whether a replica of the partition applied a record just before or
// during the capture, which shows that the partition had a leader and a writable log.
func (e *ClusterEvidence) HasRecentProgress(id cluster.PartitionID) bool {
	return e.PartitionState(id).recentlyApplied || e.ObservedAvailability(id) == Yes
}

// MayHideCrashLoop reports whether a running node has restarted so much more often than its peers
// that only its uptime, which the capture lacks, could rule out a crash loop.
func (e *ClusterEvidence) MayHideCrashLoop() bool {
	var highest *Node
	secondHighest := uint32(0)
	for i := range e.NodeStates {
		switch node := &e.NodeStates[i]; {
		case node.Running != Yes:
		case highest == nil:
			highest = node
		case node.Generation.Generation > highest.Generation.Generation:
			secondHighest = highest.Generation.Generation
			highest = node
		default:
			secondHighest = max(secondHighest, node.Generation.Generation)
		}
	}
	return secondHighest > 0 && highest.Generation.Generation-secondHighest >= crashLoopMinRestarts &&
		!highest.RestartsOften && e.Capture.Observations.Uptime(highest.ID) == 0
}

// mayLackRows reports whether node id is running, and the query of table failed to return its rows,
// or returned none of them without a warning. The absence of a row then proves nothing about the
// node. table is LiveProcessors or LiveLoglets.
func (e *ClusterEvidence) mayLackRows(table documents.Kind, id cluster.NodeID) bool {
	reported := e.reported.processors
	if table == documents.LiveLoglets {
		reported = e.reported.loglets
	}
	return e.IsKnownToRun(id) && (e.Capture.LacksRows(table, id) || !reported[id])
}

// ReportedLoglets reports whether the table loglet_workers has any row of node id.
func (e *ClusterEvidence) ReportedLoglets(id cluster.NodeID) bool { return e.reported.loglets[id] }

// ReportedSettings reports whether the table config has any row of node id.
func (e *ClusterEvidence) ReportedSettings(id cluster.NodeID) bool { return e.reported.settings[id] }
