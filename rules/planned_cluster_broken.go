package rules

import (
	"fmt"
	"maps"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "planned-cluster-broken",
	Severity: lint.Error,
	Category: lint.Nodes,
	Run: func(pass *lint.Pass) {
		var kept []*serverconfig.Server
		for _, together := range plannedClusters(pass) {
			for _, all := range grouped(together, startOf) {
				checkPlanned(pass, all)
			}
			kept = append(kept, those(together, func(c *serverconfig.Server) bool { return c.Container != nil && c.Container.Volume != "" })...)
		}
		volumeOf := func(c *serverconfig.Server) [3]string {
			return [3]string{string(c.Source.Name), c.Container.Scope, c.Container.Volume}
		}
		for _, all := range grouped(kept, volumeOf) {
			sameSetting(pass, all, "node-name", "They are on one volume, and would use the same data directory.")
		}
	},
})

// checkPlanned looks at the servers that one file starts for a cluster.
func checkPlanned(pass *lint.Pass, all []*serverconfig.Server) {
	nodes := nodesIn(all)
	hosts := make(map[string]bool)
	ports := map[string]bool{"5122": true}
	for _, config := range all {
		own := append(endpoints(config, "advertised-address"), endpoints(config, "bind-address")...)
		for _, at := range own {
			ports[at.port] = true
		}
		ports[config.Value("bind-port")] = true
		for _, at := range append(own, metadataServers(config)...) {
			hosts[at.host] = !at.onlyHere()
		}
	}
	maps.DeleteFunc(hosts, func(_ string, known bool) bool { return !known })

	for _, role := range []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleAdmin} {
		without := func(config *serverconfig.Server) bool {
			return fits(config, "roles", "!none|"+string(role)) && (role != cluster.RoleLogServer || config.Value("bifrost.default-provider") != "local")
		}
		if nodes > 0 && len(hosts) <= nodes && every(all, without) {
			written := all[0].Written("roles")
			reportSetting(pass, all[0], "roles", lint.Finding{
				Title:    "No node has the role " + string(role),
				Expected: written + " with " + string(role) + " on some nodes",
				Why:      "The partitions do not start.",
				Steps:    do("Add {} to {}, or leave it out: nodes have all roles by default.", role, written),
			})
		}
	}
	sameSetting(pass, all, "node-name", "A node finds its entry in the cluster by its name, so only one of them can run.")
	sameSetting(pass, all, "advertised-address", "The other nodes reach only one of them there.")
	sameSetting(pass, all, "force-node-id", "Only one of them can join with this id.")
	for _, config := range all {
		name, several := servers(config)
		for _, at := range endpoints(config, "advertised-address") {
			if at.onlyHere() && len(hosts) > 1 {
				reportSetting(pass, config, "advertised-address", lint.Finding{
					Title:    "Other nodes cannot reach " + name + " at " + text.Untrusted(at.host).String(),
					Expected: "an address that the other nodes reach",
					Why:      "They connect to themselves there, and consider this node dead.",
					Steps:    do("Set {} to an address that the other nodes reach.", config.Written("advertised-address")),
				})
			}
		}
		for _, at := range metadataServers(config) {
			if (at.port == "8080" || at.port == "9070") && !ports[at.port] {
				written := config.Written(snapshots.MetadataAddresses)
				reportSetting(pass, config, snapshots.MetadataAddresses, lint.Finding{
					Title:    written + " has port " + at.port + ", which is not for nodes",
					Expected: "the advertised addresses of the metadata servers",
					Why:      "The node waits for the cluster, and does not find it there.",
					Steps:    do("Write the port of advertised-address in {}. It is 5122 by default.", written),
				})
			}
		}
		if copies := copiesOf(config); copies > nodes && (len(all) > 1 || several && nodes > 1) && len(hosts) <= nodes {
			written := config.Written("default-replication")
			reportSetting(pass, config, "default-replication", lint.Finding{
				Title:    fmt.Sprintf("%s needs %d nodes, and there are %d", written, copies, nodes),
				Expected: "no more copies than nodes",
				Why:      "Nothing can be written without enough nodes.",
				Steps:    do("Lower {}, or add nodes.", written),
			})
		}
		if c := config.Container; c != nil && c.Nowhere != "" {
			setting := "advertised-address"
			if !config.Has(setting) {
				setting = "advertised-host"
			}
			reportSetting(pass, config, setting, lint.Finding{
				Title:    "Nothing is called " + c.Nowhere.String() + ", where " + name + " shall be",
				Expected: "the name of a service",
				Why:      "Nobody reaches the node there.",
				Steps:    do("Write the name of the node's service in {}.", config.Written(setting)),
			})
		}
		if c := config.Container; c != nil && c.Provisioned && config.NoTOML.Source == nil && (!config.Off(autoProvision) || !config.InFile(autoProvision)) {
			reportSetting(pass, config, autoProvision, lint.Finding{
				Title:    "The operator refuses " + name + ": its config needs auto-provision = false",
				Expected: "auto-provision = false in spec.config",
				Why:      "With autoProvision the operator makes the cluster. A node that does so as well makes another one.",
				Steps:    do("Write auto-provision = false in spec.config."),
			})
		}
	}
}

// sameSetting reports servers that have a setting alike which must differ.
func sameSetting(pass *lint.Pass, all []*serverconfig.Server, setting, why string) {
	set := those(all, func(c *serverconfig.Server) bool { return c.Get(setting) != nil })
	for _, same := range grouped(set, func(c *serverconfig.Server) string { return c.Value(setting) }) {
		last, value := same[len(same)-1], same[0].Value(setting)
		written := last.Written(setting)
		copied := last.Container != nil && last.Container.Nodes > 1 && !last.Container.Open && written != setting // a file may give way to an operator
		if len(same) == 1 && !copied || serverconfig.Placeholder.MatchString(value) {
			continue
		}
		reportSetting(pass, last, setting, lint.Finding{
			Title:    wording.And(mapped(same, serverName)) + " have the same " + written + ", " + text.Untrusted(value).String(),
			Expected: "another one for each node",
			Why:      why,
			Steps:    do("Give each node a {} of its own.", written),
		})
	}
}
