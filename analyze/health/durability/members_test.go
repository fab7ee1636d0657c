package durability_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
)

// N1 is down, and has the only copy of the first segment of each log. The leader of partition 0 has
// flushed nothing, and the replacement for the replica of N1 is starting on a node that has not
// restarted. Whether or not that replica is overdue, it has no store to resume from.
func TestNeededForReplay_IgnoresReplicaThatStartsWithoutStore(t *testing.T) {
	capture := testcapture.Open(t, "grown/replicas-cannot-start/down.tar.gz")
	for name, mayStillStart := range map[string]bool{"overdue": false, "just placed": true} {
		t.Run(name, func(t *testing.T) {
			model := durability.New(capture, func(cluster.PartitionID, cluster.NodeID) bool { return mayStillStart })
			got, _ := model.Partition(0).NeededForReplay(func(id cluster.NodeID) bool { return id != 1 })
			if want := []cluster.NodeID{1}; !slices.Equal(got, want) {
				t.Errorf("NeededForReplay() = %v, want %v", got, want)
			}
		})
	}
}
