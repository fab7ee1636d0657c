package settings

import (
	"net/netip"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// NodeFindsNoCluster reports that a node that should join a cluster has no address of a metadata
// server.
var NodeFindsNoCluster = &lint.Rule{
	ID:        "node-finds-no-cluster",
	Severity:  lint.Warning,
	Category:  lint.Nodes,
	WithModel: diagnosis.Checks{Run: checkNodeFindsNoCluster},
}

func checkNodeFindsNoCluster(pass *diagnosis.Pass) {
	for _, configs := range plannedClusters(pass) {
		// The node that provisions the cluster need not find another.
		provisioner := lists.FindFirst(configs, func(c *serverconfig.Server) bool {
			return c.AutoProvisions() && !isSharedConfig(c)
		})
		owners := countEndpointOwners(configs)
		for _, config := range configs {
			if usesExternalMetadataStore(config) {
				continue
			}
			hasPeers := len(configs) > 1 || isSharedConfig(config) || configuredCopies(config) > 1
			mustJoin := hasPeers && config != provisioner
			if mustJoin {
				requireSettings(pass, config, config.MetadataAddressesKey())
			}
			findsOnlyItself := mustJoin && listsOnlyOwnAddress(config, owners)
			if findsOnlyItself || lacksMetadataSource(config) {
				reportNoPeerAddress(pass, config)
			}
		}
	}
}

// countEndpointOwners returns how many of configs advertise each endpoint.
func countEndpointOwners(configs []*serverconfig.Server) map[cluster.Endpoint]int {
	owners := make(map[cluster.Endpoint]int)
	for _, config := range configs {
		for _, endpoint := range settingEndpoints(config, "advertised-address") {
			owners[endpoint]++
		}
	}
	return owners
}

// reportNoPeerAddress reports a server that has the address of no other metadata server.
func reportNoPeerAddress(pass *diagnosis.Pass, config *serverconfig.Server) {
	name, shared := describeServers(config)
	key := config.MetadataAddressesKey()
	written := describeAddressSetting(config)
	finding := lint.Finding{
		Subject:  serverSubject(config, evidence.SettingMetadataAddresses),
		Title:    name + " would not find the other nodes",
		Observed: key + " lists no other node",
		Expected: "the addresses of all metadata servers",
		Why:      "The node looks for the cluster only at its own address, and waits indefinitely.",
		Pos:      config.Pos(key),
		Actions:  advice.New(actions.EditConfiguration, "Set {} to the addresses of all metadata servers.", written),
	}
	if lacksMetadataSource(config) {
		finding.Why = "Without the metadata-server role, the node has no source of metadata and crashes on startup."
	}
	if config.Container != nil {
		// the container definition is the complete configuration
		finding.Severity = lint.Error
	}
	if shared {
		finding.Title = name + " would not find each other"
		finding.Actions = advice.New(actions.EditConfiguration,
			"Set {} to the addresses of all metadata servers, or to a DNS name that resolves to all of them.",
			written)
	}
	pass.Report(finding)
}

// lacksMetadataSource reports whether a containerized node has neither the metadata-server role nor
// the address of a metadata server.
func lacksMetadataSource(config *serverconfig.Server) bool {
	addresses, isShown := config.MetadataAddresses()
	return config.Container != nil && lacksRole(config, "metadata-") && isShown && len(addresses) == 0
}

// describeAddressSetting names the setting that a step has to give a list of metadata addresses. The
// older key takes only one address, and Restate rejects a configuration that has both keys.
func describeAddressSetting(config *serverconfig.Server) string {
	key := config.MetadataAddressesKey()
	if key == evidence.SettingMetadataAddresses {
		return config.Spelling(key)
	}
	return config.SpellingLike(evidence.SettingMetadataAddresses, key) + ", in place of " + config.Spelling(key) + ","
}

func listsOnlyOwnAddress(config *serverconfig.Server, owners map[cluster.Endpoint]int) bool {
	addresses, isShown := config.MetadataAddresses()
	if !config.Has(config.MetadataAddressesKey()) {
		return isShown
	}
	shared := isSharedConfig(config)
	return len(addresses) > 0 && lists.All(addresses, func(address string) bool {
		return isOwnAddress(config, address, shared, owners)
	})
}

// isOwnAddress reports whether address refers to the server that config describes. shared is true
// if several nodes use config, in which case a host name can resolve to any of them. owners counts
// the servers that advertise each endpoint; an endpoint with several owners identifies none.
func isOwnAddress(config *serverconfig.Server, address string, shared bool, owners map[cluster.Endpoint]int) bool {
	target, ok := cluster.ParseEndpoint(address)
	ownPort := cluster.DefaultNodePort
	for _, own := range slices.Concat(config.Strings("bind-address"), config.Strings("advertised-address")) {
		if own, ok := cluster.ParseEndpoint(own); ok {
			ownPort = own.Port
			if own.Host == target.Host && own.Port == target.Port && !shared && owners[own] < 2 {
				return true
			}
		}
	}
	if !ok || target.Port != ownPort {
		return false
	}
	isOwnContainer := !shared && config.Container != nil && target.Host == string(config.Container.Name)
	return target.IsLoopback() && !isOtherLoopbackServer(config, target) || isOwnContainer
}

// isOtherLoopbackServer reports whether the server of config uses a specific loopback address, such
// as 127.0.0.2, and target is a different address. Several servers on one host can then use the
// same port, so target may be another server.
//
// It returns false for a container, and for a configuration that several servers share, because
// those servers cannot reach their peers at a loopback address.
func isOtherLoopbackServer(config *serverconfig.Server, target cluster.Endpoint) bool {
	if config.Container != nil || isSharedConfig(config) {
		return false
	}
	own := ownIP(config)
	if target.IP.IsValid() {
		return own.IsLoopback() && own != target.IP
	}
	isLocalhost := own == netip.AddrFrom4([4]byte{127, 0, 0, 1}) || own == netip.IPv6Loopback()
	return own.IsLoopback() && !isLocalhost
}

// ownIP returns the IP address that the server of config binds or, if config does not set one,
// advertises. It returns the zero value if config names no IP address.
func ownIP(config *serverconfig.Server) netip.Addr {
	for _, setting := range []string{"bind-address", "bind-ip", "advertised-address", "advertised-host"} {
		for _, value := range config.Strings(setting) {
			if ip, err := netip.ParseAddr(value); err == nil {
				return ip.Unmap()
			}
			if endpoint, ok := cluster.ParseEndpoint(value); ok {
				return endpoint.IP
			}
		}
	}
	return netip.Addr{}
}
