package nodes

import (
	"cmp"
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file has the part of RoleStateMismatch about nodes that lack the log-server role, although
// nodesets contain them or may select them.

func reportRunningWithoutRole(pass *diagnosis.Pass, fault *health.Condition) {
	reportWithoutRole(pass, lists.Map(fault.Nodes, pass.Health.Evidence().EffectiveNodes.Get))
}

// checkLogServerRoles reports those of the given nodes that need the log-server role, but do not
// have the fault health.FaultNoLogServerRole, because they are down or are in no nodeset yet.
func checkLogServerRoles(pass *diagnosis.Pass, nodes []*snapshots.Node) {
	reported := reportPastedWithoutRole(pass)
	reportWithoutRole(pass, lists.Filter(nodes, func(node *snapshots.Node) bool {
		lacksRole := !node.HasRole(cluster.RoleLogServer) && !node.HasUnread(snapshots.FieldRoles)
		isNeeded := node.StorageState.IsActive() || lists.HasSorted(pass.Health.AwaitingRole, node.ID)
		return lacksRole && isNeeded && !hasFault(pass, node, health.FaultNoLogServerRole) && !lists.HasSorted(reported, node.ID)
	}))
}

var (
	isStillReferenced = lint.Predicate{
		One: health.FaultNoLogServerRole.Describe(1), Many: health.FaultNoLogServerRole.Describe(2),
	}
	isStillSelected = lint.Predicate{
		One:  "lacks the log-server role, but Restate still selects it for nodesets",
		Many: "lack the log-server role, but Restate still selects them for nodesets",
	}
	hasNeededRecords = lint.Predicate{
		One:  "lacks the log-server role, but log segments still need its records",
		Many: "lack the log-server role, but log segments still need their records",
	}
)

const (
	neverResponds   = "The node never responds to log server requests."
	mayBeUnreadable = " Some records may have no copy on a member that responds."
)

func reportWithoutRole(pass *diagnosis.Pass, nodes []*snapshots.Node) {
	index := references.To(pass.Pass, nodes)
	for _, node := range nodes {
		says := isStillReferenced
		if node.StorageState.IsActive() {
			says = isStillSelected
		}
		finding := mismatchFinding(node, lint.Finding{
			Observed: fmt.Sprint("storage state ", node.StorageState),
			Why:      neverResponds,
			Pos:      node.StorageStatePos,
			Actions:  remedies.AddLogServerRole(pass.Health, node.ID),
		})
		segments := index.Lookup(node.ID).Nodesets.Filter(noderefs.Untrimmed)
		if lists.HasSorted(pass.Health.AwaitingRole, node.ID) && len(segments) > 0 {
			finding.Affected = references.SegmentSet(pass.Pass, segments)
		}
		if hasFault(pass, node, health.RecordsUnreadable) {
			says, finding.Severity, finding.Why = hasNeededRecords, lint.Error, neverResponds+mayBeUnreadable
		}
		pass.ReportAs(says, finding)
	}
}

// reportPastedWithoutRole reports the nodeset members without the role if pasted tables replace one of
// the two documents, and returns their ids in ascending order. Tables cannot tell a former log server
// from a node that took its id, so the steps only ask for the documents.
func reportPastedWithoutRole(pass *diagnosis.Pass) (reported []cluster.NodeID) {
	s := pass.Snapshot
	if s.Partial == nil {
		return nil
	}
	isSilent := func(id cluster.NodeID) bool {
		return s.Nodes.Member(id).Role == cluster.LacksRole || s.Nodes == nil && lists.HasSorted(s.Partial.WithoutLogServer, id)
	}
	segments := map[cluster.NodeID][]lint.Range{}
	first := map[cluster.NodeID]*snapshots.Loglet{}
	isNeeded := map[cluster.NodeID]bool{}
	for _, loglet := range s.PastedLoglets() {
		silent := lists.Filter(loglet.Nodeset, func(id cluster.NodeID) bool { return isSilent(id) || s.Presence(id).IsExcluded() })
		members := lists.Map(lists.SortedUnion(silent), s.Nodes.Member)
		for _, id := range lists.Filter(silent, func(id cluster.NodeID) bool { return !s.Presence(id).IsExcluded() }) {
			segments[id] = append(segments[id], lint.SegmentRange(loglet.ID, 0))
			first[id] = cmp.Or(first[id], loglet)
			isNeeded[id] = isNeeded[id] || cluster.MayBeWriteQuorum(members, loglet.Replication)
		}
	}
	for id, ranges := range lists.SortedEntries(segments) {
		says, finding := isStillReferenced, lint.Finding{
			Subject:  lint.Subject{Node: &id},
			Affected: lint.NewSet(lint.SegmentUnit, ranges...),
			Observed: fmt.Sprintf("%v in the nodeset of loglet %v", id, first[id].ID),
			Expected: "a nodeset of log servers",
			Why:      neverResponds,
			Pos:      first[id].Pos,
			Actions:  advice.ExportMetadata(s),
		}
		if isNeeded[id] {
			says, finding.Severity, finding.Why = hasNeededRecords, lint.Error, neverResponds+mayBeUnreadable
		}
		pass.ReportAs(says, finding)
		reported = append(reported, id)
	}
	return reported
}
