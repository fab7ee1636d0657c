package planner

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// `restatectl config set` replaces the partition replication "everywhere", whatever it is asked to
// change.
func TestEverywhereWarning_Decisions(t *testing.T) {
	limited := given.All()
	everywhere := given.Capture(func(c *evidence.Capture) { c.Partitions.Replication = cluster.Replication{} })
	unknown := given.Capture(func(c *evidence.Capture) { c.Partitions = nil })
	for name, test := range map[string]struct {
		table given.Fact
		kind  actions.Kind
		want  bool
	}{
		"a limited replication":           {limited, actions.LowerLogReplication, false},
		"the table was not captured":      {unknown, actions.LowerLogReplication, true},
		"lowering the log replication":    {everywhere, actions.LowerLogReplication, true},
		"raising the log replication":     {everywhere, actions.RaiseReplication, true},
		"switching to replicated logs":    {everywhere, actions.ReplicateLogs, true},
		"raising the nodeset size":        {everywhere, actions.RaiseNodesetSize, true},
		"setting the partition count":     {everywhere, actions.SetPartitionCount, true},
		"the step is meant to replace it": {everywhere, actions.LowerPartitionReplication, false},
	} {
		t.Run(name, func(t *testing.T) {
			step := FirstStep(health.Assess(given.Cluster(t, test.table)), test.kind.For(message.Args{}))
			if got := strings.Contains(step.Warning.String(), "everywhere"); got != test.want {
				t.Errorf("the step has the warning %q, want one about the replication: %t", step.Warning, test.want)
			}
		})
	}
}
