package settings

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/serverconfig"
)

// PodIPAdvertised reports that metadata servers advertise pod IP addresses, so the cluster does not
// survive a full restart.
var PodIPAdvertised = &lint.Rule{
	ID:        "pod-ip-advertised",
	Severity:  lint.Warning,
	Category:  lint.Nodes,
	Urgency:   lint.Urgency{Topic: lint.TopicRedundancy},
	WithModel: diagnosis.Checks{Run: checkPodIPAdvertised},
}

func checkPodIPAdvertised(pass *diagnosis.Pass) {
	for _, configs := range plannedClusters(pass) {
		hasSeveralNodes := countContainerNodes(configs) > 1
		for _, config := range configs {
			switch {
			case !hasSeveralNodes, config.Container == nil, usesExternalMetadataStore(config):
			case config.Container.AdvertisesPodIP:
				requireSettings(pass, config, "roles")
			case !config.Has("advertised-address") && !config.Has("advertised-host"):
				requireSettings(pass, config, "advertised-address")
			}
		}
		metadataServers := lists.Filter(configs, runsMetadataServer)
		if countContainerNodes(metadataServers) < 2 {
			continue
		}
		for _, config := range metadataServers {
			if config.Container != nil && config.Container.AdvertisesPodIP {
				pass.Report(podIPFinding(config))
			}
		}
	}
}

func podIPFinding(config *serverconfig.Server) lint.Finding {
	setting := "advertised-address"
	observed := "an address from status.podIP"
	if !config.Has(setting) && config.Has("advertised-host") {
		setting = "advertised-host"
	} else if !config.Has(setting) {
		observed = "no advertised-address, so Restate advertises the IP address"
	}
	return lint.Finding{
		Subject:  serverSubject(config, setting),
		Title:    "The metadata servers of " + serverName(config) + " advertise the IP addresses of their pods",
		Observed: observed,
		Expected: "the stable DNS name of each pod",
		Why: "Metadata servers look for each other at the addresses that they last advertised. " +
			"If most pods restart together and get new IP addresses, the cluster never regains its quorum.",
		Pos: config.Pos(setting),
		Actions: advice.New(actions.EditConfiguration,
			"Set RESTATE_ADVERTISED_ADDRESS to http://$(POD_NAME).SERVICE:5122, "+
				"with POD_NAME from metadata.name and the StatefulSet's headless service. "+
				"Roll the change out to one pod at a time."),
	}
}

// runsMetadataServer reports whether the configuration starts members of the built-in metadata
// store.
func runsMetadataServer(config *serverconfig.Server) bool {
	return !usesExternalMetadataStore(config) && settingMatches(config, "roles", "none|metadata-")
}
