package upgrade

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// unneededNodesID is the id of the warning about stopped nodes that the change leaves out.
const unneededNodesID = "unneeded-node-down"

// findUnneededNodes returns, in ascending order, the stopped nodes that a rolling restart can do
// without. No log, partition or metadata quorum depends on such a node, and the cluster either
// tolerates a further failure or would gain nothing from the node's roles.
func (e *evaluator) findUnneededNodes() []cluster.NodeID {
	down := e.status.Unresponsive
	running := e.Nodes.Registered(func(n *snapshots.Node) bool { return e.status.IsUp(n.ID) })
	if len(down) == 0 || len(running) == 0 || e.status.Service == health.Outage ||
		!e.IsFullyCaptured(documents.BifrostConfig) || !e.IsFullyCaptured(documents.EpochMetadata) {
		return nil
	}
	references := noderefs.ForNodes(e.Capture.Snapshot, down...)
	return slices.DeleteFunc(slices.Clone(down), func(id cluster.NodeID) bool {
		node := e.status.Evidence().Node(id).Node
		isInUse := node.IsMetadataMember() || references.Lookup(id).IsInUse() || references.UndecodableSegments > 0 ||
			len(references.LocalSegments) > 0 && node.HasRole(cluster.RoleWorker)
		return isInUse || e.mayHaveFailedInChange(node, running) ||
			e.status.FaultTolerance != health.ToleratesAnyNode && addsRedundancy(node, running)
	})
}

// mayHaveFailedInChange reports whether a stopped node exited with an error, or was further along in
// the requested change than one of the running nodes. The others could then fail in the same way.
func (e *evaluator) mayHaveFailedInChange(node *snapshots.Node, running []*snapshots.Node) bool {
	return e.ExitError(node.ID) != nil || slices.ContainsFunc(running, func(other *snapshots.Node) bool {
		if e.request.To.IsZero() {
			return node.Release.Compare(other.Release) < 0
		}
		return node.Release.Compare(other.Release) > 0
	})
}

// addsRedundancy reports whether a stopped node, once started, could take over work that the running
// nodes may not cover while one of them restarts.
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
		first := slices.IndexFunc(running, hasRole)
		return !slices.ContainsFunc(running[first+1:], hasRole) // fewer than two running nodes have the role
	})
}
