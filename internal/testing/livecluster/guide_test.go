//go:build live && unix

package livecluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// This file follows "When a start can lose writes" and "When a disk is lost" in
// docs/guides/last-resorts.md. The operator takes only the section from the report: it asks
// restatectl, and knows which disks exist. Change this file together with the guide.

// refersToGuide reports whether the command of step prints one of these two sections.
func refersToGuide(step recording.Step) bool {
	return strings.HasPrefix(step.Command, "restate-lint explain absent-nodes/when-")
}

// followGuide carries out the section that the command of step prints.
func (op *operator) followGuide(step recording.Step) {
	section, _, err := op.run(step.Command)
	switch {
	case strings.HasPrefix(string(section), "When a disk is lost"):
		op.recoverFromLostDisk()
	case strings.HasPrefix(string(section), "When a start can lose writes"):
		op.recoverFromUnsafeStart()
	default:
		productFault("%s does not print the guide: %v", step.Command, err)
	}
}

// recoverFromUnsafeStart chooses a procedure by the disks that are lost.
func (op *operator) recoverFromUnsafeStart() {
	absent := lists.Filter(op.nodeIDs(), func(id int) bool {
		return !op.entryOf(id).Exists() && len(op.segmentsOn(id)) > 0
	})
	placeholders, registered := lists.Filter(absent, op.hasLostDisk), op.registeredWithoutDisk()
	switch {
	case len(placeholders)+len(registered) > 1:
		op.giveUp("Any other state")
	case op.cannotMoveWithout(slices.Concat(placeholders, registered)):
		op.giveUp("If the logs cannot move")
	case len(placeholders) == 1:
		op.coldStart(absent)
		op.removePlaceholder(placeholders[0])
	case len(registered) == 1:
		op.coldStart(absent)
		op.replaceLostDisks(registered...)
	default:
		op.coldStart(absent)
	}
}

// recoverFromLostDisk chooses among the cases of "When a disk is lost".
func (op *operator) recoverFromLostDisk() {
	lost := op.registeredWithoutDisk()
	open := lists.Filter(op.segmentsOn(lost...), func(s segment) bool { return s.isOpen })
	isDropped := func(id int) bool { return !op.entryOf(id).Exists() || op.storageStateOf(id) == "disabled" }
	hasDroppedMember := func(s segment) bool { return slices.ContainsFunc(s.Nodeset, isDropped) }
	switch {
	case slices.ContainsFunc(open, hasDroppedMember):
		op.recoverFromUnsafeStart()
	case op.cannotMoveWithout(lost):
		op.giveUp("If the logs cannot move")
	case len(lost) > 1:
		op.giveUp("Any other state")
	default:
		op.replaceLostDisks(lost...)
	}
}

// cannotMoveWithout reports whether the other members of an open segment on the lost nodes
// cannot satisfy its replication, or cannot find its tail because each record has one copy.
func (op *operator) cannotMoveWithout(lost []int) bool {
	return slices.ContainsFunc(op.segmentsOn(lost...), func(s segment) bool {
		others := lists.Filter(s.Nodeset, func(id int) bool { return !slices.Contains(lost, id) })
		zones := lists.Map(others, func(id int) string { return op.entryOf(id).Get("location").String() })
		areTooFew := len(others) < s.Replication.Node || len(lists.SortedUnion(zones)) < s.Replication.Zone
		hasOneCopy := max(s.Replication.Node, s.Replication.Zone) == 1
		isStuck := areTooFew || hasOneCopy
		return s.isOpen && isStuck
	})
}

// giveUp records that the guide has led to a section without a procedure.
func (op *operator) giveUp(section string) {
	op.logf("      the guide has no procedure: %s", section)
	op.hasGivenUp = true
}

func (op *operator) hasLostDisk(id int) bool { return op.lost[id] || op.node(id).diskLost }

func (op *operator) registeredWithoutDisk() []int {
	return lists.Filter(op.nodeIDs(), func(id int) bool { return op.hasLostDisk(id) && op.entryOf(id).Exists() })
}

// entryOf returns the entry of a node in the nodes configuration. It does not exist for an absent node.
func (c *Cluster) entryOf(id int) gjson.Result {
	return gjson.Get(c.mustRun("metadata get --key nodes_config"), fmt.Sprintf("nodes.#(0==%d).1.Node", id))
}

func (c *Cluster) storageStateOf(id int) string {
	return c.entryOf(id).Get("log_server_config.storage_state").String()
}

// generationOf returns the registered generation of a node, or 0 if it is absent.
func (c *Cluster) generationOf(id int) int {
	return int(c.entryOf(id).Get("current_generation.1").Int())
}

