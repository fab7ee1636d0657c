package removable

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// This file decides whether the remaining nodes can still start after a metadata server has left, or
// after a node has dropped a role. That depends on their setting metadata-client.addresses: see
// health.Status.JudgeList.

// applyManifest replaces the captured list of addresses of each node whose list a manifest shows.
// servers has the definition with which the manifest starts each node.
//
// If the manifest takes a list from elsewhere, such as a secret, the captured list may or may not stay.
// It can then still block the change, but no longer proves that the change is harmless.
func (r *removalChecker) applyManifest(servers map[cluster.NodeID]*serverconfig.Server) {
	values, namespaces := make(map[cluster.NodeID][]string), make(map[cluster.NodeID]string)
	for id, server := range servers {
		if hosts := server.PodHosts(); len(hosts) > 0 {
			namespaces[id] = cluster.Endpoint{Host: hosts[0]}.Namespace()
		}
		if list, isShown := server.MetadataAddresses(); isShown {
			values[id] = list
		} else if captured, ok := r.addresses[id]; ok {
			captured.IsShown = false
			r.addresses[id] = captured
		}
	}
	for id, planned := range lists.SortedEntries(r.status.Evidence().MatchMetadataAddresses(values, namespaces)) {
		before := r.judgeStart(id).Outlook
		r.addresses[id], r.listedInManifest = planned, append(r.listedInManifest, id)
		if after := r.judgeStart(id).Outlook; before >= health.StartCanFail && after < health.StartCanFail {
			r.correctedByManifest = append(r.correctedByManifest, id)
		} else if after > before {
			r.worsenedByManifest = append(r.worsenedByManifest, id)
		}
	}
}

// judgeStart returns whether the node id would start after the change, and after the removal of
// alsoRemoved.
func (r *removalChecker) judgeStart(id cluster.NodeID, alsoRemoved ...cluster.NodeID) health.Start {
	change := health.ServerChange{Removed: slices.Concat(r.removed, alsoRemoved), Demoted: r.demoted}
	return r.status.JudgeList(id, r.addresses[id], change)
}

