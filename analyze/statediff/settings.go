package statediff

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/defaults"
	"restate-lint/snapshots/text"
)

// UniformValueFact is the name of the fact that holds a server setting's value if it is the same on
// all nodes. The setting then has no other facts. If the values differ, the setting instead has one
// fact for each node, with a name such as "N1".
const UniformValueFact = "value"

// ReportingNodesFact is the fact of the cluster that lists the nodes that reported their settings.
const ReportingNodesFact = "settings"

// reportingNodes returns the nodes that reported their settings.
func (state *State) reportingNodes() []cluster.NodeID {
	return state.Facts[analyze.WholeCluster][ReportingNodesFact].Nodes
}

// defaultOn returns the default of the setting in the release that the node runs. ok is false if
// the default is unknown.
func (state *State) defaultOn(setting analyze.Entity, node cluster.NodeID) (value string, ok bool) {
	return defaults.Lookup(setting.Name, state.nodeFacts(node)["release"].Text)
}

// settingOn returns the value of the setting on a node that reported its settings. That is the
// default if the state has no value.
func (state *State) settingOn(setting analyze.Entity, node cluster.NodeID) analyze.FactValue {
	for _, fact := range []string{node.String(), UniformValueFact} {
		if value := state.Facts[setting][fact]; value.Text != "" {
			return value
		}
	}
	value, _ := state.defaultOn(setting, node)
	return analyze.FactValue{Text: value}
}

// neverWithheld are the values that a capture includes even for a secret setting. Any other value
// of such a setting is withheld (see analyze.FactValue.Withheld).
var neverWithheld = []string{"null", "true", "false", "[]"}

// isDefaultSetting reports whether e is a server setting that has its default value. The argument
// fact selects the nodes to examine: UniformValueFact for all nodes, or an id such as "N1" for one.
// It returns false if a default is unknown. If the capture has withheld the value as a secret, the
// value is assumed to be the default, unless the default is in neverWithheld.
func (state *State) isDefaultSetting(e analyze.Entity, fact string) bool {
	if e.Kind != analyze.SettingEntity {
		return false
	}
	value := state.Facts[e][fact]
	for _, node := range state.reportingNodes() {
		if fact != UniformValueFact && fact != node.String() {
			continue
		}
		standard, isKnown := state.defaultOn(e, node)
		if !isKnown {
			return false
		}
		mayHideDefault := value.Withheld && !slices.Contains(neverWithheld, standard)
		if value.Text != standard && !mayHideDefault {
			return false
		}
	}
	return true
}

// comparableNodes returns the nodes that reported their settings in both states and ran the same
// release. Settings are not compared across releases, because the defaults differ.
func comparableNodes(before, after *State) []cluster.NodeID {
	return lists.Filter(before.reportingNodes(), func(id cluster.NodeID) bool {
		return slices.Contains(after.reportingNodes(), id) &&
			before.nodeFacts(id)["release"].Equal(after.nodeFacts(id)["release"])
	})
}

// compareSetting adds a change if the setting's value differs between the two states on any of the
// given nodes. The old and the new value of the change are printed like "200" and "50", or like
// "200 on N1" and "50 on N1" if only some of the nodes changed.
func (c *comparer) compareSetting(setting analyze.Entity, nodes []cluster.NodeID, changes factChanges) {
	changed := lists.Filter(nodes, func(node cluster.NodeID) bool {
		return !c.before.settingOn(setting, node).Equal(c.after.settingOn(setting, node))
	})
	summarize := func(state *State) analyze.FactValue {
		var summary analyze.FactValue
		for i, node := range changed {
			value := text.Untrusted(state.settingOn(setting, node).Text).String()
			if i == 0 {
				summary.Text = value
			} else if value != summary.Text {
				summary.Text = "different"
			}
		}
		if summary.Text != "" && len(changed) < len(nodes) {
			summary.ChangedOn = changed
		}
		return summary
	}
	was, now := summarize(c.before), summarize(c.after)
	if was.Text != "" && now.Text != "" {
		changes.add(setting, UniformValueFact, was, now)
	} else if was.Text != now.Text {
		changes.add(setting, existenceFact, was, now)
	}
}
