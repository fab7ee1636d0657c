//go:build live && unix

package livecluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/lists"
)

// This file has the set-ups of scenarios. They ask restatectl and the client, never restate-lint.

// dropRole restarts a node with all roles but one.
func (op *operator) dropRole(id int, role string) {
	op.node(id).roles = op.node(id).rolesWithout(role)
	op.reconfigure(id)
	// The killed process still counts as alive, and the new one may exit before it has registered.
	// Restate 1.8.1 exits at random if one of its metadata addresses has no metadata server.
	op.awaitRow(fmt.Sprintf("nodes WHERE plain_node_id = 'N%d' AND NOT has_%s_role", id, strings.ReplaceAll(role, "-", "_")))
	op.awaitAlive(id)
}

// replaceCluster discards all data, and provisions a new cluster with the given arguments.
func (op *operator) replaceCluster(provision ...string) {
	op.discardCluster()
	op.provision(provision...)
}

// discardCluster restarts all nodes without their data. They then wait to be provisioned.
func (op *operator) discardCluster() {
	for id := 1; id <= len(op.nodes); id++ {
		op.Kill(id)
		op.Wipe(id)
	}
	for id := 1; id <= len(op.nodes); id++ {
		op.node(id).diskLost = false
		op.Restart(id)
	}
	op.ledger = nil
}

// detachedDir returns the path of a node's data while its disk is not attached.
func (op *operator) detachedDir(id int) string { return op.Dir(id) + ".detached" }

// detachDisk kills a node, and moves its data to detachedDir.
func (op *operator) detachDisk(id int) {
	op.Kill(id)
	if err := os.Rename(op.Dir(id), op.detachedDir(id)); err != nil {
		op.t.Fatal(err)
	}
}

// loseNode kills a node and loses its disk permanently.
func (op *operator) loseNode(id int) {
	op.Kill(id)
	op.Wipe(id)
	op.lost[id] = true
}

// forceOut kills a node and removes it from the cluster, although logs and partitions still need it.
func (op *operator) forceOut(id int) {
	op.mustRun(fmt.Sprint("metadata-server remove-node N", id))
	op.Kill(id)
	op.lost[id] = true
	op.forceRemoval(id)
}

// forceRemoval removes a stopped node that has left the metadata store.
func (op *operator) forceRemoval(id int) {
	name := fmt.Sprint("N", id)
	op.mustRun("nodes set-storage-state --storage-state disabled --force --nodes " + name)
	if op.node(id).hasRole("worker") {
		op.mustRun("nodes set-worker-state --worker-state disabled --force --nodes " + name)
	}
	op.mustRun("nodes remove --nodes " + name)
}

// retire restarts a node, so that its peers know a later generation than the first. It then stops the
// node gracefully, and removes it although segments need it.
func (op *operator) retire(id int, keepsDisk bool) {
	op.Stop(id)
	op.Restart(id)
	op.awaitAlive(id)
	op.settle()
	op.writeTo(id)
	op.Load(10 * partitions)
	op.mustRun(fmt.Sprint("metadata-server remove-node N", id))
	op.Stop(id)
	op.forceRemoval(id)
	if !keepsDisk {
		op.loseNode(id)
	}
}

// restartTogether stops all running nodes gracefully, calls change for each of them, and starts
// them again.
func (op *operator) restartTogether(change func(id int)) {
	for _, id := range op.stopTogether() {
		change(id)
		op.configure(id)
		op.Restart(id)
	}
}

// stopTogether stops all nodes gracefully and at the same time, and returns the ids of those that ran.
func (op *operator) stopTogether() []int {
	ran := lists.Filter(op.nodeIDs(), op.hasProcess)
	for _, n := range op.nodes {
		n.server.stop(syscall.SIGTERM)
	}
	for _, id := range op.nodeIDs() {
		op.WaitExited(id)
		op.Kill(id) // the last process of a crash loop
	}
	return ran
}

// growChains gives each log more segments than log-not-trimmed allows.
func (op *operator) growChains() {
	for range 52 {
		op.mustRun("logs reconfigure --log-id 0-3")
		op.Eventually("write to the new segments", op.ledger.offer) // an empty segment would be replaced
	}
}

// restartWiped restarts a node with an empty disk. Its log server detects the data loss and exits.
func (op *operator) restartWiped(id int) {
	op.Kill(id)
	op.Wipe(id)
	op.Restart(id)
	op.WaitExited(id)
}

// restartWithoutLogStore is like restartWiped, but N3 keeps its vote and its partition stores.
func (op *operator) restartWithoutLogStore() {
	op.deleteStore(3, "log-store")
	op.node(3).diskLost = true
	op.Restart(3)
	op.WaitExited(3)
}

