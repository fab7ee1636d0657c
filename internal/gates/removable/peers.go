package removable

import (
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// This file finds the blockers of a removal that the operator resolves by starting another node.

// isStatelessRole reports whether role is one that a cluster and its clients need, although no nodeset
// or replica set references the nodes that have it. Measured with Restate 1.8.1: without a running admin
// node, partitions stayed available only until a worker restarted.
func isStatelessRole(role cluster.Role) bool {
	return role == cluster.RoleAdmin || role == cluster.RoleHTTPIngress
}

// addLastRunningBlocker adds a blocker if the leaving nodes include the last running node with the
// given role, while other registered nodes have that role but are not running. The operator then
// has to bring one of those other nodes back first.
func (r *removalChecker) addLastRunningBlocker(
	blockers *blockerSummaries, role cluster.Role, leaving diagnosis.NodeList,
) {
	runsRole := func(node *snapshots.Node) bool { return node.HasRole(role) && r.status.IsUp(node.ID) }
	others := diagnosis.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return node.HasRole(role) && !leaving.Has(node.ID)
	}))
	if len(others) > 0 && r.anyNodeMatches(leaving, runsRole) && !slices.ContainsFunc(others, r.status.IsServing) {
		message := fmt.Sprintf("no other running node has the role %s: bring back %s first", role,
			wording.JoinOr(others))
		*blockers = append(*blockers, Blocker{Kind: BlockedByLastOfRole, Nodes: others, Message: message})
	}
}

// awaitsOtherNodes reports whether the blocker comes from addLastRunningBlocker. Such a blocker is
// resolved by starting an existing node with the same role, and not by adding a node.
func awaitsOtherNodes(blocker Blocker) bool {
	return blocker.Kind == BlockedByLastOfRole && len(blocker.Nodes) > 0
}
