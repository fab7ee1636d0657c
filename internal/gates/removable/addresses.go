package removable

import (
	"maps"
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
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// This file decides whether the remaining nodes can still start after a metadata server has left, or
// has dropped that role. That depends on their setting metadata-client.addresses: see
// sim.MetadataAddresses.

// applyManifest replaces the captured list of addresses of each node for which a manifest sets one.
// servers has the definition with which the manifest starts each node.
//
// If the manifest takes a list from a variable or a secret, the captured list may or may not stay. It can
// then still block the change, but no longer proves that the change is harmless.
func (r *removalChecker) applyManifest(servers map[cluster.NodeID]*serverconfig.Server) {
	values := make(map[cluster.NodeID][]string)
	for id, server := range servers {
		if server.Get(evidence.SettingMetadataAddresses) != nil {
			values[id] = server.Strings(evidence.SettingMetadataAddresses)
		} else if captured, ok := r.addresses[id]; ok && server.Has(evidence.SettingMetadataAddresses) {
			captured.HasOnlyNodes = false
			r.addresses[id] = captured
		}
	}
	planned := r.status.Evidence().MatchMetadataAddresses(values)
	r.listedInManifest = slices.Sorted(maps.Keys(planned))
	harmed := r.clientsOfNonServers()
	maps.Copy(r.addresses, planned)
	r.correctedByManifest = lists.Without(harmed, r.clientsOfNonServers())
}

// isBuiltInServer reports whether the given node has the metadata-server role, and the cluster does
// not use an external metadata store.
func (r *removalChecker) isBuiltInServer(id cluster.NodeID) bool {
	return !r.capture.MetadataStore.IsExternal && r.capture.Nodes.Get(id).HasRole(cluster.RoleMetadataServer)
}

// unusableServers returns the nodes that a starting node could not use as its metadata server after
// the change: the nodes that are removed or lose that role, and the unresponsive nodes.
func (r *removalChecker) unusableServers() []cluster.NodeID {
	return slices.Concat(r.removed, r.demoted, r.status.Unresponsive)
}

// stayingServers returns the metadata servers that are not among unusableServers, in ascending order.
func (r *removalChecker) stayingServers() []cluster.NodeID {
	unusable := r.unusableServers()
	return diagnosis.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return r.isBuiltInServer(node.ID) && !slices.Contains(unusable, node.ID)
	}))
}

// stayingNodes returns, in ascending order, the registered nodes that are not being removed, and whose
// addresses satisfy the given predicate. The addresses of a node are the zero value if they are unknown.
func (r *removalChecker) stayingNodes(match func(cluster.NodeID, sim.MetadataAddresses) bool) []cluster.NodeID {
	return snapshots.NodeIDs(r.capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return !slices.Contains(r.removed, node.ID) && match(node.ID, r.addresses[node.ID])
	}))
}

// addAddressBlocker adds a blocker for the nodes that stay, and could then fail to start. exiting and
// stranded are results of clientsOfNonServers and strandedClients.
func addAddressBlocker(blockers *blockerSummaries, exiting, stranded []cluster.NodeID) {
	stranded = lists.Without(stranded, exiting)
	message := wording.JoinNonEmpty("; ",
		wording.If(len(exiting) > 0, wording.JoinAnd(exiting)+" could exit at startup, "+
			"because metadata-client.addresses lists a node that would run without the metadata-server role"),
		wording.If(len(stranded) > 0, wording.JoinAnd(stranded)+" could not rejoin after a restart, "+
			"because metadata-client.addresses lists no running metadata server that stays"))
	if clients := lists.SortedUnion(exiting, stranded); len(clients) > 0 {
		*blockers = append(*blockers, Blocker{Kind: BlockedByMetadataAddress, Nodes: clients, Message: message})
	}
}

// clientsOfNonServers returns the staying nodes whose addresses include a node that will run without
// the metadata-server role. A listed node that has stopped does no harm.
func (r *removalChecker) clientsOfNonServers() []cluster.NodeID {
	keepsRunning := func(other cluster.NodeID) bool { return r.status.IsUp(other) && !slices.Contains(r.removed, other) }
	return r.stayingNodes(func(_ cluster.NodeID, addresses sim.MetadataAddresses) bool {
		return lists.Overlap(slices.Concat(addresses.Servers, addresses.NonServers), r.demoted) ||
			slices.ContainsFunc(addresses.NonServers, keepsRunning)
	})
}

