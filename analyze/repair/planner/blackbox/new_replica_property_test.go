package blackbox_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// oneCopy makes each segment of the log, and each new one, store one copy of a record.
var oneCopy = given.Capture(func(capture *evidence.Capture) {
	one := cluster.Replication{Node: 1}
	capture.Logs.DefaultProvider.Replication = one
	for log := range capture.Logs.All() {
		for _, segment := range log.Segments {
			segment.Placement.Replication = one
		}
	}
})

// The invariant requires a snapshot or an old disk before each step that creates replicas.
func TestPlan_CreatesNoReplicaWhileLogMayLackRecords(t *testing.T) {
	t.Parallel()
	all, raises := rules.All(), 0
	property.Check(t, func(random *rapid.T) {
		oneOf := func(name string, facts ...given.Fact) given.Fact {
			return facts[rapid.IntRange(0, len(facts)-1).Draw(random, name)]
		}
		survivors := rapid.Permutation([]int{1, 2, 3, 4}).Draw(random, "nodes")[:rapid.IntRange(0, 2).Draw(random, "survivors")]
		capture := given.Cluster(t, given.SealedOn(append(survivors, 5)...), oneCopy,
			oneOf("loss", given.Removed(5), given.Storage(cluster.StorageGone, 5), given.Storage(cluster.StorageDisabled, 5)),
			oneOf("input", nil, given.NoRepository, given.OnlyMetadata, given.All(given.NoRepository, given.Flushed(150, 150))))
		result := invariant.Check(random, capture, all, analyze.Options{})
		isRaise := func(step actions.Step) bool { return step.Action == actions.RaiseReplication }
		if result.Health.Has(health.LastCopiesMissing) && slices.ContainsFunc(result.Steps, isRaise) {
			raises++
		}
	})
	if raises == 0 {
		t.Error("no plan raised the replication while records may have no copy, so the law was not tested")
	}
}
