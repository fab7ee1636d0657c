//go:build live && unix

package livecluster

import (
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
)

// This file carries out the procedure of the stand-in, as its steps describe it.

// standInSteps trim sealed segments that name absent nodes whose disks are gone.
var standInSteps = map[actions.Kind]func(*operator, recording.Step){
	actions.SnapshotForStandIn: (*operator).snapshotForStandIn,
	actions.StartStandIn:       func(op *operator, step recording.Step) { op.startStandIns(step.Nodes()) },
	actions.TrimWithStandIn:    (*operator).trimWithStandIns,
	actions.DrainStandIn:       (*operator).runCommand,
	actions.MoveOffStandIn:     (*operator).runCommand,
	actions.TrimAfterStandIn:   (*operator).trimAfterStandIns,
	actions.RemoveStandIn:      (*operator).removeStandIns,
}

func (op *operator) runCommand(step recording.Step) { op.runChange(step.Command) }

// takeStandInStep carries out a step of standInSteps under traffic, unless the check before the
// first step has said to skip the procedure. It returns the step with what was observed.
func (op *operator) takeStandInStep(step recording.Step) recording.Step {
	if step.Action == actions.SnapshotForStandIn {
		op.blocked = op.segmentsOn(step.Nodes()...)
		op.logf("      %d segments are left", len(op.blocked))
		hasOpenSegment := slices.ContainsFunc(op.blocked, func(s segment) bool { return s.isOpen })
		if hasOpenSegment || !op.showsSegmentOfNodes(step) || retry(clientPatience, op.ledger.offer) != nil {
			op.blocked = nil
		}
	}
	if len(op.blocked) == 0 {
		step.WasNeedless = true
		return step
	}
	began := time.Now()
	op.ledger.watch(func() { standInSteps[step.Action](op, step) })
	step.PauseSeconds = int(op.ledger.longestPause(began, time.Now()).Round(time.Second).Seconds())
	return step
}

// showsSegmentOfNodes reports whether the precondition command of a step lists one of the step's
// nodes in a nodeset.
func (op *operator) showsSegmentOfNodes(step recording.Step) bool {
	var output string
	op.Eventually("list the segments", func() (err error) {
		output, err = op.runChecked(step.PreconditionCommand)
		return err
	})
	return slices.ContainsFunc(step.Nodes(), func(id int) bool { return showsNode(id, `[,\]]`)(output) })
}

func (op *operator) snapshotForStandIn(step recording.Step) {
	var ends [partitions]uint64
	for _, s := range op.blocked {
		ends[s.log] = max(ends[s.log], s.end)
	}
	const query = `restatectl sql "SELECT max(archived_log_lsn) >= %d AS ok ` +
		`FROM partition_state WHERE partition_id = %d"`
	op.Eventually("cover the segments with snapshots", func() error {
		op.runChange(step.Command)
		return op.ledger.eachPartition(func(partition int) error {
			return op.expect(fmt.Sprintf(query, ends[partition], partition), showsCount("true", 1))
		})
	})
}

// startStandIns replaces each of the nodes with an empty log server at a new address.
func (op *operator) startStandIns(ids []int) {
	for _, id := range ids {
		op.Wipe(id)
		standIn := op.node(id)
		standIn.name = fmt.Sprint("stand-in-", id)
		standIn.roles = logServerRoles
		standIn.port = freePort(op.t)
		op.reconfigure(id)
	}
	for _, id := range ids {
		op.restartUntilAlive(id)
	}
}

// maxStandInTrims is the number of attempts after which the steps say to stop.
const maxStandInTrims = 3

func (op *operator) trimWithStandIns(step recording.Step) {
	op.trimWhileLeft(step, maxStandInTrims, func(left segment) bool {
		return slices.ContainsFunc(op.blocked, func(old segment) bool { return old.Loglet == left.Loglet })
	})
}

func (op *operator) trimAfterStandIns(step recording.Step) {
	const retainedSnapshots = 1
	op.trimWhileLeft(step, maxStandInTrims+retainedSnapshots, func(segment) bool { return true })
}

// trimWhileLeft repeats a trim while a segment on the nodes of the step matches, up to maxAttempts.
func (op *operator) trimWhileLeft(step recording.Step, maxAttempts int, matches func(segment) bool) {
	for range maxAttempts {
		op.trimAgain(step)
		left := op.segmentsOn(step.Nodes()...)
		op.logf("      %d segments are left", len(left))
		if !slices.ContainsFunc(left, matches) {
			return
		}
	}
}

func (op *operator) removeStandIns(step recording.Step) {
	if op.showsSegmentOfNodes(step) {
		productFault("the trim is stuck: %+v", op.segmentsOn(step.Nodes()...))
	}
	for _, id := range step.Nodes() {
		op.Stop(id)
	}
	op.runChange(step.Command)
}
