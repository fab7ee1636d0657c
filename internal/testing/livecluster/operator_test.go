//go:build live && unix

package livecluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/commands"
	"restate-lint/internal/testing/recording"
)

// check is the question about the health of a cluster.
var check = []string{"check"}

// maxReports is the number of reports after which the operator gives up.
const maxReports = 12

// An operator asks restate-lint about a cluster, and carries out the printed steps and nothing else.
// If a step refers to the guide, the operator follows that.
type operator struct {
	*Cluster
	// ledger is nil while the cluster cannot have a service.
	ledger     *ledger
	recording  recording.Recording
	lost       map[int]bool // nodes that are permanently lost
	note       string       // see recording.Situation
	repository string       // TOML for the snapshot repository
	bucket     *bucket      // holds that repository; nil outside of a scenario
	// hasDocumentsOnly makes the operator export the two documents, until a step asks for a full capture.
	hasDocumentsOnly bool
	// isUnprovisioned is true while the servers run, and no cluster exists yet.
	isUnprovisioned bool
	// hasStartFailed makes the operator skip the steps that need the nodes which a plan starts.
	hasStartFailed bool
	// mustProgress makes it a product fault if two reports in a row ask for the same changes, or if a
	// write is missing after verifyRebuild.
	mustProgress bool
	// mayTrimFail is true while the plan has a step for a trim that keeps failing.
	mayTrimFail bool
	// blocked are the segments that need a stand-in. It is empty if that procedure is skipped.
	blocked []segment
	// captureFlags are passed to restate-lint capture.
	captureFlags []string
	// beforeGateCapture, if set, is called before each capture of runRestartLoop.
	beforeGateCapture func()
	// beforeWorkersReturn, if set, is called in a cold start once all log servers are back.
	beforeWorkersReturn func()
	// previousServer is the server binary from before a downgrade.
	previousServer string
	// formerPort is the port of N1 from before all addresses changed, or 0.
	formerPort int
	// nextJoining is what a step has prepared for the next new node, or nil.
	nextJoining *joining
	// newRoles are the roles of the nodes that the steps add. If it is nil, they get those of N1.
	newRoles []string
	// hasListsInEnvironment makes the operator restart a node to change its metadata-client.addresses.
	hasListsInEnvironment bool
	// misnamed is a server that was started under a name whose data directory is lost, or 0.
	misnamed int
	// killEach makes verifyAllClear kill each node in turn, instead of only one, because a follower
	// may have a state that differs from its leader's.
	killEach bool
	// keepsAllRunning makes verifyAllClear kill no node, because the scenario goes on.
	keepsAllRunning bool
	// lateMember is a log server that responds late whenever the guide lets a seal begin, or 0.
	lateMember int
	// hasGivenUp is true once the guide has said that no procedure is known.
	hasGivenUp bool
	// isLiteral makes the operator trim only as often, and restart only in the way, that a report
	// says.
	isLiteral bool
	// startDelays postpone the start of a node in restartEach, once. refusalsDuringStart counts how
	// often whatif kept the operator from the next stop meanwhile.
	startDelays         map[int]time.Duration
	refusalsDuringStart int
	// mistyping is a node whose next restart in restartEach gets a mistyped snapshot prefix, or 0.
	mistyping int
	// restarted are the nodes that restartEach has restarted, in order.
	restarted []int
	// isSlow makes the operator wait for a restart of each failing node after each step.
	isSlow bool
	// mustRepairAtOnce makes it a product fault if a second report asks for changes.
	mustRepairAtOnce bool
	// mustNotStall makes it a product fault if a gate allows a restart only because replicas are stuck.
	mustNotStall bool
	// hasBucketAtHand makes the operator give a node the snapshot destination before its empty
	// start, if the step offers that.
	hasBucketAtHand bool
	// invariant is called after each step, and while restartEach has a node down. It may be nil.
	invariant func()
}

// rareSnapshots is the TOML for a snapshot interval that no test reaches. Without an interval, a
// healthy cluster gets a warning.
const rareSnapshots = "worker.snapshots.snapshot-interval-num-records = 1000000\n"

