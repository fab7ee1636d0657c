package whatif

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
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
	r.removed, r.leavingServers = removed, lists.SortedUnion(removed, demoted)
}

// isBuiltInServer reports whether the node id runs a server of the built-in metadata store.
func (r *removalChecker) isBuiltInServer(id cluster.NodeID) bool {
	return !r.capture.MetadataStore.IsExternal && r.capture.Nodes.Get(id).HasRole(cluster.RoleMetadataServer)
}

// unusableServers returns the nodes through which no node could join after the removal: those that
// leave, and those that are down.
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

// addAddressBlocker adds a blocker if id is a metadata server, and a node that stays and has none of its
// own could not start afterwards. Of several leaving servers, those that the node lists get the blocker.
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

// addressActions returns the actions that give clients the addresses of the metadata servers that
// stay. It returns nil if there is none yet, in which case the plan adds one for the next report.
func (r *removalChecker) addressActions(clients []cluster.NodeID) actions.List {
	staying := r.stayingServers()
	if len(staying) == 0 {
		return nil
	}
	return actions.List{remedies.ExtendMetadataAddresses(staying, clients...)}
}

// addressCheck returns the sentences that name the nodes whose addresses are not known to lead to a
// metadata server that stays. It returns nil if there is none, or if no server leaves. A metadata
// server needs the address of another one, but only after it has lost its disk.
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
