package remedies

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
)

// A start is unsafe because of one log. Log 0 ends at LSN 900.
func TestPreserveCluster_Decisions(t *testing.T) {
	withSnapshot := actionKinds{actions.CreateMissingSnapshots, actions.PreserveCluster}
	withoutSnapshot := actionKinds{actions.PreserveCluster}
	for _, row := range []struct {
		name string
		fact given.Fact
		log  cluster.LogID
		want actionKinds
	}{
		{"no snapshot", nil, 0, withSnapshot},
		{"a snapshot lacks the last record", given.Snapshot(899), 0, withSnapshot},
		{"a snapshot has all records", given.Snapshot(900), 0, withoutSnapshot},
		{"a replica is ahead of the log", given.FollowerAheadOfLog, 0, withoutSnapshot},
		{"another log is affected", nil, 1, withoutSnapshot},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, row.fact))
			fault := &health.Condition{Kind: health.StartUnsafe, Logs: []cluster.LogID{row.log}}
			if got := kindsOf(newTriage(status, nil).preserveCluster(fault)); !slices.Equal(got, row.want) {
				t.Errorf("preserveCluster(log %d) = %v, want %v", row.log, got, row.want)
			}
		})
	}
}

// The log is trimmed without a snapshot. The leader is on N1, and the follower on N2.
func TestProtectDataActions_Decisions(t *testing.T) {
	drained := given.Worker(cluster.WorkerState("draining"), 3)
	for _, row := range []struct {
		name string
		fact given.Fact
		want actionKinds
	}{
		{"the replicas have the records", nil, actionKinds{actions.CreateMissingSnapshots}},
		{"only the leader has them, and the follower is ahead of the log", given.FollowerAheadOfLog,
			actionKinds{actions.PreservePartitionStores, actions.CreateMissingSnapshots}},
		{"only a drained worker may have them", given.ReplicasBehind,
			actionKinds{actions.PreservePartitionStores, actions.RecallDrainedWorker, actions.CreateMissingSnapshots}},
		{"only a drained worker may have them, and the follower is ahead of the log",
			given.All(given.ReplicasBehind, given.FollowerAheadOfLog),
			actionKinds{actions.PreservePartitionStores, actions.NoKnownRepair}},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, given.NoRepository, given.TrimPoint(800), drained, row.fact))
			if got := kindsOf(ProtectDataActions(status.Evidence(), 0)); !slices.Equal(got, row.want) {
				t.Errorf("ProtectDataActions() = %v, want %v", got, row.want)
			}
		})
	}
}
