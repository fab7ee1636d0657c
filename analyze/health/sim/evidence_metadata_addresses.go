package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// MetadataAddresses describes which nodes one node can find through its setting
// metadata-client.addresses. The zero value stands for a setting that was not captured.
//
// Measured with Restate 1.7.12 and 1.8.1: a running node keeps track of the members of the metadata
// store by itself. A starting node asks a random address of this list, to which a metadata server
// adds its own. It tries another address if nothing responds, but exits if a node without the
// metadata-server role responds. The captured list is that of the next start, because a running node
// reloads its configuration file within seconds.
type MetadataAddresses struct {
	// Servers are the registered nodes with the metadata-server role whose advertised addresses are in
	// the list, and NonServers those without the role. Both are in ascending order.
	Servers, NonServers []cluster.NodeID
	// HasOnlyNodes is true if each address in the list, if any, is that of a registered node.
	HasOnlyNodes bool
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
	return e.MatchMetadataAddresses(reported)
}

// MatchMetadataAddresses evaluates the given values of metadata-client.addresses, which are keyed by
// the node that has the value. The result is empty if the metadata store is external, because the
// setting then lists the endpoints of that store.
//
// The address of a removed node is not recorded. So for each removed node, one address that matches
// no registered node is assumed to have belonged to it. This assumption is made only for a list
// that also contains the address of a registered node, because any other list may point to a load
// balancer.
func (e *ClusterEvidence) MatchMetadataAddresses(
	values map[cluster.NodeID][]string,
) map[cluster.NodeID]MetadataAddresses {
	byNode := make(map[cluster.NodeID]MetadataAddresses)
	if len(values) == 0 || e.Capture.MetadataStore.IsExternal {
		return byNode
	}
	nodesAt, tombstones := make(map[hostAndPort][]*snapshots.Node), 0
	for node := range e.Capture.Nodes.All() {
		if node.Removed {
			tombstones++
		} else if address := hostAndPortOf(string(node.Address)); address.host != "" {
			nodesAt[address] = append(nodesAt[address], node)
		}
	}
	for id, list := range values {
		byNode[id] = matchAddresses(list, nodesAt, tombstones)
	}
	return byNode
}

// matchAddresses compares one node's list of metadata addresses with the addresses that the
// registered nodes advertise, which are the keys of nodesAt. tombstones is the number of removed
// nodes.
func matchAddresses(list []string, nodesAt map[hostAndPort][]*snapshots.Node, tombstones int) MetadataAddresses {
	var servers, nonServers []cluster.NodeID
	seen, unmatched := make(map[hostAndPort]bool), 0
	for _, address := range lists.Map(list, hostAndPortOf) {
		if seen[address] {
			continue
		}
		seen[address] = true
		if nodesAt[address] == nil {
			unmatched++
		}
		// If a server shares its address with a node without the role, either may be a leftover entry.
		isServer := func(node *snapshots.Node) bool { return !node.LacksRole(cluster.RoleMetadataServer) }
		for _, node := range nodesAt[address] {
			if node.HasRole(cluster.RoleMetadataServer) {
				servers = append(servers, node.ID)
			} else if !slices.ContainsFunc(nodesAt[address], isServer) {
				nonServers = append(nonServers, node.ID)
			}
		}
	}
	namesNode := unmatched < len(seen)
	return MetadataAddresses{
		Servers:      lists.SortedUnion(servers),
		NonServers:   lists.SortedUnion(nonServers),
		HasOnlyNodes: unmatched == 0,
		isExplained:  unmatched == 0 || namesNode && unmatched <= tombstones,
	}
}

// A hostAndPort identifies a server. It is the zero value for an invalid address or a Unix socket.
type hostAndPort struct{ host, port string }

func hostAndPortOf(address string) hostAndPort {
	endpoint, _ := cluster.ParseEndpoint(address)
	return hostAndPort{endpoint.Host, endpoint.Port}
}
