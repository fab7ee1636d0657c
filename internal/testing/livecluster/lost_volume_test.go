//go:build live && unix

package livecluster

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// In these scenarios, one of three nodes loses its volume, and there is no snapshot repository yet.
func init() {
	scenarios = append(scenarios,
		scenario{
			name: "lost-volume-with-defaults",
			start: func(t testing.TB, _ string) *Cluster {
				return startWithPartitions(t, "1.8.1", 3, defaultPartitions, "")
			},
			setUp: (*operator).loseVolumeBesideStaleNode,
			run: func(op *operator) {
				op.hasBucketAtHand = true
				repairsWithoutOutage(op)
			},
		},
		scenario{
			name:  "lost-volume-bucket-comes-later",
			start: func(t testing.TB, _ string) *Cluster { return Start(t, "1.7.12", 3, "") },
			setUp: (*operator).loseVolumeBesideStaleNode, run: repairsWithoutOutage,
		},
	)
}

// loseVolumeBesideStaleNode writes records that only N1 and N3 have, and then empties the volume of
// N3.
func (op *operator) loseVolumeBesideStaleNode() {
	op.useDefaultTrimDelay()
	op.writeTo(3)
	op.Stop(2)
	op.writeRounds(5)
	op.Restart(2)
	op.WaitHealthy()
	op.writeRounds(2)
	op.restartWiped(3)
}

// repairsWithoutOutage is the run for the lost volume of N3. The first plan must trim all segments
// that N3 has lost, and keep a majority running. Every write must survive a rebuild of the
// partition stores.
func repairsWithoutOutage(op *operator) {
	lost := op.segmentsOn(3)
	op.invariant = op.requireMajority
	repairsCrashLoop(op)

	isTrim := func(step recording.Step) bool { return step.Action == actions.TrimLogs }
	if !slices.ContainsFunc(op.recording[0].Taken, isTrim) {
		productFault("the first plan has no trim")
	}
	if left := lists.Filter(op.segmentsOn(3), func(s segment) bool { return s.isAmong(lost) }); len(left) > 0 {
		productFault("these segments still rely on the lost volume: %+v", left)
	}

	op.Kill(1)
	op.Kill(2)
	if op.readMetadataStore() == nil {
		op.t.Fatal("the control failed: one node of three passes for a metadata quorum")
	}
}

// requireMajority makes it a product fault unless two nodes run, the metadata store has a quorum,
// and all partitions accept writes once they have failed over.
func (op *operator) requireMajority() {
	if count := len(op.running()); count < 2 {
		productFault("the plan leaves %d of 3 nodes running", count)
	}
	op.within(commandPatience, "reach a metadata quorum", op.readMetadataStore)
	op.Eventually("write to all partitions", op.ledger.offer)
}

// readMetadataStore reads a key that no node caches, and returns an error without a quorum.
func (c *Cluster) readMetadataStore() error {
	_, err := c.tryWithin(clientPatience, "metadata", "get", "--key", "pp_epoch_0")
	return err
}