// setLogReplication changes the log replication, and writes to the new segments.
func (op *operator) setLogReplication(copies int) {
	op.mustRun(fmt.Sprint("config set --log-replication ", copies))
	op.Eventually("see the new segments", func() error { // one line for each log, and the default
		return op.expect("restatectl logs list", showsCount(fmt.Sprintf(`\{node: %d\}`, copies), partitions+1))
	})
	op.Eventually("write to the new segments", op.ledger.offer)
}

// restoreOldBackup restores all nodes from a backup that is older than the newest snapshots. The
// writes after the backup bypass the ledger, because the restore discards them.
func (op *operator) restoreOldBackup() { op.restoreOldBackupAfter(0) }

// restoreOldBackupAfter is like restoreOldBackup, with a delay between the snapshots and the restore.
func (op *operator) restoreOldBackupAfter(delay time.Duration) {
	backup := func(id int) string { return op.Dir(id) + ".backup" }
	op.restartTogether(func(id int) {
		if err := os.CopyFS(backup(id), os.DirFS(op.Dir(id))); err != nil {
			op.t.Fatal(err)
		}
	})
	op.WaitHealthy()
	op.Load(1000)
	op.mustRun("snapshots create")
	time.Sleep(delay)
	op.restartTogether(func(id int) {
		if err := errors.Join(os.RemoveAll(op.Dir(id)), os.Rename(backup(id), op.Dir(id))); err != nil {
			op.t.Fatal(err)
		}
	})
	op.WaitHealthy()
	_, _ = op.try("snapshots", "create") // the workers learn of the newer snapshots
	op.killEach = true
}

// patchInUnknownNode adds N9 to the nodeset of an open segment.
func (op *operator) patchInUnknownNode() {
	var config struct {
		Logs [][2]json.RawMessage
	}
	if err := json.Unmarshal([]byte(op.must("metadata", "get", "--key", "bifrost_config")), &config); err != nil {
		op.t.Fatal(err)
	}
	var log struct {
		Chain [][2]json.RawMessage
	}
	var segment struct{ Params string }
	if err := errors.Join(json.Unmarshal(config.Logs[0][1], &log), json.Unmarshal(log.Chain[len(log.Chain)-1][1], &segment)); err != nil {
		op.t.Fatal(err)
	}
	patch, _ := json.Marshal([]any{map[string]any{
		"op": "replace", "path": fmt.Sprintf("/logs/0/1/chain/%d/1/params", len(log.Chain)-1),
		"value": regexp.MustCompile(`"nodeset":\[`).ReplaceAllString(segment.Params, `"nodeset":[9,`),
	}})
	op.must("metadata", "patch", "--key", "bifrost_config", "--patch", string(patch))
}

// eraseNode kills N4, and deletes it from the nodes configuration without a tombstone.
func (op *operator) eraseNode() {
	op.writeTo(4)
	op.mustRun("metadata-server remove-node N4")
	op.Kill(4)
	op.lost[4] = true
	op.erase(4)
}

// erase deletes a stopped node from the nodes configuration without a tombstone.
func (op *operator) erase(id int) {
	name := fmt.Sprint("n", id)
	op.Eventually("erase the node", func() error { // a concurrent update may reorder the entries
		entries := gjson.Get(op.mustRun("metadata get --key nodes_config"), "nodes.#.0").Array()
		index := slices.IndexFunc(entries, func(entry gjson.Result) bool { return entry.Int() == int64(id) })
		patch, _ := json.Marshal([]map[string]any{
			{"op": "test", "path": fmt.Sprintf("/nodes/%d/0", index), "value": id},
			{"op": "remove", "path": fmt.Sprint("/nodes/", index)},
			{"op": "remove", "path": "/name_lookup/" + name},
		})
		_, err := op.try("metadata", "patch", "--key", "nodes_config", "--patch", string(patch))
		return err
	})
}

// trimBeyondSnapshot trims records of log 1 that its snapshot lacks.
func (op *operator) trimBeyondSnapshot() {
	var state []struct{ LSN, Archived uint64 }
	look := func(done func() bool) error {
		rows := op.must("sql", "--json",
			`SELECT min(applied_log_lsn) AS "LSN", max(archived_log_lsn) AS "Archived" FROM partition_state WHERE partition_id = 1`)
		if err := json.Unmarshal([]byte(rows), &state); err != nil || !done() {
			return errors.Join(err, errors.New(rows))
		}
		return nil
	}
	op.Eventually("know the snapshot", func() error { // a new leader must take its own snapshot
		op.must("snapshots", "create", "1")
		return look(func() bool { return state[0].Archived > 0 })
	})
	snapshot := state[0].Archived
	op.Load(100)
	op.Eventually("apply more than the snapshot has", func() error { return look(func() bool { return state[0].LSN > snapshot }) })
	op.must("logs", "trim", "1", "--trim-point", strconv.FormatUint(state[0].LSN, 10))
}

