package ruletest

import (
	"fmt"
	"strings"
)

// NodesConfig returns a nodes configuration with a worker and read-write log server for each
// element of nodes. An element is a worker state, optionally followed by a space and a location.
func NodesConfig(nodes ...string) string {
	var entries []string
	for i, node := range nodes {
		state, location, _ := strings.Cut(node, " ")
		entries = append(entries, fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","address":"http://n%[1]d:5122/",`+
			`"current_generation":[%[1]d,1],"roles":["worker","log-server"],"location":%q,`+
			`"log_server_config":{"storage_state":"read-write"},"worker_config":{"worker_state":%q}}}]`,
			i+1, location, state))
	}
	return `{"version":5,"cluster_name":"c","nodes":[` + strings.Join(entries, ",") + "]}"
}

// LogsConfig returns log metadata without logs and with the given default replication.
func LogsConfig(replication string) string {
	return `{"version":7,"config":{"default_provider":{"replicated":{"replication_property":"` + replication +
		`"}}},"logs":[]}`
}
