//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"syscall"
	"testing"
	"time"
)

// This file tests the procedures of guide_test.go without a report, in states that are built to
// make Restate seal the open segments too early.

// The nodes of these clusters. N1 has the control roles.
const (
	faultyMember = 2 // had every record, and is then disabled or loses its disk
	staleMember  = 3 // was down during the writes
	intactMember = 4 // has every record, but responds late
	soleWorker   = 5
)

// A sealTrial is a state with the procedure that the guide has for it, and the mistake that it warns of.
type sealTrial struct {
	name     string
	roles    [][]string
	hasZones bool
	// setUp begins where crashBesideStaleMember ends. procedure is nil if the guide has none.
	setUp, procedure, mistake func(*operator)
}

var (
	workerRoles    = []string{"http-ingress", "worker"}
	voterRoles     = []string{"log-server", "metadata-server"}
	dedicatedRoles = [][]string{controlRoles, logServerRoles, logServerRoles, logServerRoles, workerRoles}
)

var sealTrials = []sealTrial{
	{
		name:  "lost-disk",
		roles: [][]string{controlRoles, {"log-server", "metadata-server", "worker"}, voterRoles, logServerRoles},
		setUp: func(op *operator) {
			op.Restart(staleMember)
			op.awaitAlive(staleMember)
			op.restartWiped(faultyMember)
			op.awaitRow("nodes WHERE storage_state = 'data-loss'")
		},
		procedure: func(op *operator) { op.replaceLostDisks(faultyMember) },
		mistake:   func(op *operator) { op.startEmpty(faultyMember) },
	},
	{
		name:  "dead-machine",
		roles: [][]string{controlRoles, {"log-server", "metadata-server", "worker"}, voterRoles, logServerRoles},
		setUp: func(op *operator) {
			op.Restart(staleMember)
			op.awaitAlive(staleMember)
			op.loseNode(faultyMember)
		},
		procedure: func(op *operator) { op.replaceLostDisks(faultyMember) },
		mistake:   func(op *operator) { op.startEmpty(faultyMember) },
	},
	{
		name:  "disabled-without-metadata-quorum",
		roles: [][]string{controlRoles, voterRoles, voterRoles, logServerRoles, workerRoles},
		setUp: func(op *operator) {
			op.Restart(staleMember)
			op.mustRun(fmt.Sprint("nodes set-storage-state --storage-state disabled --force --nodes N", faultyMember))
			op.Kill(staleMember)
		},
		procedure: func(op *operator) { op.coldStart(nil) },
		mistake:   (*operator).startStaleMemberAndWorker,
	},
	{
		name: "placeholder-in-zone", roles: dedicatedRoles, hasZones: true,
		setUp:     (*operator).removeFaultyMember,
		procedure: (*operator).recoverFromUnsafeStart,
		mistake: func(op *operator) {
			op.node(faultyMember).fixedSettings = "" // no location
			op.registerPlaceholder(faultyMember)
			op.startStaleMemberAndWorker()
		},
	},
	{
		name: "returned-empty", roles: dedicatedRoles,
		setUp: func(op *operator) {
			op.removeFaultyMember()
			op.Restart(faultyMember)
			op.restartUntilAlive(faultyMember)
		},
		procedure: (*operator).recoverFromUnsafeStart,
		mistake:   (*operator).startStaleMemberAndWorker,
	},
	{
		name: "two-lost-disks", roles: dedicatedRoles,
		setUp: func(op *operator) {
			op.removeFaultyMember()
			op.loseNode(staleMember)
		},
		mistake: func(op *operator) {
			op.allowEmptyDisk(staleMember)
			op.startStaleMemberAndWorker()
		},
	},
}

// TestGuide runs each procedure three times, and requires every write after a rebuild. As a control,
// the mistake must lose a write in the same set-up.
func TestGuide(t *testing.T) {
	for _, trial := range sealTrials {
		t.Run(trial.name+"/mistake", func(t *testing.T) { trial.play(t, "1.8.1", trial.mistake, errLostWrite) })
		if trial.procedure == nil {
			continue
		}
		for i, release := range []string{"1.8.1", "1.7.12", "1.8.1"} {
			t.Run(fmt.Sprint(trial.name, "/", i+1), func(t *testing.T) { trial.play(t, release, trial.procedure, nil) })
		}
	}
}

func (trial sealTrial) play(t *testing.T, release string, act func(*operator), want error) {
	_, err := scenario{
		start: func(t testing.TB, settings string) *Cluster { return trial.start(t, release, settings) },
		setUp: func(op *operator) {
			op.crashBesideStaleMember()
			trial.setUp(op)
			op.Restart(intactMember)
			op.lateMember = intactMember
		},
		run: func(op *operator) {
			act(op)
			op.Eventually("read the writes", op.ledger.verify)
			op.writeRounds(1)
			op.verifyRebuild()
		},
	}.play(t)
	if errors.Is(err, errNotRun) {
		t.Skip(err)
	} else if !errors.Is(err, want) {
		t.Fatalf("the scenario ended with %v, want %v", err, want)
	}
}

func (trial sealTrial) start(t testing.TB, release, settings string) *Cluster {
	nodes, replication := nodesWithRoles(settings, trial.roles), "2"
	if trial.hasZones {
		replication = "{zone: 2}"
		for i, n := range nodes {
			n.fixedSettings = fmt.Sprintf("location = \"region.zone%d\"\n", i+1)
		}
	}
	return startNodes(t, release, nodes, "--log-replication", replication, "--partition-replication", "1")
}

// crashBesideStaleMember writes to new segments while one of their three members is down. It then
// kills all nodes and restarts only N1, so that no process remembers a tail. It also deletes the
// partition stores, whose snapshots would hide a loss.
func (op *operator) crashBesideStaleMember() {
	op.Stop(staleMember)
	op.mustRun("logs reconfigure --log-id 0-3")
	op.writeRounds(8)
	op.requireOpenSegment(staleMember, func(s segment) bool { return len(s.Nodeset) == 3 })
	for _, id := range op.nodeIDs() {
		op.Kill(id)
		if op.node(id).hasRole("worker") {
			op.WipePartitionStores(id)
		}
	}
	op.Restart(1)
}

func (op *operator) removeFaultyMember() {
	op.loseNode(faultyMember)
	op.forceRemoval(faultyMember)
}

func (op *operator) startStaleMemberAndWorker() {
	op.Restart(staleMember)
	op.awaitAlive(staleMember)
	op.delayLateMember()
	op.Restart(soleWorker)
}

// delayLateMember suspends op.lateMember, if there is one, for long enough that the other members
// answer a seal first. It returns at once.
func (op *operator) delayLateMember() {
	if op.lateMember == 0 {
		return
	}
	op.awaitAlive(op.lateMember)
	late := op.node(op.lateMember).process()
	_ = late.Signal(syscall.SIGSTOP)
	time.AfterFunc(20*time.Second, func() { _ = late.Signal(syscall.SIGCONT) })
}
