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
	Summary:  "a node is being taken out and is still needed",
	Doc: Doc{
		Checks: "Registered nodes that somebody began to take out: log servers in state `read-only`, and workers in state `draining` or `disabled`. One **warning** for each that a log still writes to, or that still has a copy of a partition. " +
			"A **note** if only old log segments list it.",
		Why:   "If the node is removed now, copies go with it. `restatectl nodes remove` does not look at partitions, and not at log segments either once the storage of the node is `disabled`.",
		Legal: "For some seconds after the command, while leaders and copies move. A node that only old segments list is as it should be until they are trimmed.",
		Fix: "Give the logs new segments, `restatectl logs reconfigure --log-id L`, and trim the old ones away, `restatectl snapshots create P --trim-log`. Partitions move by themselves if enough other workers are left. " +
			"`restate-lint removable` says when the node may go. Or take it back: `restatectl nodes set-storage-state --nodes N --storage-state read-write`, `restatectl nodes set-worker-state --nodes N --worker-state active`.",
		Evidence: []string{
			"Restate documentation, removing nodes and shrinking clusters; restatedev/restate #2741, #2992, #3341",
			"Restate 1.7.12: with too few workers left, `draining` nodes keep their partitions for good",
			"Restate 1.7.12: `nodes remove` of a live worker in a replica set was accepted",
		},
	},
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
