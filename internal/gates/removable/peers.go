package removable

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// This file finds the blockers of a removal that the operator resolves on another node, by starting
// that node or by changing its metadata addresses.

// statelessRoles are the roles that a cluster needs, although no nodeset or replica set references
// the nodes that have them. Measured with Restate 1.8.1: without a running admin node, partitions
// stayed available only until a worker restarted.
var statelessRoles = []cluster.Role{cluster.RoleAdmin, cluster.RoleHTTPIngress}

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

// selectLeaving records which nodes change together: removed lists the nodes that leave the
// cluster, and demoted the nodes that stay but lose the metadata-server role. If selectLeaving is
// not called, each node is evaluated as if it were the only one to leave.
func (r *removalChecker) selectLeaving(removed, demoted []cluster.NodeID) {
	r.removed, r.leavingServers = removed, lists.SortedUnion(removed, demoted)
}

// isBuiltInServer reports whether the given node has the metadata-server role, and the cluster does
// not use an external metadata store.
func (r *removalChecker) isBuiltInServer(id cluster.NodeID) bool {
	return !r.capture.MetadataStore.IsExternal && r.capture.Nodes.Get(id).HasRole(cluster.RoleMetadataServer)
}

// unusableServers returns the nodes that a starting node could not use as its metadata server after
// the change: the nodes that are removed or lose that role, and the unresponsive nodes.
func (r *removalChecker) unusableServers() []cluster.NodeID {
	return slices.Concat(r.leavingServers, r.status.Unresponsive)
}

// stayingServers returns the metadata servers that are not among unusableServers, in ascending order.
func (r *removalChecker) stayingServers() []cluster.NodeID {
	unusable := r.unusableServers()
	return diagnosis.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return r.isBuiltInServer(node.ID) && !slices.Contains(unusable, node.ID)
	}))
}

// addAddressBlocker adds a blocker if removing the metadata server id would keep another node from
// rejoining after a restart. That happens to a remaining node which is not a metadata server
// itself, and whose metadata-client.addresses lead to no running metadata server that stays. If
// several servers leave, only those that the node's addresses list get the blocker.
func (r *removalChecker) addAddressBlocker(blockers *blockerSummaries, id cluster.NodeID) {
	if !r.isBuiltInServer(id) {
		return
	}
	unusable := append(r.unusableServers(), id)
	var clients []cluster.NodeID
	for client, addresses := range r.addresses {
		listsOnlyOthers := len(addresses.Servers) > 0 && !slices.Contains(addresses.Servers, id)
		if !listsOnlyOthers && !r.isBuiltInServer(client) && !slices.Contains(r.removed, client) &&
			addresses.LeadToServerWithout(unusable...) == sim.No {
			clients = append(clients, client)
		}
	}
	if slices.Sort(clients); len(clients) > 0 {
		message := wording.JoinAnd(clients) + " could not rejoin after a restart, " +
			"because metadata-client.addresses lists no running metadata server that stays"
		*blockers = append(*blockers, Blocker{Kind: BlockedByMetadataAddress, Nodes: clients, Message: message})
	}
}

// addressActions returns the actions that add the metadata servers which stay to the
// metadata-client.addresses of the given nodes. It returns nil if no running metadata server stays.
// The plan then adds a metadata server, and leaves the addresses to the next report.
func (r *removalChecker) addressActions(clients []cluster.NodeID) actions.List {
	staying := r.stayingServers()
	if len(staying) == 0 {
		return nil
	}
	return actions.List{remedies.ExtendMetadataAddresses(staying, clients...)}
}

// addressCheck returns an instruction to check the metadata-client.addresses of the remaining nodes
// for which the capture does not prove that they lead to a metadata server that stays. It returns
// nil if there are no such nodes, if no metadata server leaves, or if none stays.
//
// Metadata servers are checked too, because one that has lost its disk needs the address of another
// metadata server.
func (r *removalChecker) addressCheck() message.Message {
	staying := r.stayingServers()
	if len(staying) == 0 || !slices.ContainsFunc(r.leavingServers, r.isBuiltInServer) {
		return nil
	}
	inDoubt := snapshots.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		isOnlyServer := len(staying) == 1 && staying[0] == node.ID
		return !isOnlyServer && !slices.Contains(r.removed, node.ID) &&
			r.addresses[node.ID].LeadToServerWithout(append(r.unusableServers(), node.ID)...) != sim.Yes
	}))
	if len(inDoubt) == 0 {
		return nil
	}
	return message.New("Check that metadata-client.addresses of {} leads to a metadata server that stays ({}), "+
		"other than the node itself. Otherwise that node may not join again after a restart or a lost disk.",
		inDoubt, staying)
}
