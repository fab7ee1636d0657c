package rules

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/settings"
)

var _ = register(Rule{
	ID:       "settings-differ",
	Severity: Warning,
	Category: Nodes,
	Run: func(pass *Pass) {
		if pass.Snapshot.OnlySettings() {
			for _, together := range plannedClusters(pass.Snapshot) {
				compareSettings(pass, settingsOfFiles(together))
			}
			return
		}
		if !pass.Has(snapshots.NodesConfig) {
			return
		}
		nodes := settingsOfNodes(pass.Snapshot)
		if len(nodes) == 0 {
			pass.Lacks(snapshots.LiveConfig)
			return
		}
		compareSettings(pass, nodes)
	},
})

func compareSettings(pass *Pass, nodes []nodeSettings) {
	said := make(map[string]map[string][]nodeSettings) // the nodes by the value of each setting, which is empty where they have none
	for _, node := range nodes {
		for key := range node.values {
			said[key] = make(map[string][]nodeSettings)
		}
	}
	minors := make(map[cluster.Release]bool)
	if pass.Snapshot.Nodes != nil {
		for _, node := range pass.nodes() {
			minors[cluster.Release{Major: node.Release.Major, Minor: node.Release.Minor}] = true
		}
	}
	for key, values := range said {
		for _, node := range nodes {
			values[node.values[key]] = append(values[node.values[key]], node)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(said)) {
		f := Finding{Subject: Subject{Document: "restate.toml", Part: key}}
		if key == autoProvision {
			several := said[key]["true"]
			if len(several) == 0 || len(several) == 1 && !several[0].several {
				continue
			}
			if len(said["metadata-client.path"]) < 2 && !ownStore(several[0].values[snapshots.MetadataStore]) {
				continue // nodes with the same etcd or bucket make one cluster, whichever starts first
			}
			f.Title = nodeNames(several) + " may each start a cluster of their own"
			f.Observed, f.Expected = "auto-provision = true on each", "auto-provision on one node at most"
			f.Why = "A node that starts with an empty disk does not join the others then."
			off := "Set " + cmp.Or(several[0].provisions, autoProvision) + " = false"
			f.Steps = []Step{{Do: off + " on all nodes but one."}}
			if several[0].several {
				f.Steps = []Step{{Do: off + "."}, {Do: "Once all nodes run, make the cluster.", Command: "restatectl provision"}}
			}
			if pass.Snapshot.OnlySettings() && len(pass.Snapshot.Manifests) > 0 {
				f.Severity = Error
			}
			f.At = several[0].at(key)
		} else if len(said[key]) < 2 || len(minors) > 1 {
			continue
		} else {
			var groups []string
			values := slices.Sorted(maps.Keys(said[key]))
			for _, value := range values {
				groups = append(groups, nodeNames(said[key][value]))
			}
			f.At = said[key][values[len(values)-1]][0].at(key) // the last value is not empty
			f.Title = "The nodes have different values of " + key
			f.Observed, f.Expected = "one value on "+strings.Join(groups, ", another one on "), "one value on all nodes"
			f.Why = "Nodes that must work in the same way do not."
			f.Steps = []Step{restart(pass, "Set "+key+" to the same value on all nodes, and restart them one after the other.")}
		}
		pass.Report(f)
	}
}

// mustAgree are settings that all nodes need to have alike, beside experiments.
var mustAgree = []string{"cluster-name", "metadata-client.path", "metadata-client.type", "networking.message-size-limit"}

const autoProvision = "auto-provision"

// nodeSettings are those of a node that are compared.
type nodeSettings struct {
	name   string
	values map[string]string
	at     func(key string) snapshots.Position // few are ever asked for, and finding one takes time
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
func settingsOfNodes(s *snapshots.Snapshot) (nodes []nodeSettings) {
	if !s.Captured(snapshots.LiveConfig) {
		return settingsOfFiles(slices.DeleteFunc(slices.Clone(s.Configs), func(c *settings.Server) bool { return c.NodeName == "" }))
	}
	places := make(map[cluster.NodeID]int)
	for i := range s.Live.Settings {
		setting := &s.Live.Settings[i]
		place, known := places[setting.Node]
		if !known {
			place = len(nodes)
			places[setting.Node] = place
			at := func(key string) snapshots.Position {
				said := s.Live.SettingsOf(key)
				return said[slices.IndexFunc(said, func(of *snapshots.Setting) bool { return of.Node == setting.Node })].At()
			}
			nodes = append(nodes, nodeSettings{name: setting.Node.String(), values: make(map[string]string), at: at})
		}
		if isCompared(setting.Key) {
			nodes[place].values[setting.Key] = cmp.Or(setting.Value, strconv.FormatUint(setting.Hash, 16))
		}
	}
	return nodes
}

// settingsOfFiles has what stands in the configuration of each server.
func settingsOfFiles(configs []*settings.Server) (nodes []nodeSettings) {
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
