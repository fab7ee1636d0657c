package upgrade

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
)

// unneededNodesID is the id of the warning about stopped nodes that the change leaves out.
const unneededNodesID = "unneeded-node-down"

// findUnneededNodes returns, in ascending order, the stopped nodes that the change can leave out,
// so that they do not block it. No log, partition or metadata quorum may depend on such a node.
//
// In addition, the cluster must tolerate another failure without the node, or gain no redundancy
// from the node's roles. And the change itself must not be a possible cause of the stop (see
// mayHaveFailedInChange). These two conditions do not apply if predatesRollbackTarget is true for
// the node.
func (e *evaluator) findUnneededNodes() []cluster.NodeID {
	running := e.Nodes.Registered(func(n *snapshots.Node) bool { return e.status.IsUp(n.ID) })
	if len(running) == 0 {
		return nil
	}
	return slices.DeleteFunc(remedies.UnusedDownNodes(e.status), func(id cluster.NodeID) bool {
		node := e.status.Evidence().Node(id).Node
		if e.predatesRollbackTarget(node) {
			return false
		}
		isMissed := e.status.SettledTolerance != health.ToleratesAnyNode && addsRedundancy(node, running)
		return isMissed || e.mayHaveFailedInChange(node, running)
	})
}

// predatesRollbackTarget reports whether the request is a rollback, and the node last ran a minor
// release that is older than the rollback's target. Such a node was left behind by an earlier
// upgrade, and does not take part in this rollback.
func (e *evaluator) predatesRollbackTarget(node *snapshots.Node) bool {
	target := e.request.RollbackTo
	firstPatch := cluster.Release{Major: target.Major, Minor: target.Minor}
	return e.request.To.IsZero() && !compat.IsSameMinor(node.Release, target) && e.ReleaseOf(node).IsBefore(firstPatch)
}

// checkStragglers adds a finding of the class Unknown if some nodes already run a newer release
// than target, and the capture does not show whether the remaining, older nodes still run. Those
// may have been stopped and never removed. In that case, installing target would upgrade nothing,
// and would be an unchecked rollback for the newer nodes.
func (e *evaluator) checkStragglers(target cluster.Release, remaining []Node) {
	if target.Compare(e.newest) >= 0 || e.status.Evidence().HasLivenessData {
		return
	}
	stragglers := message.Nodes(idsOf(remaining)...)
	e.reportUnknown(upgradeBlockedID, e.runningReleases(), &hazard{
		id: "possible-leftover",
		message: stragglers.Format("The capture does not show whether {nodes} still {runs|run}, or {was|were} "+
			"stopped and never removed. For the nodes on {}, Restate {} would be a rollback.",
			e.newest, target).String(),
		plannedActions: actions.List{actions.Recapture.Described(
			"Take a full capture with `restate-lint capture`, which shows the nodes that run, " +
				"and rerun restate-lint upgrade.")},
	})
}

// mayHaveFailedInChange reports whether a stopped node exited with an error, or was further along
// in the requested change than one of the running nodes. The others could then fail in the same
// way.
func (e *evaluator) mayHaveFailedInChange(node *snapshots.Node, running []*snapshots.Node) bool {
	return e.ExitError(node.ID) != nil || slices.ContainsFunc(running, func(other *snapshots.Node) bool {
		if e.request.To.IsZero() {
			return node.Release.Compare(other.Release) < 0
		}
		return node.Release.Compare(other.Release) > 0
	})
}

// addsRedundancy reports whether a stopped node, once started, could take over work that the
// running nodes may not cover while one of them restarts.
func addsRedundancy(node *snapshots.Node, running []*snapshots.Node) bool {
	return slices.ContainsFunc(node.Roles, func(role cluster.Role) bool {
		switch role {
		case cluster.RoleMetadataServer:
			return false // only a member votes
		case cluster.RoleLogServer:
			return node.IsNodesetCandidate()
		case cluster.RoleWorker:
			return !node.IsWorkerLeaving()
		}
		hasRole := func(other *snapshots.Node) bool { return other.HasRole(role) }
		return len(lists.Filter(running, hasRole)) < 2
	})
}
