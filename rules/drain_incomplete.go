package rules

import (
	"fmt"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

var _ = register(Rule{
	ID:       "drain-incomplete",
	Severity: Warning,
	Category: Nodes,
	Needs:    []snapshots.Kind{snapshots.NodesConfig},
	Run: func(pass *Pass) {
		leaving := pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool { return node.Storage == cluster.StorageReadOnly || workerLeaves(node) })
		references := NewReferences(pass.Snapshot, mapped(leaving, func(node *snapshots.Node) cluster.NodeID { return node.ID }))
		for _, node := range leaving {
			uses := NodeReferences{Node: node.ID}
			if of := references.Of(node.ID); workerLeaves(node) {
				uses.Current = of.Current
				uses.Next = of.Next
				uses.PartitionAt = of.PartitionAt
				pass.Has(snapshots.EpochMetadata)
				if pass.Snapshot.Partitions == nil { // nobody knows how many epochs there should be
					pass.Lacks(snapshots.PartitionTable)
				}
			}
			if of := references.Of(node.ID); node.Storage == cluster.StorageReadOnly {
				uses.Open, uses.Sealed = of.Open, of.Sealed
				pass.Has(snapshots.BifrostConfig)
			}
			if uses.Any() {
				pass.Report(stillNeeded(pass, node, references, &uses))
			}
		}
	},
})

func stillNeeded(pass *Pass, node *snapshots.Node, references *References, uses *NodeReferences) Finding {
	f := Finding{
		Subject:  subjectNode(node),
		Title:    "Do not remove " + node.String() + " yet: " + whatNeeds(pass, uses, "it"),
		Observed: fmt.Sprintf("log server %s, worker %s; listed by %s", node.Storage, node.Worker, usesOf(uses)),
		Expected: "nothing that needs a node on its way out",
		Why:      "Its copies would be lost.",
		At:       node.StorageAt,
		Related:  placesOf(uses),
	}
	needs := references.Needs(uses, pass.Condition, pass.Condition.IsSilent(node.ID))
	needs[condition.AskAgain] = condition.Nodes(node.ID)
	if len(uses.Current)+len(uses.Next) > 0 {
		f.At = node.WorkerAt
		if table := pass.Snapshot.Partitions; table != nil && replicasUnsatisfiable(pass, table) {
			f.Why += fmt.Sprintf(" They cannot move: the other workers cannot hold the partition replication %v.", table.Replication)
			needs = condition.Needs{condition.KeepWorker: condition.Nodes(node.ID)}
		}
	} else if len(uses.Open.IDs) == 0 {
		f.Severity = Note
	}
	f.Steps = needs.Steps(pass.Snapshot)
	return f
}
