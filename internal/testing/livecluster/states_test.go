//go:build live && unix

package livecluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// brokenStates are the stories of TestPlans.
var brokenStates = []story{
	{"renamed node", "duplicate-address", 3, actions{"restore-node-name", "remove-nodes"}, func(op *operator) {
		op.node(3).renamed = "n3-new"
		op.reconfigure(3)
		op.Eventually("see the new node", func() error { return op.checkAlive(4) })
	}},
	{"disabled log server", "", 4, actions{"enable-log-server-reads"}, func(op *operator) {
		op.Stop(4)
		op.mustRun("nodes set-storage-state --nodes N4 --storage-state disabled --force")
	}},
	{"backup older than the snapshots", "", 3, actions{"abandon-snapshots"}, (*operator).restoreOldBackup},
	{"trimmed without a repository", "", 3, actions{"share-snapshot-repository", "create-missing-snapshots"}, func(op *operator) {
		op.restartAll("")
		op.Load(40)
		for partition := range partitions {
			op.mustRun(fmt.Sprintf("logs trim %d --trim-point 10", partition))
		}
		op.hasTrimmed = true
		op.mustRun("nodes set-worker-state --nodes N3 --worker-state draining")
		time.Sleep(5 * time.Second) // N3 gives up its replicas
		op.Kill(1)
	}},
	{"removed with separate repositories", "", 4, actions{"share-snapshot-repository", "trim-logs"}, func(op *operator) {
		op.restartTogether(func(id int) {
			op.node(id).settings = strings.Replace(op.repository, "/snapshots", fmt.Sprint("/own-", id), 1)
		})
		op.WaitHealthy()
		op.forceOut(4)
	}},
	{"removed from a write quorum", "", 3, actions{"lower-log-replication", "start-stand-in", "trim-logs"}, (*operator).removeFromWriteQuorum},
	{"removed one of two workers", "", 3, actions{"add-worker"}, func(op *operator) {
		op.mustRun("nodes set-worker-state --nodes N3 --worker-state draining")
		op.Eventually("see N3 drained", func() error {
			return op.expect("restatectl partitions list", func(output string) bool {
				return !showsNode(3, ":")(output) && showsAllActive(output)
			})
		})
		op.dropRole(3, "worker")
		op.WaitHealthy()
		op.forceOut(2)
	}},
	{"erased without a tombstone", "unknown-node", 4, actions{"trim-logs"}, func(op *operator) {
		op.mustRun("metadata-server remove-node N4")
		op.Kill(4)
		op.lost[4] = true
		entries := gjson.Get(op.must("metadata", "get", "--key", "nodes_config"), "nodes.#.0").Array()
		index := slices.IndexFunc(entries, func(id gjson.Result) bool { return id.Int() == 4 })
		patch, _ := json.Marshal([]map[string]string{
			{"op": "remove", "path": fmt.Sprint("/nodes/", index)}, {"op": "remove", "path": "/name_lookup/n4"},
		})
		op.must("metadata", "patch", "--key", "nodes_config", "--patch", string(patch))
	}},
	{"removed too early", "removed-too-early", 4, actions{"move-log-writes", "trim-logs"}, func(op *operator) { op.forceOut(4) }},
	{"removed without a repository", "removed-too-early", 4, actions{"configure-snapshots", "trim-logs"}, func(op *operator) {
		op.restartAll("")
		op.forceOut(4)
	}},
	{"long chains", "", 3, actions{"trim-logs"}, (*operator).growChains},
	{"lost node", "node-dead", 3, actions{"remove-metadata-member", "drain-log-server", "remove-nodes"}, func(op *operator) { op.loseNode(3) }},
	{"wiped disk", "log-server-data-loss", 3, actions{"allow-empty-disk"}, func(op *operator) { op.restartWiped(3) }},
	{"wiped disk in a write quorum", "log-server-data-loss", 3, actions{"allow-empty-disk", "trim-logs"}, func(op *operator) {
		op.setLogReplication(3)
		op.restartWiped(3)
	}},
	randomState(1, nil),
	randomState(2, actions{"recreate-lost-node"}),
	randomState(3, actions{"drain-worker", "stop-nodes"}),
	randomState(4, nil),
	randomState(5, nil),
	randomState(6, nil),
}

// randomState returns a story in which three events, chosen by seed, happen to four nodes: two
// losses and one change of replication. N1 is never lost.
func randomState(seed uint64, reaches actions) story {
	return story{fmt.Sprint("random ", seed), "", 4, reaches, func(op *operator) {
		random := rand.New(rand.NewPCG(seed, 0))
		victims := random.Perm(3)
		first := losses[random.IntN(len(losses))]
		second := losses[random.IntN(len(losses)-1)] // two wiped disks would end the metadata quorum
		change := []string{"--log-replication 3", "--partition-replication 3", "--replication 3"}[random.IntN(3)]
		events := []func(){func() { first.hit(op, 2+victims[0]) }, func() { second.hit(op, 2+victims[1]) }}
		events = slices.Insert(events, random.IntN(3), func() {
			op.t.Log("event: config set", change)
			op.mustRun("config set " + change)
		})
		for _, event := range events {
			event()
			_ = retry(20*time.Second, op.ledger.offer) // fails if the event has caused an outage
		}
	}}
}

// A loss is a way in which a cluster loses the data of one node.
type loss struct {
	name  string
	cause func(op *operator, id int)
}

var losses = []loss{
	{"removed too early", (*operator).forceOut},
	{"lost after a new node was added", func(op *operator, id int) {
		op.addNode()
		op.mustRun(fmt.Sprint("metadata-server add-node ", len(op.nodes)))
		op.loseNode(id)
	}},
	{"restarted with an empty disk", (*operator).restartWiped},
}

func (l loss) hit(op *operator, id int) {
	op.t.Logf("event: N%d is %s", id, l.name)
	l.cause(op, id)
}

// removeFromWriteQuorum removes N3 while every write and every trim needs it.
func (op *operator) removeFromWriteQuorum() {
	op.setLogReplication(3)
	op.forceOut(3)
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
func (op *operator) restoreOldBackup() {
	backup := func(id int) string { return op.Dir(id) + ".backup" }
	op.restartTogether(func(id int) {
		if err := os.CopyFS(backup(id), os.DirFS(op.Dir(id))); err != nil {
			op.t.Fatal(err)
		}
	})
	op.WaitHealthy()
	op.Load(300)
	op.mustRun("snapshots create")
	op.restartTogether(func(id int) {
		if err := errors.Join(os.RemoveAll(op.Dir(id)), os.Rename(backup(id), op.Dir(id))); err != nil {
			op.t.Fatal(err)
		}
	})
	op.WaitHealthy()
	_, _ = op.try("snapshots", "create") // the workers learn of the newer snapshots
	op.killEach = true
}
