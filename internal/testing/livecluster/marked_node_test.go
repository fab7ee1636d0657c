//go:build live && unix

package livecluster

import (
	"path/filepath"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// migrationModeFlag starts a node without its log server, its worker and its ingress.
const migrationModeFlag = "--metadata-migration-mode"

// In these scenarios, the only node of a cluster starts once before its volume is mounted. Its
// metadata is in a bucket, so the node finds its entry, marks itself as data-loss, and exits.
func init() {
	scenarios = append(scenarios,
		scenario{
			name: "only-node-without-volume", start: startOnMetadataBucket("1.8.1"),
			setUp: (*operator).startWithoutVolume, run: repairsFromBucketCopy,
		},
		scenario{
			name: "only-node-in-migration-mode", start: startOnMetadataBucket("1.7.12"),
			setUp: func(op *operator) {
				op.startWithoutVolume()
				op.Restart(1, migrationModeFlag) // still on the empty directory, to take a full capture
			},
			run: repairsMarkedNode,
		},
	)
}

// startOnMetadataBucket returns the start of a cluster of one node, whose metadata is in a bucket.
func startOnMetadataBucket(release string) func(testing.TB, string) *Cluster {
	return func(t testing.TB, settings string) *Cluster {
		c := newCluster(nil, t, release, 0)
		c.metadataBucket = newBucket(t, "127.0.0.1")
		roles := [][]string{{"admin", "http-ingress", "log-server", "worker"}}
		c.startNodes(nodesWithRoles(settings, roles), "--log-replication", "1", "--partition-replication", "1")
		return c
	}
}

// startWithoutVolume writes to every partition, kills N1, and starts it on an empty directory.
func (op *operator) startWithoutVolume() {
	op.writeRounds(10)
	op.detachDisk(1)
	op.Restart(1)
	op.WaitExited(1)
}

// repairsMarkedNode is the run for a node that is marked as data-loss, and whose old disk exists. One
// plan must be enough, and every write must survive a rebuild of the partition stores.
func repairsMarkedNode(op *operator) {
	op.mustRepairAtOnce = true
	repairsDirectly("log-server-data-loss")(op)
}

// repairsFromBucketCopy is like repairsMarkedNode, while no node responds to the capture script. The
// operator checks a copy of the metadata bucket instead, as the guide to ending an outage says.
func repairsFromBucketCopy(op *operator) {
	archive, failure, err := op.run("tar cf - -C " + filepath.Dir(op.metadataBucket.download(op.t)) + " metadata")
	if err != nil {
		op.t.Fatalf("cannot archive the bucket: %v: %s", err, failure)
	}
	entry := &recording.Entry{
		Question: check, Capture: archive, Situation: recording.Situation{Kept: []int{1}},
		Expected: recording.Expectation{
			Verdict: recording.NotClear, Finding: "log-server-data-loss", Action: actions.RestoreOldDisk,
		},
	}
	for _, step := range entry.Situation.Plan(op.judge(entry)) {
		entry.Taken = append(entry.Taken, op.take(step))
	}
	op.mustProgress, op.mustRepairAtOnce = true, true
	op.repair(check, recording.Expectation{})
}

// clearMarkInMigrationMode carries out the step that gives nodes their old disks back, in the variant
// for a cluster in which no node can run as usual.
func (op *operator) clearMarkInMigrationMode(step recording.Step) {
	for _, id := range step.Nodes() {
		op.attachDisk(id)
		op.Restart(id, migrationModeFlag)
	}
	op.runChange(op.withHost(step.Command))
	for _, id := range step.Nodes() {
		op.Stop(id)
		op.Restart(id)
	}
}
