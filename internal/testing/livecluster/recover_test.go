//go:build live && unix

package livecluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/recovery"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
)

// A disaster describes how a cluster loses disks. By default it has three nodes, which are killed.
type disaster struct {
	name              string
	nodes             int
	survivors         []int
	settings          []string // old and new strings, replaced in the default settings
	dedicatedMetadata bool     // the first three nodes are dedicated metadata servers
	partialSnapshots  bool     // only partitions 0 and 1 have snapshots
	noSnapshots       bool     // no partition has a snapshot
	etcd              bool     // the first recovery moves the metadata to etcd
	graceful          bool     // the survivors shut down gracefully
	backup            bool     // N1 is backed up while running, then lost
	storeSurvives     bool     // the metadata store survives, and the plan keeps it
	// beforeLoss runs before the disks are lost, afterLoss before the plan is made, and verify
	// after the plan was executed. Each may be nil.
	beforeLoss, afterLoss, verify func(*recoveryOperator)
}

var disasters = []disaster{
	{
		name:       "one was stopped, and misses records",
		survivors:  []int{1},
		graceful:   true,
		beforeLoss: func(r *recoveryOperator) { r.missRecords(1) },
	},
	{name: "one was killed, and misses records", survivors: []int{1}, beforeLoss: func(r *recoveryOperator) { r.missRecords(1) }},
	{name: "one misses records that snapshots have, and nothing was trimmed", survivors: []int{1},
		settings: []string{`"1s"`, `"1h"`}, beforeLoss: func(r *recoveryOperator) {
			r.missRecords(1)
			r.createSnapshots()
			assertAvailable(r.t, r.Cluster, "behind the snapshots")
		}},
	{name: "one was away, and its partitions are on disk as they were before", survivors: []int{1}, settings: []string{`"1s"`, `"1h"`},
		beforeLoss: func(r *recoveryOperator) { r.rollBackPartitions(r.createSnapshots) }},
	{name: "a backup has what the disk missed", survivors: []int{1}, settings: []string{`"1s"`, `"1h"`},
		beforeLoss: func(r *recoveryOperator) { r.rollBackPartitions(func() { r.copyDataDir(2) }) },
		verify:     func(r *recoveryOperator) { r.assertCopyUse(2, recovery.DirUsed) }},
	{name: "a backup is older than the disk and its snapshots", survivors: []int{1}, beforeLoss: func(r *recoveryOperator) {
		r.copyDataDir(2)
		r.must("logs", "reconfigure", "--log-id", "0-3")
		r.send(3)
		r.createSnapshots()
		r.send(3)
	}, verify: func(r *recoveryOperator) { r.assertCopyUse(2, recovery.DirSuperseded) }},
	{name: "one had ended before a service was registered", survivors: []int{1}, beforeLoss: func(r *recoveryOperator) {
		r.Kill(1)
		assertAvailable(r.t, r.Cluster, "without N1")
		r.registerSecondService()
		r.Eventually("see that all partitions know the service", func() error { return r.noReplicaMatches("applied_schema_version < 2") })
		r.createSnapshots()
	}, verify: (*recoveryOperator).callSecondService},
	{name: "two of five, and one has old metadata", nodes: 5, survivors: []int{1, 2}, beforeLoss: func(r *recoveryOperator) {
		r.missRecords(1)
		r.Kill(2)
		r.must("logs", "reconfigure", "--log-id", "0-3")
	}},
	{name: "two of five, and their stores are newer than the snapshots", nodes: 5, survivors: []int{1, 2},
		settings: []string{`"1s"`, `"1h"`}, beforeLoss: func(r *recoveryOperator) {
			r.bucket.lock.Lock()
			old := maps.Clone(r.bucket.objects)
			r.bucket.lock.Unlock()
			r.createSnapshots() // the leaders flush their partition stores
			r.send(3)
			r.bucket.lock.Lock()
			r.bucket.objects = old
			r.bucket.lock.Unlock()
		}},
	{name: "one was stopped, and there are rules", survivors: []int{1}, graceful: true, beforeLoss: func(r *recoveryOperator) {
		r.setConcurrencyLimit(3)
		r.setConcurrencyLimit(4)
		r.setConcurrencyLimit(5)
	}, verify: func(r *recoveryOperator) {
		r.Eventually("see that the rules count", func() error { return r.noReplicaMatches("applied_rule_book_version = 3") })
	}},
	{name: "one, and no leader renews its log", survivors: []int{1}, afterLoss: func(r *recoveryOperator) {
		for _, n := range r.nodes {
			n.settings += "bifrost.disable-auto-improvement = true\n"
		}
	}},
	{name: "three of five, and they are a majority", nodes: 5, survivors: []int{1, 2, 3}, storeSurvives: true,
		beforeLoss: func(r *recoveryOperator) {
			r.must("config", "set", "--log-default-nodeset-size", "5")
			r.reconfigureLogs(5)
			r.send(3)
		}, verify: func(r *recoveryOperator) { r.shell("restatectl logs list | grep 'Nodeset size: 5'") }},
	{name: "three of five, and only a backup has the logs", nodes: 5, survivors: []int{1, 2, 3}, storeSurvives: true,
		beforeLoss: func(r *recoveryOperator) {
			r.must("nodes", "set-storage-state", "--nodes", "N1,N2,N3", "--storage-state", "read-only")
			r.reconfigureLogs(2)
			r.send(3)
			r.copyDataDir(4)
		}, verify: func(r *recoveryOperator) {
			r.assertCopyUse(4, recovery.DirUsed)
			for id := range cluster.PartitionID(partitions) {
				if lost := r.requests.lost(id); lost > 0 {
					r.t.Errorf("partition %d lost %d requests that the backup has", id, lost)
				}
			}
		}},
	{
		name:              "all data nodes, and the metadata servers are others",
		nodes:             5,
		survivors:         []int{1, 2, 3},
		dedicatedMetadata: true,
		storeSurvives:     true,
		beforeLoss:        (*recoveryOperator).createSnapshots,
	},
	{name: "one of three, and the metadata is in a bucket", survivors: []int{1}, storeSurvives: true,
		beforeLoss: (*recoveryOperator).recoverOnce,
		afterLoss:  func(r *recoveryOperator) { r.shell("cp -r %s/N1 %s/moved-away", r.aside, r.copies) }},
	{
		name:       "one of three, and the bucket with the metadata is gone",
		survivors:  []int{1},
		beforeLoss: (*recoveryOperator).recoverOnce,
		afterLoss:  func(r *recoveryOperator) { r.newStore = true },
	},
	{name: "all, and the metadata is in a bucket", survivors: []int{1}, storeSurvives: true, beforeLoss: func(r *recoveryOperator) {
		r.recoverOnce()
		r.createSnapshots()
		r.disaster.survivors = nil
	}},
	{name: "all, and nothing is left but the metadata in a bucket", survivors: []int{1}, storeSurvives: true,
		noSnapshots: true, beforeLoss: func(r *recoveryOperator) {
			r.recoverOnce()
			r.disaster.survivors = nil
		}, afterLoss: func(r *recoveryOperator) {
			r.bucket.lock.Lock()
			defer r.bucket.lock.Unlock()
			maps.DeleteFunc(r.bucket.objects, func(name string, _ []byte) bool { return strings.HasPrefix(name, "/bucket/snapshots/") })
			// empty directories show that the snapshots are lost
			r.shell("rm -r %s/snapshots/*/*", r.copies)
		}},
	{
		name:          "one of three, and the metadata is in etcd",
		survivors:     []int{1},
		etcd:          true,
		storeSurvives: true,
		beforeLoss:    (*recoveryOperator).recoverOnce,
	},
	{name: "one, and the others are a new cluster", survivors: []int{1},
		beforeLoss: (*recoveryOperator).createSnapshots, afterLoss: func(r *recoveryOperator) {
			r.Restart(2)
			r.Restart(3)
			r.provision("--num-partitions", "4")
			for id := 2; id <= 3; id++ {
				r.Kill(id)
				r.copyDataDir(id)
			}
		}},
	{name: "one, and another came back empty yesterday", survivors: []int{1}, beforeLoss: func(r *recoveryOperator) {
		r.Kill(2)
		r.Wipe(2)
		r.Restart(2)
		r.WaitExited(2) // its log server detects the data loss
		r.copyDataDir(2)
	}, afterLoss: func(r *recoveryOperator) { r.lostNodes = []string{"N3"} }},
	{name: "one, and its partitions are damaged", survivors: []int{1}, graceful: true,
		beforeLoss: (*recoveryOperator).createSnapshots, afterLoss: func(r *recoveryOperator) {
			r.shell("rm %s/n1/db/*.sst %s/n1/db/*.sst", r.Dir(1), r.copies)
			r.lostNodes = append(r.lostNodes, "N1") // leave no better copy
			r.Wipe(1)
		}},
	{name: "one, and each partition has a database", survivors: []int{1}, graceful: true,
		settings:  []string{"worker.trim", "worker.use-multi-db-layout = true\nworker.trim"},
		afterLoss: func(r *recoveryOperator) { r.shell("test -d %s/n1/db-0", r.copies) }},
	{name: "all, and one was copied while it ran", backup: true, beforeLoss: (*recoveryOperator).createSnapshots},
	{name: "only snapshots", beforeLoss: func(r *recoveryOperator) { // taken under load
		loaded := make(chan bool)
		go func() {
			r.Load(200)
			close(loaded)
		}()
		r.createSnapshots()
		<-loaded
	}},
	{name: "only snapshots of some partitions", partialSnapshots: true},
}

