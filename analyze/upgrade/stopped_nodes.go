package upgrade

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// unneededNodesID is the id of the warning about stopped nodes that the change leaves out.
const unneededNodesID = "unneeded-node-down"

// findUnneededNodes returns, in ascending order, the stopped nodes that a rolling restart can do
// without. No log, partition or metadata quorum depends on such a node, and the cluster either
// tolerates a further failure or would gain nothing from the node's roles.
func (e *evaluator) findUnneededNodes() []cluster.NodeID {
	running := e.Nodes.Registered(func(n *snapshots.Node) bool { return e.status.IsUp(n.ID) })
	if len(running) == 0 {
		return nil
	}
	return slices.DeleteFunc(remediation.UnusedDownNodes(e.status), func(id cluster.NodeID) bool {
		node := e.status.Evidence().Node(id).Node
		isMissed := e.status.FaultTolerance != health.ToleratesAnyNode && addsRedundancy(node, running)
		return isMissed || e.mayHaveFailedInChange(node, running)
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
