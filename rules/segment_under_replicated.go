package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "segment-under-replicated",
	Severity: lint.Warning,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Explains: []lint.Explanation{lint.Explain(lint.SameLog, "log-not-trimmed")},
	Run: func(pass *lint.Pass) {
		nodes := pass.Snapshot.Nodes
		intact := cluster.NewPool(nodes.Candidates(func(n *snapshots.Node) bool { return !nodes.Member(n.ID).IsLost() }))
		for log, i := range replicatedSegments(pass) {
			placement := log.Segments[i].Placement
			if copies := placement.Replication.Copies(); !pass.Require(copies > 0, documents.BifrostConfig) ||
				placement.MemberCounts.Distinct < copies {
				continue // the nodeset was always too small, which metadata-corrupt reports
			}
			if placement.MemberCounts.Lost == 0 || pass.SkipIfAtLimit(log, 1) {
				continue
			}
			if intact.ToleratedFailures(placement.Nodeset, placement.Replication) < 0 {
				reportUnderReplicated(pass, log, i)
			}
		}
	},
})

// reportUnderReplicated reports segment i, whose intact members cannot satisfy its replication.
func reportUnderReplicated(pass *lint.Pass, log *snapshots.Log, i int) {
	placement := log.Segments[i].Placement
	finding, allLost := lint.Finding{Subject: segmentSubject(log, i)}, placement.MemberCounts.Lost == placement.MemberCounts.Distinct
	if allLost {
		finding.Severity = lint.Error
	}
	reportSegment(pass, log, i, finding, func(f *lint.Finding) {
		members := pass.Snapshot.Nodes.Members(placement.Nodeset)
		left := slices.DeleteFunc(slices.Clone(members), cluster.Member.IsLost)
		have, want := formatShortfalls(cluster.NewChecker(left, placement.Replication).Shortfalls())
		f.Phrase = "is under-replicated"
		f.Observed, f.Expected = have+" with the segment's records", "at least "+want
		f.Why = fmt.Sprintf("The segment needs replication %v. Losing another disk may destroy the last copy of a record.",
			placement.Replication)
		f.Pos, f.Related = log.ReplicationPos(i), relatedMembers(pass, members, cluster.Member.IsLost)
		f.Steps = replaceSegmentSteps(pass, log, i)
		if allLost {
			f.Phrase = "has no usable copy left"
			f.Why = "The segment's records are lost, unless its partition has already applied all of them."
		}
	})
}
