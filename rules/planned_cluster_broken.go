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
		var withVolume []*serverconfig.Server
		for _, configs := range plannedClusters(pass) {
			for _, all := range groupBy(configs, deploymentUnitOf) {
				checkPlannedCluster(pass, all)
			}
			withVolume = append(withVolume,
				filter(configs, func(c *serverconfig.Server) bool { return c.Container != nil && c.Container.DataVolume != "" })...)
		}
		volumeOf := func(c *serverconfig.Server) [3]string {
			return [3]string{string(c.Source.Name), c.Container.Scope, c.Container.DataVolume}
		}
		for _, all := range groupBy(withVolume, volumeOf) {
			reportDuplicateSetting(pass, all, "node-name", "They are on one volume, and would use the same data directory.")
		}
	},
})

// checkPlannedCluster checks the servers of one deployment unit that are meant to form a cluster.
func checkPlannedCluster(pass *lint.Pass, all []*serverconfig.Server) {
	nodes := countContainerNodes(all)
	hosts := make(map[string]bool)
	ports := map[string]bool{"5122": true}
	for _, config := range all {
		own := append(settingEndpoints(config, "advertised-address"), settingEndpoints(config, "bind-address")...)
		for _, at := range own {
			ports[at.port] = true
		}
		ports[config.FormatValue("bind-port")] = true
		for _, at := range append(own, metadataServerEndpoints(config)...) {
			hosts[at.host] = !at.isHostLocal()
		}
	}
	maps.DeleteFunc(hosts, func(_ string, known bool) bool { return !known })

	for _, role := range []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleAdmin} {
		without := func(config *serverconfig.Server) bool {
			return settingMatches(config, "roles", "!none|"+string(role)) &&
				(role != cluster.RoleLogServer || config.FormatValue("bifrost.default-provider") != "local")
		}
		if nodes > 0 && len(hosts) <= nodes && allMatch(all, without) {
			written := all[0].Spelling("roles")
			reportSetting(pass, all[0], "roles", lint.Finding{
				Title:    "No node has the role " + string(role),
				Expected: written + " with " + string(role) + " on some nodes",
				Why:      "The partitions do not start.",
				Steps:    manualStep("Add {} to {}, or leave it out: nodes have all roles by default.", role, written),
			})
		}
	}
	reportDuplicateSetting(pass, all, "node-name", "A node finds its entry in the cluster by its name, so only one of them can run.")
	reportDuplicateSetting(pass, all, "advertised-address", "The other nodes reach only one of them there.")
	reportDuplicateSetting(pass, all, "force-node-id", "Only one of them can join with this id.")
	for _, config := range all {
		name, several := describeServers(config)
		for _, at := range settingEndpoints(config, "advertised-address") {
			if at.isHostLocal() && len(hosts) > 1 {
				reportSetting(pass, config, "advertised-address", lint.Finding{
					Title:    "Other nodes cannot reach " + name + " at " + text.Untrusted(at.host).String(),
					Expected: "an address that the other nodes reach",
					Why:      "They connect to themselves there, and consider this node dead.",
					Steps:    manualStep("Set {} to an address that the other nodes reach.", config.Spelling("advertised-address")),
				})
			}
		}
		for _, at := range metadataServerEndpoints(config) {
			if (at.port == "8080" || at.port == "9070") && !ports[at.port] {
				written := config.Spelling(snapshots.SettingMetadataAddresses)
				reportSetting(pass, config, snapshots.SettingMetadataAddresses, lint.Finding{
					Title:    written + " has port " + at.port + ", which is not for nodes",
					Expected: "the advertised addresses of the metadata servers",
					Why:      "The node waits for the cluster, and does not find it there.",
					Steps:    manualStep("Write the port of advertised-address in {}. It is 5122 by default.", written),
				})
			}
		}
		if copies := configuredCopies(config); copies > nodes && (len(all) > 1 || several && nodes > 1) && len(hosts) <= nodes {
			written := config.Spelling("default-replication")
			reportSetting(pass, config, "default-replication", lint.Finding{
				Title:    fmt.Sprintf("%s needs %d nodes, and there are %d", written, copies, nodes),
				Expected: "no more copies than nodes",
				Why:      "Nothing can be written without enough nodes.",
				Steps:    manualStep("Lower {}, or add nodes.", written),
			})
		}
		if c := config.Container; c != nil && c.UnresolvableHost != "" {
			setting := "advertised-address"
			if !config.Has(setting) {
				setting = "advertised-host"
			}
			reportSetting(pass, config, setting, lint.Finding{
				Title:    "Nothing is called " + c.UnresolvableHost.String() + ", where " + name + " shall be",
				Expected: "the name of a service",
				Why:      "Nobody reaches the node there.",
				Steps:    manualStep("Write the name of the node's service in {}.", config.Spelling(setting)),
			})
		}
		if c := config.Container; c != nil && c.OperatorProvisions && config.SyntaxErrorPos.Source == nil &&
			(!config.IsDisabled(autoProvisionSetting) || !config.IsSetInFile(autoProvisionSetting)) {
			reportSetting(pass, config, autoProvisionSetting, lint.Finding{
				Title:    "The operator refuses " + name + ": its config needs auto-provision = false",
				Expected: "auto-provision = false in spec.config",
				Why:      "With autoProvision the operator makes the cluster. A node that does so as well makes another one.",
				Steps:    manualStep("Write auto-provision = false in spec.config."),
			})
		}
	}
}

// reportDuplicateSetting reports servers that have the same value for a setting that must be unique
// per node. why explains the consequence.
func reportDuplicateSetting(pass *lint.Pass, all []*serverconfig.Server, setting, why string) {
	set := filter(all, func(c *serverconfig.Server) bool { return c.Get(setting) != nil })
	for _, same := range groupBy(set, func(c *serverconfig.Server) string { return c.FormatValue(setting) }) {
		last, value := same[len(same)-1], same[0].FormatValue(setting)
		written := last.Spelling(setting)
		// a Kubernetes operator may override a file
		copied := last.Container != nil && last.Container.Replicas > 1 && !last.Container.HasExternalSettings && written != setting
		if len(same) == 1 && !copied || serverconfig.PlaceholderPattern.MatchString(value) {
			continue
		}
		reportSetting(pass, last, setting, lint.Finding{
			Title:    wording.JoinAnd(mapSlice(same, serverName)) + " have the same " + written + ", " + text.Untrusted(value).String(),
			Expected: "another one for each node",
			Why:      why,
			Steps:    manualStep("Give each node a {} of its own.", written),
		})
	}
}