// removeOneOfTwoWorkers takes the worker role from N3, and then removes N2.
func (op *operator) removeOneOfTwoWorkers() {
	op.mustRun("nodes set-worker-state --nodes N3 --worker-state draining")
	op.Eventually("see N3 drained", func() error {
		return op.expect("restatectl partitions list", func(output string) bool {
			return !showsNode(3, ":")(output) && showsAllActive(output)
		})
	})
	op.dropRole(3, "worker")
	op.WaitHealthy()
	op.forceOut(2)
}

// corruptLogStore damages the files of N3, so that it exits at every start.
func (op *operator) corruptLogStore() {
	op.Kill(3)
	manifests, _ := filepath.Glob(filepath.Join(op.Dir(3), "*", "log-store", "MANIFEST-*"))
	if len(manifests) == 0 {
		op.t.Fatal("the log store of N3 is elsewhere")
	}
	for _, name := range manifests {
		if err := os.WriteFile(name, []byte("damaged"), 0o600); err != nil {
			op.t.Fatal(err)
		}
	}
	op.Restart(3)
	op.WaitExited(3)
	op.lost[3] = true
}

// writeTo makes sure that a log server holds records. One that joined late is in no nodeset yet.
func (op *operator) writeTo(id int) {
	op.Eventually("see the node in a nodeset", func() error {
		err := op.expect("restatectl logs list", showsNode(id, `[,\]]`))
		if err != nil {
			_, _ = op.try("logs", "reconfigure", "--log-id", "0-3") // the next round shows whether it worked
		}
		return err
	})
	op.Eventually("write to all partitions", op.ledger.offer)
}

// removeTooEarly removes N4 while log segments need it.
func (op *operator) removeTooEarly() {
	op.writeTo(4)
	op.forceOut(4)
}

// deleteStore kills a node, and deletes one store from its data directory.
func (op *operator) deleteStore(id int, name string) {
	op.Kill(id)
	stores, _ := filepath.Glob(filepath.Join(op.Dir(id), "*", name))
	if len(stores) != 1 {
		op.t.Fatalf("N%d has the stores %q named %s, want one", id, stores, name)
	}
	if err := os.RemoveAll(stores[0]); err != nil {
		op.t.Fatalf("cannot remove %s of N%d: %v", name, id, err)
	}
}

// loseVote restarts N3 without its copy of the metadata store.
func (op *operator) loseVote() {
	op.deleteStore(3, "replicated-metadata-server")
	op.Restart(3)
	op.awaitAlive(3)
}

// newNodeName is the node-name of N3 after rename.
const newNodeName = "n3-new"

// rename restarts N3 under another name, so that it registers as N4.
func (op *operator) rename() {
	op.node(3).renamed = newNodeName
	op.reconfigure(3)
	op.awaitAlive(4)
}

// restartWith restarts all nodes together with the settings that a function returns for each.
func (op *operator) restartWith(settings func(id int) string) {
	op.restartTogether(func(id int) { op.node(id).settings = settings(id) })
	op.WaitHealthy()
}

// dropRepository restarts all nodes without a snapshot repository.
func (op *operator) dropRepository() { op.restartWith(func(int) string { return "" }) }

// downgrade restarts all nodes on release, and adds the server log and the cluster marker of N1 to the
// captures. Nothing else shows that a newer release has run.
func (op *operator) downgrade(release string) {
	op.previousServer, op.server = op.server, installBinary(op.t, "restate-server", release)
	for _, id := range op.nodeIDs() {
		op.reconfigure(id)
	}
	op.captureFlags = []string{"--server-log", op.Log(1), "--data-dir", op.Dir(1)}
}

// awaitOutage waits until a partition no longer acknowledges writes.
func (op *operator) awaitOutage() {
	op.Eventually("see an outage", func() error {
		if op.ledger.offer() == nil {
			return errors.New("all partitions respond")
		}
		return nil
	})
}