// newOperator returns the operator of c, after a write to each partition.
func newOperator(c *Cluster, repository string) *operator {
	op := &operator{Cluster: c, ledger: newLedger(c), repository: repository, lost: make(map[int]bool)}
	op.installRestateLint()
	c.t.Cleanup(func() {
		if c.t.Failed() {
			if err := op.recording.Write(filepath.Join(c.dir, "recording")); err != nil {
				c.t.Error(err)
			}
		}
	})
	return op
}

// capture returns an archive of the cluster. If no node responds, the archive records that.
func (op *operator) capture() []byte {
	archive, err := op.runScript("sh", os.Getenv("PATH"), op.captureScript(op.captureFlags...))
	if len(archive) == 0 {
		productFault("the capture is empty: %w", err)
	}
	return archive
}

// exportDocuments returns an archive of the log metadata and the nodes configuration.
func (op *operator) exportDocuments() []byte {
	archive, failure, err := op.run(`for key in bifrost_config nodes_config; do restatectl metadata get -k $key > $key.json || exit; done
		tar cf - bifrost_config.json nodes_config.json`)
	if err != nil {
		op.t.Fatalf("cannot export the documents: %v: %s", err, failure)
	}
	return archive
}

// ask captures the cluster while the client watches, and judges the answer to question.
func (op *operator) ask(question []string, expected recording.Expectation) (*recording.Entry, *recording.Answer) {
	entry := &recording.Entry{Question: question, Expected: expected, Situation: recording.Situation{
		Lost:       slices.Sorted(maps.Keys(op.lost)),
		IsDiskLost: len(op.lost) > 0 || slices.ContainsFunc(op.nodes, func(n *node) bool { return n.diskLost }),
		Kept:       slices.DeleteFunc(op.nodeIDs(), func(id int) bool { return !op.hasUnusedDisk(id) }),
		Note:       op.note,

		IsUnprovisioned: op.isUnprovisioned,
		HasStartFailed:  op.hasStartFailed,
	}}
	began := time.Now()
	switch {
	case op.hasDocumentsOnly:
		entry.Capture = op.exportDocuments()
	case op.ledger == nil:
		entry.Capture = op.capture()
	default:
		entry.Client, _ = op.ledger.watch(func() { entry.Capture = op.capture() })
	}
	if op.wasSlow(began) && len(entry.Client.Unavailable) > 0 {
		op.t.Fatalf("the client timed out, and a control request was slow too")
	}
	return entry, op.judge(entry)
}

// judge adds entry to the recording, and returns the answer to its question. A wrong answer is a
// product fault.
func (op *operator) judge(entry *recording.Entry) *recording.Answer {
	op.recording = append(op.recording, entry)
	answer, err := recording.Ask(entry.Capture, entry.Question...)
	if err == nil {
		op.logf("%d. %v: %v; the client saw %+v", len(op.recording), entry.Question, answer, entry.Client)
		err = entry.Judge(answer)
	}
	if err != nil {
		productFault("%w", err)
	}
	return answer
}

func (op *operator) logf(format string, arguments ...any) {
	op.t.Helper()
	op.t.Log(time.Now().UTC().Format(time.TimeOnly), fmt.Sprintf(format, arguments...))
}

