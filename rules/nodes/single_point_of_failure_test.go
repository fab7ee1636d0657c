package nodes

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/ruletest"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// The simulation reaches its limit only with thousands of nodes, so the test sets the flag itself.
func TestSinglePointOfFailure_ReportsIncompleteSimulation(t *testing.T) {
	files, original := ruletest.FindCase(t, "single-point-of-failure/two-of-three").Files, SinglePointOfFailure
	s, err := load.ReadFS("case", files, ruletest.FileNames(files)...)
	if err != nil {
		t.Fatal(err)
	}
	for _, incomplete := range []bool{false, true} {
		checker := diagnosis.NewChecker(s, []*lint.Rule{original}, analyze.Options{})
		checker.Health.RedundancyIncomplete = incomplete
		if got := checker.Check(cluster.Release{}).Findings; ruletest.HasText(got, "too large") != incomplete {
			t.Errorf("incomplete %t: %+v", incomplete, got)
		}
	}
}

// Each node stores the only copy of one log, so each failure affects another partition.
func TestSinglePointOfFailure_ListsAtMostEightImpacts(t *testing.T) {
	for nodes, suffix := range map[int]string{8: "N8: partition 7", 9: "N8: partition 7; and 1 more"} {
		var logs, partitions []string
		for i := range nodes {
			logs = append(logs, fmt.Sprintf(`[%d,{"chain":[[1,{"index":0,"kind":"replicated","params":`+
				`"{\"loglet_id\":%d,\"sequencer\":\"N%d:1\",\"replication\":{\"node\":1},\"nodeset\":[%[3]d]}"}]]}]`, i, uint64(i)<<32, i+1))
			partitions = append(partitions, fmt.Sprintf(`[%d,{"key_range":{"start":%[1]d,"end":%[1]d},"log_id":%[1]d}]`, i))
		}
		result, _ := ruletest.Check(t, SinglePointOfFailure, fstest.MapFS{
			"nodes_config.json":   {Data: []byte(ruletest.NodesConfig(slices.Repeat([]string{"active"}, nodes)...))},
			"bifrost_config.json": {Data: []byte(strings.Replace(ruletest.LogsConfig("{node: 1}"), "[]", "["+strings.Join(logs, ",")+"]", 1))},
			"partition_table.json": {Data: fmt.Appendf(nil, `{"version":1,"num_partitions":%d,"replication":{"limit":2},"partitions":[%s]}`,
				nodes, strings.Join(partitions, ","))},
		}, cluster.Release{Major: 1, Minor: 8}, nil)
		if got := result.Findings; len(got) != 1 || !strings.HasSuffix(got[0].Observed, suffix) {
			t.Errorf("%d nodes: %+v", nodes, got)
		}
	}
}
