package invariant

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
)

// replicatingActions give any partition new replicas, and addingActions add a node that gets some.
var (
	replicatingActions = []actions.Kind{actions.RaiseReplication, actions.RaisePartitionReplication, actions.DrainWorker}
	addingActions      = []actions.Kind{
		actions.AddNode, actions.AddWorker, actions.AddLogServer, actions.AddMetadataServer, actions.ReactivateWorker,
		actions.ReplaceRestoredNode,
	}
)

// createsStuckReplica reports whether the step gives partitions new replicas while their logs may lack
// records, and no earlier step has created snapshots or brought back an old disk. A flush does not
// count, because it helps only the replicas that exist.
//
// A new node is allowed during an outage, and while logs depend on their sequencers, because the
// cluster may need it before any snapshot is possible.
func (r *replay) createsStuckReplica(step *actions.Step) bool {
	mayLackRecords := r.Has(health.LastCopiesMissing) || r.Has(health.RecordsLost)
	isSupplied := r.did(actions.CreateMissingSnapshots, actions.AbandonSnapshots, actions.ReplaceSnapshots,
		actions.TrimLogs,
		actions.StartRemovedNode, actions.RestoreOldDisk, actions.EnableLogServerReads, actions.RestoreNodeName)
	if !mayLackRecords || isSupplied {
		return false
	}
	mayNeedNode := r.Service == health.Outage || len(r.CoveredLogs()) > 0
	return slices.Contains(replicatingActions, step.Action) || slices.Contains(addingActions, step.Action) && !mayNeedNode
}
