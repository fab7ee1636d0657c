package rules

import (
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/pasted"
	"restate-lint/snapshots/wording"
)

// This rule reports a nodeset member that is not in the nodes configuration. Pasted output does not
// show tombstones, so there it also reports members that may have been removed.
var _ = register(lint.Rule{
	ID:         "nodeset-unknown-node",
	Severity:   lint.Error,
	Category:   lint.Logs,
	Requires:   []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	RunPartial: reportPastedMembers(pasted.Unknown, pasted.RemovedOrUnknown),
	Run: func(pass *lint.Pass) {
		for log, i := range replicatedSegments(pass) {
			placement := log.Segments[i].Placement
			if unknown := placement.MemberCounts.Unknown; unknown == 0 || pass.SkipIfAtLimit(log, unknown) {
				continue
			}
			members := pass.Snapshot.Nodes.Members(placement.Nodeset)
			answering := len(filter(members, cluster.Member.CanRespond))
			for _, member := range members {
				if member.Class != cluster.Unknown {
					continue
				}
				f := nodesetMemberFinding(pass, log, i, member)
				f.Phrase = fmt.Sprintf("references %v, which is not in the nodes configuration", member.Node)
				f.Observed = fmt.Sprintf("%d of %s can respond, replication %v", answering,
					wording.Count(placement.MemberCounts.Effective(), "member"), placement.Replication)
				f.Expected = "a nodeset of registered nodes"
				f.Why = "The unknown member never responds, so the segment tolerates one failure fewer."
				f.Steps = append([]lint.Step{recaptureNodesStep}, replaceSegmentSteps(pass, log, i)...)
				reportSegment(pass, log, i, f)
			}
		}
	},
})
