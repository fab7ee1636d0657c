package rules

import (
	"slices"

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
	Urgency:  lint.Urgency{Priority: 40},
	Explains: []lint.Explanation{nodeLossCausesOutage, nodeLossAffectsNodesets, explainsDeadNode},
	Run: func(pass *lint.Pass) {
		left := those(slices.Collect(pass.Snapshot.Nodes.All()), func(n *snapshots.Node) bool { return n.Removed || n.Storage == cluster.StorageDisabled })
		index := referencesTo(pass, left)
		for _, node := range left {
			pass.Has(documents.EpochMetadata)
			if n := index.Of(node.ID); node.Removed && n.Needed() || len(n.Nodesets.Only(noderefs.Untrimmed)) > 0 {
				pass.Report(tooEarly(pass, node, index))
			}
		}
	},
})

func tooEarly(pass *lint.Pass, node *snapshots.Node, index *noderefs.Index) lint.Finding {
	n := index.Of(node.ID)
	listed, places := usesOf(n)
	needs, left := remediation.RemovalActions(pass.Condition, index, n, true), "removed"
	if !node.Removed {
		left = "disabled"
		needs[remediation.EnableLogServerReads] = message.Nodes(n.ID)
	}
	finding := lint.Finding{
		Subject:      subjectNode(node),
		Phrase:       "was " + left + " too early: " + whatNeeds(pass, n, "it"),
		PluralPhrase: "were " + left + " too early: " + whatNeeds(pass, n, "each of them"),
		Observed:     "still listed by " + listed,
		Expected:     "a node that leaves when nothing lists it any more",
		Why:          "The copies on it are gone. Their records have fewer copies than configured.",
		At:           node.At,
		Related:      places,
		Steps:        needs.Steps(pass.Snapshot),
	}
	if !node.Removed {
		finding.Why = "Restate does not read the copies on it any more. Their records have fewer copies than configured."
		finding.At = node.StorageAt
	}
	return finding
}