// coldStart brings back the absent nodes. An absent node whose disk is lost gets a placeholder, and
// a registered one stays stopped.
func (op *operator) coldStart(absent []int) {
	// Step 1.
	down := lists.Filter(op.nodeIDs(), func(id int) bool { return op.hasUnusedDisk(id) && !slices.Contains(absent, id) })
	before := make(map[int]int)
	if _, err := op.tryWithin(commandPatience, "metadata", "get", "--key", "bifrost_config"); err != nil {
		op.logf("      the metadata store does not respond")
	} else {
		op.enableDisabled(down)
		for id := range op.openSequencers() {
			before[id] = op.generationOf(id)
		}
	}
	var ran []int
	op.ledger.watch(func() { ran = op.stopTogether() }) // some partitions may still serve

	// Step 2.
	op.copyDataDirs()

	// Step 3.
	for _, id := range slices.DeleteFunc(slices.Concat(ran, absent, down), op.hasLostDisk) {
		op.node(id).renamed = ""
		op.node(id).isWorkerSuspended = op.node(id).hasRole("worker")
		op.reconfigure(id)
	}
	for _, id := range op.enableDisabled(down) {
		op.logf("      N%d was still disabled", id)
		op.Restart(id)
	}
	for _, id := range lists.Filter(absent, op.hasLostDisk) {
		op.registerPlaceholder(id)
	}

	// Step 4.
	for id, sequencer := range lists.SortedEntries(op.openSequencers()) {
		if op.hasProcess(id) {
			op.passGeneration(id, before[id], sequencer)
		}
	}

	// Step 5.
	op.restoreWorkerRole()
}

// enableDisabled makes the disabled log servers among ids read-write, with one command, and returns them.
func (op *operator) enableDisabled(ids []int) []int {
	disabled := lists.Filter(ids, func(id int) bool { return op.storageStateOf(id) == "disabled" })
	if len(disabled) > 0 {
		op.runChange("restatectl nodes set-storage-state --nodes " + nodeList(disabled) + " --storage-state read-write --force")
	}
	return disabled
}

// openSequencers returns, by node, the highest generation with which an open segment names it as sequencer.
func (op *operator) openSequencers() map[int]int {
	highest := make(map[int]int)
	for _, open := range lists.Filter(op.segmentsOn(op.nodeIDs()...), func(s segment) bool { return s.isOpen }) {
		var id, generation int
		if _, err := fmt.Sscanf(open.Sequencer, "N%d:%d", &id, &generation); err != nil {
			op.t.Fatal(err)
		}
		highest[id] = max(highest[id], generation)
	}
	return highest
}

// copyDataDirs copies the data directories, which include the metadata store. No scenario restores
// the copies, so the bucket is left out.
func (op *operator) copyDataDirs() {
	backup := op.t.TempDir()
	for _, id := range lists.Filter(op.nodeIDs(), op.hasUnusedDisk) {
		if err := os.CopyFS(filepath.Join(backup, fmt.Sprint(id)), os.DirFS(op.Dir(id))); err != nil {
			op.t.Fatal(err)
		}
	}
}

// passGeneration restarts a node that has just been started, until its generation is above
// sequencer. before is its generation before that start.
func (op *operator) passGeneration(id, before, sequencer int) {
	generation := op.awaitGeneration(id, before)
	for generation <= sequencer {
		op.Stop(id)
		op.Restart(id)
		generation = op.awaitGeneration(id, generation)
	}
	op.logf("      N%d:%d has passed generation %d", id, generation, sequencer)
}

// awaitGeneration waits until a node is registered with a generation above previous, and returns it.
func (op *operator) awaitGeneration(id, previous int) (generation int) {
	op.Eventually("see a new generation", func() error {
		if generation = op.generationOf(id); generation <= previous {
			return fmt.Errorf("N%d is at generation %d", id, generation)
		}
		return nil
	})
	return generation
}

// restoreWorkerRole waits until all running nodes are alive, and restarts the workers with their role.
func (op *operator) restoreWorkerRole() {
	running := lists.Filter(op.nodeIDs(), op.hasProcess)
	for _, id := range running {
		op.awaitAlive(id)
	}
	if op.beforeWorkersReturn != nil {
		op.beforeWorkersReturn()
	}
	op.delayLateMember()
	for _, id := range running {
		if op.node(id).isWorkerSuspended {
			op.Stop(id)
			op.node(id).isWorkerSuspended = false
			op.reconfigure(id)
		}
	}
	op.await("all leaders", showsCount(fmt.Sprintf(`"leaders":%d,`, partitions), 1), "sql", "--json", stateQuery)
}

// registerPlaceholder starts an empty ingress with the id and the location of a removed node, and
// stops it once it is registered.
func (op *operator) registerPlaceholder(id int) {
	op.Wipe(id)
	placeholder := op.node(id)
	placeholder.name = fmt.Sprint("placeholder-", id)
	placeholder.roles = []string{"http-ingress"}
	op.reconfigure(id)
	op.awaitGeneration(id, 0)
	op.Stop(id)
	op.logf("      a stopped placeholder has the id N%d", id)
}

