package evidence

import (
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// MetadataServersIn returns the registered metadata servers that setting, a value of
// SettingMetadataAddresses, lists. It returns nil if the store is external, or if some address is
// not that of a registered node, because a load balancer or a DNS name may lead to any server.
func (c *Capture) MetadataServersIn(setting *Setting) []*snapshots.Node {
	if c.MetadataStore.IsExternal {
		return nil
	}
	unmatched := make(map[hostAndPort]bool)
	for _, address := range setting.StringList() {
		unmatched[hostAndPortOf(address)] = true
	}
	listed := c.Nodes.Registered(func(node *snapshots.Node) bool {
		address := hostAndPortOf(string(node.Address))
		return address.host != "" && unmatched[address]
	})
	for _, node := range listed {
		delete(unmatched, hostAndPortOf(string(node.Address)))
	}
	if len(unmatched) > 0 {
		return nil
	}
	return lists.Filter(listed, func(node *snapshots.Node) bool { return node.HasRole(cluster.RoleMetadataServer) })
}

// A hostAndPort identifies a server. It is the zero value for an invalid address or a Unix socket.
type hostAndPort struct{ host, port string }

func hostAndPortOf(address string) hostAndPort {
	endpoint, _ := cluster.ParseEndpoint(address)
	return hostAndPort{endpoint.Host, endpoint.Port}
}

// A MetadataClient is a node without a metadata server of its own, whose settings name the only
// servers through which it can join the cluster. Measured with Restate 1.8.1: such a node follows
// the members of the store while it runs, but does not join after a restart once those servers are
// gone.
type MetadataClient struct {
	Node    cluster.NodeID
	Servers []cluster.NodeID // not empty
}

// MetadataClients returns the clients that reported their settings, in ascending order.
func (c *Capture) MetadataClients() (clients []MetadataClient) {
	for _, setting := range c.Live.SettingsOf(SettingMetadataAddresses) {
		isRegistered := c.Nodes.Class(setting.Node) == cluster.Registered
		if !isRegistered || c.Nodes.Get(setting.Node).HasRole(cluster.RoleMetadataServer) {
			continue
		}
		if servers := c.MetadataServersIn(setting); len(servers) > 0 {
			clients = append(clients, MetadataClient{Node: setting.Node, Servers: snapshots.NodeIDs(servers)})
		}
	}
	return clients
}

// ListsOnly reports whether the client would have no metadata server left without those in leaving.
func (m MetadataClient) ListsOnly(leaving []cluster.NodeID) bool {
	return lists.IsSubset(m.Servers, leaving)
}
