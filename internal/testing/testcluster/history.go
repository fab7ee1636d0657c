package testcluster

import (
	"fmt"
	"slices"
	"strings"
	"testing/fstest"

	"restate-lint/snapshots/base/lists"
)

// A History is a cluster of five log servers and two logs that changes step by step.
type History struct {
	name    string
	version int
	nodes   [5]historyNode
	// nodesets lists, for each log, the nodeset of every segment that it ever had. trimmed is the
	// number of leading segments of each log that have been trimmed.
	nodesets [2][][]string
	trimmed  [2]int
}

type historyNode struct {
	name, storage string // storage is empty for a removed node
	generation    int
}

var (
	// RoutineSteps are the steps of History.Apply that a healthy cluster takes by itself.
	RoutineSteps = []string{"restart", "new segment", "trim", "reorder"}
	// HarmfulSteps are the steps that can lose copies of records, or hide such a loss.
	HarmfulSteps = []string{
		"remove", "edit", "remove and edit", "reuse id", "rename",
		"data-loss", "read-write", "disabled", "read-only", "provisioning", "gone",
	}
)

// NewHistory returns a healthy cluster, in which N4 is a member of both logs.
func NewHistory() *History {
	m := &History{name: "c", version: 1, nodesets: [2][][]string{{{"1", "2", "3", "4"}}, {{"5", "4", "2", "1"}}}}
	for i := range m.nodes {
		m.nodes[i] = historyNode{name: fmt.Sprint("n", i+1), storage: "read-write", generation: 2}
	}
	return m
}

// Apply changes the cluster by one step, which is one of RoutineSteps or HarmfulSteps, or "another
// cluster". id is the node that the step affects, from 2 to 5, because N1 is the sequencer. log is
// the affected log, 0 or 1.
func (m *History) Apply(step string, id, log int) {
	node, chain := &m.nodes[id-1], m.nodesets[log]
	editOut := func(nodeset []string) []string { return lists.Without(nodeset, []string{fmt.Sprint(id)}) }
	m.version++
	switch step {
	case "restart":
		node.generation++
	case "new segment":
		m.nodesets[log] = append(chain, editOut([]string{"1", "2", "3", "4", "5"}))
	case "trim":
		m.trimmed[log] = len(chain) - 1
	case "reorder":
		slices.Reverse(chain[len(chain)-1])
	case "remove":
		node.storage = ""
	case "edit":
		chain[m.trimmed[log]] = editOut(chain[m.trimmed[log]])
	case "remove and edit":
		node.storage = ""
		m.nodesets[0], m.nodesets[1] = lists.Map(m.nodesets[0], editOut), lists.Map(m.nodesets[1], editOut)
	case "reuse id":
		node.storage, node.generation = "read-write", 1
	case "rename":
		node.name += "x"
	case "another cluster":
		m.name += "x"
	default:
		node.storage = step
	}
}

// Export returns nodes_config.json and bifrost_config.json for the current state of the cluster.
func (m *History) Export() fstest.MapFS {
	var nodes, names, logs []string
	for i, node := range m.nodes {
		if node.storage == "" {
			nodes = append(nodes, fmt.Sprintf(`[%d,"Tombstone"]`, i+1))
			continue
		}
		names = append(names, fmt.Sprintf(`%q:%d`, node.name, i+1))
		nodes = append(nodes, fmt.Sprintf(`[%[1]d,{"Node":{"name":%[2]q,"address":"http://n%[1]d:5122/",`+
			`"current_generation":[%[1]d,%[3]d],"roles":["admin","http-ingress","worker","log-server"],`+
			`"log_server_config":{"storage_state":%[4]q}}}]`, i+1, node.name, node.generation, node.storage))
	}
	for log, nodesets := range m.nodesets {
		var chain []string
		for index := m.trimmed[log]; index < len(nodesets); index++ {
			params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N1:2","replication":{"node":2},"nodeset":[%s]}`,
				uint64(log)<<32|uint64(index), strings.Join(nodesets[index], ","))
			chain = append(chain, fmt.Sprintf(`[%d,{"kind":"replicated","index":%d,"params":%q}]`, 10*index+1, index, params))
		}
		logs = append(logs, fmt.Sprintf(`[%d,{"chain":[%s]}]`, log, strings.Join(chain, ",")))
	}
	const config = `{"default_provider":{"replicated":{"replication_property":"{node: 2}","target_nodeset_size":0}}}`
	return fstest.MapFS{
		"nodes_config.json": {Data: fmt.Appendf(nil, `{"version":%d,"cluster_name":%q,"name_lookup":{%s},"nodes":[%s]}`,
			m.version, m.name, strings.Join(names, ","), strings.Join(nodes, ","))},
		"bifrost_config.json": {Data: fmt.Appendf(nil, `{"version":%d,"config":%s,"logs":[%s]}`,
			m.version, config, strings.Join(logs, ","))},
	}
}
