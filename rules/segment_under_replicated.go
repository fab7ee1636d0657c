package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "segment-under-replicated",
	Severity: lint.Warning,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Urgency:  lint.Urgency{Topic: health.TopicData},
	Explains: []lint.Explanation{lint.Explain(lint.SameLog, "log-not-trimmed")},
	Run: func(pass *lint.Pass) {
		model := pass.Health.Evidence().Durability
		registered := cluster.NewPool(pass.Snapshot.Nodes.Candidates(func(*snapshots.Node) bool { return true }))
		var weakened, lost noderefs.Segments
		var members []cluster.Member
		for segment, placement := range replicatedSegments(pass) {
			counts := placement.MemberCounts
			switch copies := placement.Replication.Copies(); {
			case !pass.Require(copies > 0, documents.BifrostConfig):
			case counts.Distinct < copies: // the nodeset was always too small, which metadata-corrupt reports
			case model.MayLackCopies(segment.Metadata()):
				members = model.MembersInto(members, segment.Metadata())
				left := cluster.IDs(slices.DeleteFunc(members, cluster.Member.IsLost))
				if len(left) == 0 {
					lost = append(lost, segment)
				} else if len(left) < len(members) && registered.ToleratedFailures(left, placement.Replication) < 0 {
					weakened = append(weakened, segment)
				}
			}
		}
		describe := func(segment noderefs.Segment) lint.Finding { return describeUnderReplicated(pass, segment) }
		reportSegments(pass, lint.Finding{Severity: lint.Error, PluralPhrase: "have no usable copy left"}, lost, describe)
		reportSegments(pass, lint.Finding{PluralPhrase: "are under-replicated"}, weakened, describe)
	},
})

// describeUnderReplicated describes a segment whose intact members cannot satisfy its replication.
func describeUnderReplicated(pass *lint.Pass, segment noderefs.Segment) lint.Finding {
	placement := segment.Metadata().Placement
	members := membersOf(pass, segment)
	left := slices.DeleteFunc(slices.Clone(members), cluster.Member.IsLost)
	have, want := formatShortfalls(cluster.NewChecker(left, placement.Replication).Shortfalls())
	f := lint.Finding{
		Phrase:   "is under-replicated",
		Observed: have + " with the segment's records",
		Expected: "at least " + want,
		Why: fmt.Sprintf("The segment needs replication %v. Losing another disk may destroy the last copy of a record.",
			placement.Replication),
		Pos:     segment.Log.ReplicationPos(segment.ChainIndex),
		Related: relatedMembers(pass, members, cluster.Member.IsLost),
	}
	if len(left) == 0 {
		f.Phrase = "has no usable copy left"
		f.Why = "The segment's records are lost, unless its partition has already applied all of them."
	}
	return f
}
