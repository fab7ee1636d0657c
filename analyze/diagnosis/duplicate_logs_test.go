package diagnosis_test

import (
	"fmt"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/outcome"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// The loops over all logs meet both entries, but a lookup by id finds only the first.
func TestCheck_SurvivesLogThatIsListedTwice(t *testing.T) {
	segment := func(index int, sequencer, nodeset string) string {
		return fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":"{\"loglet_id\":%[2]d,%s\"replication\":{\"node\":2},\"nodeset\":[%s]}"}]`,
			1+40*index, index, sequencer, nodeset)
	}
	const byN1, seal = `\"sequencer\":\"N1:1\",`, `,[90,{"index":0,"kind":"sealed","params":"{\"sealed_at\":1,\"context\":{}}"}]`
	chains := map[string]string{
		"open":                       segment(0, byN1, "1,2,3"),
		"sealed":                     segment(0, byN1, "1,2,3") + seal,
		"without a sequencer":        segment(0, "", "1,2,3"),
		"with unknown members":       segment(0, byN1, "3,8,9") + "," + segment(1, byN1, "1,8,9"),
		"sealed, on unknown members": segment(0, byN1, "7,8,9") + seal,
		"local":                      `[1,{"index":0,"kind":"local","params":"0"}]`,
		"empty":                      "",
	}
	nodes := &fstest.MapFile{Data: testcluster.Cluster{}.NodesConfig()}
	for firstName, first := range chains {
		for secondName, second := range chains {
			t.Run(firstName+", then "+secondName, func(t *testing.T) {
				logs := fmt.Appendf(nil, `{"version":1,"config":{"default_provider":{"replicated":{"replication_property":"{node: 2}"}}},`+
					`"logs":[[0,{"chain":[%s]}],[0,{"chain":[%s]}]]}`, first, second)
				capture, err := load.ReadFS("test", fstest.MapFS{given.NodesFile: nodes, given.LogsFile: {Data: logs}}, given.NodesFile, given.LogsFile)
				if err != nil {
					t.Fatal(err)
				}
				result := diagnosis.Check(capture, rules.All(), analyze.Options{})
				for _, rule := range result.RuleResults {
					if rule.Crash != "" {
						t.Errorf("a rule crashed: %+v", rule)
					}
				}
				if result.Outcome.State == outcome.Passed {
					t.Error("the capture passes")
				}
			})
		}
	}
}
