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
	files := ruletest.FindCase(t, "single-point-of-failure/two-of-three").Files
	s, err := load.ReadFS("case", files, ruletest.FileNames(files)...)
	if err != nil {
		t.Fatal(err)
	}
	for name, incomplete := range map[string]bool{"complete": false, "incomplete": true} {
		t.Run(name, func(t *testing.T) {
			checker := diagnosis.NewChecker(s, []*lint.Rule{SinglePointOfFailure}, analyze.Options{})
			checker.Health.RedundancyIncomplete = incomplete
			findings := checker.DiagnoseAndDecide(cluster.Release{}, diagnosis.Criteria{}).Findings
			if got := ruletest.HasText(findings, "too large"); got != incomplete {
				t.Errorf("a finding calls the cluster too large: %t, want %t: %+v", got, incomplete, findings)
			}
		})
	}
}

// Each node stores the only copy of one log, so each failure affects another partition.
func TestSinglePointOfFailure_ListsAtMostEightImpacts(t *testing.T) {
	for nodes, suffix := range map[int]string{8: "N8: partition 7", 9: "N8: partition 7; and 1 more"} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			var logs, partitions []string
			for i := range nodes {
				logs = append(logs, fmt.Sprintf(`[%d,{"chain":[[1,{"index":0,"kind":"replicated","params":`+
					`"{\"loglet_id\":%d,\"sequencer\":\"N%d:1\",\"replication\":{\"node\":1},\"nodeset\":[%[3]d]}"}]]}]`,
					i, uint64(i)<<32, i+1))
				partitions = append(partitions,
					fmt.Sprintf(`[%d,{"key_range":{"start":%[1]d,"end":%[1]d},"log_id":%[1]d}]`, i))
			}
			logsConfig := strings.Replace(ruletest.LogsConfig("{node: 1}"), "[]", "["+strings.Join(logs, ",")+"]", 1)
			table := fmt.Sprintf(`{"version":1,"num_partitions":%d,"replication":{"limit":2},"partitions":[%s]}`,
				nodes, strings.Join(partitions, ","))
			result, _ := ruletest.Check(t, SinglePointOfFailure, fstest.MapFS{
				"nodes_config.json":    {Data: []byte(ruletest.NodesConfig(slices.Repeat([]string{"active"}, nodes)...))},
				"bifrost_config.json":  {Data: []byte(logsConfig)},
				"partition_table.json": {Data: []byte(table)},
			}, cluster.Release{Major: 1, Minor: 8}, nil)
			if len(result.Findings) != 1 {
				t.Fatalf("the rule reports %d findings, want 1: %+v", len(result.Findings), result.Findings)
			}
			if got := result.Findings[0].Observed; !strings.HasSuffix(got, suffix) {
				t.Errorf("the finding lists the impacts %q, want them to end with %q", got, suffix)
			}
		})
	}
}
