package logs

import (
	"slices"

	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// LogTrimBlocked reports that a log cannot be trimmed, because a segment has no write quorum.
var LogTrimBlocked = &lint.Rule{
	ID:        lint.RuleLogTrimBlocked,
	Severity:  lint.Warning,
	Category:  lint.Logs,
	Requires:  []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	WithModel: diagnosis.Checks{Run: checkLogTrimBlocked},

	AcceptsPartialNodes: true,
}

func checkLogTrimBlocked(pass *diagnosis.Pass) {
	pass.RequireEvidence(health.ClaimAvailable)
	logs := pass.Health.UntrimmableLogs()
	if len(logs) == 0 || !pass.IsComplete(documents.BifrostConfig) { // an unreadable log could hide an outage
		return
	}
	if pass.Health.Service == health.Outage {
		pass.MarkUndecided("the cluster has an outage")
		return
	}
	missing := missingMembers(pass)
	finding := lint.Finding{
		Subject:  lint.DocumentSubject(documents.BifrostConfig, "trim"),
		Title:    wording.NounWithIDs("Log", logs) + " cannot be trimmed" + trimObstacle(pass, missing),
		Observed: "sealed segments without a write quorum",
		Expected: "enough log servers to confirm a trim",
		Why:      "A trim usually fails without a write quorum of the oldest segment, and the logs keep growing.",
		Pos:      lint.DocumentPos(pass.Snapshot.Logs.Document),
		Actions:  append(remedies.OwnDiskActions(pass.Health), retire.TrimAction(pass.Snapshot, logs...)),

		MissingNodes: missing,
	}
	if first := pass.Snapshot.Logs.Get(logs[0]); first != nil {
		finding.Pos = first.Pos()
	}
	pass.Report(finding)
}

// missingMembers returns, in ascending order, the unavailable members of the sealed segments that
// lack a write quorum without them. A member is unavailable if it does not accept writes, or is
// unresponsive, impaired or still starting.
func missingMembers(pass *diagnosis.Pass) []cluster.NodeID {
	awaitsMembers := func(segment health.LogPlacement) bool { return !segment.IsOpen && !segment.LacksLocations }
	members := health.MembersOf(lists.Filter(pass.Health.SegmentsWithoutWriteQuorum(), awaitsMembers))
	missing := lists.Filter(pass.Snapshot.Nodes.Members(members), func(m cluster.Member) bool {
		return !m.AcceptsWrites(pass.Snapshot.Release()) || pass.Health.IsUnresponsive(m.Node) ||
			pass.Health.IsImpaired(m.Node) || slices.Contains(pass.Health.NodesWith(health.NodesStarting), m.Node)
	})
	return cluster.IDs(missing)
}

// trimObstacle returns the end of the finding's title, which lists the missing members that block
// the trim, as in " while N3 is down". Without such members, it blames the locations of the
// members, or returns "".
func trimObstacle(pass *diagnosis.Pass, missing []cluster.NodeID) string {
	down := pass.Snapshot.Nodes.Registered(func(n *snapshots.Node) bool {
		return slices.Contains(missing, n.ID) && pass.Health.IsUnresponsive(n.ID)
	})
	areAllMerelyDown := len(down) > 0 && len(down) == len(missing)
	if areAllMerelyDown {
		isDown, areDown := pass.Health.DownPhrases(snapshots.NodeIDs(down)...)
		return " while " + wording.ListWithVerb(down, isDown, areDown)
	}
	if len(missing) > 0 {
		return ": old segments have no write quorum without " + phrases.NodeIDs(missing)
	}
	lacksLocations := func(segment health.LogPlacement) bool { return !segment.IsOpen && segment.LacksLocations }
	if slices.ContainsFunc(pass.Health.SegmentsWithoutWriteQuorum(), lacksLocations) {
		return " until the members of old segments are back in enough zones or regions"
	}
	return ""
}