// After the permanent loss of most disks, the printed plan alone must bring the cluster back.
func TestRecovery(t *testing.T) {
	for _, scenario := range disasters {
		t.Run(scenario.name, func(t *testing.T) {
			t.Parallel()
			defer failOnPanic(t)
			r := newRecoveryOperator(t, scenario)
			r.send(5)
			r.createSnapshots()
			r.send(5)
			r.runHook(scenario.beforeLoss)
			if scenario.backup {
				r.copyDataDir(1)
			}
			late := 0 // requests that no disk or snapshot holds
			if scenario.partialSnapshots {
				late = 5
			} else if len(r.disaster.survivors) == 0 {
				late = 3
				r.requests.send(late)
			}
			r.loseDisks()
			r.runHook(scenario.afterLoss)
			plan := r.executePlan()
			if _, made := os.Stat(filepath.Join(r.plan, "restate.toml")); scenario.storeSurvives == (made == nil) {
				t.Errorf("it is %v that the metadata store is kept", !scenario.storeSurvives)
			}
			r.runHook(scenario.verify)
			r.repair(r.check())
			assertAvailable(t, r.Cluster, "after the last step")
			for _, p := range plan.Partitions {
				lost := r.requests.lost(p.Partition)
				t.Logf("partition %d lost %d of %d requests, and was said to lose %d records", p.Partition, lost,
					r.requests.sent, p.LostRecords)
				if empty := scenario.noSnapshots || scenario.partialSnapshots && p.Partition > 1; empty != p.IsEmpty() {
					t.Errorf("it is %v that it has no snapshot: %+v", empty, p)
				} else if !empty && (lost > late && (!p.Truncated || p.LostRecords > 0 && lost > int(p.LostRecords)) ||
					late > 0 && lost != late) {
					t.Errorf("that is more than the plan says: %+v", p)
				}
			}
		})
	}
}