// follow asks question, takes the steps of the answer, and asks again, until check gives an
// all-clear, which it then verifies. The first answer must meet expected. It returns false if it
// ends with a report, or a section of the guide, that knows no repair.
func (op *operator) follow(question []string, expected recording.Expectation) (isRepaired bool) {
	var previous []string
	for range maxReports {
		op.settle()
		entry, answer := op.ask(question, expected)
		if expected.Verdict != recording.NoError { // which holds for the whole procedure
			expected = recording.Expectation{}
		}
		plan, isCheck := entry.Situation.Plan(answer), slices.Equal(question, check)
		changes := recording.Changes(plan)
		switch {
		case op.mustProgress && len(changes) > 0 && slices.Equal(changes, previous):
			productFault("the last round was futile: %q", changes)
		case op.mustRepairAtOnce && len(op.recording) > 1 && len(changes) > 0:
			productFault("one plan was not enough: %q", changes)
		case op.hasDocumentsOnly && len(plan) == 0: // a full capture must confirm that
			op.hasDocumentsOnly, expected.Verdict = false, recording.NoError
		case isCheck && answer.IsClear && !answer.MustWait() && !slices.Contains(answer.Rules("note"), op.note):
			entry.Expected.Verdict = recording.Clear
			op.verifyAllClear(answer)
			return true
		case len(plan) == 0 && slices.Contains(answer.Rules("warning"), "no-snapshot-interval"):
			op.addSnapshotInterval() // this fix can wait, so it is not a numbered step
		case len(plan) == 0 && !answer.MustWait():
			productFault("a problem is left, and no step: %v", answer)
		case !isCheck && answer.IsClear:
			entry.Expected.Verdict, question = recording.Clear, check
		}
		previous = changes
		op.mayTrimFail = slices.ContainsFunc(plan, func(s recording.Step) bool {
			return s.Action == actions.SnapshotForStandIn || s.Action == actions.DropSegments
		})
		for _, step := range plan {
			if op.findsGainedVote(step) {
				break // as the check says, the next report decides
			}
			asksForCapture := strings.HasSuffix(step.Command, "NEW-CAPTURE") || refersToGuide(step)
			op.hasDocumentsOnly = op.hasDocumentsOnly && !asksForCapture
			entry.Taken = append(entry.Taken, step) // a failure keeps it as evidence
			entry.Taken[len(entry.Taken)-1] = op.take(step)
			if op.hasGivenUp {
				return false
			}
			if next := step.Question(); next != nil {
				question = next
			}
		}
		if len(changes) == 0 && slices.ContainsFunc(plan, func(s recording.Step) bool {
			return s.Action == actions.NoKnownRepair && !refersToGuide(s)
		}) {
			return false
		}
	}
	op.timedOut(time.Now().Add(-waitTimeout), fmt.Errorf("no all-clear after %d reports", maxReports))
	return false
}

// manualState describes what the manual steps change: the processes with their supervision, volumes
// and clocks, the network, and the files that a drop has saved.
func (op *operator) manualState() (state string) {
	for i, n := range op.nodes {
		state += fmt.Sprintln(n.server.isSupervised(), n.isVolumeNew, n.clusterName, n.joining)
		if op.hasProcess(i + 1) {
			state += fmt.Sprintln(n.process().Pid, n.clockSkew)
		}
	}
	state += fmt.Sprintln(op.nextJoining, op.savedFiles("*"))
	if op.network != nil {
		state += fmt.Sprint(op.network.filters)
	}
	return state
}

// repair is like follow, for a cluster that is known to be repairable.
func (op *operator) repair(question []string, expected recording.Expectation) {
	if !op.follow(question, expected) {
		productFault("the report knows no repair")
	}
}

// hasUnusedDisk reports whether a node does not run, and its old disk exists.
func (op *operator) hasUnusedDisk(id int) bool {
	return !op.hasProcess(id) && !op.lost[id] && !op.node(id).diskLost
}

// take carries out a step, and returns it with what was observed. After a change, the partitions that
// respond must have all their writes.
func (op *operator) take(step recording.Step) recording.Step {
	op.logf("   %s %v %s", step.Action, step.Nodes(), step.Command)
	if standInSteps[step.Action] != nil {
		step = op.takeStandInStep(step)
	} else {
		before := op.manualState()
		op.execute(step)
		step.WasNeedless = step.IsManual() && op.manualState() == before
	}
	if op.isSlow {
		op.awaitRestarts()
	}
	op.checkInvariant()
	if !step.IsCheck() && op.ledger != nil {
		_, _ = op.ledger.offer(), op.ledger.verify() // the outage may not be over
	}
	return step
}

func (op *operator) checkInvariant() {
	if op.invariant != nil {
		op.invariant()
	}
}

