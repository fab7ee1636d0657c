package nodes

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// DrainIncomplete reports that a node is being drained, but logs or partitions still need it.
var DrainIncomplete = &lint.Rule{
	ID:       "drain-incomplete",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicRedundancy, Priority: 20},
	Explains: []lint.Explanation{explains.NodeLossCausesOutage, lint.Explain(lint.SameNode, lint.RuleSegmentUnderReplicated)},
	SimulateRepair: func(finding *lint.Finding, repair *lint.Repair) {
		repair.Undrained = append(repair.Undrained, *finding.Subject.Node)
	},
	WithModel: diagnosis.Checks{Run: checkDrainIncomplete},
}

func checkDrainIncomplete(pass *diagnosis.Pass) {
	leaving := pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool {
		return node.StorageState.IsDraining() || node.IsWorkerLeaving()
	})
	index := references.To(pass.Pass, leaving)
	for _, node := range leaving {
		refs := index.Lookup(node.ID)
		uses := &noderefs.NodeRefs{ID: node.ID}
		if node.IsWorkerLeaving() {
			uses.CurrentReplicaOf = refs.CurrentReplicaOf
			uses.NextReplicaOf = refs.NextReplicaOf
			uses.PartitionPos = refs.PartitionPos
			// the table lists the expected epochs
			pass.RequireDocuments(documents.EpochMetadata, documents.PartitionTable)
		}
		if node.StorageState.IsDraining() {
			uses.Nodesets = refs.Nodesets.Filter(noderefs.Untrimmed)
			pass.RequireDocuments(documents.BifrostConfig)
		}
		if uses.IsNeeded() {
			pass.Report(drainIncompleteFinding(pass, node, index, uses))
		}
	}
}

// drainIncompleteFinding returns the finding for a draining node that the segments or partitions in
// uses still depend on.
func drainIncompleteFinding(
	pass *diagnosis.Pass, node *snapshots.Node, index *noderefs.Index, uses *noderefs.NodeRefs,
) lint.Finding {
	listed, related := references.Describe(uses)
	finding := lint.Finding{
		Subject: lint.NodeSubject(node),
		Title: node.String() + " is being drained, but cannot be removed yet: " +
			references.FormatDependents(pass.Pass, uses, "it"),
		Observed: fmt.Sprintf("log server %s, worker %s; referenced by %s",
			node.StorageState, node.WorkerState, listed),
		Expected: "no references to a node that is being drained",
		Why:      "Removing the node would lose the data that it holds.",
		Pos:      node.StorageStatePos,
		Evidence: related,
	}
	if len(uses.Nodesets) > 0 && node.HasRole(cluster.RoleLogServer) {
		finding.Why += " Keep its log-server role until the segments are trimmed."
	}
	finding.Actions = append(retire.Node(pass.Snapshot, index, uses),
		actions.RecheckRemovable.For(message.Nodes(node.ID)))
	if len(uses.CurrentReplicaOf)+len(uses.NextReplicaOf) > 0 {
		finding.Pos = node.WorkerStatePos
		if table := pass.Snapshot.Partitions; table != nil && inspect.IsPartitionReplicationUnsatisfiable(pass, table) {
			finding.Why += fmt.Sprintf(
				" Its replicas cannot move: the other workers cannot satisfy the partition replication %v.",
				table.Replication)
			finding.Actions = actions.ReactivateWorker.UnlessEmpty(message.Nodes(node.ID))
		}
	} else if uses.Nodesets.Count(noderefs.Open) == 0 {
		finding.Severity = lint.Note
	}
	servers := remedies.ReadOnlyServersNeeded(pass.Health)
	if uses.Nodesets.Count(noderefs.Open) > 0 && len(servers) > 0 { // no log can leave the node
		finding.Actions = actions.RestoreWritable.UnlessEmpty(message.Nodes(servers...))
	}
	return finding
}