// A recoveryOperator executes the plan that `restate-lint recover` prints.
type recoveryOperator struct {
	*operator
	t         *testing.T
	disaster  disaster
	bucket    *bucket
	requests  *ledger
	etcd      string   // address of etcd, if it is used
	lostNodes []string // the argument of --lost
	copies    string
	aside     string
	plan      string // directory with the plan's files
	found     []recovery.DataDir
	stores    int  // number of metadata stores that plans have created
	newStore  bool // pass --new-store
}

func newRecoveryOperator(t *testing.T, scenario disaster) *recoveryOperator {
	skipIfShort(t)
	r := &recoveryOperator{
		operator: &operator{lost: make(map[int]bool)},
		t:        t,
		disaster: scenario,
		bucket:   newBucket(t, "127.0.0.1"),
		copies:   t.TempDir(),
	}
	if scenario.etcd {
		r.etcd = startEtcd(t)
	}
	settings := strings.NewReplacer(scenario.settings...).Replace(r.bucket.settings() + rareSnapshots)
	if scenario.dedicatedMetadata {
		metadata, data := "roles = [\"admin\", \"http-ingress\", \"metadata-server\"]\n"+settings, "roles = [\"worker\", \"log-server\", \"http-ingress\"]\n"+settings
		r.Cluster = launch(t, "1.8.1", 3, []string{metadata, metadata, metadata, data, data}, "--num-partitions",
			fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
	} else {
		r.Cluster = Start(t, "1.8.1", max(scenario.nodes, 3), settings)
	}
	r.installRestateLint()
	r.Serve()
	assertAvailable(t, r.Cluster, "before")
	r.requests = newLedger(t, r.Cluster)
	return r
}

// startEtcd starts an etcd server and returns its address. It skips the test if etcd is not
// installed.
func startEtcd(t *testing.T) string {
	for _, name := range []string{"etcd", "etcdctl"} {
		if _, err := exec.LookPath(name); err != nil {
			skipMissing(t, "there is no %s", name)
		}
	}
	clients, peers := fmt.Sprint("http://127.0.0.1:", freePort(t)), fmt.Sprint("http://127.0.0.1:", freePort(t))
	server := guard("etcd", "--data-dir", t.TempDir(), "--listen-client-urls", clients, "--advertise-client-urls", clients,
		"--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers, "--initial-cluster", "default="+peers)
	_, err := server.StdinPipe()
	if err == nil {
		err = server.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	})
	return clients
}

func (r *recoveryOperator) runHook(do func(*recoveryOperator)) {
	if do != nil {
		do(r)
	}
}

func (r *recoveryOperator) shell(format string, arguments ...any) {
	r.t.Helper()
	if _, stderr, err := r.run(fmt.Sprintf(format, arguments...)); err != nil {
		r.t.Fatalf("%s: %v: %s", format, err, stderr)
	}
}

// noReplicaMatches returns an error while a row of partition_state satisfies the SQL condition
// where.
func (r *recoveryOperator) noReplicaMatches(where string) error {
	found, err := r.try("sql", "--json", "SELECT count(*) AS n FROM partition_state WHERE "+where)
	if err == nil && !strings.Contains(found, `"n":0`) {
		err = errors.New(found)
	}
	return err
}

// send sends requests through the ledger, and waits until every log server has stored them. A write
// is acknowledged by two servers; the others receive it later.
func (r *recoveryOperator) send(more int) {
	r.requests.send(more)
	r.Eventually("see all log servers end with the same record", func() error {
		behind, err := r.try("sql", "--json",
			"SELECT loglet_id FROM loglet_workers WHERE NOT is_sealed GROUP BY loglet_id HAVING min(local_tail) < max(local_tail)")
		if err == nil && strings.Contains(behind, "loglet_id") {
			r.Load(10 * partitions) // a server may never receive the last record
			err = errors.New(behind)
		}
		return err
	})
}

// rollBackPartitions lets N1 miss requests, calls back once N1 has returned, then kills N1 and
// restores its partition stores to their state before the absence.
func (r *recoveryOperator) rollBackPartitions(back func()) {
	r.Stop(1)
	old := filepath.Join(r.t.TempDir(), "db")
	r.shell("cp -r %s/n1/db %s", r.Dir(1), old)
	r.requests.send(3)
	r.Restart(1)
	r.WaitHealthy()
	r.send(1)
	back()
	r.send(3)
	r.Kill(1)
	r.shell("rm -r %s/n1/db; cp -r %s %[1]s/n1", r.Dir(1), old)
}

// reconfigureLogs opens new segments for all logs and waits until their nodesets have size members.
func (r *recoveryOperator) reconfigureLogs(size int) {
	r.Eventually("move the logs", func() error {
		_, err := r.runChecked("restatectl logs reconfigure --log-id 0-3")
		list, _ := r.try("logs", "list")
		if err == nil && len(regexp.MustCompile(fmt.Sprintf(`\[(N\d, ){%d}N\d\]`, size-1)).FindAllString(list, -1)) < partitions {
			err = errors.New(list)
		}
		return err
	})
}

// assertCopyUse checks how the plan classified the copied data directory of a node.
func (r *recoveryOperator) assertCopyUse(id cluster.NodeID, use recovery.DataDirUse) {
	if !slices.ContainsFunc(r.found, func(c recovery.DataDir) bool { return c.Node.ID == id && c.Use == use }) {
		r.t.Errorf("the copy of %v is not %s: %+v", id, use, r.found)
	}
}

// registerSecondService registers the service "Later" and waits until it responds.
func (r *recoveryOperator) registerSecondService() {
	server := listen(r.t, "127.0.0.1", http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Path != "/discover" {
			serve(w, request)
			return
		}
		w.Header().Set("Content-Type", "application/vnd.restate.endpointmanifest.v1+json")
		_, _ = io.WriteString(w, strings.Replace(manifest, "Greeter", "Later", 1))
	}))
	body, _ := json.Marshal(map[string]any{"uri": server.URL, "use_http_11": true})
	r.Eventually("register a second service", func() error { return post(r.running()[0].host, r.running()[0].admin, "/deployments", body) })
	r.callSecondService()
}