// verifyRebuild deletes all partition stores. The logs and the snapshots must restore every write.
func (op *operator) verifyRebuild() {
	op.restartTogether(func(id int) {
		stores, _ := filepath.Glob(filepath.Join(op.Dir(id), "*", "db")) // a node without replicas has none
		for _, store := range stores {
			if err := os.RemoveAll(store); err != nil {
				op.t.Fatal(err)
			}
		}
	})
	op.Eventually("read after a rebuild", op.ledger.verify)
	op.logf("all %d writes are present after a rebuild", op.ledger.count())
	op.settle()
}

// verifyAllClear checks an all-clear against the cluster. Every partition must accept writes through
// every ingress and have all acknowledged ones, also without a node if the report promises that.
func (op *operator) verifyAllClear(answer *recording.Answer) {
	if op.ledger == nil {
		op.ledger = newLedger(op.Cluster)
	}
	verify := func(timeout time.Duration, when string) {
		for _, ingress := range op.ingresses() {
			op.within(timeout, "write "+when, func() error { return op.ledger.offerThrough(ingress) })
		}
		op.within(timeout, "read "+when, op.ledger.verify)
		op.logf("all partitions respond and have all writes %s", when)
	}
	verify(2*clientPatience, "after the all-clear")
	if op.mustProgress {
		op.verifyRebuild()
	}
	if answer.Health.FaultTolerance != health.ToleratesAnyNode || op.keepsAllRunning {
		return
	}
	for _, n := range op.running() {
		id := 1 + slices.Index(op.nodes, n)
		op.Kill(id)
		verify(waitTimeout, fmt.Sprint("without N", id))
		if !op.killEach {
			return
		}
		op.Restart(id)
		op.WaitHealthy()
	}
}

// withoutFailedWrite runs procedure under load. A write that fails meanwhile counts as a timeout.
func (op *operator) withoutFailedWrite(procedure func()) {
	began := time.Now()
	if _, failed := op.ledger.watch(procedure); failed > 0 {
		op.timedOut(began, fmt.Errorf("%d writes were not acknowledged within %v", failed, clientPatience))
	}
}

// TestMain lets the test binary act as restate-lint when a printed command invokes it by that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "restate-lint" {
		os.Exit(commands.Run(os.Args[1:], commands.Environment{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv}))
	}
	os.Exit(m.Run())
}

// installRestateLint links the test binary as restate-lint into the PATH of run.
func (op *operator) installRestateLint() {
	program, err := os.Executable()
	if err == nil {
		err = os.Symlink(program, filepath.Join(op.dir, "restate-lint"))
	}
	if err != nil {
		op.t.Fatal(err)
	}
}

// run executes command in a shell that can reach restate-lint, restatectl and the cluster.
func (op *operator) run(command string) (output, failure []byte, err error) {
	ctx, cancel := context.WithTimeout(op.t.Context(), waitTimeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", command)
	shell.Env = op.environment()
	var printed, stderr bytes.Buffer
	shell.Dir, shell.Stdout, shell.Stderr = op.dir, &printed, &stderr
	err = shell.Run()
	return printed.Bytes(), stderr.Bytes(), err
}

// runChecked is like run, but joins both outputs, and also fails if they contain an error.
func (op *operator) runChecked(command string) (string, error) {
	printed, stderr, err := op.run(command)
	output := string(printed) + string(stderr)
	if err == nil && strings.Contains(output, "ERROR") {
		err = errors.New("printed an error") // restatectl exits with 0 anyway
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", command, err, output)
	}
	return output, nil
}

// environment returns the variables of a shell that can reach restate-lint, restatectl and the
// nodes that are running.
func (op *operator) environment() []string {
	return append(os.Environ(), "CI=true", "RESTATECTL_ADDRESS="+op.controlAddresses(), "RESTATE_ADMIN_URL="+op.adminURL(),
		"PATH="+strings.Join([]string{op.dir, filepath.Dir(op.restatectl), os.Getenv("PATH")}, string(os.PathListSeparator)))
}

// adminURL returns the admin API of a running node, or "" if there is none.
func (op *operator) adminURL() string {
	for _, n := range op.running() {
		return fmt.Sprintf("http://%s:%d", n.host, n.admin)
	}
	return ""
}
