//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
)

// This file follows "If the trim is stuck" in docs/guides/last-resorts.md, with the scripts in docs.
// Change it together with that section.

// The nodes of these clusters. N1 has the control roles, and is a log server of the new segments.
const (
	survivingMember = 2 // was down during one of the old segments
	firstWorker     = 5
	lateWorker      = 6 // joins before the first snapshot, so its replicas wait in that segment
)

// removedMembers are the other two members of the old segments.
var removedMembers = []int{3, 4}

// The TOML that decides when Restate trims by itself. Such a trim ends the time for an undo.
const (
	lateTrims = "worker.trim-delay-interval = \"1h\"\n"
	// noTrims also keeps a partition without requests idle, because it writes no durability records.
	noTrims = lateTrims + "worker.durability-mode = \"none\"\n"
)

// A stuckTrim is a cluster whose old segments no trim can delete.
type stuckTrim struct {
	name, release string
	trims         string // shortTrimDelay, lateTrims or noTrims
	partitions    int
	// extraSegments is the number of further old segments of log 0.
	extraSegments     int
	hasMetadataBucket bool
	run               func(*operator)
}

var stuckTrims = []stuckTrim{
	{name: "1.8.1", release: "1.8.1", trims: lateTrims, run: (*operator).dropAndUndo},
	{name: "1.7.12", release: "1.7.12", trims: noTrims, run: func(op *operator) {
		op.requireRefusal("is idle", "drop-segments.sh 0 N3,N4")
		op.dropAndUndo()
	}},
	{name: "stand-ins-1.8.1", release: "1.8.1", trims: shortTrimDelay, run: (*operator).dropBesideStandIns},
	{name: "stand-ins-1.7.12", release: "1.7.12", trims: shortTrimDelay, run: (*operator).dropBesideStandIns},
	{
		name: "large-in-a-bucket", release: "1.8.1", trims: lateTrims, run: (*operator).dropAndUndo,
		partitions: defaultPartitions, extraSegments: 310, hasMetadataBucket: true,
	},
}