func (r *recoveryOperator) callSecondService() {
	r.Eventually("reach the second service", func() error {
		return post(r.running()[0].host, r.running()[0].ingress, "/Later/key/greet", []byte(`"hello"`))
	})
}

// recoverOnce runs a first recovery, which moves the metadata to a bucket or etcd.
func (r *recoveryOperator) recoverOnce() {
	r.createSnapshots()
	r.loseDisks()
	r.executePlan()
	r.send(5)
	r.copies = r.t.TempDir()
}

// copyDataDir copies a node's data directory. A running node is frozen meanwhile, so that the copy
// is as consistent as a disk snapshot.
func (r *recoveryOperator) copyDataDir(id int) {
	if r.hasProcess(id) {
		r.Freeze(id)
		defer r.Thaw(id)
	}
	r.shell("[ ! -d %s ] || cp -r %[1]s/. %s", r.Dir(id), r.copies)
	// the plan requires it of a node that never ran a partition
	r.shell("mkdir -p %s/n%d/db", r.copies, id)
}

// loseDisks kills all nodes, wipes those that do not survive, and copies the rest.
func (r *recoveryOperator) loseDisks() {
	r.lostNodes = nil
	for id := 1; id <= len(r.nodes); id++ {
		if slices.Contains(r.disaster.survivors, id) && r.disaster.graceful {
			r.Stop(id)
		}
		r.Kill(id)
	}
	for id := 1; id <= len(r.nodes); id++ {
		if slices.Contains(r.disaster.survivors, id) {
			r.copyDataDir(id)
		} else {
			r.lostNodes = append(r.lostNodes, fmt.Sprint("N", id))
			r.Wipe(id)
		}
	}
	r.bucket.save("snapshots", filepath.Join(r.copies, "snapshots"))
	r.bucket.save(fmt.Sprint("metadata", r.stores), filepath.Join(r.copies, "metadata"))
	if r.etcd != "" && r.stores > 0 {
		r.shell("etcdctl --endpoints %s snapshot save %s/etcd.db", r.etcd, r.copies)
	}
}

