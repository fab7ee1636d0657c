//go:build live && unix

package livecluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"restate-lint/internal/lists"
	"restate-lint/internal/testing/recording"
)

// This file follows "When a start can lose writes" in docs/guides/absent-nodes.md. The operator
// takes nothing from the report: it asks restatectl, and knows which disks exist. Change this file
// together with the guide.

// followGuide carries out the procedure for the state of the cluster. step must print the guide.
func (op *operator) followGuide(step recording.Step) {
	if guide, _, err := op.run(step.Command); err != nil || !strings.Contains(string(guide), "The cold start") {
		productFault("%s does not print the guide: %v", step.Command, err)
	}
	absent := lists.Filter(op.nodeIDs(), func(id int) bool {
		return !op.entryOf(id).Exists() && len(op.segmentsOn(id)) > 0
	})
	gone := lists.Filter(absent, func(id int) bool { return !op.hasUnusedDisk(id) })
	switch {
	case !slices.ContainsFunc(op.nodeIDs(), op.hasUnusedDisk) && len(gone) > 0:
		op.giveUpDisks(gone)
	case len(gone) == 0: // a registered member without its disk stays stopped: see "Any other state"
		op.coldStart(absent)
	case len(gone) == 1:
		op.coldStart(absent)
		op.writeRounds(1) // all partitions serve
		op.moveLogsOff(gone...)
		op.trimUntilGone(op.segmentsOn(gone...))
		op.runChange("restatectl nodes remove --nodes " + nodeList(gone))
	default:
		op.t.Fatalf("the guide has no procedure without the disks of %v", gone)
	}
}

// entryOf returns the entry of a node in the nodes configuration. It does not exist for an absent node.
func (c *Cluster) entryOf(id int) gjson.Result {
	return gjson.Get(c.mustRun("metadata get --key nodes_config"), fmt.Sprintf("nodes.#(0==%d).1.Node", id))
}

// generationOf returns the registered generation of a node, or 0 if it is absent.
func (c *Cluster) generationOf(id int) int {
	return int(c.entryOf(id).Get("current_generation.1").Int())
}

// coldStart brings back the absent nodes. One whose disk is gone gets a placeholder.
func (op *operator) coldStart(absent []int) {
	// Step 1.
	down := lists.Filter(op.nodeIDs(), func(id int) bool { return op.hasUnusedDisk(id) && op.entryOf(id).Exists() })
	op.enableDisabled(down)
	sequencers := op.openSequencers()
	before := make(map[int]int)
	for id := range sequencers {
		before[id] = op.generationOf(id)
	}
	var ran []int
	op.ledger.watch(func() { ran = op.stopTogether() }) // some partitions may still serve

	// Step 2.
	op.copyDataDirs()

	// Step 3.
	for _, id := range slices.Concat(ran, absent, down) {
		if slices.Contains(absent, id) && !op.hasUnusedDisk(id) {
			op.registerPlaceholder(id)
			continue
		}
		op.node(id).renamed = ""
		op.node(id).isWorkerSuspended = op.node(id).hasRole("worker")
		op.reconfigure(id)
	}

	// Step 4.
	for id, sequencer := range lists.SortedEntries(sequencers) {
		if op.hasProcess(id) {
			op.passGeneration(id, before[id], sequencer)
		}
	}

	// Step 5.
	op.restoreWorkerRole()
}

// enableDisabled makes the disabled log servers among ids read-write, with one command.
func (op *operator) enableDisabled(ids []int) {
	disabled := lists.Filter(ids, func(id int) bool {
		return op.entryOf(id).Get("log_server_config.storage_state").String() == "disabled"
	})
	if len(disabled) > 0 {
		op.runChange("restatectl nodes set-storage-state --nodes " + nodeList(disabled) + " --storage-state read-write --force")
	}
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
	for _, id := range running {
		if op.node(id).isWorkerSuspended {
			op.Stop(id)
			op.node(id).isWorkerSuspended = false
			op.reconfigure(id)
		}
	}
	op.await("all leaders", showsCount(fmt.Sprintf(`"leaders":%d,`, partitions), 1), "sql", "--json", stateQuery)
}

// registerPlaceholder starts an empty ingress with the id of a removed node, and stops it once it is registered.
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

// giveUpDisks follows "If the disk of every missing member is gone".
func (op *operator) giveUpDisks(absent []int) {
	emptied := lists.Filter(op.nodeIDs(), func(id int) bool { return !op.hasProcess(id) && op.entryOf(id).Exists() })
	for _, id := range emptied {
		op.runChange(fmt.Sprintf("restatectl nodes set-storage-state --nodes N%d --storage-state provisioning --force", id))
		op.Wipe(id)
		delete(op.lost, id)
		op.node(id).diskLost = false
		op.Restart(id)
		op.awaitAlive(id)
	}
	missing := slices.Concat(absent, emptied)
	old := op.segmentsOn(missing...)
	op.moveLogsOff(missing...)
	op.trimUntilGone(old)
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
	isOld := func(s segment) bool {
		return slices.ContainsFunc(old, func(other segment) bool { return other.Loglet == s.Loglet })
	}
	op.Eventually("trim the old segments", func() error {
		op.writeRounds(1)
		op.runChange("restatectl snapshots create --trim-log")
		if left := lists.Filter(op.segmentsOn(op.nodeIDs()...), isOld); len(left) > 0 {
			return fmt.Errorf("these segments are left: %+v", left)
		}
		return nil
	})
}
