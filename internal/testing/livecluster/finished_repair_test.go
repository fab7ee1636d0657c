//go:build live && unix

package livecluster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// defaultPartitions is the number of partitions that Restate provisions unless it is told otherwise.
const defaultPartitions = 24

// startWithDefaults starts four nodes with two copies and two replicas, and no snapshot repository.
func startWithDefaults(t testing.TB, _ string) *Cluster {
	return startWithPartitions(t, "1.8.1", 4, defaultPartitions, "")
}

// removeAfterRestarts removes N4 too early, from a cluster whose nodes have all restarted. A node does
// not know the tails of the segments from before its start.
func (op *operator) removeAfterRestarts() {
	op.restartAllGracefully("")
	op.WaitHealthy()
	op.removeTooEarly()
}

// correctsMistypedPrefix is the run for a removed N4 in which N2 first gets a mistyped prefix, which
// the operator first corrects in the file only. N2, and no other node, must restart a second time, and
// the snapshots of the trim must restore every write.
func correctsMistypedPrefix(op *operator) {
	op.mistyping = 2
	op.finishRepair(func() {
		repairs("nodeset-removed-node")(op)
		if want := []int{1, 2, 3, 2}; !slices.Equal(op.restarted, want) {
			productFault("the steps have restarted the nodes %v, want %v", op.restarted, want)
		}
	})
	op.verifyRebuild()
}

// repairsWithEditedFiles is the run for a removed N4 in which the operator edits all configuration
// files before any restart.
func repairsWithEditedFiles(op *operator) {
	op.finishRepair(func() {
		advises(actions.ConfigureSnapshots)(op)
		op.awaitPermission(1, permissionReader{})
		op.editAllFiles()
		repairs("nodeset-removed-node")(op)
	})
}

// finishRepair calls repair for a removed N4. Once the reports print no more repair, neither an export
// nor a restart may bring the error back. The snapshots of one partition outlast the default timeout
// of restatectl, and the first restarted worker takes 30 s longer to start.
func (op *operator) finishRepair(repair func()) {
	op.isLiteral = true
	op.startDelays = map[int]time.Duration{1: 30 * time.Second}
	op.useDefaultTrimDelay()
	op.bucket.delaySnapshotsOf(op.segmentsOn(4)[0].log)
	repair()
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

// removeAndStallPartitions removes N4 too early from a cluster without a snapshot repository, and then
// restarts the other nodes with a setting that keeps all partitions from starting.
func (op *operator) removeAndStallPartitions() {
	op.dropRepository()
	op.removeTooEarly()
	op.must("logs", "reconfigure", "--log-id", "0-3")
	op.WaitHealthy()
	op.restartTogether(func(id int) { op.node(id).settings += schedulerDisabled })
	op.awaitOutage()
}

// endsOutageBeforeRound is the run for an outage beside a removed node whose repair needs a round. The
// first plan must end the outage, and leave the round to a report that can ask the gate.
func endsOutageBeforeRound(op *operator) {
	repairsDirectly("nodeset-removed-node")(op)
	hasRound := func(entry *recording.Entry) bool {
		return slices.ContainsFunc(entry.Taken, func(s recording.Step) bool { return s.Action == actions.ConfigureSnapshots })
	}
	if len(op.recording[0].Client.Unavailable) == 0 {
		op.t.Fatal("the client saw no outage during the first capture")
	}
	if i := slices.IndexFunc(op.recording, hasRound); i < 1 || len(op.recording[i].Client.Unavailable) > 0 {
		productFault("the round is in report %d, want it in a report after the outage", i+1)
	}
}