// exhaustDisk fills the disk of a node, until its log server rejects writes or the node exits.
func (op *operator) exhaustDisk(id int) {
	if !op.MoveToSmallDisk(id) {
		skipMissing(op.t, "only root can make a small disk, on Linux")
	}
	op.awaitAlive(id)
	op.settle()
	op.padding = 500_000 // the write-ahead log has preallocated space
	op.Eventually("see the effect of the full disk", func() error {
		op.FillDisk(id) // repeatedly, because RocksDB frees space
		rows, _ := op.try("sql", "--json", "SELECT accepting_writes FROM loglet_workers")
		if op.hasProcess(id) && !strings.Contains(rows, "false") {
			return errors.New("all log servers accept writes")
		}
		return nil
	})
	op.padding = 0
}

// drop discards the packets from one node to another that match the filter packets.
func (op *operator) drop(packets string, from, to int) {
	if !op.network.drop(packets, from, to) {
		skipMissing(op.t, "breaking links needs root on Linux, with ip and nft")
	}
}

// separate discards the matching packets between two groups of nodes, in both directions.
func (op *operator) separate(packets string, some, others []int) {
	for _, one := range some {
		for _, other := range others {
			op.drop(packets, one, other)
			op.drop(packets, other, one)
		}
	}
}

// skewClock shifts the wall clock of a node until it restarts.
func (op *operator) skewClock(id int, skew time.Duration) {
	op.node(id).clockSkew = skew
	if err := op.SetClockSkew(id, skew); err != nil {
		skipMissing(op.t, "%v", err)
	}
}

// strandRecords writes records that only N3 and N4 have, and kills both. It removes N4, whose disk is
// kept. N1 is the only member of the metadata store.
func (op *operator) strandRecords() {
	for _, node := range []string{"N4", "N3", "N2"} {
		op.mustRun("metadata-server remove-node " + node)
	}
	op.mustRun("nodes set-storage-state --nodes N1 --storage-state read-only")
	op.mustRun("logs reconfigure --log-id 0-3")
	op.Stop(2)
	op.settle()
	for range 10 {
		op.Eventually("write without N2", op.ledger.offer)
	}
	// N2 must have the last records, or Restate seals the segments too early by itself.
	op.Restart(2)
	op.awaitAlive(2)
	op.settle()
	op.Eventually("write with N2", op.ledger.offer)
	op.Load(10 * partitions)
	op.Kill(3)
	op.Kill(4)
	op.mustRun("nodes set-storage-state --nodes N1 --storage-state read-write")
	op.forceRemoval(4)
}

// scaleDownAndUp removes nodes too early, and starts them on their old volumes without force-node-id.
// Each registers under a new id, and exits.
func (op *operator) scaleDownAndUp(ids ...int) {
	for _, id := range ids {
		op.mustRun(fmt.Sprint("metadata-server remove-node N", id))
		op.Stop(id)
		op.forceRemoval(id)
	}
	for _, id := range ids {
		op.node(id).renamed = fmt.Sprint("n", id)
		op.reconfigure(id)
		op.WaitExited(id)
	}
}

// returnEmpty removes N4 too early, and starts it under its old id with an empty volume.
func (op *operator) returnEmpty() {
	op.writeAsSequencer(4, func() {})
	op.forceOut(4)
	op.Wipe(4)
	op.settle()
	op.mustRun("logs reconfigure --log-id 0-3")
	op.Eventually("write to the new segments", op.ledger.offer)
	delete(op.lost, 4)
	op.Restart(4)
	op.restartUntilAlive(4)
	// A log server has rows only for the loglets that it was asked about. Log 1 gets none.
	for _, loglet := range op.sealedSegmentsOn(4) {
		if log := loglet >> 32; log != 1 {
			op.askLogServers(loglet)
		}
	}
}

// sealedSegmentsOn returns the loglet ids of the sealed segments that have a node in their nodesets.
func (op *operator) sealedSegmentsOn(id int) (loglets []uint64) {
	for _, s := range op.segmentsOn(id) {
		if !s.isOpen {
			loglets = append(loglets, s.Loglet)
		}
	}
	return loglets
}

// removeFromWriteQuorum removes N3 from segments that need all three nodes for a write.
func (op *operator) removeFromWriteQuorum() {
	op.setLogReplication(3)
	op.forceOut(3)
}

// removeTwoOfFive removes N4 and N5, so that some sealed segments have one member left.
func (op *operator) removeTwoOfFive() {
	op.writeToLastThree()
	op.forceOut(5)
	op.settle()
	op.forceOut(4)
}

// exitWith restarts N3 with flags that make it exit, and adds its server log to the captures.
func (op *operator) exitWith(flags ...string) {
	op.Stop(3)
	op.Restart(3, flags...)
	op.WaitExited(3)
	op.captureFlags = []string{"--server-log", op.Log(3)}
}

