package rules

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "removed-too-early",
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Since:    cluster.Release{Major: 1, Minor: 2, Patch: 2},
	Urgency:  lint.Urgency{Topic: health.TopicData, Priority: 40},
	Explains: []lint.Explanation{nodeLossCausesOutage, nodeLossAffectsNodesets, explainsDeadNode},
	Run: func(pass *lint.Pass) {
		left := filter(slices.Collect(pass.Snapshot.Nodes.All()), func(n *snapshots.Node) bool {
			return n.Removed || n.StorageState.HoldsNoData()
		})
		index := referencesTo(pass, left)
		for _, node := range left {
			pass.RequireDocuments(documents.EpochMetadata)
			if n := index.Lookup(node.ID); node.Removed && n.IsNeeded() || n.Nodesets.Count(noderefs.Untrimmed) > 0 {
				pass.Report(removedTooEarlyFinding(pass, node, index))
			}
		}
	},
})

func removedTooEarlyFinding(pass *lint.Pass, node *snapshots.Node, index *noderefs.Index) lint.Finding {
	n := index.Lookup(node.ID)
	listed, related := describeReferences(n)
	needs, left := remediation.RemovalNeeds(pass.Snapshot, index, n), "removed"
	if !node.Removed {
		left = "disabled"
		needs = append(needs, remediation.EnableLogServerReads.IfAny(message.Nodes(n.ID)).In(remediation.DiskKept)...)
	}
	finding := lint.Finding{
		Subject:      nodeSubject(node),
		Phrase:       "was " + left + " too early: " + formatDependents(pass, n, "it"),
		PluralPhrase: "were " + left + " too early: " + formatDependents(pass, n, "each of them"),
		Observed:     "still referenced by " + listed,
		Expected:     "no references to a node when it is removed",
		Why:          "The node's copies are lost, so the affected records have fewer copies than configured.",
		Pos:          node.Pos,
		Related:      related,
		Needs:        needs,
	}
	if !node.Removed {
		finding.Why = "Restate no longer reads the node's copies, so the affected records have fewer copies than configured."
		finding.Pos = node.StorageStatePos
	}
	if n.Nodesets.Count(noderefs.Untrimmed) > 0 {
		finding.Clause = absentMemberClause(pass, node.ID)
		if node.Removed {
			finding.Why += " " + idReuseWarning(node.ID)
		}
	}
	return finding
}
