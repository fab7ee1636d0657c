package settings

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
)

// checkListedRoles reports, for the rule planned-cluster-broken, each list of metadata addresses that
// leads to containers without the metadata-server role. servers are those of one file.
func checkListedRoles(pass *diagnosis.Pass, servers []*serverconfig.Server) {
	servers = lists.Filter(servers, func(c *serverconfig.Server) bool { return c.Container != nil })
	var book cluster.AddressBook[*serverconfig.Server]
	namespaces := make(map[*serverconfig.Server]string)
	for _, config := range servers {
		for _, address := range plannedAddresses(config) {
			book.Add(address, config)
			namespaces[config] = address.Namespace()
		}
	}
	for _, config := range servers {
		var listed []string
		for _, address := range metadataServerEndpoints(config) {
			for _, other := range slices.Compact(slices.Clone(book.Resolve(address, namespaces[config]))) {
				// The services of different Compose profiles need not run together.
				runsBeside := other.Container.Scope == config.Container.Scope || namespaces[other] != ""
				if runsBeside && lacksRole(other, "metadata-") {
					listed = append(listed, serverName(other))
				}
			}
		}
		if key := config.MetadataAddressesKey(); len(listed) > 0 {
			reportSetting(pass, config, key, lint.Finding{
				Severity: lint.Warning,
				Title: config.Spelling(key) + " leads to " + wording.JoinAnd(lists.SortedUnion(listed)) +
					", without the metadata-server role",
				Expected: "only the addresses of metadata servers",
				Why:      "A starting node asks a random address of the list, and exits if a node without that role responds.",
				Actions: advice.New(actions.EditConfiguration,
					"Set {} to the addresses of the metadata servers, or to a Service that leads only to them.",
					describeAddressSetting(config)),
			})
		}
	}
}

// plannedAddresses returns the addresses at which other containers would reach those of config: the
// names of the pods of a StatefulSet, or else the advertised address, if the file shows it.
func plannedAddresses(config *serverconfig.Server) []cluster.Endpoint {
	hosts := config.PodHosts()
	if hosts == nil {
		return slices.DeleteFunc(settingEndpoints(config, "advertised-address"), cluster.Endpoint.IsHostLocal)
	}
	port := cluster.DefaultNodePort
	if bound := settingEndpoints(config, "bind-address"); len(bound) > 0 {
		port = bound[0].Port
	} else if config.Has("bind-port") {
		port = config.FormatValue("bind-port")
	}
	return lists.Map(hosts, func(host string) cluster.Endpoint { return cluster.Endpoint{Host: host, Port: port} })
}