// editClusterName changes cluster-name in the file of a running node, and waits until the node has
// reloaded it. An empty name is that of the cluster.
func (op *operator) editClusterName(id int, name string) {
	op.node(id).clusterName = name
	op.configure(id)
	op.awaitRow(fmt.Sprintf("config WHERE plain_node_id = 'N%d' AND key = 'cluster-name' AND value = '%s'",
		id, cmp.Or(name, "live")))
}

// writeToLastThree gives each log a sealed segment on N3, N4 and N5, and an open one on N1, N2 and N3.
func (op *operator) writeToLastThree() {
	for _, others := range []string{"N1,N2", "N4,N5"} {
		op.mustRun("nodes set-storage-state --storage-state read-write --nodes N1,N2")
		op.mustRun("nodes set-storage-state --storage-state read-only --nodes " + others)
		op.mustRun("logs reconfigure --log-id 0-3")
		op.Eventually("write to the new segments", op.ledger.offer)
	}
}

// writeAsSequencer makes a node the sequencer of log 0, writes to all logs, and calls meanwhile.
func (op *operator) writeAsSequencer(id int, meanwhile func()) {
	op.mustRun(fmt.Sprintf("partitions placement set 0 --replicas N%d,N1 --freeze test", id))
	op.mustRun(fmt.Sprint("partitions leadership pin 0 --node ", id))
	op.awaitRow(fmt.Sprintf(
		"partition_state WHERE partition_id = 0 AND plain_node_id = 'N%d' AND lower(effective_mode) = 'leader'", id))
	op.Eventually("see the new sequencer", func() error {
		return errors.Join(op.ledger.offer(), op.expect("restatectl logs describe 0", showsNode(id, ":")))
	})
	op.Load(20 * partitions)
	meanwhile()
	op.mustRun("partitions leadership unpin 0")
	op.mustRun("partitions placement unfreeze 0")
}

// restoreLogStore restarts N3 with a copy of its log store that lacks records which N3 sequenced. It
// also restarts N2, so that no capture proves that the other members have all copies.
func (op *operator) restoreLogStore() {
	store, backup := filepath.Join(op.Dir(3), "n3", "log-store"), op.Dir(3)+".backup"
	op.writeAsSequencer(3, func() {
		if err := os.CopyFS(backup, os.DirFS(store)); err != nil {
			op.t.Fatal(err)
		}
		op.Load(40 * partitions)
	})
	op.deleteStore(3, "log-store")
	op.settle()
	if err := os.Rename(backup, store); err != nil {
		op.t.Fatal(err)
	}
	op.Restart(3)
	op.awaitAlive(3)
	op.settle()
	op.Stop(2)
	op.Restart(2)
	op.awaitAlive(2)
	for _, loglet := range op.sealedSegmentsOn(3) {
		op.askLogServers(loglet)
	}
}

// askLogServers gives the members of a segment a row for it in the table loglet_workers.
func (op *operator) askLogServers(loglet uint64) {
	op.mustRun(fmt.Sprintf("replicated-loglet info %d_%d", loglet>>32, uint32(loglet)))
}

// swapAddresses stops N2 and N3, gives each the address of the other, and starts only N3. That looks
// as if the server of N2 had been renamed.
func (op *operator) swapAddresses() {
	op.Stop(2)
	op.Stop(3)
	op.node(2).port, op.node(3).port = op.node(3).port, op.node(2).port
	op.configure(2)
	op.configure(3)
	op.Restart(3)
	op.awaitAlive(3)
}

// deadAddress is an address at which nothing listens.
const deadAddress = "http://127.0.0.1:9/"

// addUnjoinedServer starts a new server that knows no running metadata server, and directs the
// captures to that server.
func (op *operator) addUnjoinedServer() {
	op.addNodes([]*node{{settings: op.repository, joining: joining{metadataAddresses: []string{deadAddress}}}})
	op.captureNode = len(op.nodes)
}

// revertNewName replaces the lost N3 with N4 at the same address, and restarts that server under the
// old name. With two of the four members of the metadata store down, the server cannot join.
func (op *operator) revertNewName() {
	op.loseNode(3)
	op.rename()
	op.awaitRow("nodes WHERE plain_node_id = 'N4' AND metadata_server_state = 'member'")
	op.settle()
	op.node(3).renamed, op.misnamed = "", 3
	op.reconfigure(3)
}

// skipRelease restarts N3 of a cluster of Restate 1.6 with Restate 1.8, which rejects its data.
func (op *operator) skipRelease() {
	previous := op.server
	op.server = installBinary(op.t, "restate-server", "1.8.1")
	op.exitWith()
	op.server = previous
}