// TestStuckTrim drops the old segments under traffic, and requires a clean report and every write
// after a rebuild.
func TestStuckTrim(t *testing.T) {
	for _, trial := range stuckTrims {
		t.Run(trial.name, func(t *testing.T) {
			_, err := scenario{start: trial.start, setUp: trial.setUp, run: func(op *operator) {
				trial.run(op)
				op.requireCleanReport()
				op.verifyRebuild()
			}}.play(t)
			if errors.Is(err, errNotRun) {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
		})
	}
}

func (trial stuckTrim) start(t testing.TB, settings string) *Cluster {
	c := newCluster(nil, t, trial.release, 0)
	c.partitionCount = trial.partitions
	first := []string{"admin", "http-ingress", "log-server"}
	if trial.hasMetadataBucket {
		c.metadataBucket = newBucket(t, "127.0.0.1")
	} else {
		first = append(first, "metadata-server")
	}
	roles := [][]string{first, logServerRoles, logServerRoles, logServerRoles, {"worker"}}
	c.startNodes(nodesWithRoles(strings.Replace(settings, shortTrimDelay, trial.trims, 1), roles),
		"--log-replication", "2", "--partition-replication", "1")
	return c
}

// setUp gives each log sealed segments on N2, N3 and N4, of one of which N2 has no record. It then
// removes N3 and N4, lets new replicas run into that segment, and creates snapshots.
func (trial stuckTrim) setUp(op *operator) {
	op.mustRun("nodes set-storage-state --nodes N1 --storage-state read-only")
	op.addSegments()
	for range trial.extraSegments {
		op.mustRun("logs reconfigure --log-id 0")
		op.Eventually("write to the new segment", func() error { // an empty segment would be replaced
			return op.ledger.write(0, op.ingresses(), clientPatience)
		})
	}
	op.Stop(survivingMember)
	op.addSegments()
	op.addSegments()
	op.Restart(survivingMember)
	op.awaitAlive(survivingMember)
	op.writeRounds(2)
	op.mustRun("nodes set-storage-state --nodes N1 --storage-state read-write")
	op.mustRun("nodes set-storage-state --storage-state read-only --nodes " + nodeList(removedMembers))
	op.Eventually("move the logs", func() error {
		op.addSegments()
		if slices.ContainsFunc(op.segmentsOn(removedMembers...), func(s segment) bool { return s.isOpen }) {
			return errors.New("an open segment is left")
		}
		return nil
	})
	for _, id := range removedMembers {
		op.loseNode(id)
		op.forceRemoval(id)
	}
	op.restartTogether(func(int) {}) // no process remembers the tails of the old segments
	op.writeRounds(1)

	op.addNodes([]*node{{roles: []string{"worker"}, settings: op.node(firstWorker).settings}})
	op.awaitAlive(lateWorker)
	op.mustRun("config set --partition-replication 2")
	op.Eventually("see the new replicas wait", op.checkLateReplicasWait)
	op.await("the snapshots", showsCount("Snapshot created", op.numPartitions()), "snapshots", "create")
	op.logf("%d segments name the removed nodes", len(op.segmentsOn(removedMembers...)))
}

// addSegments gives each log a new segment, and writes to it.
func (op *operator) addSegments() {
	op.mustRun(fmt.Sprint("logs reconfigure --log-id 0-", op.numPartitions()-1))
	op.writeRounds(2)
}

// checkLateReplicasWait returns an error unless every partition has a replica on lateWorker that has
// begun to read its log, and stays behind.
func (op *operator) checkLateReplicasWait() error {
	query := fmt.Sprintf(`restatectl sql --json "SELECT replay_status FROM partition_state WHERE plain_node_id = 'N%d'"`,
		lateWorker)
	if err := op.expect(query, showsCount("catching_up", op.numPartitions())); err != nil {
		return err
	}
	waiting := lists.Filter(op.followersBehind(), func(r replicaStatus) bool { return r.Node == lateWorker })
	if len(waiting) != op.numPartitions() {
		return fmt.Errorf("only these wait: %+v", waiting)
	}
	return nil
}

// dropAndUndo begins with the report that refers to the guide. Besides the procedure, it tries the
// undo and the refusals of both scripts.
func (op *operator) dropAndUndo() {
	op.trimInVain("0")
	answer := op.askWithRepository(recording.Expectation{Verdict: recording.NotClear, Finding: "nodeset-removed-node"})
	if !slices.ContainsFunc(answer.Steps, func(s recording.Step) bool { return s.Action == actions.DropSegments }) {
		productFault("the report does not refer to the procedure: %+v", answer.Steps)
	}

	op.requireRefusal("usage:", "drop-segments.sh 0 N3,N4 100")
	op.requireRefusal("NODES must be node ids", "drop-segments.sh 0 100")
	op.requireRefusal("has no log 77", "drop-segments.sh 77 N3,N4")
	op.requireRefusal("The open segment of log 0", "drop-segments.sh 0 N2,N3")
	op.bucket.isReadOnly.Store(true)
	op.writeRounds(1)
	op.requireRefusal("The snapshot of partition 0 failed", "drop-segments.sh 0 N3,N4")
	op.bucket.isReadOnly.Store(false)

	if err := op.checkLateReplicasWait(); err != nil {
		op.t.Fatal(err)
	}
	original := op.chainOf(0)
	op.dropSegmentsOn(removedMembers)
	op.verifyLateReplicas()

	saved := op.savedFiles("0")[0]
	op.Stop(lateWorker) // no partition has a leader
	op.requireRefusal("was saved for log 0", "restore-segments.sh 1 "+saved)
	op.runShipped("restore-segments.sh 0 " + saved)
	sealed := len(original) - 1
	if diff := cmp.Diff(original[:sealed], op.chainOf(0)[:sealed]); diff != "" {
		productFault("the undo left another chain (-want +got):\n%s", diff)
	}
	op.requireRefusal("The snapshot of partition 0 failed", "drop-segments.sh 0 N3,N4")
	op.Restart(firstWorker)
	op.Restart(lateWorker)
	op.writeRounds(1)
	op.Eventually("read after the undo", op.ledger.verify)

	op.withoutFailedWrite(func() { op.runShipped("drop-segments.sh 0 N3,N4") })
	op.addSegments()
	firstKept := op.chainOf(0)[0]
	op.Eventually("trim after the drop", func() error {
		op.writeRounds(1)
		op.runChange("restatectl snapshots create --trim-log 0")
		if op.chainOf(0)[0] == firstKept {
			return errors.New("the first segment is left")
		}
		return nil
	})
	op.requireRefusal("was trimmed", "restore-segments.sh 0 "+saved)
}

// dropBesideStandIns takes the steps of the stand-in until its trim is stuck, and then drops the
// segments while the stand-ins run.
func (op *operator) dropBesideStandIns() {
	op.startStandIns(removedMembers)
	op.trimInVain()
	op.runChange("restatectl nodes set-storage-state --storage-state read-only --nodes " + nodeList(removedMembers))
	op.addSegments()
	op.trimInVain()
	if err := op.checkLateReplicasWait(); err != nil {
		op.t.Fatal(err)
	}
	op.dropSegmentsOn(removedMembers)
	op.verifyLateReplicas()
	op.Restart(firstWorker)
	for _, id := range removedMembers {
		op.Stop(id)
	}
	op.runChange("restatectl nodes remove --nodes " + nodeList(removedMembers))
}

// trimInVain trims the logs twice, or all logs if none is given. It ends the attempt unless each log
// still has a segment on the removed members.
func (op *operator) trimInVain(logs ...string) {
	for range 2 {
		op.writeRounds(1)
		_, _ = op.try(append([]string{"snapshots", "create", "--trim-log"}, logs...)...)
	}
	left := op.segmentsOn(removedMembers...)
	op.logf("%d segments are left after the trims", len(left))
	stuck := lists.SortedUnion(lists.Map(left, func(s segment) int { return s.log }))
	if len(stuck) != op.numPartitions() {
		op.t.Fatalf("only the trims of the logs %v are stuck", stuck)
	}
}

// dropSegmentsOn drops the segments that name the nodes from all logs, under traffic.
func (op *operator) dropSegmentsOn(ids []int) {
	op.withoutFailedWrite(func() {
		for log := range op.numPartitions() {
			op.runShipped(fmt.Sprintf("drop-segments.sh %d %s", log, nodeList(ids)))
		}
	})
	if left := op.segmentsOn(ids...); len(left) > 0 {
		productFault("these segments are left after the drop: %+v", left)
	}
}

// verifyLateReplicas waits until the replicas on lateWorker have caught up. It then stops firstWorker,
// and reads all writes from their stores, because a rebuild would hide records that they had skipped.
func (op *operator) verifyLateReplicas() {
	began := time.Now()
	op.awaitFollowers()
	op.logf("the replicas on N%d have caught up after %v", lateWorker, time.Since(began).Round(time.Second))
	op.Stop(firstWorker)
	op.Eventually("read from the late replicas", op.ledger.verify)
	op.logf("they have all %d writes", op.ledger.count())
}

// askWithRepository checks a capture that has the snapshot repository.
func (op *operator) askWithRepository(expected recording.Expectation) *recording.Answer {
	op.captureFlags = []string{"--snapshots", op.bucket.download(op.t)}
	_, answer := op.ask(check, expected)
	return answer
}

// requireCleanReport makes it a product fault if a report has an error, or doubts about the data.
func (op *operator) requireCleanReport() {
	op.writeRounds(1)
	op.awaitFollowers()
	op.settle()
	answer := op.askWithRepository(recording.Expectation{Verdict: recording.NoError})
	if answer.Health.Data != health.Safe {
		productFault("the report has the data as %v, want %v: %v", answer.Health.Data, health.Safe, answer)
	}
}

// tryShipped runs a script in docs, given with its arguments, as an operator would: without the
// variable CI, which makes restatectl skip its questions.
func (op *operator) tryShipped(script string) (output, failure []byte, err error) {
	docs, err := filepath.Abs(testpath.Module("docs"))
	if err != nil {
		op.t.Fatal(err)
	}
	return op.run(fmt.Sprintf("env -u CI sh '%s'/%s", docs, script))
}

// runShipped runs a script in docs, given with its arguments. Its failure is a product fault.
func (op *operator) runShipped(script string) {
	began := time.Now()
	output, failure, err := op.tryShipped(script)
	op.logf("   %s (%v): %q %.300q", script, time.Since(began).Round(time.Second), output, failure)
	if err != nil {
		op.timedOut(began, fmt.Errorf("%s: %w: %s", script, err, failure))
	}
}

// requireRefusal runs a script in docs, given with its arguments. It must fail with the reason, and
// must neither change the beginning of a chain nor save a file.
func (op *operator) requireRefusal(reason, script string) {
	state := func() []string {
		firsts := gjson.Get(op.mustRun("metadata get --key bifrost_config"), "logs.#.1.chain.0").Array()
		return lists.SortedUnion(lists.Map(firsts, gjson.Result.String), op.savedFiles("*"))
	}
	before := state()
	_, failure, err := op.tryShipped(script)
	op.logf("   %s: %q", script, failure)
	if err == nil || !strings.Contains(string(failure), reason) {
		productFault("%s ended with %v and %q, want a refusal with %q", script, err, failure, reason)
	}
	if diff := cmp.Diff(before, state()); diff != "" {
		productFault("%s refused, but made a change (-before +after):\n%s", script, diff)
	}
}

// savedFiles returns the names of the files that drop-segments.sh has saved for the logs that match a glob.
func (op *operator) savedFiles(logs string) []string {
	files, _ := filepath.Glob(filepath.Join(op.dir, "before-drop-log-"+logs+"-*.json")) // the pattern is valid
	return lists.Map(files, filepath.Base)
}

// chainOf returns the entries of a log's chain, as JSON.
func (c *Cluster) chainOf(log int) []string {
	chain := gjson.Get(c.mustRun("metadata get --key bifrost_config"), fmt.Sprintf("logs.#(0==%d).1.chain", log))
	return lists.Map(chain.Array(), gjson.Result.String)
}
