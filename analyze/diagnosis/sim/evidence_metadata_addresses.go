package sim

import (
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// MetadataAddresses is what a capture shows about the setting metadata-client.addresses of one node.
// The zero value stands for a setting that was not captured.
//
// Measured with Restate 1.7.12 and 1.8.1: a node follows the members of the store while it runs, but
// uses only this list when it starts without a metadata server of its own, or without its data.
type MetadataAddresses struct {
	// Servers are the registered nodes with the metadata-server role that the list names by their
	// advertised addresses, in ascending order.
	Servers []cluster.NodeID
	// isExplained is true if no address in the list can lead to any other server.
	isExplained bool
}

// LeadToServerWithout reports whether the addresses lead to a metadata server that is not among
// excluded. The answer is Unknown if that depends on a load balancer, on a DNS name, or on a setting
// that was not captured.
func (a MetadataAddresses) LeadToServerWithout(excluded ...cluster.NodeID) Tristate {
	switch {
	case !lists.IsSubset(a.Servers, excluded):
		return Yes
	case a.isExplained:
		return No
	}
	return Unknown
}

// MetadataAddresses returns the addresses of the registered nodes that reported their settings. It
// returns nil for an external store, whose endpoints the setting lists instead.
//
// A tombstone has no address, so each is assumed to explain one address that matches no node. That
// holds only in a list that also names a registered node, because any other may be a load balancer.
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

// matchAddresses compares a list of addresses with those that the registered nodes advertise.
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
