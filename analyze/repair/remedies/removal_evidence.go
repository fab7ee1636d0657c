package remedies

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// AddRemovalUnknowns adds an entry to undecided for each fact that the capture must show before any
// node can be called removable, but does not show. Both `restate-lint removable` and UnneededNodes
// accept a removal only if it adds no entry.
func AddRemovalUnknowns(undecided *analyze.UndecidedParts, status *health.Status) {
	capture := status.Evidence().Capture
	for _, lost := range status.LostEvidenceFor(health.ClaimRemovable) {
		undecided.Add("live state", lost.Describe()+". To repeat the request, run: "+lost.Command)
	}
	if status.Has(health.NodesUnconnected) {
		undecided.Add("live state", "the capture got no connection to "+
			wording.JoinAnd(status.NodesWith(health.NodesUnconnected))+", and a failover needs new connections")
	}
	if status.Inconclusive && !status.LacksEvidence(health.ClaimRemovable) {
		undecided.Add("live state", "the capture does not show whether the cluster is available")
	}
	if capture.MetadataStore.IsAssumed {
		undecided.Add("metadata store", "no member has the metadata-server role, and the capture does not show "+
			"whether the metadata was migrated to an external store", documents.LiveConfig)
	}
	if status.Has(health.NodesChangePending) {
		undecided.Add("nodes", "the running nodes have not adopted the stored nodes configuration yet")
	}
	if status.MayHaveFullStore() {
		undecided.Add("metadata store", "the log metadata is at etcd's default request limit, so first trim the logs")
	}
	if integrity.ClusterMismatch(capture) != nil {
		undecided.Add("clusters", "the capture contains documents from two clusters", documents.NodesConfig)
	}
	if capture.Logs == nil { // pasted tables do not suffice for a removal
		undecided.Add("nodesets", "the capture does not show which nodesets reference a node", documents.BifrostConfig)
	} else if unchecked := analyze.WhyUnchecked(capture.Snapshot); unchecked != nil {
		undecided.Add("input", unchecked.Reason)
	}
	if members := capture.Later.NewMembers; len(members) > 0 {
		undecided.Add("nodesets", "segments that are newer than bifrost_config reference "+
			wording.JoinAnd(members)+". Capture again")
	}
	switch {
	case !capture.Release().MayHave(cluster.DrainCommands):
		undecided.Add("release", "restate-lint checks replicas, and plans a removal, only for Restate 1.4 and newer")
	case !capture.IsFullyCaptured(documents.EpochMetadata):
		undecided.Add("replica sets",
			"the capture does not show which replica sets and leadership policies reference a node",
			documents.EpochMetadata)
	case slices.ContainsFunc(capture.Epochs, func(epoch *snapshots.Epoch) bool { return epoch.Current == nil }):
		undecided.Add("replica sets", "the epoch metadata has no replica sets, as in Restate 1.3 and older")
	}
	if !capture.IsFullyCaptured(documents.PartitionTable) {
		undecided.Add("capacity", "the capture does not show the partition replication", documents.PartitionTable)
	}
	// otherwise a more specific reason is given
	if len(status.StoreDefects) > 0 && len(*undecided) == 0 {
		undecided.Add("metadata store",
			"the metadata store has a defect, so it may not show everything that needs a node")
	}
}
