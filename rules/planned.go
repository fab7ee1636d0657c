package rules

import (
	"cmp"
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
)

// servers says who runs with a configuration, and whether these are several nodes. A file without the name of a node is that of all nodes, if its
// records shall have several copies.
func servers(c *serverconfig.Server) (name string, several bool) {
	switch {
	case c.Container != nil && c.Container.Nodes > 1:
		return fmt.Sprintf("%s (%d nodes)", c.Container.Name, c.Container.Nodes), true
	case c.Container != nil && c.Container.Name != "":
		return c.Container.Name.String(), false
	case c.NodeName != "":
		return c.NodeName.String(), false
	}
	return "All nodes with this file", copiesOf(c) > 1
}

func serverName(c *serverconfig.Server) string {
	name, _ := servers(c)
	return name
}

// nodesIn counts the nodes that containers start.
func nodesIn(all []*serverconfig.Server) (nodes int) {
	for _, config := range all {
		if config.Container != nil {
			nodes += config.Container.Nodes
		}
	}
	return nodes
}

// subjectServer is the server that a configuration is for.
func subjectServer(c *serverconfig.Server, setting string) lint.Subject {
	name := c.NodeName
	if c.Container != nil {
		name = cmp.Or(c.Container.Name, name)
	}
	return lint.SubjectSetting(partName(cmp.Or(string(name), setting)))
}

// reportSetting reports what is wrong with a setting of a server, at each place once: servers can share files and variables. Without a title,
// the finding says it of the setting.
func reportSetting(pass *lint.Pass, config *serverconfig.Server, setting string, f lint.Finding) {
	f.At = cmp.Or(f.At, config.At(setting))
	if pass.Places[f.At] {
		return
	}
	pass.Places[f.At] = true
	written := config.Written(setting)
	f.Subject = lint.SubjectSetting(partName(setting))
	f.Title = cmp.Or(f.Title, written+" "+f.Phrase)
	f.Why = cmp.Or(f.Why, "The server does not start with it.")
	if f.Steps == nil {
		f.Steps = do("Set {} to {}.", written, f.Expected)
	}
	pass.Report(f)
}

// copiesOf is how many copies of each record the settings ask for; 0 if they do not say.
func copiesOf(c *serverconfig.Server) int {
	replication, _ := cluster.ParseReplication(c.Value("default-replication"))
	return replication.Copies()
}

// plannedClusters puts the configurations of servers together that shall form a cluster: it has the same name, or one file starts them and they
// look for it at the same address. There are none where a cluster was captured: running nodes know better.
func plannedClusters(pass *lint.Pass) (clusters [][]*serverconfig.Server) {
	if !pass.Snapshot.OnlySettings() {
		return nil
	}
	places := make(map[any]int)
	for _, config := range pass.Snapshot.Configs {
		if config.Mounted || config.Container != nil && config.Container.Nodes == 0 {
			continue
		}
		var marks []any
		if config.ClusterName != "" {
			marks = append(marks, config.ClusterName)
		}
		for _, at := range metadataServers(config) {
			if config.Container != nil && !at.onlyHere() {
				marks = append(marks, meeting{startOf(config), at})
			}
		}
		i := len(clusters)
		for _, mark := range marks {
			if place, known := places[mark]; known {
				i = place
				break
			}
		}
		if i == len(clusters) {
			clusters = append(clusters, nil)
		}
		clusters[i] = append(clusters[i], config)
		for _, mark := range marks {
			places[mark] = i
		}
	}
	return clusters
}

// A start is what starts several servers at once. Other files, namespaces and profiles may be for other places.
type start struct {
	source *text.Source
	scope  string
}

func startOf(c *serverconfig.Server) start {
	if c.Container == nil {
		return start{source: c.Source}
	}
	return start{c.Source, c.Container.Scope}
}

// A meeting is an address at which servers look for their cluster.
type meeting struct {
	start
	at endpoint
}

// metadataElsewhere reports whether somebody chose another store for the metadata than that of the nodes.
func metadataElsewhere(c *serverconfig.Server) bool {
	return c.Has(snapshots.MetadataStore) && !ownStore(c.Value(snapshots.MetadataStore))
}

// ownStore reports whether a kind of metadata store is that of the nodes, which is the default.
func ownStore(kind string) bool { return kind == "" || kind == "replicated" || kind == "embedded" }

// metadataServers are the addresses at which a server looks for its cluster, unless that keeps its metadata elsewhere.
func metadataServers(c *serverconfig.Server) []endpoint {
	if metadataElsewhere(c) {
		return nil
	}
	return endpoints(c, snapshots.MetadataAddresses)
}

// mostAddresses bounds those that are compared. Servers can share long lists.
const mostAddresses = 100

func endpoints(c *serverconfig.Server, setting string) (list []endpoint) {
	texts := c.Texts(setting)
	for _, address := range texts[:min(len(texts), mostAddresses)] {
		if at, ok := parseEndpoint(text.Untrusted(address)); ok {
			list = append(list, at)
		}
	}
	return list
}
