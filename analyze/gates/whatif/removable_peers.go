package whatif

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// This file has the blockers that only a change of another node resolves.

// statelessRoles are needed although no metadata references their nodes. Measured with Restate
// 1.8.1: without a running admin node, partitions stayed available only until a worker restarted.
var statelessRoles = []cluster.Role{cluster.RoleAdmin, cluster.RoleHTTPIngress}

// addLastRunningBlocker adds a blocker if one of the nodes leaving runs with role, and other nodes
// have that role, but none of them is running.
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

// awaitsOtherNodes reports whether blocker ends once another node with the same role runs again.
func awaitsOtherNodes(blocker Blocker) bool {
	return blocker.Kind == BlockedByLastOfRole && len(blocker.Nodes) > 0
}

// selectLeaving records that the nodes removed leave together, while the nodes demoted lose the
// metadata-server role. Without it, each node is assumed to leave alone.
func (r *removalChecker) selectLeaving(removed, demoted []cluster.NodeID) {
	r.leavingServers = lists.SortedUnion(removed, demoted)
	r.metadataClients = slices.DeleteFunc(r.metadataClients, func(client evidence.MetadataClient) bool {
		return slices.Contains(removed, client.Node)
	})
}

// addAddressBlocker adds a blocker if a node that stays could not start without the metadata server
// id.
func (r *removalChecker) addAddressBlocker(blockers *blockerSummaries, id cluster.NodeID) {
	leaving := append([]cluster.NodeID{id}, r.leavingServers...)
	var clients []cluster.NodeID
	for _, client := range r.metadataClients {
		if slices.Contains(client.Servers, id) && client.ListsOnly(leaving) {
			clients = append(clients, client.Node)
		}
	}
	if len(clients) > 0 {
		message := wording.JoinAnd(clients) + " could not rejoin after a restart, " +
			"because metadata-client.addresses lists no metadata server that stays"
		*blockers = append(*blockers, Blocker{Kind: BlockedByMetadataAddress, Nodes: clients, Message: message})
	}
}

// addressActions returns the actions that give clients the addresses of the metadata servers that
// stay. It returns nil if there is none yet, in which case the plan adds one for the next report.
func (r *removalChecker) addressActions(clients []cluster.NodeID) actions.List {
	staying := diagnosis.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return node.HasRole(cluster.RoleMetadataServer) && !slices.Contains(r.leavingServers, node.ID)
	}))
	if len(staying) == 0 {
		return nil
	}
	return actions.List{remedies.ExtendMetadataAddresses(staying, clients...)}
}
