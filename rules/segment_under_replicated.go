package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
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
		for log, i := range replicatedSegments(pass) {
			placement := log.Segments[i].Placement
			if copies := placement.Replication.Copies(); !pass.Require(copies > 0, documents.BifrostConfig) ||
				placement.MemberCounts.Distinct < copies {
				continue // the nodeset was always too small, which metadata-corrupt reports
			}
			if placement.MemberCounts.Lost == 0 || pass.SkipIfAtLimit(log, 1) {
				continue
			}
			members := pass.Snapshot.Nodes.Members(placement.Nodeset)
			left := slices.DeleteFunc(slices.Clone(members), cluster.Member.IsLost)
			missing := cluster.NewChecker(left, placement.Replication).Shortfalls()
			if len(missing) == 0 {
				continue
			}
			have, want := formatShortfalls(missing)
			f := lint.Finding{
				Subject:  segmentSubject(log, i),
				Phrase:   "is under-replicated",
				Nodeset:  cluster.FormatMembers(members),
				Observed: have + " with the segment's records",
				Expected: "at least " + want,
				Why: fmt.Sprintf("The segment needs replication %v. Losing another disk may destroy the last copy of a record.",
					placement.Replication),
				Pos:     log.ReplicationPos(i),
				Related: relatedMembers(pass, members, cluster.Member.IsLost),
				Steps:   replaceSegmentSteps(pass, log, i),
			}
			if len(left) == 0 {
				f.Severity = lint.Error
				f.Phrase = "has no usable copy left"
				f.Why = "The segment's records are lost, unless its partition has already applied all of them."
			}
			reportSegment(pass, log, i, f)
		}
	},
})
