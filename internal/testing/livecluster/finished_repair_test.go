//go:build live && unix

package livecluster

import (
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/recording"
)

// defaultPartitions is the number of partitions that Restate provisions unless it is told otherwise.
const defaultPartitions = 24

// startWithDefaults starts four nodes with two copies and two replicas, and no snapshot repository.
func startWithDefaults(t testing.TB, _ string) *Cluster {
	return startWithPartitions(t, "1.8.1", 4, defaultPartitions, "")
}

// finishesRepair is the run for a removed N4. Once the reports print no more repair, neither an export
// nor a restart may bring the error back. The snapshots of one partition outlast the default
// timeout of restatectl, and the operator edits all configuration files before any restart. The
// first restarted worker takes 30 s longer to start.
func finishesRepair(op *operator) {
	op.isLiteral = true
	op.startDelays = map[int]time.Duration{1: 30 * time.Second}
	op.useDefaultTrimDelay()
	op.bucket.delaySnapshotsOf(op.segmentsOn(4)[0].log)
	advises(actions.ConfigureSnapshots)(op)
	op.awaitPermission(1, permissionReader{})
	op.editAllFiles()
	repairs("nodeset-removed-node")(op)
	if op.refusalsDuringStart == 0 {
		op.t.Fatal("whatif was not asked while N1 was down")
	}
	if op.bucket.slowUploads.Load() == 0 {
		op.t.Fatal("the bucket delayed no snapshot")
	}
	op.startIfDown(op.nodeIDs()...) // the test of the all-clear has killed a node
	op.WaitHealthy()

	op.hasDocumentsOnly = true
	op.ask(check, recording.Expectation{Verdict: recording.NoError})
	op.hasDocumentsOnly = false

	op.ledger.watch(func() { op.restartThroughGate([]int{1, 2, 3}) })
	op.settle()
	op.ask(check, recording.Expectation{Verdict: recording.NoError})
	op.Eventually("read after the restarts", op.ledger.verify)
	op.logf("all %d writes are present after the restarts", op.ledger.count())
}

// editAllFiles adds the destination to all configuration files, and waits until the running nodes
// show it. They do not use it before they restart.
func (op *operator) editAllFiles() {
	for _, id := range op.nodeIDs() {
		op.editFile(id, op.destination())
	}
	op.await("the destination on all nodes", showsCount("s3://", len(op.running())),
		"sql", "--json", "SELECT value FROM config WHERE key = 'worker.snapshots.destination'")
}

// trimOnce runs the command of step as printed, until it has created all snapshots. Only the next
// report can ask for another trim.
func (op *operator) trimOnce(step recording.Step) {
	op.Eventually("create the snapshots", func() error {
		op.writeRounds(1)
		_, err := op.runChecked(step.Command)
		if err != nil && strings.Contains(err.Error(), "Timeout expired") {
			productFault("the command does not wait for its snapshots: %w", err)
		}
		return err
	})
	time.Sleep(2 * time.Second) // the chain is shortened in the background
}
