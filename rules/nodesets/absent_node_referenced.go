package nodesets

import (
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/phrases"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// AbsentNodeReferenced reports an absent node that the metadata still references outside of
// nodesets: as the sequencer of a segment, or as the leader or a replica of a partition. It skips a
// node that is also in the nodeset of an untrimmed segment, because RemovedNode or UnknownNode
// reports that node.
var AbsentNodeReferenced = &lint.Rule{
	ID:       lint.RuleAbsentNodeReferenced,
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicData, Priority: 30},
	Explains: []lint.Explanation{
		explains.NodeLossCausesOutage,
		lint.Explain(lint.SameNode, lint.RuleNodesetRemovedNode, lint.RuleNodesetUnknownNode),
	},
	Run: checkAbsentNodeReferenced,

	AcceptsPartialNodes: true,
}

func checkAbsentNodeReferenced(pass *lint.Pass) {
	pass.RequireDocuments(documents.BifrostConfig, documents.EpochMetadata)
	index := references.Where(pass, func(m cluster.Member) bool { return m.Class.IsAbsent() })
	for _, id := range index.ReferencedNodes() {
		switch refs := index.Lookup(id); {
		case refs.Nodesets.Count(noderefs.Untrimmed) > 0:
			continue // RemovedNode or UnknownNode reports it
		case pass.Snapshot.Nodes.Class(id) == cluster.Unknown:
			reportUnknownNode(pass, refs)
		case refs.IsNeeded():
			reportRemovedNode(pass, index, refs)
		}
	}
}

// reportRemovedNode reports a removed node that partitions or an open segment still need.
func reportRemovedNode(pass *lint.Pass, index *noderefs.Index, refs *noderefs.NodeRefs) {
	id := refs.ID
	uses, at := references.DescribeOtherUses(refs)
	absence := "was removed too early: "
	if pass.Snapshot.Nodes.Class(id) == cluster.Unlisted {
		absence = isUnlisted.One + ": "
	}
	pass.ReportAs(lint.Predicate{One: absence + references.FormatDependents(pass, refs, "it")}, lint.Finding{
		Subject:  lint.Subject{Node: &id},
		Observed: "still referenced by " + uses,
		Expected: "no references to a node when it is removed",
		Why:      "The partitions have fewer replicas than configured, or no leader.",
		Pos:      at,
		Evidence: references.RelatedNode(pass, id),
		Actions:  retire.Node(pass.Snapshot, index, refs),
	})
}

// reportUnknownNode reports a node that is not in the nodes configuration, but is the sequencer of
// an untrimmed segment, or the leader or a replica of a partition. It ignores two other kinds of
// references: a pin that makes the node a partition's preferred leader, which is harmless, and a
// trimmed segment, which no node reads.
func reportUnknownNode(pass *lint.Pass, refs *noderefs.NodeRefs) {
	segments := refs.SequencerOf.Filter(noderefs.Untrimmed)
	partitions := lists.SortedUnion(refs.LeaderOf, refs.CurrentReplicaOf, refs.NextReplicaOf)
	count := len(segments.Logs()) + len(partitions)
	if count == 0 {
		return
	}
	users := wording.JoinAnd(phrases.NonEmpty(
		phrases.Count(segments.Logs(), "log"),
		wording.NounWithIDs("partition", partitions),
	))
	verb := wording.Plural(count, " references it", " reference it")
	says := lint.Predicate{One: isUnknown.One + ", but " + users + verb}
	finding := lint.Finding{
		Subject: lint.Subject{Node: &refs.ID},
		Observed: wording.Join(phrases.NonEmpty(
			phrases.IfAny(segments, "sequencer of "+references.SummarizeSegments(segments)),
			phrases.IfAny(partitions, "leader or replica of "+wording.NounWithIDs("partition", partitions)),
		), "; "),
		Expected: "a registered node",
		Why:      "Restate waits for responses that never arrive. The metadata was edited, or comes from two clusters.",
		Pos:      refs.Pos,
		Evidence: references.RelatedNode(pass, refs.ID),
	}
	if len(partitions) == 0 && segments.Count(noderefs.Open) == 0 {
		finding.Severity = lint.Warning // writes and replay work (Restate 1.8.1)
		finding.Why = "A sealed segment needs no sequencer, but the metadata was edited, or comes from two clusters."
	}
	pass.ReportAs(says, withUnknownNodeActions(pass, refs, finding))
}
