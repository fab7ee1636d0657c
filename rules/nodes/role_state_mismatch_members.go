package nodes

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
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
	reportWithoutRole(pass, lists.Filter(nodes, func(node *snapshots.Node) bool {
		lacksRole := !node.HasRole(cluster.RoleLogServer) && !node.HasUnread(snapshots.FieldRoles)
		isNeeded := node.StorageState.IsActive() || lists.HasSorted(pass.Health.AwaitingRole, node.ID)
		return lacksRole && isNeeded && !hasFault(pass, node, health.FaultNoLogServerRole)
	}))
}

func reportWithoutRole(pass *diagnosis.Pass, nodes []*snapshots.Node) {
	index := references.To(pass.Pass, nodes)
	for _, node := range nodes {
		says := lint.Predicate{One: health.FaultNoLogServerRole.Describe(1), Many: health.FaultNoLogServerRole.Describe(2)}
		if node.StorageState.IsActive() {
			says = lint.Predicate{
				One:  "lacks the log-server role, but Restate still selects it for nodesets",
				Many: "lack the log-server role, but Restate still selects them for nodesets",
			}
		}
		finding := mismatchFinding(node, lint.Finding{
			Observed: fmt.Sprint("storage state ", node.StorageState),
			Why:      "The node never responds to log server requests.",
			Pos:      node.StorageStatePos,
			Actions:  actions.List{actions.AddLogServerRole.For(message.Nodes(node.ID))},
		})
		segments := index.Lookup(node.ID).Nodesets.Filter(noderefs.Untrimmed)
		if lists.HasSorted(pass.Health.AwaitingRole, node.ID) && len(segments) > 0 {
			finding.Affected = references.SegmentSet(pass.Pass, segments)
		}
		if hasFault(pass, node, health.RecordsUnreadable) {
			finding.Severity = lint.Error
			finding.Why += " Some records may have no copy on a member that does."
			says = lint.Predicate{
				One:  "lacks the log-server role, but log segments still need its records",
				Many: "lack the log-server role, but log segments still need their records",
			}
		}
		pass.ReportAs(says, finding)
	}
}
