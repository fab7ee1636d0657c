package rules

import (
	"fmt"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/pasted"
)

// This rule reports a nodeset member that is not in the nodes configuration, or whose id now belongs
// to a node that was never a log server. Pasted output does not show tombstones, so there it also
// reports members that may have been removed.
var _ = register(lint.Rule{
	ID:         "nodeset-unknown-node",
	Severity:   lint.Error,
	Category:   lint.Logs,
	Requires:   []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	RunPartial: reportPastedMembers(pasted.Unknown, pasted.RemovedOrUnknown),
	Urgency:    lint.Urgency{Topic: health.TopicData},
	Run: func(pass *lint.Pass) {
		isUnknown := func(m cluster.Member) bool { return m.Class == cluster.Unknown || m.WasNeverLogServer() }
		mayBeUnknown := func(c *cluster.MemberCounts) int { return c.Lost - c.Removed - c.Disabled }
		for id, segments := range segmentsByMember(pass, mayBeUnknown, isUnknown) {
			reportUnknownMember(pass, id, segments)
		}
	},
})

// reportUnknownMember reports the segments whose nodesets mean a log server with the given id that
// is not in the nodes configuration.
func reportUnknownMember(pass *lint.Pass, id cluster.NodeID, segments noderefs.Segments) {
	object := id.String() + ", which is not in the nodes configuration"
	why := "The unknown member never responds, so the segment tolerates one failure fewer. " + idReuseWarning(id)
	firstNeeds := lint.Needs{recaptureNodes}
	if pass.Snapshot.Nodes.Class(id) == cluster.Registered {
		object = id.String() + ", whose id was reused by a node that was never a log server"
		why, firstNeeds = "The log server with this id was erased from the nodes configuration. Its copies are lost.", nil
	}
	f := lint.Finding{Subject: lint.Subject{Node: &id}, PluralPhrase: "reference " + object, Clause: absentMemberClause(pass, id)}
	f.Needs = firstNeeds
	reportSegments(pass, f, segments, func(segment noderefs.Segment) lint.Finding {
		placement := segment.Metadata().Placement
		responsive := filter(membersOf(pass, segment), func(m cluster.Member) bool { return m.CanRespond() && !m.WasNeverLogServer() })
		return lint.Finding{
			Phrase: "references " + object,
			Observed: fmt.Sprintf("%d of %s can respond, replication %v", len(responsive),
				wording.Count(placement.MemberCounts.Effective(), "member"), placement.Replication),
			Expected: "a nodeset of registered nodes",
			Why:      why,
			Pos:      segment.MemberPos(id),
			Related:  relatedNode(pass, id),
		}
	})
}
