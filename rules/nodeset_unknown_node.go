package rules

import (
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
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
		isUnknown := func(m cluster.Member) bool { return m.Class == cluster.Unknown }
		for log, i := range replicatedSegments(pass) {
			placement := log.Segments[i].Placement
			if unknown := placement.MemberCounts.Unknown; unknown == 0 || pass.SkipIfAtLimit(log, unknown) {
				continue
			}
			for _, member := range pass.Snapshot.Nodes.MembersWhere(placement.Nodeset, isUnknown) {
				reportUnknownMember(pass, log, i, member.Node)
			}
		}
	},
})

// reportUnknownMember reports a member of the nodeset of segment i that is not in the nodes
// configuration.
func reportUnknownMember(pass *lint.Pass, log *snapshots.Log, i int, id cluster.NodeID) {
	reportMember(pass, log, i, id, func(f *lint.Finding) {
		placement := log.Segments[i].Placement
		responsive := pass.Snapshot.Nodes.MembersWhere(placement.Nodeset, cluster.Member.CanRespond)
		f.Phrase = fmt.Sprintf("references %v, which is not in the nodes configuration", id)
		f.Observed = fmt.Sprintf("%d of %s can respond, replication %v", len(responsive),
			wording.Count(placement.MemberCounts.Effective(), "member"), placement.Replication)
		f.Expected = "a nodeset of registered nodes"
		f.Why = "The unknown member never responds, so the segment tolerates one failure fewer."
		f.Steps = append([]lint.Step{recaptureNodesStep}, replaceSegmentSteps(pass, log, i)...)
	})
}
