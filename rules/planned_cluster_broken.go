package rules

import (
	"fmt"
	"maps"
	"slices"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/settings"
)

var _ = register(Rule{
	ID:       "planned-cluster-broken",
	Severity: Error,
	Category: Nodes,
	Run: func(pass *Pass) {
		if !pass.Snapshot.OnlySettings() {
			return // running nodes know better
		}
		report := reportSettings(pass)
		volumes := make(map[string][]*settings.Server)
		for _, together := range plannedClusters(pass.Snapshot) {
			started := make(map[start][]*settings.Server)
			for _, config := range together {
				started[startOf(config)] = append(started[startOf(config)], config)
				if c := config.Container; c != nil && c.Volume != "" {
					volume := fmt.Sprintf("%q %q %q", config.Source.Name, c.Scope, c.Volume)
					volumes[volume] = append(volumes[volume], config)
				}
			}
			for _, config := range together {
				if all := started[startOf(config)]; all[0] == config {
					checkPlanned(all, report)
				}
			}
		}
		for _, volume := range slices.Sorted(maps.Keys(volumes)) {
			sameSetting(volumes[volume], "node-name", "They are on one volume, and would use the same data directory.", report)
		}
	},
})

// checkPlanned looks at the servers that one file starts for a cluster.
func checkPlanned(all []*settings.Server, report reporter) {
	nodes := 0
	hosts := make(map[string]bool)
	ports := map[string]bool{"5122": true}
	for _, config := range all {
		if config.Container != nil {
			nodes += config.Container.Nodes
		}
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
		without := func(config *settings.Server) bool {
			return fits(config, "roles", "!none|"+string(role)) && (role != cluster.RoleLogServer || config.Value("bifrost.default-provider") != "local")
		}
		if nodes > 0 && len(hosts) <= nodes && !slices.ContainsFunc(all, func(config *settings.Server) bool { return !without(config) }) {
			written := all[0].Written("roles")
			report(all[0], "roles", Finding{
				Title:    "No node has the role " + string(role),
				Expected: written + " with " + string(role) + " on some nodes",
				Why:      "The partitions do not start.",
				Steps:    []Step{{Do: "Add " + string(role) + " to " + written + ", or leave it out: nodes have all roles by default."}},
			})
		}
	}
	sameSetting(all, "node-name", "A node finds its entry in the cluster by its name, so only one of them can run.", report)
	sameSetting(all, "advertised-address", "The other nodes reach only one of them there.", report)
	sameSetting(all, "force-node-id", "Only one of them can join with this id.", report)
	for _, config := range all {
		name, several := servers(config)
		for _, at := range endpoints(config, "advertised-address") {
			if at.onlyHere() && len(hosts) > 1 {
				report(config, "advertised-address", Finding{
					Title:    "Other nodes cannot reach " + name + " at " + snapshots.Untrusted(at.host).String(),
					Expected: "an address that the other nodes reach",
					Why:      "They connect to themselves there, and consider this node dead.",
					Steps:    []Step{{Do: "Set " + config.Written("advertised-address") + " to an address that the other nodes reach."}},
				})
			}
		}
		for _, at := range metadataServers(config) {
			if (at.port == "8080" || at.port == "9070") && !ports[at.port] {
				written := config.Written(snapshots.MetadataAddresses)
				report(config, snapshots.MetadataAddresses, Finding{
					Title:    written + " has port " + at.port + ", which is not for nodes",
					Expected: "the advertised addresses of the metadata servers",
					Why:      "The node waits for the cluster, and does not find it there.",
					Steps:    []Step{{Do: "Write the port of advertised-address in " + written + ". It is 5122 by default."}},
				})
			}
		}
		if copies := copiesOf(config); copies > nodes && (len(all) > 1 || several && nodes > 1) && len(hosts) <= nodes {
			written := config.Written("default-replication")
			report(config, "default-replication", Finding{
				Title:    fmt.Sprintf("%s needs %d nodes, and there are %d", written, copies, nodes),
				Expected: "no more copies than nodes",
				Why:      "Nothing can be written without enough nodes.",
				Steps:    []Step{{Do: fmt.Sprintf("Lower %s, or add nodes.", written)}},
			})
		}
		if c := config.Container; c != nil && c.Nowhere != "" {
			setting := "advertised-address"
			if !config.Has(setting) {
				setting = "advertised-host"
			}
			report(config, setting, Finding{
				Title:    "Nothing is called " + c.Nowhere.String() + ", where " + name + " shall be",
				Expected: "the name of a service",
				Why:      "Nobody reaches the node there.",
				Steps:    []Step{{Do: "Write the name of the node's service in " + config.Written(setting) + "."}},
			})
		}
		if c := config.Container; c != nil && c.Provisioned && config.NoTOML.Source == nil && (!config.Off(autoProvision) || !config.InFile(autoProvision)) {
			report(config, autoProvision, Finding{
				Title:    "The operator refuses " + name + ": its config needs auto-provision = false",
				Expected: "auto-provision = false in spec.config",
				Why:      "With autoProvision the operator makes the cluster. A node that does so as well makes another one.",
				Steps:    []Step{{Do: "Write auto-provision = false in spec.config."}},
			})
		}
	}
}

// sameSetting reports servers that have a setting alike which must differ.
func sameSetting(all []*settings.Server, setting, why string, report reporter) {
	owners := make(map[string][]*settings.Server)
	for _, config := range all {
		if config.Get(setting) != nil {
			owners[config.Value(setting)] = append(owners[config.Value(setting)], config)
		}
	}
	for _, value := range slices.Sorted(maps.Keys(owners)) {
		same := owners[value]
		last := same[len(same)-1]
		written := last.Written(setting)
		copied := last.Container != nil && last.Container.Nodes > 1 && !last.Container.Open && written != setting // a file may give way to an operator
		if len(same) == 1 && !copied || placeholder.MatchString(value) {
			continue
		}
		names := mapped(same, func(config *settings.Server) string { name, _ := servers(config); return name })
		report(last, setting, Finding{
			Title:    wording.And(names) + " have the same " + written + ", " + snapshots.Untrusted(value).String(),
			Expected: "another one for each node",
			Why:      why,
			Steps:    []Step{{Do: "Give each node a " + written + " of its own."}},
		})
	}
}
