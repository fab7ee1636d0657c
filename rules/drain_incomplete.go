package rules

import (
	"fmt"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/references"
)

var _ = register(Rule{
	ID:       "drain-incomplete",
	Severity: Warning,
	Category: Nodes,
	Needs:    []snapshots.Kind{snapshots.NodesConfig},
	Run: func(pass *Pass) {
		leaving := pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool { return node.Storage == cluster.StorageReadOnly || workerLeaves(node) })
		index := referencesTo(pass, leaving)
		for _, node := range leaving {
			of, uses := index.Of(node.ID), &references.Node{ID: node.ID}
			if workerLeaves(node) {
				uses.Current, uses.Next = of.Current, of.Next
				uses.PartitionAt = of.PartitionAt
				pass.Has(snapshots.EpochMetadata, snapshots.PartitionTable) // which tells how many epochs there should be
			}
			if node.Storage == cluster.StorageReadOnly {
				uses.Nodesets = of.Nodesets.Only(references.Untrimmed)
				pass.Has(snapshots.BifrostConfig)
			}
			if uses.Needed() {
				pass.Report(stillNeeded(pass, node, index, uses))
			}
		}
	},
})

func stillNeeded(pass *Pass, node *snapshots.Node, index *references.Index, uses *references.Node) Finding {
	listed, places := usesOf(uses)
	f := Finding{
		Subject:  subjectNode(node),
		Title:    "Do not remove " + node.String() + " yet: " + whatNeeds(pass, uses, "it"),
		Observed: fmt.Sprintf("log server %s, worker %s; listed by %s", node.Storage, node.Worker, listed),
		Expected: "nothing that needs a node on its way out",
		Why:      "Its copies would be lost.",
		At:       node.StorageAt,
		Related:  places,
	}
	needs := ToLeave(pass.Condition, index, uses, pass.Condition.IsSilent(node.ID))
	needs[condition.AskAgain] = condition.Nodes(node.ID)
	if len(uses.Current)+len(uses.Next) > 0 {
		f.At = node.WorkerAt
		if table := pass.Snapshot.Partitions; table != nil && replicasUnsatisfiable(pass, table) {
			f.Why += fmt.Sprintf(" They cannot move: the other workers cannot hold the partition replication %v.", table.Replication)
			needs = condition.Needs{condition.KeepWorker: condition.Nodes(node.ID)}
		}
	} else if len(uses.Nodesets.Only(references.Open)) == 0 {
		f.Severity = Note
	}
	f.Steps = needs.Steps(pass.Snapshot)
	return f
}