// executePlan requests a recovery plan and executes its steps without standard input.
func (r *recoveryOperator) executePlan() (plan *recovery.Plan) {
	r.plan, r.aside = filepath.Join(r.t.TempDir(), "plan"), r.t.TempDir()
	lost := ""
	if len(r.disaster.survivors) > 0 || r.disaster.backup || r.stores > 0 {
		lost = " --lost " + strings.Join(r.lostNodes, ",")
	}
	if r.newStore {
		lost += " --new-store"
	}
	printed, stderr, err := r.run("restate-lint recover --format json" + lost + " --output " + r.plan + " " + r.copies)
	if err == nil {
		err = json.Unmarshal(printed, &plan)
	}
	if err != nil || len(plan.Actions) == 0 {
		r.t.Fatalf("there is no plan: %v: %s%s", err, stderr, printed)
	}
	if len(r.disaster.survivors) > 0 && !r.disaster.storeSurvives && slices.Index(plan.Survivors, 1) != 0 {
		r.t.Fatalf("N1 lived longest, and not %v", plan.Survivors)
	}
	r.found = plan.DataDirs
	r.t.Log(plan.Headline)
	for i, a := range plan.Actions {
		step := plan.Steps[i].Text()
		r.t.Logf("%d. %s  %s", i+1, step.Do, step.Command)
		if (a.Kind == recovery.RestoreReplication || a.Kind == recovery.AddMetadataMembers) && r.checkComplete(plan) == nil {
			r.t.Error("it is called complete before this step")
		}
		if !r.prepare(a, step, plan) {
			continue
		}
		shows := regexp.MustCompile(`^The command prints "(.*?)"`).FindStringSubmatch(step.Verification)
		if step.Command != "" {
			r.Eventually("do this: "+step.Do, func() error {
				answer, err := r.runChecked("unset CI; " + step.Command)
				if err == nil && shows != nil && !strings.Contains(answer, shows[1]) {
					err = fmt.Errorf("it does not print %q:\n%s", shows[1], answer)
				}
				if err == nil && a.Kind == recovery.SkipGaps { // the step says to repeat it
					err = r.verify(step.Verification)
				}
				return err
			})
		}
		if a.Kind == recovery.FillStore {
			// N1 may be the last to join
			r.repeat(fmt.Sprintf("RESTATECTL_ADDRESS=%s %s | grep 'already filled'", r.node(1).address(), step.Command))
			// as put.sh does after a failure
			r.repeat(fmt.Sprintf("[ ! -e %s/nodes.sh ] || sh -e %[1]s/nodes.sh", r.plan))
		} else if a.Kind == recovery.AddMetadataMembers || a.Kind == recovery.RestoreReplication {
			r.repeat(step.Command)
		}
		if shows == nil {
			r.Eventually("see this: "+step.Verification, func() error { return r.verify(step.Verification) })
		}
	}
	return plan
}