// strandedClients returns the staying nodes that will have no metadata server of their own, and whose
// addresses lead to no running metadata server that stays, if the server id leaves or drops that role.
// If several servers leave, a client counts only for those that it lists, and for itself.
func (r *removalChecker) strandedClients(id cluster.NodeID) []cluster.NodeID {
	if len(r.addresses) == 0 || !r.isBuiltInServer(id) {
		return nil
	}
	unusable := append(r.unusableServers(), id)
	return r.stayingNodes(func(client cluster.NodeID, addresses sim.MetadataAddresses) bool {
		isConcerned := !r.isBuiltInServer(client) && (len(addresses.Servers) == 0 || slices.Contains(addresses.Servers, id))
		if client == id {
			isConcerned = slices.Contains(r.demoted, id)
		}
		return isConcerned && addresses.LeadToServerWithout(unusable...) == sim.No
	})
}

// addressActions returns the actions that end the given blockers of the kind BlockedByMetadataAddress.
// They replace each such list with the metadata servers that stay. The result is nil if no running
// metadata server stays. The plan then adds metadata servers, and leaves the addresses to the next report.
func (r *removalChecker) addressActions(blockers []Blocker) (list actions.List) {
	staying := r.stayingServers()
	if len(staying) == 0 {
		return nil
	}
	var clients []cluster.NodeID
	for _, blocker := range blockers {
		if blocker.Kind == BlockedByMetadataAddress {
			clients = lists.SortedUnion(clients, blocker.Nodes)
		}
	}
	planned, running := lists.Split(clients, func(id cluster.NodeID) bool { return lists.HasSorted(r.listedInManifest, id) })
	if len(planned) > 0 {
		list = append(list, actions.EditConfiguration.Described(
			"In the manifest, replace metadata-client.addresses of {} with the addresses of {}.", planned, staying))
	}
	if len(running) > 0 {
		list = append(list, remedies.ReplaceMetadataAddresses(staying, running...))
	}
	return list
}

// removalAddressCheck returns an instruction to check the metadata-client.addresses of the remaining
// nodes for which the capture does not prove that they lead to a metadata server that stays. It returns
// nil if there are no such nodes, if no metadata server is removed, or if none stays.
//
// Metadata servers are checked too, because one that has lost its disk needs the address of another
// metadata server.
func (r *removalChecker) removalAddressCheck() message.Message {
	staying := r.stayingServers()
	if len(staying) == 0 || !slices.ContainsFunc(r.removed, r.isBuiltInServer) {
		return nil
	}
	inDoubt := r.stayingNodes(func(id cluster.NodeID, addresses sim.MetadataAddresses) bool {
		isOnlyServer := len(staying) == 1 && staying[0] == id
		return !isOnlyServer && addresses.LeadToServerWithout(append(r.unusableServers(), id)...) != sim.Yes
	})
	if len(inDoubt) == 0 {
		return nil
	}
	return message.New("Check that metadata-client.addresses of {} leads to a metadata server that stays ({}), "+
		"other than the node itself. Otherwise that node may not join again after a restart or a lost disk.",
		inDoubt, staying)
}

// demotionAddressCheck is like removalAddressCheck, for nodes that keep running without the
// metadata-server role. It concerns each list that is unknown, or that has an address which no node
// advertises, because that address may lead to such a node.
func (r *removalChecker) demotionAddressCheck() message.Message {
	staying := r.stayingServers()
	inDoubt := r.stayingNodes(func(_ cluster.NodeID, addresses sim.MetadataAddresses) bool { return !addresses.HasOnlyNodes })
	if len(staying) == 0 || len(inDoubt) == 0 || !slices.ContainsFunc(r.demoted, r.isBuiltInServer) {
		return nil
	}
	return message.New("Check that metadata-client.addresses of {} leads to the metadata servers that stay ({}), "+
		"and to no other node. If not, replace that list. A Service or a load balancer in it must reach only "+
		"metadata servers too: a starting node exits if a node without that role responds.", inDoubt, staying)
}
