package upgrade

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// requiredDocuments are the documents on which a verdict rests. If one was never requested, it is
// listed as not checked. If its request failed, the verdict cannot be "go".
var requiredDocuments = []documents.Kind{
	documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.EpochMetadata,
	documents.SchemaRegistry, documents.LiveNodes, documents.LiveProcessors, documents.LiveConfig,
}

// failedEvidenceID is the id of the hazard that a part of the capture is missing or unreadable.
const failedEvidenceID = "failed-evidence"

var captureAgain = actions.List{
	actions.CaptureAgain.Described("Capture the cluster again, and rerun restate-lint upgrade."),
}

// isFailedEvidence reports whether gap is about a required document, and the request for that
// document failed or returned only a partial result.
func (e *evaluator) isFailedEvidence(gap documents.Gap) bool {
	// checkEvidence reports unreadable input separately. With KeyNotFound and CompactEncoding, the
	// request did not fail: the metadata store gave a complete response.
	hasOtherExplanation := gap.IsUnreadable() || gap.KeyNotFound || gap.CompactEncoding
	if hasOtherExplanation || !e.isRequired(gap.Kind) {
		return false
	}
	hasRequestFailed := gap.Cause != ""
	// Another source can make up for a failed request, unless that source is a node's cached metadata.
	if e.IsFullyCaptured(gap.Kind) {
		return hasRequestFailed && e.IsFromCache(gap.Kind)
	}
	hasPartialResult := gap.Source != "" && e.Document(gap.Kind) != nil
	return hasRequestFailed || hasPartialResult
}

// isRequired reports whether the given kind is one of requiredDocuments, and the cluster's release
// can provide it. Old releases do not have the table config.
func (e *evaluator) isRequired(kind documents.Kind) bool {
	canExist := kind != documents.LiveConfig || e.newest.Has(cluster.NodeTables)
	return canExist && slices.Contains(requiredDocuments, kind)
}

// checkEvidence adds a finding of the class Unknown if the capture could not be checked, or if a
// request for required evidence failed while the capture was taken.
func (e *evaluator) checkEvidence() {
	var failed detection
	if unchecked := analyze.WhyClusterUnchecked(e.Snapshot); unchecked != nil {
		why := cmp.Or(unchecked.Outcome().Mistake, &documents.Gap{Reason: unchecked.Reason})
		failed.add(why.Position(), "%s", why.Reason)
	}
	for _, gap := range e.Gaps {
		if e.isFailedEvidence(gap) {
			failed.add(text.Position{}, "%s", gap)
		}
	}
	// A node that is still starting has no rows in the tables yet, and may have answered the query
	// before it could reach its peers. So do not report missing rows in that case, provided that the
	// report already has a blocker. Without a blocker, the missing rows must still prevent a "go".
	if awaitsStart := e.status.Has(health.NodesStarting) && e.report.has(Blocker); !awaitsStart {
		failed.merge(e.unreportedReplicas())
		failed.merge(e.unreportedSettings())
	}
	columns, _ := e.missingFeatureColumns()
	failed.merge(columns)
	e.reportUnknown(upgradeBlockedID, failed, &hazard{
		id: failedEvidenceID, plannedActions: captureAgain,
		message: "A part of the capture is missing or unreadable, so it may hide a blocker.",
	})
}

// unreportedSettings finds the responsive nodes whose rows in the SQL table "config" are missing or
// incomplete, although their release has that table.
func (e *evaluator) unreportedSettings() (found detection) {
	wasQueried := e.oldest.Has(cluster.NodeTables) && e.HasQueryResult(documents.LiveConfig)
	if e.Document(documents.LiveConfig) == nil && !wasQueried {
		return found
	}
	shouldReport := func(n *snapshots.Node) bool {
		return n.Release.Has(cluster.NodeTables) && !e.status.IsUnresponsive(n.ID)
	}
	if nodes := nodesWithoutLiveSettings(e.Capture, shouldReport); len(nodes) > 0 {
		found.add(text.Position{}, "%s lacks rows of %s", documents.LiveConfig, wording.JoinAnd(nodes))
	}
	return found
}

