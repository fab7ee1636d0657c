//go:build live && unix

package livecluster

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/commands"
)

// A story injects a fault into a healthy cluster, which the printed steps must then repair.
type story struct {
	name string
	// rule must report the fault as the only problem. If it is empty, any problems are accepted.
	rule  string
	nodes int
	// reaches are the actions that the operator must have carried out at the end.
	reaches actions
	cause   func(*operator)
}

type actions = []remediation.ActionID

// stories are the stories of TestStories. More are in brokenStates.
var stories = []story{
	{"two of three nodes are killed", "node-dead", 3, nil, func(op *operator) {
		op.Kill(2)
		op.Kill(3)
	}},
	{"a log store is emptied", "", 3, nil, func(op *operator) {
		for range 2 {
			op.must("logs", "reconfigure", "--log-id", "0-3")
			op.Load(100)
		}
		op.Kill(3)
		stores, _ := filepath.Glob(filepath.Join(op.Dir(3), "*", "log-store"))
		if len(stores) != 1 || os.RemoveAll(stores[0]) != nil {
			op.t.Fatalf("cannot remove the log store of N3: %v", stores)
		}
		op.must("nodes", "set-storage-state", "--nodes", "N3", "--storage-state", "provisioning", "--force")
		op.Restart(3)
		// certain only if N3 sequenced some records
		op.Eventually("see that N3 has lost records, or may have", func() error {
			if c := op.check().Health; c.Data != health.DataUnknown && c.Data != health.AtRisk ||
				len(c.Impaired)+len(c.Unresponsive) > 0 {
				return errors.New(c.Headline.String())
			}
			return nil
		})
	}},
	{"a replication that the cluster cannot meet", "replication-unsatisfiable", 3, actions{"lower-log-replication"}, func(op *operator) {
		op.must("config", "set", "--log-replication", "5")
		op.Eventually("see the logs stop", func() error {
			if c := op.check().Health; c.Service != health.Outage {
				return errors.New(c.Headline.String())
			}
			return nil
		})
	}},
	{"nodes restart while leader election is frozen", "policy-frozen", 3, actions{"unfreeze-leadership"}, func(op *operator) {
		for partition := range partitions {
			op.must("partitions", "leadership", "freeze", fmt.Sprint(partition), "--reason", "maintenance")
		}
		for id := range op.nodes {
			op.Kill(id + 1)
			op.Restart(id + 1)
			op.Eventually("see it again", func() error { return op.checkAlive(id + 1) })
		}
	}},
	{"a node is taken out of an idle cluster", "", 4, nil, func(op *operator) {
		op.removeNode("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"a node that lost its vote is taken out", "", 4, nil, func(op *operator) {
		op.loseVote()
		op.removeNode("restate-lint capture | sh | restate-lint removable N3 -")
	}},
	{"a node is taken out under load", "", 4, nil, func(op *operator) {
		end, ended := make(chan bool), make(chan bool)
		defer func() { // also if a step fails
			close(end)
			<-ended
		}()
		go func() {
			defer close(ended)
			for {
				failed := op.Load(4)
				// requests may have gone to N4 as it stopped
				for tries := 0; tries < 3 && len(failed) > 0; tries++ {
					failed = op.Load(4)
				}
				if len(failed) > 0 {
					op.t.Errorf("no response for %v", failed)
				}
				select {
				case <-end:
					return
				case <-time.After(100 * time.Millisecond):
				}
			}
		}()
		op.removeNode("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"two of three log servers are made read-only", "", 3, actions{"restore-writable"}, func(op *operator) {
		op.must("nodes", "set-storage-state", "--nodes", "N2,N3", "--storage-state", "read-only", "--force")
	}},
	{"a leader dies while a log server is read-only", "", 3, actions{"move-to-writable-servers"}, func(op *operator) {
		op.must("nodes", "set-storage-state", "--nodes", "N3", "--storage-state", "read-only")
		op.must("logs", "reconfigure", "--log-id", "0-3")
		op.Kill(2)
	}},
	{"a log is trimmed beyond its snapshot", "trim-gap", 3, nil, func(op *operator) {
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
	}},
	{"an unknown node is patched into a nodeset", "unknown-node", 3, nil, func(op *operator) {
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
	}},
	{"two nodes are lost one after the other", "node-dead", 5, nil, func(op *operator) {
		op.loseNode(3)
		op.Add(op.repository)
		op.Eventually("see the new node", func() error { return op.checkAlive(6) })
		op.must("logs", "reconfigure", "--log-id", "0-3")
		op.Load(100)
		op.loseNode(4)
	}},
	{"lost nodes are disabled, and no trim can be confirmed", "removed-too-early", 5, nil, func(op *operator) {
		op.loseNode(3)
		op.loseNode(4)
		op.must("nodes", "set-storage-state", "--nodes", "N3,N4", "--storage-state", "disabled", "--force")
	}},
	{"a disk is full", "", 3, actions{"free-disk-space"}, func(op *operator) {
		if !op.MoveToSmallDisk(3) {
			skipMissing(op.t, "only root can make a small disk, on Linux")
		}
		op.WaitHealthy()
		op.padding = 500_000 // the write-ahead log has preallocated space
		op.Eventually("see that N3 takes no records, or ends", func() error {
			op.FillDisk(3) // repeatedly, because RocksDB frees space
			op.Load(100)
			if c := op.check().Health; len(c.Impaired)+len(c.Unresponsive) == 0 {
				return errors.New(c.Headline.String())
			}
			return nil
		})
		op.padding = 0
	}},
	{"two processes hang", "node-dead", 3, nil, func(op *operator) {
		op.Freeze(2)
		op.Freeze(3)
	}},
	{"a log store is damaged, and the server crash-loops", "node-dead", 3, nil, func(op *operator) {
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
	}},
	{"a node is taken out, and three snapshots are kept", "", 4, nil, func(op *operator) {
		op.repository += "worker.snapshots.num-retained = 3\n"
		op.restartAll(op.repository)
		op.Eventually("see that all nodes reach each other again", func() error {
			if c := op.check().Health; c.Service != health.ServiceAvailable {
				return errors.New(c.Headline.String())
			}
			return nil
		})
		op.removeNode("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"a new cluster uses the snapshots of an old one", "partition-not-working", 3, actions{"check-snapshot-destination", "restart-nodes"}, func(op *operator) {
		op.Load(100)
		op.must("snapshots", "create")
		op.replaceCluster("--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
		// At first, the replicas look as if they were merely slow to start.
		op.Eventually("see the snapshot repository suspected", func() error {
			status := op.check().Health
			if !slices.ContainsFunc(status.Steps, func(step remediation.Step) bool {
				return step.Action == remediation.CheckSnapshotDestination || step.Action == remediation.ChangeSnapshotDestination
			}) {
				return errors.New(status.Headline.String())
			}
			return nil
		})
	}},
	{"a cluster of one node grows to three", "", 1, actions{"raise-replication"}, func(op *operator) {
		op.Add(op.repository, op.repository)
		for id := range op.nodes {
			op.Eventually("see the new nodes", func() error { return op.checkAlive(id + 1) })
		}
	}},
	{"a node loses its vote", "", 3, actions{"rejoin-metadata-store"}, (*operator).loseVote},
	{"the metadata store has two members", "", 3, actions{"join-metadata-store"}, func(op *operator) {
		op.mustRun("metadata-server remove-node N3")
		op.resolveNote(remediation.JoinMetadataStore)
	}},
	{"a standby node takes the place of a metadata member", "", 4, actions{"add-metadata-member"}, func(op *operator) {
		op.mustRun("metadata-server remove-node N4")
		op.removeNode("restate-lint capture | sh | restate-lint removable N3 -")
	}},
	{"a member of a write quorum is lost and declared gone", "", 3, actions{"allow-empty-disk", "start-empty", "trim-logs"}, func(op *operator) {
		op.setLogReplication(3)
		op.loseNode(3)
		op.mustRun("nodes set-storage-state --nodes N3 --storage-state gone --force")
		op.removeNode("restate-lint capture | sh | restate-lint removable N3 -")
	}},
	{"the scheduler is disabled", "", 3, actions{"enable-scheduler"}, func(op *operator) {
		op.restartTogether(func(id int) { op.node(id).settings += "worker.disable-scheduler = true\n" })
	}},
	{"a cluster has no partitions", "", 1, actions{"set-partition-count"}, func(op *operator) { op.replaceCluster("--num-partitions", "0") }},
	{"a metadata migration is not ended", "", 1, actions{"end-metadata-migration"}, func(op *operator) {
		op.Stop(1)
		op.Restart(1, "--metadata-migration-mode")
	}},
	{"a log server loses its role", "", 3, actions{"add-log-server-role"}, func(op *operator) { op.dropRole(3, "log-server") }},
	{"a log server without its role is taken out", "", 4, actions{"drain-former-log-server", "await-active-replicas", "repeat-trim"}, func(op *operator) {
		op.dropRole(4, "log-server")
		op.removeNode("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"a node with pinned and frozen partitions is taken out", "", 4, actions{"unpin-leader", "unfreeze-placement", "await-partitions-moved"}, func(op *operator) {
		op.mustRun("partitions placement set 0 --replicas N4,N1 --freeze maintenance")
		op.mustRun("partitions leadership pin 0 --node 4")
		op.WaitHealthy()
		op.removeNode("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"two of three workers are drained", "", 3, actions{"reactivate-worker"}, func(op *operator) {
		op.mustRun("nodes set-worker-state --nodes N2,N3 --worker-state draining --force")
	}},
	{"a log server has no zone", "", 4, actions{"drain-unlocated-servers", "reopen-logs"}, func(op *operator) {
		op.restartTogether(func(id int) {
			if id < 4 {
				op.node(id).settings += fmt.Sprintf("location = \"region.zone%d\"\n", id)
			}
		})
		op.WaitHealthy()
		op.must("config", "set", "--log-replication", "{zone: 2}")
		op.Eventually("see the logs stop", func() error {
			_, _ = op.try("logs", "reconfigure", "--log-id", "0-3") // seals the logs, and then fails
			if c := op.check().Health; c.Service != health.Outage {
				return errors.New(c.Headline.String())
			}
			return nil
		})
	}},
	{"a node starts without its disk, which still exists", "log-server-data-loss", 3, actions{"restore-old-disk"}, func(op *operator) {
		op.Kill(3)
		if err := os.Rename(op.Dir(3), op.detachedDir(3)); err != nil {
			op.t.Fatal(err)
		}
		op.Restart(3)
		op.WaitExited(3)
	}},
	{"an address has a placeholder", "", 3, actions{"fix-address-placeholder"}, func(op *operator) {
		op.node(3).advertised = fmt.Sprintf("http://$(POD_IP):%d/", op.node(3).port)
		op.reconfigure(3)
	}},
	{"the only node is replaced", "", 1, nil, func(op *operator) {
		op.removeNode("restate-lint capture | sh | restate-lint removable N1 -")
	}},
	{"a disk is wiped", "log-server-data-loss", 3, actions{"start-empty", "join-metadata-store", "use-all-log-servers"}, func(op *operator) {
		op.restartWiped(3)
	}},
	{"logs have long chains", "log-not-trimmed", 3, actions{"compact-storage"}, (*operator).growChains},
	{"a member of a write quorum is removed", "", 3, actions{"start-stand-in", "remove-stand-in"}, (*operator).removeFromWriteQuorum},
	{"two members of a nodeset are lost at once", "", 5, actions{"recreate-lost-node"}, func(op *operator) {
		op.loseNode(4)
		op.forceOut(2)
	}},
	{"a removed node returns with its data", "", 4, actions{"renew-generation"}, func(op *operator) {
		op.Stop(4) // its peers record the shutdown
		op.forceOut(4)
		delete(op.lost, 4)
		op.Restart(4)
		op.awaitAction(remediation.RenewGeneration)
	}},
	{"only one node has an ingress", "", 3, actions{"restart-with-change"}, func(op *operator) {
		op.dropRole(2, "http-ingress")
		op.dropRole(3, "http-ingress")
		op.resolveNote(remediation.RestartWithChange)
	}},
	{"partitions need more workers than exist", "replication-unsatisfiable", 3, actions{"lower-partition-replication"}, func(op *operator) {
		op.mustRun("config set --partition-replication 5")
	}},
	{"partitions have one replica", "", 3, actions{"raise-partition-replication"}, func(op *operator) {
		op.mustRun("config set --partition-replication 1")
		op.resolveNote(remediation.RaisePartitionReplication)
	}},
	{"a node is taken out of an old release", "", 4, actions{"check-snapshot-repository"}, func(op *operator) {
		op.replaceRelease("1.6.2")
		op.removeNode("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"the only node has local logs, and is replaced", "", 1, actions{"replicate-logs", "add-node"}, func(op *operator) {
		op.server = installBinary(op.t, "restate-server", "1.6.2")
		op.node(1).settings += "bifrost.default-provider = \"local\"\n"
		op.configure(1)
		op.replaceCluster("--num-partitions", fmt.Sprint(partitions), "--log-provider", "local")
		op.WaitHealthy()
		op.serveAgain()
		op.removeNode("restate-lint capture | sh | restate-lint removable N1 -")
	}},
	{"a server log names the snapshots of another cluster", "", 1, actions{"change-snapshot-destination"}, func(op *operator) {
		op.mustRun("snapshots create")
		op.replaceCluster("--num-partitions", fmt.Sprint(partitions))
		op.captureFlags = "--server-log " + op.Log(1)
		op.awaitAction(remediation.ChangeSnapshotDestination)
	}},
	{"a server is downgraded too far", "", 1, actions{"undo-downgrade"}, func(op *operator) {
		op.replaceRelease("1.7.12")
		op.SetRule()
		op.Kill(1)
		op.previousServer, op.server = op.server, installBinary(op.t, "restate-server", "1.6.2")
		op.Restart(1)
		op.captureFlags = "--server-log " + op.Log(1)
		op.awaitAction(remediation.UndoDowngrade)
	}},
	{"a log server returns while sequencers back off", "", 3, actions{"end-sequencer-backoff"}, func(op *operator) {
		op.setLogReplication(3)
		op.Kill(3)
		_ = retry(40*time.Second, op.ledger.offer) // fails, and lets the backoff grow
		op.Restart(3)
		op.awaitAction(remediation.EndSequencerBackoff)
	}},
}

// awaitAction captures the cluster until the plan has action.
func (op *operator) awaitAction(action remediation.ActionID) {
	op.t.Helper()
	if err := retry(time.Minute, func() error {
		if result := op.check(); !slices.Contains(actionsOf(planOf(result)), action) {
			return fmt.Errorf("%s The plan is %v", result.Health.Headline, actionsOf(planOf(result)))
		}
		return nil
	}); err != nil {
		op.t.Fatalf("no plan has %s: %v", action, err)
	}
}

// resolveNote follows the steps of the finding that needs action, and waits until no finding does.
// The steps of a note are not in the numbered plan.
func (op *operator) resolveNote(action remediation.ActionID) {
	op.t.Helper()
	var steps []remediation.Step
	find := func(isWanted bool) error {
		result := op.check()
		i := slices.IndexFunc(result.Findings, func(f lint.Finding) bool { return slices.Contains(actionsOf(f.Steps), action) })
		if i >= 0 {
			steps = result.Findings[i].Steps
		}
		if i >= 0 != isWanted {
			return errors.New(result.Health.Headline.String())
		}
		return nil
	}
	op.Eventually("see a finding that needs "+string(action), func() error { return find(true) })
	op.follow(steps)
	op.Eventually("see no finding that needs "+string(action), func() error { return find(false) })
}

// replaceRelease discards all data, and starts a healthy cluster of another release.
func (op *operator) replaceRelease(release string) {
	op.server = installBinary(op.t, "restate-server", release)
	copies := fmt.Sprint(op.replication())
	op.replaceCluster("--num-partitions", fmt.Sprint(partitions), "--log-replication", copies, "--partition-replication", copies)
	op.WaitHealthy()
	op.serveAgain()
}

// serveAgain registers the service with a cluster that was replaced, and starts a new ledger.
func (op *operator) serveAgain() {
	op.Serve()
	op.replaced, op.ledger.acknowledged = false, [partitions][]int{}
	op.Eventually("write to all partitions", op.ledger.offer)
}

// loseVote restarts N3 without its copy of the metadata store.
func (op *operator) loseVote() {
	op.Kill(3)
	folders, _ := filepath.Glob(filepath.Join(op.Dir(3), "*", "replicated-metadata-server"))
	if len(folders) != 1 || os.RemoveAll(folders[0]) != nil {
		op.t.Fatalf("cannot remove the metadata of N3: %v", folders)
	}
	op.Restart(3)
	op.Eventually("see that N3 does not vote", func() error {
		if c := op.check().Health; !slices.Equal(c.Impaired,
			[]health.Impairment{{Node: 3, Fault: health.FaultMetadataStandby}}) || len(c.Partitions.Unavailable) > 0 {
			return errors.New(c.Headline.String())
		}
		return nil
	})
}

// dropRole restarts a node with all roles but one.
func (op *operator) dropRole(id int, role string) {
	roles := []string{"admin", "http-ingress", "log-server", "metadata-server", "worker"}
	op.node(id).roles = slices.DeleteFunc(roles, func(other string) bool { return other == role })
	op.reconfigure(id)
	op.Eventually("see the node back", func() error { return op.checkAlive(id) })
}

// replaceCluster discards all data, and provisions a new cluster with the given arguments.
func (op *operator) replaceCluster(provision ...string) {
	for id := 1; id <= len(op.nodes); id++ {
		op.Kill(id)
		op.Wipe(id)
	}
	for id := 1; id <= len(op.nodes); id++ {
		op.node(id).diskLost = false
		op.Restart(id)
	}
	op.provision(provision...)
	op.replaced = true
}

// detachedDir returns the path of a node's data while its disk is not attached.
func (op *operator) detachedDir(id int) string { return op.Dir(id) + ".detached" }

// loseNode kills a node and loses its disk permanently.
func (op *operator) loseNode(id int) {
	op.Kill(id)
	op.Wipe(id)
	op.lost[id] = true
	op.wiped++
}

// forceOut kills a node and removes it from the cluster, although logs and partitions still need it.
func (op *operator) forceOut(id int) {
	name := fmt.Sprint("N", id)
	op.mustRun("metadata-server remove-node " + name)
	op.Kill(id)
	op.lost[id] = true
	op.mustRun("nodes set-storage-state --storage-state disabled --force --nodes " + name)
	op.mustRun("nodes set-worker-state --worker-state disabled --force --nodes " + name)
	op.mustRun("nodes remove --nodes " + name)
}

// restartAll restarts the running nodes one by one with other settings.
func (op *operator) restartAll(settings string) {
	for i, n := range op.nodes {
		n.settings = settings
		op.configure(i + 1)
		if op.hasProcess(i + 1) {
			op.Kill(i + 1)
			op.Restart(i + 1)
			op.Eventually("see it back", func() error { return op.expect("restatectl status", op.showsNoneOffline) })
			op.WaitHealthy()
		}
	}
}

// restartTogether stops all running nodes gracefully, calls change for each of them, and starts
// them again.
func (op *operator) restartTogether(change func(id int)) {
	var stopped []int
	for id := 1; id <= len(op.nodes); id++ {
		if op.hasProcess(id) {
			stopped = append(stopped, id)
			_ = op.node(id).server.Process.Signal(syscall.SIGTERM)
		}
	}
	for _, id := range stopped {
		op.WaitExited(id)
	}
	for _, id := range stopped {
		change(id)
		op.configure(id)
		op.Restart(id)
	}
}

// TestMain lets the test binary act as restate-lint when a printed command invokes it by that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "restate-lint" {
		os.Exit(commands.Run(os.Args[1:], commands.Environment{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv}))
	}
	os.Exit(m.Run())
}

// rareSnapshots is the TOML for a snapshot interval that no test reaches. Without an interval, a
// healthy cluster gets a warning.
const rareSnapshots = "worker.snapshots.snapshot-interval-num-records = 1000000\n"

// The operator follows each plan to its end before capturing again, until the cluster is reported
// healthy. It must then have all acknowledged writes.
func TestStories(t *testing.T) {
	for _, story := range stories {
		t.Run(story.name, func(t *testing.T) {
			t.Parallel()
			defer failOnPanic(t)
			op := newOperator(t, story.nodes)
			assertAvailable(t, op.Cluster, "before")
			op.repair(op.inject(story))
			if op.replaced {
				op.serveAgain()
			}
			op.Eventually("find all acknowledged writes", op.ledger.verify)
			assertAvailable(t, op.Cluster, "after the last step")
			op.assertReached(story.reaches)
		})
	}
}

// newOperator starts a cluster that has a snapshot repository, a service, and an acknowledged write
// in each partition.
func newOperator(t *testing.T, nodes int) *operator {
	t.Helper()
	op := &operator{repository: newBucket(t, "127.0.0.1").settings() + rareSnapshots, lost: make(map[int]bool)}
	op.Cluster = Start(t, "1.8.1", nodes, op.repository)
	op.installRestateLint()
	op.Serve()
	op.ledger = newLedger(t, op.Cluster)
	op.ledger.patience = 3 * time.Second
	op.Eventually("write to all partitions", op.ledger.offer)
	return op
}

// inject causes the fault of a story, and returns the first report that shows it.
func (op *operator) inject(s story) *analyze.Result {
	op.t.Helper()
	s.cause(op)
	result := op.check()
	if s.rule != "" {
		op.Eventually("see the fault as one problem", func() error {
			if found := openProblems(result); !slices.Equal(found, []string{s.rule}) {
				err := fmt.Errorf("%s, with the problems %v", result.Health.Headline, found)
				result = op.check()
				return err
			}
			return nil
		})
	}
	return result
}

// assertReached fails the test unless the operator has carried out all of want.
func (op *operator) assertReached(want actions) {
	op.t.Helper()
	op.t.Logf("reached: %v", op.reached)
	for _, action := range want {
		if !slices.Contains(op.reached, action) {
			op.t.Errorf("the action %s was not reached", action)
		}
	}
}

// openProblems returns the rules of all problems above note, or the headline if the cluster is
// unhealthy without such a problem.
func openProblems(result *analyze.Result) (found []string) {
	for _, problem := range result.Problems() {
		if problem.Severity > lint.Note {
			found = append(found, problem.Rule())
		}
	}
	if c := result.Health; len(found) == 0 && (c.Service != health.ServiceAvailable || !c.IsDataIntact()) {
		found = append(found, c.Headline.String())
	}
	return found
}

// An operator executes the printed steps, and nothing else.
type operator struct {
	*Cluster
	lost       map[int]bool // nodes that are permanently lost
	wiped      int          // nodes that lost their data, even if they returned
	repository string       // TOML for the snapshot repository
	trim       string       // the last command that trimmed logs
	replaced   bool         // the cluster was replaced, and lacks the service
	question   string       // the last removable command, if any
	reached    actions      // the actions that were carried out, in order
	captures   int          // number of captures so far
	hasTrimmed bool         // the story has trimmed logs beyond their snapshots
	ledger     *ledger
	// captureFlags are passed to restate-lint capture.
	captureFlags string
	// previousServer is the server binary from before a downgrade.
	previousServer string
	// branch is the branch of the current plan that the operator follows. It is empty until the
	// operator has reached the choice.
	branch remediation.Branch
	// killEach makes TestPlans verify the writes without each node in turn, instead of only one,
	// because a follower may have a state that differs from its leader's.
	killEach bool
	// afterStep, if not nil, is called after each step, with the number of steps of plan done.
	afterStep func(plan []remediation.Step, done int)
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

// repair follows the steps of successive reports until no problem is left, or no repair is known.
func (op *operator) repair(result *analyze.Result) {
	op.t.Helper()
	for rounds := 0; len(openProblems(result)) > 0; rounds++ {
		c := result.Health
		steps := planOf(result)
		if rounds == 12 || len(steps) == 0 {
			op.t.Fatalf("after %d rounds the cluster is %s, its data %s: %s\n%v %+v", rounds, c.Service, c.Data,
				c.Headline, openProblems(result), steps)
		}
		op.t.Logf("   capture %d: %s %v Plan: %v", op.captures, c.Headline, openProblems(result), actionsOf(steps))
		if op.follow(steps); slices.Contains(op.reached, remediation.NoKnownRepair) {
			return
		}
		result = op.check()
	}
}

// run executes command in a shell that can reach restate-lint, restatectl and the cluster.
func (op *operator) run(command string) (output, failure []byte, err error) {
	ctx, cancel := context.WithTimeout(op.t.Context(), time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", command)
	shell.Env = op.environment()
	var printed, stderr bytes.Buffer
	shell.Dir, shell.Stdout, shell.Stderr = op.dir, &printed, &stderr
	err = shell.Run()
	return printed.Bytes(), stderr.Bytes(), err
}

// environment returns the variables of a shell that can reach restate-lint, restatectl and the
// nodes that are running.
func (op *operator) environment() []string {
	return append(os.Environ(), "CI=true", "RESTATECTL_ADDRESS="+addresses(op.running()), "RESTATE_ADMIN_URL="+op.adminURL(),
		"PATH="+strings.Join([]string{op.dir, filepath.Dir(op.restatectl), os.Getenv("PATH")}, string(os.PathListSeparator)))
}

// adminURL returns the admin API of a running node, or "" if there is none.
func (op *operator) adminURL() string {
	for _, n := range op.running() {
		return fmt.Sprintf("http://%s:%d", n.host, n.admin)
	}
	return ""
}

// lintJSON runs a pipeline that ends in restate-lint, and decodes its JSON output into answer. If
// KEEP names a directory, the capture is saved there, in a directory for the test.
func (op *operator) lintJSON(command string, answer any) {
	op.t.Helper()
	op.captures++
	file := os.DevNull
	if keep := os.Getenv("KEEP"); keep != "" {
		file = filepath.Join(keep, op.t.Name(), fmt.Sprintf("%02d.tar", op.captures))
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			op.t.Fatal(err)
		}
	}
	printed, stderr, _ := op.run(regexp.MustCompile(`restate-lint (check|removable) `).ReplaceAllString(command,
		"tee "+strconv.Quote(file)+" | $0--format json "))
	if err := json.Unmarshal(printed, answer); err != nil {
		op.t.Fatalf("%s: %v: %s", command, err, stderr)
	}
}

// waitForFailureDetector waits until the number of live nodes is right, or has not changed for 8 s.
// An operator would not capture any sooner.
func (op *operator) waitForFailureDetector() {
	previous := ""
	for end := time.Now().Add(8 * time.Second); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		alive, err := op.try("sql", "--json", "SELECT count(*) AS n FROM nodes WHERE state = 'alive'")
		if err == nil && strings.Contains(alive, fmt.Sprintf(`"n":%d}`, len(op.running()))) {
			return
		}
		if alive != previous {
			previous, end = alive, time.Now().Add(8*time.Second)
		}
	}
}

// check captures and checks the cluster.
func (op *operator) check() *analyze.Result {
	op.t.Helper()
	op.waitForFailureDetector()
	var report analyze.Report
	op.lintJSON("restate-lint capture "+op.captureFlags+" | sh | restate-lint check -", &report)
	return report.Captures[0]
}

// must runs restatectl, and fails the test on an error.
func (op *operator) must(arguments ...string) string {
	op.t.Helper()
	output, err := op.try(arguments...)
	if err != nil {
		op.t.Fatal(err)
	}
	return output
}

// removeNode runs a removable command and follows its steps, which end with the same command until
// the node can be removed.
func (op *operator) removeNode(question string) {
	op.t.Helper()
	op.question = question
	op.follow(op.removalSteps(question))
}

// removalSteps runs a removable command and returns its plan for all nodes that the command names.
func (op *operator) removalSteps(question string) []remediation.Step {
	op.t.Helper()
	var answer whatif.RemovalReport
	op.lintJSON(question, &answer)
	op.t.Logf("   capture %d: %s is %s. Plan: %v", op.captures, answer.Nodes[0].Node, answer.Nodes[0].Verdict, actionsOf(answer.Nodes[0].Steps))
	if answer.JointRemoval != nil {
		return answer.JointRemoval.Steps
	}
	return answer.Nodes[0].Steps
}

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

func (op *operator) checkAlive(id int) error {
	output, err := op.try("sql", "--json",
		fmt.Sprintf("SELECT count(*) AS n FROM nodes WHERE state = 'alive' AND plain_node_id = 'N%d'", id))
	if err == nil && !strings.Contains(output, `"n":1`) {
		err = errors.New(output)
	}
	return err
}