// repeat runs a command again to check that it is idempotent. It may fail until the server has seen
// the first change.
func (r *recoveryOperator) repeat(command string) {
	r.Eventually("repeat "+command, func() error {
		_, err := r.runChecked(command)
		return err
	})
}

// checkComplete runs the last step of plan, and returns an error unless the recovery is complete.
func (r *recoveryOperator) checkComplete(plan *recovery.Plan) error {
	printed, failure, err := r.run(plan.Steps[len(plan.Steps)-1].Command.String())
	if err != nil || !strings.Contains(string(printed), "The recovery is complete") {
		return fmt.Errorf("%s%s%s", printed, failure, r.partitions())
	}
	return nil
}

// partitions returns the output of restatectl partitions list.
func (r *recoveryOperator) partitions() string {
	list, _ := r.try("partitions", "list")
	return list
}

// waitForPlacement waits until each partition has a leader and exactly two replicas.
func (r *recoveryOperator) waitForPlacement() {
	want := fmt.Sprintf(`"leaders":%d,"replicas":%d}`, partitions, 2*partitions)
	r.Eventually("see the partitions in their places", func() error {
		got, err := r.try("sql", "--json", healthQuery)
		if err == nil && !strings.Contains(got, want) {
			err = errors.New(r.partitions())
		}
		return err
	})
}

// prepare does the manual part of an action, and reports whether its command should be run.
func (r *recoveryOperator) prepare(a recovery.Action, step remediation.StepText, plan *recovery.Plan) bool {
	first := plan.Actions[slices.IndexFunc(plan.Actions, func(a recovery.Action) bool {
		return a.Kind == recovery.StartBootstrapNodes
	})].Nodes
	fromScratch := len(first) == 0 // the node ids are lost, and N1 starts alone
	if fromScratch {
		first = []cluster.NodeID{1}
	}
	data := func(id cluster.NodeID) string { return filepath.Join(r.Dir(int(id)), fmt.Sprint("n", int(id))) }
	switch a.Kind {
	case recovery.StopSurvivors: // no node is running
		return false
	case recovery.VerifyRecovery:
		r.waitForPlacement()
		r.Eventually("hear that the recovery is complete", func() error { return r.checkComplete(plan) })
		return false
	case recovery.StopReplacementServers:
		for _, c := range plan.DataDirs {
			if c.Use == recovery.DirOtherCluster || c.Use == recovery.DirEmpty {
				r.shell("rm -rf %s/%s", r.dir, c.Path)
			}
		}
	case recovery.RestoreBackups:
		for _, id := range a.Nodes {
			r.shell("mkdir %s; cp -r %s/n%d %[1]s", r.Dir(int(id)), r.copies, int(id))
			if strings.Contains(step.Do, "Do not restore the replicated-metadata-server") {
				r.shell("rm -r %s/replicated-metadata-server", data(id))
			}
		}
	case recovery.DiscardCorruptPartitionStores:
		r.shell("mv %s/db* %s", data(a.Nodes[0]), r.aside)
	case recovery.ChangeSettings:
		// the plan creates a new store
		if _, err := os.Stat(filepath.Join(r.plan, "restate.toml")); err == nil {
			r.applyPlanSettings()
			break
		}
		for i := range r.nodes { // only the step sets auto-provision
			r.shell("{ echo '%s'; grep -v ^auto-provision %s; } > changed; mv changed %[2]s",
				regexp.MustCompile(`auto-provision = \w+`).FindString(step.Do), r.Config(i+1))
		}
	case recovery.StartBootstrapNodes:
		if strings.Contains(step.Do, "replicated-metadata-server") {
			for _, id := range plan.Survivors {
				r.shell("mkdir %s/%v; mv %s/replicated-metadata-server %[1]s/%[2]v", r.aside, id, data(id))
			}
		}
		if strings.Contains(step.Do, ".cluster-marker") {
			r.shell("mv %s/.cluster-marker %s", data(first[0]), r.aside)
		}
		for _, id := range first {
			r.Restart(int(id), "--metadata-migration-mode")
			r.waitForPort(int(id))
		}
	case recovery.StartSurvivors:
		for _, id := range first {
			r.Stop(int(id))
		}
		if strings.Contains(step.Do, ".cluster-marker") {
			r.shell("mv %s/.cluster-marker %s", r.aside, data(first[0]))
		}
		if fromScratch {
			r.Restart(1)
		}
		fallthrough
	case recovery.StartReplacements:
		for id := 1; id <= len(r.nodes); id++ {
			all := a.Kind == recovery.StartReplacements && len(a.Nodes) == 0
			if !r.hasProcess(id) && (all || slices.Contains(a.Nodes, cluster.NodeID(id))) {
				r.Restart(id)
			}
		}
	case recovery.ConfirmDisksLost, recovery.SecureBackups, recovery.FillStore, recovery.SkipGaps, recovery.CreateSnapshots,
		recovery.TrimLogs, recovery.RestoreRules,
		recovery.AddMetadataMembers, recovery.RestoreReplication:
	default:
		r.t.Fatalf("the test cannot execute this step: %s", a.Kind)
	}
	return true
}

