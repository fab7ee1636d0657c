package diagnosis_test

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/testing/given"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

// A log server that is marked as data-loss keeps running, but exits at its next start.
func TestStartBlockers_Decisions(t *testing.T) {
	marked := given.All(given.SealedOn(1, 2, 5), given.Storage("data-loss", 5))
	running := given.All(marked, given.Records(100, 5))
	for _, row := range []struct {
		name     string
		fact     given.Fact
		stopping []cluster.NodeID
		want     bool
	}{
		{"a healthy node", nil, []cluster.NodeID{5}, false},
		{"a running node is marked as data-loss", running, []cluster.NodeID{5}, true},
		{"it is the last of several nodes", running, []cluster.NodeID{4, 5}, true},
		{"another node stops", running, []cluster.NodeID{4}, false},
		{"it is down already", given.All(marked, given.Down(5)), []cluster.NodeID{5}, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			result := diagnosis.Check(given.Cluster(t, row.fact), rules.All(), analyze.Options{})
			if got := len(result.StartBlockers(row.stopping...)) > 0; got != row.want {
				t.Errorf("StartBlockers(%v) has a finding: %t, want %t", row.stopping, got, row.want)
			}
		})
	}
}
