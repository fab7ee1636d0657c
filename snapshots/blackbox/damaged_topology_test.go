package blackbox_test

import (
	"testing"

	"restate-lint/internal/testing/testcapture"
)

func TestHasDamagedTopology_Decisions(t *testing.T) {
	const nodesFile, logsFile = "nodes_config.json", "bifrost_config.json"
	nodes := func(fields string) string {
		return `{"version":1,"cluster_name":"c","cluster_fingerprint":null,"nodes":[[1,{"Node":` +
			`{"name":"n1","current_generation":[1,1],` + fields + `}}]]}`
	}
	const logs = `{"version":1,"config":null,"modified_at":null,` +
		`"logs":[[0,{"chain":[[1,{"kind":"local","params":"0","created_at":null}]]}]]}`
	intact := nodes(`"roles":["worker","metadata-server"]`)
	for name, test := range map[string]struct {
		files map[string]string
		want  bool
	}{
		"what old releases omit, and the nulls that Restate writes": {map[string]string{nodesFile: intact, logsFile: logs}, false},
		"a document was not captured":                               {map[string]string{nodesFile: intact}, false},
		"the store did not respond":                                 {map[string]string{nodesFile: intact, logsFile: ""}, false},
		"the store lacks the key":                                   {map[string]string{nodesFile: intact, logsFile: "null\n"}, false},
		"restatectl printed an error": {
			map[string]string{nodesFile: intact, logsFile: "Error: Failed to connect to any node\n"}, false},
		"another document is cut off": {
			map[string]string{nodesFile: intact, logsFile: logs, "partition_table.json": `{"version":1,"num_partitions":`}, false},

		"a key is missing": {map[string]string{nodesFile: nodes(`"roles":["log-server"]`), logsFile: logs}, true},
		"a key that Restate 1.6 writes is missing": {
			map[string]string{nodesFile: nodes(`"roles":["worker"],"binary_version":"1.6.2"`), logsFile: logs}, true},
		"a value is null":               {map[string]string{nodesFile: nodes(`"roles":[],"location":null`), logsFile: logs}, true},
		"a value has the wrong type":    {map[string]string{nodesFile: nodes(`"roles":"admin"`), logsFile: logs}, true},
		"the last brace is missing":     {map[string]string{nodesFile: intact, logsFile: logs[:len(logs)-1]}, true},
		"cut off in the first key":      {map[string]string{nodesFile: intact, logsFile: logs[:5]}, true},
		"the same, with another name":   {map[string]string{nodesFile: intact, "logs.json": logs[:5]}, true},
		"a document has another format": {map[string]string{nodesFile: intact, logsFile: `{"logs":[{"id":0}]}`}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := testcapture.ReadFiles(test.files)
			if got := s.HasDamagedTopology(); got != test.want {
				t.Errorf("HasDamagedTopology() = %t, want %t; the gaps are %v", got, test.want, s.Gaps)
			}
		})
	}
}