// unreportedReplicas finds the replicas on responsive workers that have no row in a captured table
// partition_state. If the replica set of a partition was not captured, it compares the number of
// rows with the replication.
func (e *evaluator) unreportedReplicas() (found detection) {
	if e.Document(documents.LiveProcessors) == nil {
		return found
	}
	for id, partitions := range lists.SortedEntries(e.unreportedPartitionsByNode()) {
		found.add(text.Position{}, "%s has no row of %v for partition %s",
			documents.LiveProcessors, id, wording.IDRanges(partitions))
	}
	if short := e.partitionsWithTooFewRows(); len(short) > 0 && len(e.status.Unresponsive) == 0 {
		found.add(text.Position{}, "%s has fewer rows than replicas for partition %s",
			documents.LiveProcessors, wording.IDRanges(short))
	}
	return found
}

// unreportedPartitionsByNode returns, for each responsive worker, the partitions of which it should
// have a replica, but for which it has no row in the SQL table partition_state.
func (e *evaluator) unreportedPartitionsByNode() map[cluster.NodeID][]cluster.PartitionID {
	byNode := make(map[cluster.NodeID][]cluster.PartitionID)
	for _, epoch := range e.Epochs {
		if epoch.Current == nil {
			continue
		}
		reported := make(map[cluster.NodeID]bool)
		for _, p := range e.Live.ProcessorsOf(epoch.Partition) {
			reported[p.Node.ID] = true
		}
		for _, id := range epoch.Current.ReplicaSet {
			if reported[id] {
				continue
			}
			mayBeWorker := e.Nodes == nil || e.Nodes.Get(id).HasRole(cluster.RoleWorker)
			if mayBeWorker && !e.status.IsUnresponsive(id) {
				byNode[id] = append(byNode[id], epoch.Partition)
			}
		}
	}
	return byNode
}

// partitionsWithTooFewRows returns the partitions for which the SQL table partition_state shows
// fewer replicas than the replication requires. It considers only partitions whose replica set was
// not captured.
func (e *evaluator) partitionsWithTooFewRows() []cluster.PartitionID {
	workers := 0
	if e.Nodes != nil {
		workers = len(e.Nodes.Registered(e.Nodes.ReplicaCandidateFilter()))
	}
	var short []cluster.PartitionID
	for partition := range e.Partitions.All() {
		epoch := e.Epoch(partition.ID)
		hasReplicaSet := epoch != nil && epoch.Current != nil
		want := max(1, min(e.Partitions.Replication.Copies(), workers))
		if !hasReplicaSet && len(e.Live.ProcessorsOf(partition.ID)) < want {
			short = append(short, partition.ID)
		}
	}
	return short
}

// missingFeatureColumns finds the nodes on Restate 1.7 or newer whose rows in partition_state lack
// the partition features or the storage features. Restate 1.7.12 and 1.8.1 print an empty list as
// [], so from 1.7.12 on, a row with only one of the two columns is returned in failed. Any other
// absence sets isUncaptured: the query may not have selected the columns, and restatectl omits NULL
// values. The rows of one node have the same columns, so only the first is examined.
func (e *evaluator) missingFeatureColumns() (failed detection, isUncaptured bool) {
	if e.Live == nil {
		return failed, false
	}
	seen := make(map[cluster.NodeID]bool)
	for i := range e.Live.Processors {
		processor := &e.Live.Processors[i]
		node := e.Nodes.Get(processor.Node.ID)
		if seen[processor.Node.ID] || node == nil || !maxRelease(node.Release, e.oldest).Has(cluster.FeatureFlags) {
			continue
		}
		seen[processor.Node.ID] = true
		hasFeatures := processor.ReportsFeatures
		hasStorage := processor.ReportsStorageFeatures
		switch {
		case hasFeatures && hasStorage:
		case !hasFeatures && !hasStorage, !e.oldest.Has(cluster.ReportsStorageFeatures):
			isUncaptured = true
		case hasFeatures:
			failed.add(processor.Pos(), "%s has no enabled_storage_features of %v",
				documents.LiveProcessors, processor.Node.ID)
		default:
			failed.add(processor.Pos(), "%s has no enabled_features of %v", documents.LiveProcessors, processor.Node.ID)
		}
	}
	return failed, isUncaptured
}
