package upgrade

import (
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// The detectors in this file find addresses and settings with which a node, once it runs another
// release, could not reach its peers or its metadata store.

// detectIPv4Bindings finds the nodes that listen only on IPv4, and let the server choose the
// address that it advertises. Restate 1.7 chooses an IPv6 address if the host has an IPv6 route,
// and a capture does not show whether the host has one.
func detectIPv4Bindings(capture *evidence.Capture) (found detection) {
	examine := func(server any, binding evidence.Binding, isKnown bool) {
		if !isKnown {
			found.missing = "restate.toml and the environment of every node"
		} else if binding.GuessesAddress && binding.IP.Is4() && !binding.IP.IsLoopback() {
			found.add(binding.Pos, "%v is bound to %v", server, binding.IP)
		}
	}
	for _, node := range registeredNodes(capture) {
		address, _ := cluster.ParseEndpoint(node.Address)
		mayBeGuessed := address.IP.Is4() && !address.IsLoopback()
		if mayBeGuessed && !node.Release.Has(cluster.PrefersIPv6) {
			binding, isKnown := capture.BindingOf(node)
			examine(node.ID, binding, isKnown)
		}
	}
	for _, config := range capture.Configs {
		if capture.Nodes == nil && !config.Mounted {
			binding, isKnown := capture.BindingIn(config)
			examine(config.Source.Name, binding, isKnown)
		}
	}
	return found
}

// detectHTTPSPeers finds the https:// addresses at which a node would have to reach its peers.
func detectHTTPSPeers(capture *evidence.Capture) (found detection) {
	for _, node := range registeredNodes(capture) {
		if address, _ := cluster.ParseEndpoint(node.Address); address.Scheme == "https" {
			found.add(node.AddressPos, "%v advertises %v", node.ID, node.Address)
		}
	}
	if len(found.observed) > 0 {
		return found // the settings would only repeat these addresses
	}
	found = detectScheme(capture, "advertised-address", "https://")
	if !capture.MetadataStore.IsExternal { // with an external store, this setting lists etcd, not peers
		found.merge(detectScheme(capture, evidence.SettingMetadataAddresses, "https://"))
	}
	if capture.Nodes == nil {
		found.missing = string(documents.NodesConfig)
	}
	return found
}

// detectMetadataInGCS finds a metadata store in Google Cloud Storage.
func detectMetadataInGCS(capture *evidence.Capture) (found detection) {
	const setting = "metadata-client.path"
	store := capture.MetadataStore
	isReplicated := capture.Nodes != nil && !store.IsExternal
	if isReplicated || store.Type == evidence.Etcd || store.Type == evidence.DynamoDB {
		return found
	}
	found = detectScheme(capture, setting, "gs://")
	found.missing = missingSettings(capture)
	if slices.Contains(capture.EnvOverrides, setting) && len(capture.Live.SettingsOf(setting)) == 0 {
		found.missing = string(documents.LiveConfig)
	}
	return found
}

// detectScheme finds the running nodes and the configuration files in which the given setting is a
// URL that begins with scheme, such as "https://". If the setting is a list, one such URL is
// enough.
func detectScheme(capture *evidence.Capture, setting, scheme string) (found detection) {
	hasScheme := func(url string) bool { return strings.HasPrefix(strings.ToLower(url), scheme) }
	for _, live := range capture.Live.SettingsOf(setting) {
		if hasScheme(live.Value) || slices.ContainsFunc(live.StringList(), hasScheme) {
			found.add(live.Pos(), "%v has %s in %s", live.Node, scheme, setting)
		}
	}
	for _, config := range capture.Configs {
		if slices.ContainsFunc(config.Strings(setting), hasScheme) {
			found.add(config.Pos(setting), "%s has %s in %s", config.Source.Name, scheme, setting)
		}
	}
	return found
}
