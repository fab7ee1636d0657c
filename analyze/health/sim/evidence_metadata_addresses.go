package sim

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// MetadataAddresses describes which metadata servers one node can find through its setting
// metadata-client.addresses. The zero value stands for a setting that was not captured.
//
// Measured with Restate 1.7.12 and 1.8.1: a running node keeps track of the members of the metadata
// store by itself. However, it relies on this list alone when it starts without a metadata server
// of its own, or without its data.
type MetadataAddresses struct {
	// Servers are the registered nodes with the metadata-server role whose advertised addresses are in
	// the list, in ascending order.
	Servers []cluster.NodeID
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
// reported it. It returns nil if the metadata store is external, because the setting then lists the
// endpoints of that store.
//
// The address of a removed node is not recorded. So for each removed node, one address that matches
// no registered node is assumed to have belonged to it. This assumption is made only for a list
// that also contains the address of a registered node, because any other list may point to a load
// balancer.
func (e *ClusterEvidence) MetadataAddresses() map[cluster.NodeID]MetadataAddresses {
	settings := e.Capture.Live.SettingsOf(evidence.SettingMetadataAddresses)
	if len(settings) == 0 || e.Capture.MetadataStore.IsExternal {
		return nil
	}
	nodesAt, tombstones := make(map[hostAndPort][]*snapshots.Node), 0
	for node := range e.Capture.Nodes.All() {
		if node.Removed {
			tombstones++
		} else if address := hostAndPortOf(string(node.Address)); address.host != "" {
			nodesAt[address] = append(nodesAt[address], node)
		}
	}
	byNode := make(map[cluster.NodeID]MetadataAddresses)
	for _, setting := range settings {
		if e.Capture.Nodes.Class(setting.Node) == cluster.Registered {
			byNode[setting.Node] = matchAddresses(setting.StringList(), nodesAt, tombstones)
		}
	}
	return byNode
}

// matchAddresses compares one node's list of metadata addresses with the addresses that the
// registered nodes advertise, which are the keys of nodesAt. tombstones is the number of removed
// nodes.
func matchAddresses(list []string, nodesAt map[hostAndPort][]*snapshots.Node, tombstones int) MetadataAddresses {
	var servers []cluster.NodeID
	seen, unmatched := make(map[hostAndPort]bool), 0
	for _, address := range lists.Map(list, hostAndPortOf) {
		if seen[address] {
			continue
		}
		seen[address] = true
		if nodesAt[address] == nil {
			unmatched++
		}
		for _, node := range nodesAt[address] {
			if node.HasRole(cluster.RoleMetadataServer) {
				servers = append(servers, node.ID)
			}
		}
	}
	namesNode := unmatched < len(seen)
	return MetadataAddresses{Servers: lists.SortedUnion(servers), isExplained: namesNode && unmatched <= tombstones}
}

// A hostAndPort identifies a server. It is the zero value for an invalid address or a Unix socket.
type hostAndPort struct{ host, port string }

func hostAndPortOf(address string) hostAndPort {
	endpoint, _ := cluster.ParseEndpoint(address)
	return hostAndPort{endpoint.Host, endpoint.Port}
}
