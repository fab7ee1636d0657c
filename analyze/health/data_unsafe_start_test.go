package health

import (
	"slices"
	"testing"

	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

// ExposedLogs reuses the proof for one log for others with similar nodesets.
func TestExposedLogs_AgreesWithProofForEachLog(t *testing.T) {
	random := property.Rand(1)
	answers := make(map[bool]int)
	for range property.Cases(60) {
		status := Assess(given.Cluster(t, given.RandomLogServers(random), given.RandomLogs(random, 200)))
		for _, removed := range [][]cluster.NodeID{nil, {2}, {1, 4}} {
			exposed := status.ExposedLogs(removed...)
			for log, open := range status.openSegments {
				members, replication := status.membersAtSeal(open, removed, nil), open.Placement.Replication
				want := exposesSeal(members, replication)
				if got := slices.Contains(exposed, log); got != want {
					t.Fatalf("ExposedLogs(%v) has the log with %v on %v: %t, want %t", removed, replication, members, got, want)
				}
				answers[want]++
			}
		}
	}
	if len(answers) < 2 {
		t.Errorf("the proofs had the results %v, want both", answers)
	}
}
