package rules

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "settings-differ",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Run: func(pass *lint.Pass) {
		if pass.Snapshot.OnlySettings() {
			for _, together := range plannedClusters(pass) {
				compareSettings(pass, settingsOfFiles(together))
			}
			return
		}
		if !pass.Has(documents.NodesConfig) {
			return
		}
		nodes := settingsOfNodes(pass)
		pass.Requires(len(nodes) > 0, documents.LiveConfig)
		compareSettings(pass, nodes)
	},
})

func compareSettings(pass *lint.Pass, nodes []nodeSettings) {
	var keys []string
	for _, node := range nodes {
		keys = slices.AppendSeq(keys, maps.Keys(node.values))
	}
	minors := grouped(registeredNodes(pass), func(n *snapshots.Node) [2]int { return [2]int{n.Release.Major, n.Release.Minor} })
	for _, key := range ascending(keys) {
		groups := alike(nodes, key)
		if key == autoProvision {
			checkProvision(pass, nodes)
		} else if len(groups) > 1 && len(minors) < 2 {
			pass.Report(lint.Finding{
				Subject:  lint.SubjectSetting(key),
				Title:    "The nodes have different values of " + key,
				Observed: "one value on " + strings.Join(mapped(groups, nodeNames), ", another one on "),
				Expected: "one value on all nodes",
				Why:      "Nodes that must work in the same way do not.",
				At:       groups[len(groups)-1][0].at(key), // the last value is not empty
				Steps:    []lint.Step{restart(pass, say("Set {} to the same value on all nodes, and restart them one after the other.", key))},
			})
		}
	}
}

// alike are the nodes with each value of a setting, in the order of the values. It is empty where they have none.
func alike(nodes []nodeSettings, key string) [][]nodeSettings {
	groups := grouped(nodes, func(n nodeSettings) string { return n.values[key] })
	slices.SortFunc(groups, func(a, b []nodeSettings) int { return cmp.Compare(a[0].values[key], b[0].values[key]) })
	return groups
}

// checkProvision reports several nodes that may make a cluster.
func checkProvision(pass *lint.Pass, nodes []nodeSettings) {
	several := those(nodes, func(n nodeSettings) bool { return n.values[autoProvision] == "true" })
	if len(several) == 0 || len(several) == 1 && !several[0].several {
		return
	}
	if len(alike(nodes, "metadata-client.path")) < 2 && !ownStore(several[0].values[snapshots.MetadataStore]) {
		return // nodes with the same etcd or bucket make one cluster, whichever starts first
	}
	written := cmp.Or(several[0].provisions, autoProvision)
	f := lint.Finding{
		Subject:  lint.SubjectSetting(autoProvision),
		Title:    nodeNames(several) + " may each start a cluster of their own",
		Observed: "auto-provision = true on each",
		Expected: "auto-provision on one node at most",
		Why:      "A node that starts with an empty disk does not join the others then.",
		At:       several[0].at(autoProvision),
		Steps:    do("Set {} = false on all nodes but one.", written),
	}
	if several[0].several {
		f.Steps = []lint.Step{{Do: say("Set {} = false.", written)}, {Do: say("Once all nodes run, make the cluster."), Command: say("restatectl provision")}}
	}
	if pass.Snapshot.OnlySettings() && len(pass.Snapshot.DeploymentFiles) > 0 {
		f.Severity = lint.Error
	}
	pass.Report(f)
}

// mustAgree are settings that all nodes need to have alike, beside experiments.
var mustAgree = []string{"cluster-name", "metadata-client.path", "metadata-client.type", "networking.message-size-limit"}

const autoProvision = "auto-provision"

// nodeSettings are those of a node that are compared.
type nodeSettings struct {
	name   string
	values map[string]string
	at     func(key string) text.Position // few are ever asked for, and finding one takes time
	// several is true for settings with which several nodes run.
	several bool
	// provisions is how auto-provision is written there; empty if the node itself told its settings.
	provisions string
}

func nodeNames(nodes []nodeSettings) string {
	return wording.And(mapped(nodes, func(n nodeSettings) string { return n.name }))
}

// isCompared reports whether the nodes must have a setting alike, or not alike.
func isCompared(key string) bool {
	return key == autoProvision || strings.HasPrefix(key, "experimental-") || slices.Contains(mustAgree, key)
}

// settingsOfNodes has what the nodes say of their settings. They know best; else their files count.
func settingsOfNodes(pass *lint.Pass) (nodes []nodeSettings) {
	s := pass.Snapshot
	if !s.Captured(documents.LiveConfig) {
		return settingsOfFiles(those(s.Configs, func(c *serverconfig.Server) bool { return c.NodeName != "" }))
	}
	places := make(map[cluster.NodeID]int)
	for i := range s.Live.Settings {
		setting := &s.Live.Settings[i]
		place, known := places[setting.Node]
		if !known {
			place = len(nodes)
			places[setting.Node] = place
			at := func(key string) text.Position { return settingOf(pass, setting.Node, key).At() }
			nodes = append(nodes, nodeSettings{name: setting.Node.String(), values: make(map[string]string), at: at})
		}
		if isCompared(setting.Key) {
			nodes[place].values[setting.Key] = cmp.Or(setting.Value, strconv.FormatUint(setting.Hash, 16))
		}
	}
	return nodes
}

// settingsOfFiles has what stands in the configuration of each server.
func settingsOfFiles(configs []*serverconfig.Server) (nodes []nodeSettings) {
	for _, config := range configs {
		name, several := servers(config)
		node := nodeSettings{name, make(map[string]string), config.At, several, config.Written(autoProvision)}
		for key := range config.All() {
			if isCompared(key) {
				node.values[key] = config.Value(key)
			}
		}
		if config.Provisions() && (config.Container == nil || !config.Container.Provisioned) {
			node.values[autoProvision] = "true"
		}
		nodes = append(nodes, node)
	}
	return nodes
}
