package settings

import (
	"cmp"
	"fmt"
	"path"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// DataNotKept reports that a server will lose its data, or not find it after its container is
// recreated.
var DataNotKept = &lint.Rule{
	ID:        "data-not-kept",
	Severity:  lint.Warning,
	Category:  lint.Nodes,
	Urgency:   lint.Urgency{Topic: lint.TopicData},
	WithModel: diagnosis.Checks{Run: checkDataNotKept},
}

func checkDataNotKept(pass *diagnosis.Pass) {
	for _, configs := range plannedClusters(pass) {
		nodes := countContainerNodes(configs)
		for _, config := range configs {
			checkDataVolume(pass, config)
			if nodes >= 3 {
				requireSettings(pass, config, "default-replication")
			}
		}
		if config := lists.FindFirst(configs, provisionsSingleCopy); config != nil && nodes >= 3 {
			pass.Report(lint.Finding{
				Subject:  serverSubject(config, "default-replication"),
				Title:    fmt.Sprintf("default-replication stores each record on only one of %d nodes", nodes),
				Expected: "two copies of each record",
				Why: "If a node loses its disk, its records are lost. " +
					"While a node is down, its partitions are unavailable.",
				Pos: config.Pos("default-replication"),
				Actions: advice.New(actions.EditConfiguration,
					"Set {} to 2 on all nodes.", config.Spelling("default-replication")),
			})
		}
	}
}

// checkDataVolume reports a container whose data directory is not on a persistent volume, or whose
// node name changes when the container is recreated.
func checkDataVolume(pass *diagnosis.Pass, config *serverconfig.Server) {
	container := config.Container
	finding := lint.Finding{
		Subject:  serverSubject(config, "base-dir"),
		Expected: "a persistent volume at the data directory",
	}
	switch {
	case container == nil:
		return
	case container.EphemeralStorage != "":
		finding.Title = serverName(config) + " keeps its data in " + container.EphemeralStorage
		finding.Why = "The data is deleted with the container."
		finding.Pos = config.Pos("base-dir")
		baseDir, _ := config.Get("base-dir").(string)
		directory := text.Untrusted(path.Join("/", cmp.Or(baseDir, "restate-data")))
		finding.Actions = advice.New(actions.EditConfiguration,
			"If the server already has data, first copy {} out of the container while the server is not writing: "+
				"changing a mount recreates the container, which deletes the data. "+
				"Put the copy on a persistent volume, mount that volume at {}, and keep the node's name.",
			directory, directory)
	case container.DataVolume != "" && container.UnstableHostname && !container.HasExternalSettings &&
		!config.Has("node-name"):
		finding.Title = serverName(config) + " will not start after the container is recreated"
		finding.Why = "The node name defaults to the hostname, which changes with each container. " +
			"Under a new hostname, the server refuses to start (RT0002)."
		finding.Expected = "a stable node name"
		finding.Pos = config.Pos("node-name")
		finding.Actions = advice.New(actions.EditConfiguration,
			"Set {}. If the volume already has data, use the name of the node's directory on the volume.",
			config.Spelling("node-name"))
		if container.Replicas > 1 {
			finding.Actions = advice.New(actions.EditConfiguration,
				"Define a separate service for each node, each with its own {}. "+
					"A node that already has data must keep its volume, and the name of its directory there.",
				config.Spelling("node-name"))
		}
	default:
		mayHideName := container.UnstableHostname && !config.Has("node-name") && container.HasExternalSettings
		pass.RequireKnown(!config.Hides("base-dir") && !mayHideName, reasonHiddenSettings)
		return
	}
	pass.Report(finding)
}

// provisionsSingleCopy reports whether a cluster provisioned from config would store only one copy
// of each record. The default does not count if the cluster is provisioned manually, because the
// operator then chooses the replication.
func provisionsSingleCopy(config *serverconfig.Server) bool {
	if config.UsesDefault("default-replication") {
		return config.AutoProvisions() || config.Container.OperatorProvisions
	}
	return configuredCopies(config) == 1
}
