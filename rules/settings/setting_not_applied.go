package settings

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// SettingNotApplied reports that a node runs with a different value than its restate.toml
// specifies.
var SettingNotApplied = &lint.Rule{
	ID:        "setting-not-applied",
	Severity:  lint.Warning,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.ServerConfigs, documents.LiveConfig},
	WithModel: diagnosis.Checks{Run: checkSettingNotApplied},
}

func checkSettingNotApplied(pass *diagnosis.Pass) {
	for _, config := range pass.Capture.Configs {
		if config.Container != nil {
			continue // the container definition may not be deployed yet
		}
		differing, equal := compareWithRunningNodes(pass, config)
		for id, settings := range lists.SortedEntries(differing) {
			// if any node has the value, the file may apply to only some nodes
			if config.NodeName == "" {
				settings = slices.DeleteFunc(settings, func(setting string) bool { return equal[setting] })
			}
			if len(settings) > 0 {
				reportNotApplied(pass, config, id, settings)
			}
		}
	}
}

// compareWithRunningNodes compares config with the settings that the running nodes reported. The
// first result lists, for each node, the settings whose value differs from config. The second is
// the set of settings for which at least one node has the configured value.
func compareWithRunningNodes(
	pass *diagnosis.Pass, config *serverconfig.Server,
) (differing map[cluster.NodeID][]string, equal map[string]bool) {
	differing = make(map[cluster.NodeID][]string)
	equal = make(map[string]bool)
	live := pass.Capture.Live
	appliesTo := configScope(live, config)
	isReported := slices.ContainsFunc(live.Settings, func(s evidence.Setting) bool { return appliesTo(s.Node) })
	pass.Require(isReported, documents.LiveConfig)
	for setting, value := range config.All() {
		mayBeRaised := setting == "worker.invoker.per-invocation-memory-limit" &&
			releaseForConfig(pass, config).Has(cluster.RaisesInvocationMemory)
		if mayBeRaised || slices.Contains(perNodeSettings, setting) || isOverridden(pass.Capture, setting) {
			continue
		}
		for _, running := range live.SettingsOf(setting) {
			if !appliesTo(running.Node) {
				continue
			}
			if follows, known := matchesConfiguredValue(running, value); follows {
				equal[setting] = true
			} else if known {
				differing[running.Node] = append(differing[running.Node], setting)
			}
		}
	}
	return differing, equal
}

func reportNotApplied(pass *diagnosis.Pass, config *serverconfig.Server, id cluster.NodeID, settings []string) {
	sentence := message.New("Restart {} to apply the file. "+
		"If the value does not change, the node reads another file (see --config-file and RESTATE_CONFIG), "+
		"or an environment variable or flag overrides the value.",
		id)
	if file := loggedConfigFile(pass.Capture, id); file != "" {
		sentence = message.New("{} reads {}. If that is the checked file, restart the node. "+
			"Otherwise, make the change in the file that the node reads. "+
			"If the value still does not change, an environment variable or flag overrides it.",
			id, file)
	}
	says := lint.Predicate{
		One:  "has not applied " + wording.JoinAnd(settings) + " from restate.toml",
		Many: "have not applied " + wording.JoinAnd(settings) + " from restate.toml",
	}
	pass.ReportAs(says, withIdentityWarning(lint.Finding{
		Subject:  lint.Subject{Node: &id, NodeName: config.NodeName},
		Observed: id.String() + " runs with a different value of " + wording.JoinAnd(settings),
		Expected: "the values in " + config.Source.Name.String(),
		Why:      "The server has not reloaded the file, or reads a different file.",
		Pos:      config.Pos(settings[0]),
		Evidence: lint.EvidenceAt(pass.Capture.Live.SettingOf(id, settings[0]).Pos(), "the value that %v runs with", id),
		Actions:  actions.List{{Kind: actions.RestartWithChange, Do: sentence, Args: message.Nodes(id)}},
	}, settings...))
}

