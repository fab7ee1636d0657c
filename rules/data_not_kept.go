package rules

import (
	"cmp"
	"fmt"
	"path"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/text"
)

var _ = register(lint.Rule{
	ID:       "data-not-kept",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Run: func(pass *lint.Pass) {
		for _, configs := range plannedClusters(pass) {
			for _, config := range configs {
				checkDataVolume(pass, config)
			}
			nodes := countContainerNodes(configs)
			if config := findFirst(configs, provisionsSingleCopy); config != nil && nodes >= 3 {
				pass.Report(lint.Finding{
					Subject:  serverSubject(config, "default-replication"),
					Title:    fmt.Sprintf("Each record is on one of %d nodes only", nodes),
					Expected: "two copies",
					Why:      "If the disk of a node is lost, so are its records. While it is down, its partitions stop.",
					Pos:      config.Pos("default-replication"),
					Steps:    manualStep("Set {} to 2 on all nodes.", config.Spelling("default-replication")),
				})
			}
		}
	},
})

// checkDataVolume reports a container whose data directory is not on a persistent volume, or whose
// node name changes when the container is recreated.
func checkDataVolume(pass *lint.Pass, config *serverconfig.Server) {
	c := config.Container
	f := lint.Finding{Subject: serverSubject(config, "base-dir"), Expected: "a volume that stays, at the data directory"}
	switch {
	case c == nil:
		return
	case c.EphemeralStorage != "":
		f.Title, f.Why = serverName(config)+" keeps its data in "+c.EphemeralStorage, "It is deleted with the container."
		f.Pos = config.Pos("base-dir")
		directory, _ := config.Get("base-dir").(string)
		f.Steps = manualStep("Mount a volume at the data directory, {}.", text.Untrusted(path.Join("/", cmp.Or(directory, "restate-data"))))
	case c.DataVolume != "" && c.UnstableHostname && !c.HasExternalSettings && !config.Has("node-name"):
		f.Title = serverName(config) + " does not find its data again in a new container"
		f.Why = "The node is called like its host, which gets another name each time. It starts an empty cluster beside the old data."
		f.Expected, f.Pos = "a name that stays", config.Pos("node-name")
		f.Steps = manualStep("Set {}. If there is data already, use the name of its directory on the volume.", config.Spelling("node-name"))
		if c.Replicas > 1 {
			f.Steps = manualStep("Give each node a service of its own, with its own {}.", config.Spelling("node-name"))
		}
	default:
		return
	}
	pass.Report(f)
}

// provisionsSingleCopy reports whether a cluster provisioned from config would store only one copy
// of each record. The default does not count if the cluster is provisioned manually, because the
// operator then chooses the replication.
func provisionsSingleCopy(config *serverconfig.Server) bool {
	if !config.Has("default-replication") {
		c := config.Container
		return c != nil && !c.HasExternalSettings && (config.AutoProvisions() || c.OperatorProvisions)
	}
	return configuredCopies(config) == 1
}
