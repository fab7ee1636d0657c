//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// This file has the scenarios of a cluster that has grown from one node and was never trimmed, so that
// the first segment of each log has its only copy on N1.

// growUntrimmed adds two nodes after N1 has taken writes alone.
func (op *operator) growUntrimmed() {
	op.writeRounds(4)
	op.addThirdMember()
	op.writeRounds(2)
}

// survivesCrash returns the run for a stopped N1. The operator takes the steps that cannot wait,
// except the start of N1, and kind must be among them. All workers then crash and restart, and every
// partition must serve with all its writes while N1 is still down.
func survivesCrash(kind actions.Kind) func(*operator) {
	return func(op *operator) {
		op.settle()
		entry, answer := op.ask(check, recording.Expectation{Verdict: recording.NotClear, Action: kind})
		entry.Situation.StayDown = []int{1}
		for _, step := range entry.Situation.Plan(answer) {
			entry.Taken = append(entry.Taken, op.take(step))
		}
		workers := lists.Filter(op.nodeIDs(), op.hasProcess)
		for _, id := range workers {
			op.Kill(id)
		}
		for _, id := range workers {
			op.Restart(id)
		}
		op.Eventually("write after the crash", op.ledger.offer)
		op.Eventually("read after the crash", op.ledger.verify)
		op.logf("all partitions serve with all %d writes after the crash", op.ledger.count())
		repairsDirectly("node-dead")(op)
	}
}

// flushReplicas runs the command of a step that flushes the partition stores. It fails for the nodes
// that are down, so the running workers have to show the result.
func (op *operator) flushReplicas(step recording.Step) {
	output, failure, err := op.run(step.Command)
	op.logf("      %q %q %v", output, failure, err)
	const query = `restatectl sql "SELECT min(durable_log_lsn) > 0 AS ok FROM partition_state ` +
		`WHERE lower(effective_mode) = 'leader'"`
	op.Eventually("see the flush", func() error {
		output, _, _ := op.run(query)
		if !strings.Contains(string(output), "true") {
			return fmt.Errorf("a leader has flushed nothing: %s", output)
		}
		return nil
	})
}

// dropsFirstSegments returns the run for an N1 that has lost its records. The scenario counts as not
// run if the repair had no drop.
func dropsFirstSegments(rule string) func(*operator) {
	return func(op *operator) {
		repairsDirectly(rule)(op)
		op.requireTaken(actions.DropLostSegments)
	}
}

// requireTaken ends the attempt unless the operator has taken a step of kind.
func (op *operator) requireTaken(kind actions.Kind) {
	isKind := func(step recording.Step) bool { return step.Action == kind }
	if !slices.ContainsFunc(op.recording, func(e *recording.Entry) bool { return slices.ContainsFunc(e.Taken, isKind) }) {
		op.t.Fatalf("the cluster recovered without %s", kind)
	}
}

// returnFirstNodeEmpty restarts N1 without its data, and with the settings for joining. It marks
// itself as data-loss, and exits.
func (op *operator) returnFirstNodeEmpty() {
	op.growUntrimmed()
	op.Wipe(1)
	op.node(1).joining = joining{metadataAddresses: addressList(op.nodes[1:])}
	op.configure(1)
	op.Restart(1)
	op.WaitExited(1)
}

// runFirstNodeEmpty is like returnFirstNodeEmpty, but N1 is then allowed to run before any drop.
func (op *operator) runFirstNodeEmpty() {
	op.returnFirstNodeEmpty()
	op.Kill(1)
	op.settle()
	op.runChange("restatectl snapshots create")
	op.runChange("restatectl logs reconfigure --log-id 0-3")
	op.runChange("restatectl metadata-server remove-node N1")
	op.Wipe(1)
	op.runChange("restatectl nodes set-storage-state --nodes N1 --storage-state provisioning --force")
	op.node(1).diskLost, op.node(1).isVolumeNew = false, false
	op.Restart(1)
	op.awaitAlive(1)
	op.runChange("restatectl metadata-server add-node N1")
	op.WaitHealthy()
	for _, loglet := range op.sealedSegmentsOn(1) {
		op.askLogServers(loglet)
	}
}

// disableFirstNode disables N1 by force once the logs have left it, and then loses its disk.
func (op *operator) disableFirstNode() {
	op.growUntrimmed()
	op.mustRun("nodes set-storage-state --nodes N1 --storage-state read-only")
	op.addSegments()
	op.Stop(1)
	op.runChange("restatectl nodes set-storage-state --nodes N1 --storage-state disabled --force")
	op.loseNode(1)
}

// addMisaddressedVoter adds a second node that advertises another port than it listens at, and waits
// until the metadata store has lost its quorum.
func (op *operator) addMisaddressedVoter() {
	advertised := fmt.Sprintf("http://%s:%d/", op.node(1).host, freePort(op.t))
	op.addNodes([]*node{{settings: op.repository, advertised: advertised}})
	op.Eventually("see the store fail", func() error {
		if _, err := op.tryWithin(clientPatience, "metadata", "get", "--key", "nodes_config"); err == nil {
			return errors.New("the store responds")
		}
		return nil
	})
}

// listenAtAdvertisedPorts restarts the nodes at the ports that they advertise.
func (op *operator) listenAtAdvertisedPorts(ids []int) {
	for _, id := range ids {
		n := op.node(id)
		if _, err := fmt.Sscanf(strings.TrimPrefix(n.advertised, "http://"+n.host), ":%d", &n.port); err != nil {
			op.t.Fatal(err)
		}
		n.advertised = ""
		op.reconfigure(id)
	}
}