// matchesConfiguredValue reports whether a running node's setting equals the value from a
// configuration file, allowing for different spellings of sizes and durations. known is false if
// the two cannot be compared.
func matchesConfiguredValue(running *evidence.Setting, value any) (same, known bool) {
	if running.HasValue(serverconfig.Redacted) {
		return false, false
	}
	switch value := value.(type) {
	case bool:
		return running.HasValue(strconv.FormatBool(value)), true
	case int64:
		isZeroDuration := value == 0 && running.HasValue("0s")
		if isZeroDuration || running.HasValue(strconv.FormatInt(value, 10)) {
			return true, true
		}
		return value >= 0 && running.HasValue(serverconfig.FormatSize(uint64(value))), true
	case []any:
		known = running.Key == evidence.SettingMetadataAddresses
		return known && maps.Equal(endpointSet(value), endpointSet(running.StringList())), known
	case string:
		if running.HasValue(value) {
			return true, true
		}
		if slices.Contains(comparableStringSettings, running.Key) {
			return running.URLKey() == evidence.URLKey(value), true
		}
		forms := canonicalQuantities(value)
		return slices.ContainsFunc(forms, running.HasValue), len(forms) > 0
	}
	return false, false
}

// canonicalQuantities returns the spellings in which a running node would report the given value:
// one if the value is a valid size, and one if it is a valid duration. It can be both: "5m" can
// mean five megabytes or five minutes.
func canonicalQuantities(value string) (forms []string) {
	if bytes, ok := serverconfig.ParseSize(value); ok {
		forms = append(forms, serverconfig.FormatSize(bytes))
	}
	if duration, ok := serverconfig.ParseDuration(value); ok {
		forms = append(forms, text.FormatDuration(duration))
	}
	return forms
}

// comparableStringSettings are the string settings whose values have only one spelling.
var comparableStringSettings = []string{
	evidence.SettingSnapshotDestination,
	evidence.SettingMetadataClientType,
	"metadata-client.path",
	"bifrost.default-provider",
}

func endpointSet[T any](addresses []T) map[cluster.Endpoint]bool {
	set := make(map[cluster.Endpoint]bool)
	for _, address := range addresses {
		at, _ := cluster.ParseEndpoint(fmt.Sprint(address))
		set[at] = true
	}
	return set
}

// loggedConfigFile returns the configuration file that the node loaded at its last start according
// to its server log, or "" if unknown.
func loggedConfigFile(capture *evidence.Capture, id cluster.NodeID) (file string) {
	for _, log := range capture.ServerLogs {
		for _, process := range log.Processes {
			if process.Node.ID == id && process.ConfigPath != "" {
				file = process.ConfigPath
			}
		}
	}
	return file
}

// perNodeSettings are commonly set per node in the environment, even if all nodes share one
// configuration file.
var perNodeSettings = []string{"node-name", "cluster-name", "force-node-id", "location", "roles", "auto-provision",
	"base-dir", "listen-mode", "bind-address", "bind-ip", "bind-port",
	"advertised-address", "advertised-host", "log-filter", "log-format", "log-disable-ansi-codes"}

// configScope returns a function that reports whether config belongs to a node. A configuration
// without a node name applies to all nodes.
func configScope(live *evidence.LiveState, config *serverconfig.Server) func(cluster.NodeID) bool {
	named := make(map[cluster.NodeID]bool)
	for _, name := range live.SettingsOf("node-name") {
		named[name.Node] = name.HasValue(string(config.NodeName))
	}
	return func(id cluster.NodeID) bool { return config.NodeName == "" || named[id] }
}

// isOverridden reports whether an environment variable, a compose file or a Kubernetes manifest in
// the capture overrides the setting.
func isOverridden(capture *evidence.Capture, setting string) bool {
	setsInContainer := func(c *serverconfig.Server) bool { return c.Container != nil && c.Has(setting) }
	return slices.Contains(capture.EnvOverrides, setting) || slices.ContainsFunc(capture.Configs, setsInContainer)
}
