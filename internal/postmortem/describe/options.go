package describe

import (
	"slices"
	"strings"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A ServerOption describes an experimental or maintenance option that is in force. It omits
// the value, which may be a secret.
type ServerOption struct {
	// Name is the full name of the setting, such as "worker.disable-scheduler".
	Name text.Untrusted `json:"name"`
	Kind OptionKind     `json:"kind"`
	// Nodes are the nodes that run with the option, in ascending order.
	Nodes []cluster.NodeID `json:"nodes,omitempty"`
	// Files are the configuration files that set the option.
	Files []text.Untrusted `json:"files,omitempty"`
}

// An OptionKind is the reason why an option is listed.
type OptionKind string

// The values of OptionKind. A maintenance option suspends a part of the normal operation.
const (
	ExperimentalOption OptionKind = "experimental"
	MaintenanceOption  OptionKind = "maintenance"
)

// permanentSwitches are the options that disable a feature as a lasting choice, not for
// maintenance.
var permanentSwitches = []string{
	"disable-compression", "disable-config-sql-table", "disable-controlled-idempotent-sharding", "disable-eager-state",
	"disable-prometheus", "disable-telemetry", "disable-web-ui",
}

// classifyOption returns the kind of the setting with the given full name, or "" for an ordinary
// setting. It goes by Restate's naming conventions, so that it also finds options of newer
// releases.
func classifyOption(name string) OptionKind {
	key := name[strings.LastIndexByte(name, '.')+1:]
	switch {
	case strings.Contains(name, "headers."): // the keys of this table are chosen by the user
	case strings.Contains(name, "experimental"):
		return ExperimentalOption
	case strings.HasPrefix(key, "disable") && !slices.Contains(permanentSwitches, key),
		key == "rocksdb-disable-auto-compactions",
		strings.Contains(key, "maintenance"),
		strings.HasSuffix(key, "migration-mode"):
		return MaintenanceOption
	}
	return ""
}

// describeOptions returns the experimental and maintenance options that running nodes report or
// configuration files set, sorted by name.
func describeOptions(evidence *sim.ClusterEvidence) (described []ServerOption) {
	byName := make(map[string]*ServerOption)
	option := func(name string) *ServerOption {
		if byName[name] == nil {
			byName[name] = &ServerOption{Name: text.CloneUntrusted(name), Kind: classifyOption(name)}
		}
		return byName[name]
	}
	if live := evidence.Capture.Live; live != nil {
		for i := range live.Settings {
			if setting := &live.Settings[i]; !setting.IsDisabled() && classifyOption(setting.Key) != "" {
				option(setting.Key).Nodes = append(option(setting.Key).Nodes, setting.Node)
			}
		}
	}
	const migration = "metadata-migration-mode" // a flag, which the roles reveal
	if evidence.MigratingMetadata && byName[migration] == nil {
		for i := range evidence.NodeStates {
			option(migration).Nodes = append(option(migration).Nodes, evidence.NodeStates[i].ID)
		}
	}
	for _, config := range evidence.Capture.Configs {
		for name, value := range config.All() {
			isNotable := value != false && classifyOption(name) != ""
			if isNotable && !slices.Contains(option(name).Files, config.Source.Name) {
				option(name).Files = append(option(name).Files, config.Source.Name)
			}
		}
	}
	for _, found := range lists.SortedEntries(byName) {
		described = append(described, *found)
	}
	return described
}