// nodesWithOutlook returns, in ascending order, the staying nodes whose start after the change has the
// given outlook.
func (r *removalChecker) nodesWithOutlook(outlook health.StartOutlook) []cluster.NodeID {
	return r.stayingNodes(func(id cluster.NodeID, _ sim.MetadataAddresses) bool { return r.judgeStart(id).Outlook == outlook })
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

// addAddressBlocker adds a blocker for the remaining nodes that could fail to start after the change.
// exiting lists the nodes of which some starts would fail, and stranded those of which every start would.
func addAddressBlocker(blockers *blockerSummaries, exiting, stranded []cluster.NodeID) {
	message := wording.JoinNonEmpty("; ",
		wording.If(len(exiting) > 0, wording.JoinAnd(exiting)+" can exit at startup, "+
			"because metadata-client.addresses leads to a node that would run without the metadata-server role"),
		wording.If(len(stranded) > 0, wording.JoinAnd(stranded)+" could not rejoin after a restart, "+
			"because metadata-client.addresses lists no running metadata server that stays"))
	if clients := lists.SortedUnion(exiting, stranded); len(clients) > 0 {
		*blockers = append(*blockers, Blocker{Kind: BlockedByMetadataAddress, Nodes: clients, Message: message})
	}
}

// strandedClients returns the staying nodes that could not start if the metadata server id left the
// cluster. If several servers leave, a client counts only for those that it lists.
func (r *removalChecker) strandedClients(id cluster.NodeID) []cluster.NodeID {
	if len(r.addresses) == 0 || !r.isBuiltInServer(id) {
		return nil
	}
	return r.stayingNodes(func(client cluster.NodeID, addresses sim.MetadataAddresses) bool {
		isConcerned := client != id && (len(addresses.Servers) == 0 || slices.Contains(addresses.Servers, id))
		return isConcerned && r.judgeStart(client, id).Outlook == health.StartMustFail
	})
}

// recordUnmatchedAddresses marks the change as undecided if it demotes a metadata server, and a list has
// an address of no known node, which may be another name of that server. It returns the nodes with such
// a list.
func (r *removalChecker) recordUnmatchedAddresses() []cluster.NodeID {
	servers := lists.Filter(r.demoted, r.isBuiltInServer)
	if len(servers) == 0 {
		return nil
	}
	clients := r.nodesWithOutlook(health.StartUnknown)
	var unmatched []text.Untrusted
	for _, id := range clients {
		unmatched = lists.SortedUnion(unmatched, r.addresses[id].Unmatched)
	}
	if len(clients) > 0 {
		r.undecided.Add("metadata addresses", "no known node has the "+wording.Plural(len(unmatched), "address ", "addresses ")+
			wording.JoinAnd(unmatched)+". A load balancer or another name can lead to "+wording.JoinOr(servers))
	}
	return clients
}

// addressActions returns the actions that end the given blockers of the kind BlockedByMetadataAddress.
// They replace each such list, and the lists of the given clients, with the metadata servers that stay.
// The result is nil if no running metadata server stays. The plan then adds metadata servers, and leaves
// the addresses to the next report.
func (r *removalChecker) addressActions(blockers []Blocker, clients ...cluster.NodeID) (list actions.List) {
	staying := r.stayingServers()
	if len(staying) == 0 {
		return nil
	}
	for _, blocker := range blockers {
		if blocker.Kind == BlockedByMetadataAddress {
			clients = lists.SortedUnion(clients, blocker.Nodes)
		}
	}
	if len(clients) > 0 && len(r.demoted) > 0 {
		clients = lists.SortedUnion(clients, lists.Without(r.status.MayBeDownForAddresses(), r.removed))
	}
	planned, running := lists.Split(clients, func(id cluster.NodeID) bool { return lists.HasSorted(r.listedInManifest, id) })
	if len(planned) > 0 {
		edit := actions.EditConfiguration.Described(
			"In the manifest, replace metadata-client.addresses of {} with the addresses of {}.", planned, staying)
		edit.Args, edit.Do = message.Nodes(planned...), edit.Do.Append(remedies.NewMetadataAddresses(r.capture.Nodes, staying))
		list = append(list, edit)
	}
	if len(running) > 0 {
		list = append(list, remedies.ReplaceMetadataAddresses(r.capture.Nodes, staying, running...))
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
// metadata-server role. It concerns each list that the input does not show in full.
func (r *removalChecker) demotionAddressCheck() message.Message {
	staying := r.stayingServers()
	inDoubt := r.nodesWithOutlook(health.StartUnchecked)
	if len(staying) == 0 || len(inDoubt) == 0 || !slices.ContainsFunc(r.demoted, r.isBuiltInServer) {
		return nil
	}
	return message.New("Check that metadata-client.addresses of {} leads to the metadata servers that stay ({}), "+
		"and to no other node. If not, replace that list. A Service or a load balancer in it must reach only "+
		"metadata servers too: a starting node exits if a node without that role responds.", inDoubt, staying)
}

// standbyCheck returns an instruction about the standbys that keep the metadata-server role while other
// nodes drop it, or nil if there are none.
//
// A standby stores the nodes configuration when it leaves the metadata store, and at each start also asks
// the voters of that time (raft/server/member.rs and uninitialized.rs). Measured with Restate 1.8.1: 8 of 16
// starts failed once they had all dropped the role, and 0 of 15 after add-node and remove-node. No capture
// shows when a standby left, so this is no blocker.
func (r *removalChecker) standbyCheck() message.Message {
	standbys := r.stayingNodes(func(id cluster.NodeID, _ sim.MetadataAddresses) bool {
		return r.isBuiltInServer(id) && !r.capture.Nodes.Get(id).HasMemberState() && !slices.Contains(r.demoted, id)
	})
	servers := lists.Filter(r.demoted, r.isBuiltInServer)
	if len(standbys) == 0 || len(servers) == 0 {
		return nil
	}
	return message.Nodes(standbys...).Format("{nodes} {keeps|keep} the metadata-server role on standby. "+
		"A starting standby also asks the voters that it remembers, and can exit if {} was among them. "+
		"Either drop its role too, or update that list of voters: run `restatectl metadata-server add-node {ids}`, "+
		"and then `restatectl metadata-server remove-node {ids}`.", wording.JoinOr(servers))
}