func (op *operator) removePlaceholder(id int) {
	op.writeRounds(1) // all partitions serve
	op.moveLogsOff(id)
	op.trimUntilGone(op.segmentsOn(id))
	op.runChange(fmt.Sprint("restatectl nodes remove --nodes N", id))
}

// replaceLostDisks follows "Moving the logs first".
func (op *operator) replaceLostDisks(ids ...int) {
	// Step 1.
	for _, id := range ids {
		op.Kill(id)
	}

	// Step 2.
	op.startIfDown(lists.Filter(op.nodeIDs(), op.hasUnusedDisk)...)
	for _, id := range lists.Filter(op.nodeIDs(), op.hasProcess) {
		op.awaitAlive(id)
	}

	// Step 3.
	marked := slices.DeleteFunc(slices.Clone(ids), op.hasReturnedEmpty)
	for _, id := range marked {
		if op.storageStateOf(id) == "read-write" {
			op.runChange(fmt.Sprintf("restatectl nodes set-storage-state --nodes N%d --storage-state data-loss --force", id))
		}
	}

	// Step 4.
	old := op.segmentsOn(ids...)
	op.delayLateMember()
	op.Eventually("move the logs", func() (err error) {
		for _, s := range op.segmentsOn(ids...) {
			if s.isOpen && s.isAmong(old) {
				output, failure, _ := op.run(fmt.Sprint("restatectl logs reconfigure --log-id ", s.log))
				err = fmt.Errorf("log %d had not moved: %s%s", s.log, output, failure)
			}
		}
		return err
	})
	op.checkNodesets(marked)

	// Step 5. In these small clusters, a restart without the lost member would cause an outage.
	needsRestarts := slices.ContainsFunc(op.workersWithoutRepository(), op.hasProcess)
	returnsFirst := needsRestarts || retry(stepPatience, op.ledger.offer) != nil
	if !returnsFirst {
		op.trimUntilGone(old)
	}

	// Step 6.
	for _, id := range ids {
		op.startEmpty(id)
	}
	if !returnsFirst {
		return
	}

	// Step 7.
	op.runChange(fmt.Sprint("restatectl logs reconfigure --log-id 0-", op.numPartitions()-1))
	op.awaitRejoined(ids)
	op.restartInTurn(op.workersWithoutRepository(), op.destination())

	// Step 8.
	op.trimUntilGone(old)
}

// hasReturnedEmpty reports whether a node has already worked as a log server on a new disk.
func (op *operator) hasReturnedEmpty(id int) bool {
	_, err := os.Stat(op.Dir(id))
	return err == nil && op.node(id).diskLost && op.storageStateOf(id) == "read-write"
}

// startEmpty takes step 6 of "Moving the logs first".
func (op *operator) startEmpty(id int) {
	op.Kill(id)
	if op.hasReturnedEmpty(id) {
		op.node(id).diskLost = false
		op.reconfigure(id)
		op.restartUntilAlive(id)
		return
	}
	isVoter := op.entryOf(id).Get("metadata_server_config.metadata_server_state").String() == "member"
	if isVoter {
		op.runChange(fmt.Sprint("restatectl metadata-server remove-node N", id))
	}
	op.allowEmptyDisk(id)
	if op.node(id).hasRole("worker") {
		op.delayLateMember()
	}
	op.reconfigure(id)
	op.awaitAlive(id)
	if isVoter {
		op.runChange(fmt.Sprint("restatectl metadata-server add-node N", id))
	}
}

// allowEmptyDisk gives a node an empty disk, and lets it start with that.
func (op *operator) allowEmptyDisk(id int) {
	op.Wipe(id)
	delete(op.lost, id)
	op.node(id).diskLost = false
	op.runChange(fmt.Sprintf("restatectl nodes set-storage-state --nodes N%d --storage-state provisioning --force", id))
}

func (s segment) isAmong(segments []segment) bool {
	return slices.ContainsFunc(segments, func(other segment) bool { return other.Loglet == s.Loglet })
}

// moveLogsOff gives a new segment to each log whose open segment names one of the nodes.
func (op *operator) moveLogsOff(ids ...int) {
	for _, s := range op.segmentsOn(ids...) {
		if s.isOpen {
			op.runChange(fmt.Sprint("restatectl logs reconfigure --log-id ", s.log))
		}
	}
}

// trimUntilGone creates snapshots and trims the logs, under traffic, until they have none of old.
func (op *operator) trimUntilGone(old []segment) {
	isOld := func(s segment) bool { return s.isAmong(old) }
	op.Eventually("trim the old segments", func() error {
		op.writeRounds(1)
		op.runChange("restatectl snapshots create --trim-log " + planner.SnapshotTimeoutOption)
		if left := lists.Filter(op.segmentsOn(op.nodeIDs()...), isOld); len(left) > 0 {
			return fmt.Errorf("these segments are left: %+v", left)
		}
		return nil
	})
}
