package statediff

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/defaults"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// redundantSettings are server settings that are skipped, because other facts about the cluster and
// its nodes already cover them.
var redundantSettings = []string{"advertised-address", "cluster-name", "location", "node-name", "roles"}

// addServerSettings records the settings that running nodes reported: one value if all nodes agree,
// and otherwise one for each node.
func (state *State) addServerSettings(live *evidence.LiveState) {
	if live == nil || len(live.Settings) == 0 {
		return
	}
	var nodes []cluster.NodeID
	for i := range live.Settings {
		setting := &live.Settings[i]
		nodes = append(nodes, setting.Node)
		value := analyze.FactValue{Text: strings.ToValidUTF8(setting.Value, "\uFFFD")}
		switch {
		case slices.Contains(redundantSettings, setting.Key):
			continue
		case !setting.HasValue(setting.Value):
			value.Text, value.SecretHash = cmp.Or(value.Text, secretText), setting.Hash
		// the order of the addresses is irrelevant
		case setting.Key == evidence.SettingMetadataAddresses:
			value.Text = strings.ToValidUTF8(strings.Join(slices.Sorted(slices.Values(setting.StringList())), ", "), "\uFFFD")
		}
		state.factsFor(analyze.NamedEntity("setting", setting.Key))[setting.Node.String()] = value
	}
	reporting := analyze.NodeSetValue(nodes)
	state.factsFor(analyze.WholeCluster)["settings"] = reporting
	for e, facts := range state.Facts {
		if e.Kind == "setting" && len(facts) == len(reporting.Nodes) {
			if values := slices.CompactFunc(slices.Collect(maps.Values(facts)), analyze.FactValue.Equal); len(values) == 1 {
				state.Facts[e] = analyze.Facts{uniformValueFact: values[0]}
			}
		}
	}
}

// uniformValueFact is the fact name for the value of a setting that is the same on all nodes.
const uniformValueFact = "value"

// secretText stands for a value that is secret as a whole.
const secretText = "(secret)"

// defaultOn returns the default of the setting in the release that the node runs. ok is false if
// the default is unknown.
func (state *State) defaultOn(setting analyze.Entity, node cluster.NodeID) (value string, ok bool) {
	return defaults.Lookup(setting.Name, state.Facts[analyze.NumberedEntity("node", node)]["release"].Text)
}

// settingOn returns the value of the setting on a node that reported its settings. That is the
// default if the state has no value, as in a golden file.
func (state *State) settingOn(setting analyze.Entity, node cluster.NodeID) analyze.FactValue {
	for _, fact := range []string{node.String(), uniformValueFact} {
		if value := state.Facts[setting][fact]; value.Text != "" {
			return value
		}
	}
	value, _ := state.defaultOn(setting, node)
	return analyze.FactValue{Text: value}
}

// isDefaultSetting reports whether e is a setting, and its fact does not differ from the default on
// any node that the fact applies to. A withheld value differs only from a default that would not
// have been withheld.
func (state *State) isDefaultSetting(e analyze.Entity, fact string) bool {
	if e.Kind != "setting" {
		return false
	}
	value := state.Facts[e][fact].Text
	isWithheld := value == serverconfig.Redacted || value == secretText
	return !slices.ContainsFunc(state.Facts[analyze.WholeCluster]["settings"].Nodes, func(node cluster.NodeID) bool {
		if fact != uniformValueFact && fact != node.String() {
			return false
		}
		standard, known := state.defaultOn(e, node)
		return !known || value != standard && (!isWithheld || slices.Contains([]string{"null", "true", "false", "[]"}, standard))
	})
}

// comparableNodes returns the nodes that reported their settings in both states and ran the same
// release. Settings are not compared across releases, because the defaults differ.
func comparableNodes(before, after *State) []cluster.NodeID {
	return slices.DeleteFunc(slices.Clone(before.Facts[analyze.WholeCluster]["settings"].Nodes), func(id cluster.NodeID) bool {
		node := analyze.NumberedEntity("node", id)
		return !slices.Contains(after.Facts[analyze.WholeCluster]["settings"].Nodes, id) ||
			!before.Facts[node]["release"].Equal(after.Facts[node]["release"])
	})
}

// settingChange returns the old and new value of a setting on the nodes where it changed: "200" and
// "50", or "200 on N1" and "50 on N1" if only some of nodes changed. Both values are empty if none
// did.
func settingChange(setting analyze.Entity, before, after *State, nodes []cluster.NodeID) (oldValue, newValue analyze.FactValue) {
	changed := slices.DeleteFunc(slices.Clone(nodes), func(node cluster.NodeID) bool {
		return before.settingOn(setting, node).Equal(after.settingOn(setting, node))
	})
	summarize := func(state *State) (value analyze.FactValue) {
		for i, node := range changed {
			if this := text.Untrusted(state.settingOn(setting, node).Text).String(); i == 0 {
				value.Text = this
			} else if this != value.Text {
				value.Text = "different"
			}
		}
		if value.Text != "" && len(changed) < len(nodes) {
			value.ChangedOn = changed
		}
		return value
	}
	return summarize(before), summarize(after)
}
