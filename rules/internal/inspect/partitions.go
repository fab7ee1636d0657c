package inspect

import (
	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// NodesAppliedUpTo returns the nodes whose working replica of the partition has applied the log at
// least up to lsn. captured is false if the capture has no processor status for the partition.
func NodesAppliedUpTo(
	pass *diagnosis.Pass, id cluster.PartitionID, lsn cluster.LSN,
) (nodes []cluster.NodeID, captured bool) {
	all := pass.Capture.Live.ProcessorsOf(id)
	caughtUp := lists.Filter(all, func(p evidence.ProcessorStatus) bool {
		return p.LastAppliedLSN >= lsn && p.BrokenReason == ""
	})
	return ProcessorNodeIDs(caughtUp), len(all) > 0
}

// ProcessorNodeIDs returns the node of each processor, in the same order and with repeats.
func ProcessorNodeIDs(processors []evidence.ProcessorStatus) []cluster.NodeID {
	return lists.Map(processors, func(p evidence.ProcessorStatus) cluster.NodeID { return p.Node.ID })
}

// IsAheadOfLog reports whether the partition processor has applied records that its log does not
// contain.
func IsAheadOfLog(p evidence.ProcessorStatus) bool { return p.IsAheadOfLog() }

// IsPartitionReplicationUnsatisfiable reports whether the active workers cannot satisfy the table's
// partition replication.
func IsPartitionReplicationUnsatisfiable(pass *diagnosis.Pass, table *snapshots.Partitions) bool {
	if table.Replication.Copies() == 0 || !HasWorkerStates(pass) {
		return false
	}
	workers := pass.Snapshot.Nodes.Candidates(pass.Snapshot.Nodes.ReplicaCandidateFilter())
	return !cluster.SelectReplicas(workers, table.Replication).Possible()
}
