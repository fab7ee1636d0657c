package sim

import (
	"cmp"
	"net"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// MetadataAddresses describes which nodes one node can find through its setting
// metadata-client.addresses. The zero value stands for a setting that was not captured.
//
// Measured with Restate 1.7.12 and 1.8.1: a running node keeps track of the members of the metadata
// store by itself. A starting node asks a random address of this list, to which a metadata server
// adds its own, and picks a random IP address of a name that has several. It tries another address if
// nothing responds, but exits if a node without the metadata-server role responds.
type MetadataAddresses struct {
	// Servers are the registered nodes with the metadata-server role to which the list leads, and
	// NonServers those without the role. Both are in ascending order. See cluster.AddressBook.
	Servers, NonServers []cluster.NodeID
	// Unmatched are the network addresses that lead to no registered node, as "host:port".
	Unmatched []text.Untrusted
	// IsShown is true if the three lists above cover all addresses with which the node would start. It
	// is false if the setting is unknown, or has a Unix socket.
	IsShown bool
	// isExplained is true if every address in the list is accounted for, so that none can lead to a
	// metadata server outside Servers.
	isExplained bool
}

// LeadToServerWithout reports whether the addresses lead to at least one metadata server other than
// the excluded nodes. The answer is Unknown if that depends on a load balancer, on a DNS name, or
// on a setting that was not captured.
func (a MetadataAddresses) LeadToServerWithout(excluded ...cluster.NodeID) Tristate {
	switch {
	case !lists.IsSubset(a.Servers, excluded):
		return Yes
	case a.isExplained:
		return No
	}
	return Unknown
}

// MetadataAddresses evaluates the setting metadata-client.addresses of each registered node that
// reported it. See MatchMetadataAddresses.
func (e *ClusterEvidence) MetadataAddresses() map[cluster.NodeID]MetadataAddresses {
	reported := make(map[cluster.NodeID][]string)
	for _, setting := range e.Capture.Live.SettingsOf(evidence.SettingMetadataAddresses) {
		list := setting.StringList()
		isShown := len(list) > 0 || setting.HasValue("[]")
		if isShown && e.Capture.Nodes.Class(setting.Node) == cluster.Registered {
			reported[setting.Node] = list
		}
	}
	return e.MatchMetadataAddresses(reported, nil)
}

// MatchMetadataAddresses evaluates the given values of metadata-client.addresses, which are keyed by
// the node that has the value. The result is empty if the metadata store is external, because the
// setting then lists the endpoints of that store. namespaces has those of the nodes' pods, as far as a
// manifest shows them.
//
// The address of a removed node is not recorded. So for each removed node, one address that matches
// no registered node is assumed to have belonged to it. This assumption is made only for a list
// that also contains the address of a registered node, because any other list may point to a load
// balancer.
func (e *ClusterEvidence) MatchMetadataAddresses(
	values map[cluster.NodeID][]string, namespaces map[cluster.NodeID]string,
) map[cluster.NodeID]MetadataAddresses {
	byNode := make(map[cluster.NodeID]MetadataAddresses)
	if len(values) == 0 || e.Capture.MetadataStore.IsExternal {
		return byNode
	}
	var book cluster.AddressBook[listedNode]
	registered := e.Capture.Nodes.Registered(func(*snapshots.Node) bool { return true })
	addresses := lists.Map(registered, func(node *snapshots.Node) cluster.Endpoint {
		address, _ := cluster.ParseEndpoint(node.Address)
		return cluster.Endpoint{Host: address.Host, Port: address.Port}
	})
	// If a server shares its address with a node without the role, either may be a leftover entry.
	mayBeServer := make(map[cluster.Endpoint]bool)
	for i, node := range registered {
		mayBeServer[addresses[i]] = mayBeServer[addresses[i]] || !node.LacksRole(cluster.RoleMetadataServer)
	}
	for i, node := range registered {
		book.Add(addresses[i], listedNode{node.ID, node.HasRole(cluster.RoleMetadataServer), !mayBeServer[addresses[i]]})
	}
	tombstones := 0
	for node := range e.Capture.Nodes.All() {
		if node.Removed {
			tombstones++
		}
	}
	for id, list := range values {
		own, _ := cluster.ParseEndpoint(e.Capture.Nodes.Get(id).Address)
		byNode[id] = matchAddresses(list, &book, cmp.Or(own.Namespace(), namespaces[id]), tombstones)
	}
	return byNode
}

// A listedNode is a registered node to which an address can lead. It may be unknown whether a metadata
// server responds there.
type listedNode struct {
	id                    cluster.NodeID
	isServer, isNonServer bool
}

// matchAddresses looks up the list of metadata addresses of a node in book, which has the registered
// nodes. namespace is that of the node's pod, or "". tombstones is the number of removed nodes.
func matchAddresses(
	list []string, book *cluster.AddressBook[listedNode], namespace string, tombstones int,
) MetadataAddresses {
	matched := MetadataAddresses{IsShown: true}
	seen, unmatched := make(map[string]bool), 0
	for _, written := range list {
		address, _ := cluster.ParseEndpoint(written)
		hostAndPort := net.JoinHostPort(address.Host, address.Port)
		if seen[hostAndPort] {
			continue
		}
		seen[hostAndPort] = true
		nodes := book.Resolve(address, namespace)
		if address.Host == "" {
			matched.IsShown = false
		} else if nodes == nil {
			matched.Unmatched = append(matched.Unmatched, text.Untrusted(hostAndPort))
		}
		if nodes == nil {
			unmatched++
		}
		for _, node := range nodes {
			if node.isServer {
				matched.Servers = append(matched.Servers, node.id)
			} else if node.isNonServer {
				matched.NonServers = append(matched.NonServers, node.id)
			}
		}
	}
	matched.Servers, matched.NonServers = lists.SortedUnion(matched.Servers), lists.SortedUnion(matched.NonServers)
	namesNode := unmatched < len(seen)
	matched.isExplained = unmatched == 0 || namesNode && unmatched <= tombstones
	return matched
}

// StartsWithMetadataServer reports whether the registered node id would run a metadata server after a
// restart. A running node shows the roles of its next start once it has reloaded an edited file. A
// member of the metadata store counts as keeping the role, because such an edit has to be undone.
func (e *ClusterEvidence) StartsWithMetadataServer(id cluster.NodeID) bool {
	node := e.Capture.Nodes.Get(id)
	var next []string
	if setting := e.Capture.Live.SettingOf(id, "roles"); setting != nil && !node.IsMetadataMember() {
		next = setting.StringList()
	}
	return node.HasRole(cluster.RoleMetadataServer) &&
		(len(next) == 0 || slices.Contains(next, string(cluster.RoleMetadataServer)))
}