// waitForPort waits until a node listens. With auto-provision, it has begun provisioning by then.
func (r *recoveryOperator) waitForPort(id int) {
	r.Eventually("reach the server", func() error {
		connection, err := net.Dial("tcp", net.JoinHostPort(r.node(id).host, fmt.Sprint(r.node(id).port)))
		if err != nil {
			return err
		}
		return connection.Close()
	})
}

// createSnapshots takes a snapshot of each partition.
func (r *recoveryOperator) createSnapshots() {
	command := "restatectl snapshots create"
	if r.disaster.partialSnapshots {
		command += " 0 1"
	}
	r.Eventually("save the partitions", func() error {
		_, err := r.runChecked(command)
		return err
	})
}

// setConcurrencyLimit stores a limit in Restate's rule book.
func (op *operator) setConcurrencyLimit(concurrency int) {
	rule := fmt.Sprintf(`[{"pattern": "*", "limits": {"concurrency": %d}}]`, concurrency)
	if _, stderr, err := op.run("curl --fail --silent --show-error --request PUT --header content-type:application/json --data '" + rule + "' $RESTATE_ADMIN_URL/limits/rules"); err != nil {
		op.t.Fatalf("%v: %s", err, stderr)
	}
}

// missRecords freezes a node for a second while the others accept writes.
func (op *operator) missRecords(id int) {
	op.Freeze(id)
	loaded := make(chan bool)
	go func() {
		op.Load(50)
		close(loaded)
	}()
	time.Sleep(time.Second)
	op.Thaw(id)
	<-loaded
}

// applyPlanSettings merges the plan's restate.toml into the configuration of every node.
func (r *recoveryOperator) applyPlanSettings() {
	more, err := os.ReadFile(filepath.Join(r.plan, "restate.toml"))
	if err != nil {
		r.t.Fatal(err)
	}
	r.stores++
	top, client, _ := strings.Cut(string(more), "\n[metadata-client]")
	client, etcd, _ := strings.Cut(client, "# [metadata-client]")
	client = strings.Replace(client, "BUCKET/metadata", fmt.Sprint("bucket/metadata", r.stores), 1) +
		strings.ReplaceAll(r.bucket.credentials(), "worker.snapshots.", "")
	if r.etcd != "" {
		client = strings.NewReplacer("\n# ", "\n", "http://ETCD:2379", r.etcd).Replace(etcd)
	}
	for i := range r.nodes {
		r.configure(i + 1)
		settings, err := os.ReadFile(r.Config(i + 1))
		if err != nil {
			r.t.Fatal(err)
		}
		before, _, _ := strings.Cut(strings.Replace(string(settings), "auto-provision = false\n", "", 1), "[metadata-client]")
		if err := os.WriteFile(r.Config(i+1), []byte(top+"\n"+before+"[metadata-client]"+client), 0o600); err != nil {
			r.t.Fatal(err)
		}
	}
}
