package golden

import (
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file converts facts between the table that is compared and the layout of a golden file. That
// layout is meant for human review: a change of one node touches only the lines of that node. Files
// of every version decode to the same table, so a change of layout never counts as a difference.

const (
	// ownSettingsSuffix is the end of a key such as "node N1 settings" in a golden file. There is one
	// such line for each node that reported its settings. It holds that node's values of the settings
	// that differ between nodes.
	ownSettingsSuffix = " settings"
	// existsFact is the name of a dummy fact. A golden file stores it for a log or partition without
	// other facts, to record that the log or partition exists.
	existsFact = "exists"
	// storedFingerprintFact is the name under which a file stores the cluster's fact "fingerprint".
	// The longer name distinguishes it from the fingerprints of findings.
	storedFingerprintFact = "cluster fingerprint"
)

// listedKinds are the kinds of entities that may appear under the key "lists_all" of a golden file,
// in sorted order. For example, "nodes" under that key means that the file lists every node of the
// cluster.
var listedKinds = []analyze.EntityKind{
	analyze.LogEntity, analyze.NodeEntity, analyze.PartitionEntity, analyze.ServiceEntity, analyze.SubscriptionEntity,
}

// toFileLayout returns a copy of table, rearranged as a golden file stores it, and with an added
// entry for each of the given logs. The result listsAll names the kinds of entities, such as
// "nodes", of which table lists every one. It is stored under the key "lists_all".
func toFileLayout(table analyze.FactTable, logs []cluster.LogID) (stored analyze.FactTable, listsAll []string) {
	stored = make(analyze.FactTable, len(table)+len(logs))
	exists := analyze.Facts{existsFact: {Text: "yes"}}
	for entity, facts := range table {
		own := stored.Of(entity)
		maps.Copy(own, facts)
		maps.DeleteFunc(own, func(_ string, value analyze.FactValue) bool { return value.Text == "" })
		if len(own) == 0 && slices.Contains(groupedKinds, entity.Kind) {
			stored[entity] = exists
		}
	}
	for _, id := range logs {
		stored[analyze.NumberedEntity(analyze.LogEntity, id)] = exists
	}
	for _, kind := range listedKinds {
		if table.IsComplete(kind) {
			listsAll = append(listsAll, analyze.CompletenessFact(kind))
			delete(stored[analyze.WholeCluster], analyze.CompletenessFact(kind))
		}
	}
	renameFact(stored[analyze.WholeCluster], "fingerprint", storedFingerprintFact)
	moveSettingsToNodes(stored)
	return stored, listsAll
}

// fromFileLayout undoes toFileLayout, in place.
func fromFileLayout(table analyze.FactTable, listsAll []string) {
	for entity, facts := range table {
		if slices.Contains(groupedKinds, entity.Kind) {
			delete(facts, existsFact)
		}
	}
	for _, kind := range listedKinds {
		// Files up to version 5 have no "lists_all". They mark a complete list by a count among the
		// cluster's facts.
		if table.IsComplete(kind) || slices.Contains(listsAll, analyze.CompletenessFact(kind)) {
			table.MarkComplete(kind)
		}
	}
	renameFact(table[analyze.WholeCluster], storedFingerprintFact, "fingerprint")
	moveSettingsFromNodes(table)
}

func renameFact(facts analyze.Facts, from, to string) {
	if value, ok := facts[from]; ok {
		facts[to] = value
		delete(facts, from)
	}
}

func moveSettingsToNodes(table analyze.FactTable) {
	reporting := table[analyze.WholeCluster][statediff.ReportingNodesFact]
	if len(reporting.Nodes) == 0 || !reporting.Equal(analyze.NodeSetValue(reporting.Nodes)) {
		return // no node reported its settings, or a redaction hides which
	}
	delete(table[analyze.WholeCluster], statediff.ReportingNodesFact)
	byNode := make(map[string]analyze.Facts)
	for _, id := range reporting.Nodes {
		byNode[id.String()] = table.Of(analyze.NamedEntity(analyze.NodeEntity, id.String()+ownSettingsSuffix))
	}
	for setting, values := range table {
		if setting.Kind != analyze.SettingEntity {
			continue
		}
		for node, value := range values {
			if own := byNode[node]; own != nil {
				own[setting.Name] = value
				delete(values, node)
			}
		}
		if len(values) == 0 {
			delete(table, setting)
		}
	}
}

func moveSettingsFromNodes(table analyze.FactTable) {
	var reporting []cluster.NodeID
	for entity, settings := range table {
		node, hasSuffix := strings.CutSuffix(entity.Name, ownSettingsSuffix)
		if entity.Kind != analyze.NodeEntity || !hasSuffix {
			continue
		}
		id, err := cluster.ParseNodeID(node)
		if err != nil {
			continue
		}
		reporting = append(reporting, id)
		for name, value := range settings {
			table.Of(analyze.NamedEntity(analyze.SettingEntity, name))[id.String()] = value
		}
		delete(table, entity)
	}
	if len(reporting) > 0 {
		table.Of(analyze.WholeCluster)[statediff.ReportingNodesFact] = analyze.NodeSetValue(reporting)
	}
}

// leadingFacts are the facts that come first in an entity's line: the name, and then the states
// that change when a node is drained.
var leadingFacts = []string{"name", statediff.StorageFact, "worker", "metadata"}

// orderedNames returns the names of the given facts in the order in which they are written: first
// leadingFacts, and then the others alphabetically.
func orderedNames(facts analyze.Facts) []string {
	leading := lists.Filter(leadingFacts, func(name string) bool { return facts[name].Text != "" })
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(facts)), func(name string) bool {
		return slices.Contains(leading, name)
	})
	return append(leading, others...)
}
