//go:build unix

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

	"restate-lint/analyze/health"
	"restate-lint/analyze/recovery"
	"restate-lint/snapshots/cluster"
)

// A worstDay is how a cluster loses its disks. By default it has three nodes, and is killed.
type worstDay struct {
	name     string
	nodes    int
	left     []int
	settings []string // pairs: what the usual ones say, and what these say instead
	apart    bool     // the first three nodes keep the metadata, and nothing else
	idle     bool     // only partitions 0 and 1 have snapshots
	bare     bool     // no partition has one
	etcd     bool     // the first plan puts the metadata there
	stopped  bool     // in order
	backup   bool     // N1 is copied while it runs, and lost later
	kept     bool     // the metadata store lives, and the last plan keeps it
	// before is what happens before the disks are lost, after what happens before somebody asks, and then what has to hold in the end.
	before, after, then func(*rescuer)
}

var worstDays = []worstDay{
	{name: "one was stopped, and misses records", left: []int{1}, stopped: true, before: func(r *rescuer) { r.miss(1) }},
	{name: "one was killed, and misses records", left: []int{1}, before: func(r *rescuer) { r.miss(1) }},
	{name: "one misses records that snapshots have, and nothing was trimmed", left: []int{1}, settings: []string{`"1s"`, `"1h"`}, before: func(r *rescuer) {
		r.miss(1)
		r.save()
		answers(r.t, r.Cluster, "behind the snapshots")
	}},
	{name: "one was away, and its partitions are on disk as they were before", left: []int{1}, settings: []string{`"1s"`, `"1h"`},
		before: func(r *rescuer) { r.away(r.save) }},
	{name: "a backup has what the disk missed", left: []int{1}, settings: []string{`"1s"`, `"1h"`},
		before: func(r *rescuer) { r.away(func() { r.copy(2) }) }, then: func(r *rescuer) { r.uses(2, recovery.InUse) }},
	{name: "a backup is older than the disk and its snapshots", left: []int{1}, before: func(r *rescuer) {
		r.copy(2)
		r.must("logs", "reconfigure", "--log-id", "0-3")
		r.send(3)
		r.save()
		r.send(3)
	}, then: func(r *rescuer) { r.uses(2, recovery.OldCopy) }},
	{name: "one had ended before a service was registered", left: []int{1}, before: func(r *rescuer) {
		r.Kill(1)
		answers(r.t, r.Cluster, "without N1")
		r.serveLater()
		r.Eventually("see that all partitions know the service", func() error { return r.none("applied_schema_version < 2") })
		r.save()
	}, then: (*rescuer).callLater},
	{name: "two of five, and one has old metadata", nodes: 5, left: []int{1, 2}, before: func(r *rescuer) {
		r.miss(1)
		r.Kill(2)
		r.must("logs", "reconfigure", "--log-id", "0-3")
	}},
	{name: "two of five, and their stores are newer than the snapshots", nodes: 5, left: []int{1, 2}, settings: []string{`"1s"`, `"1h"`}, before: func(r *rescuer) {
		r.bucket.lock.Lock()
		old := maps.Clone(r.bucket.objects)
		r.bucket.lock.Unlock()
		r.save() // the leaders write their stores to disk
		r.send(3)
		r.bucket.lock.Lock()
		r.bucket.objects = old
		r.bucket.lock.Unlock()
	}},
	{name: "one was stopped, and there are rules", left: []int{1}, stopped: true, before: func(r *rescuer) { r.limit(3); r.limit(4); r.limit(5) }, then: func(r *rescuer) {
		r.Eventually("see that the rules count", func() error { return r.none("applied_rule_book_version = 3") })
	}},
	{name: "one, and no leader renews its log", left: []int{1}, after: func(r *rescuer) {
		for _, n := range r.nodes {
			n.settings += "bifrost.disable-auto-improvement = true\n"
		}
	}},
	{name: "three of five, and they are a majority", nodes: 5, left: []int{1, 2, 3}, kept: true, before: func(r *rescuer) {
		r.must("config", "set", "--log-default-nodeset-size", "5")
		r.place(5)
		r.send(3)
	}, then: func(r *rescuer) { r.shell("restatectl logs list | grep 'Nodeset size: 5'") }},
	{name: "three of five, and only a backup has the logs", nodes: 5, left: []int{1, 2, 3}, kept: true, before: func(r *rescuer) {
		r.must("nodes", "set-storage-state", "--nodes", "N1,N2,N3", "--storage-state", "read-only")
		r.place(2)
		r.send(3)
		r.copy(4)
	}, then: func(r *rescuer) {
		r.uses(4, recovery.InUse)
		for id := range cluster.PartitionID(partitions) {
			if lost := r.requests.lost(id); lost > 0 {
				r.t.Errorf("partition %d lost %d requests that the backup has", id, lost)
			}
		}
	}},
	{name: "all data nodes, and the metadata servers are others", nodes: 5, left: []int{1, 2, 3}, apart: true, kept: true, before: (*rescuer).save},
	{name: "one of three, and the metadata is in a bucket", left: []int{1}, kept: true, before: (*rescuer).recoverOnce,
		after: func(r *rescuer) { r.shell("cp -r %s/N1 %s/moved-away", r.aside, r.copies) }},
	{name: "one of three, and the bucket with the metadata is gone", left: []int{1}, before: (*rescuer).recoverOnce, after: func(r *rescuer) { r.newStore = true }},
	{name: "all, and the metadata is in a bucket", left: []int{1}, kept: true, before: func(r *rescuer) {
		r.recoverOnce()
		r.save()
		r.day.left = nil
	}},
	{name: "all, and nothing is left but the metadata in a bucket", left: []int{1}, kept: true, bare: true, before: func(r *rescuer) {
		r.recoverOnce()
		r.day.left = nil
	}, after: func(r *rescuer) {
		r.bucket.lock.Lock()
		defer r.bucket.lock.Unlock()
		maps.DeleteFunc(r.bucket.objects, func(name string, _ []byte) bool { return strings.HasPrefix(name, "/bucket/snapshots/") })
		r.shell("rm -r %s/snapshots/*/*", r.copies) // the empty folders say that they are lost
	}},
	{name: "one of three, and the metadata is in etcd", left: []int{1}, etcd: true, kept: true, before: (*rescuer).recoverOnce},
	{name: "one, and the others are a new cluster", left: []int{1}, before: (*rescuer).save, after: func(r *rescuer) {
		r.Restart(2)
		r.Restart(3)
		r.provision("--num-partitions", "4")
		for id := 2; id <= 3; id++ {
			r.Kill(id)
			r.copy(id)
		}
	}},
	{name: "one, and another came back empty yesterday", left: []int{1}, before: func(r *rescuer) {
		r.Kill(2)
		r.Wipe(2)
		r.Restart(2)
		r.WaitEnded(2) // its log server notices
		r.copy(2)
	}, after: func(r *rescuer) { r.gone = []string{"N3"} }},
	{name: "one, and its partitions are damaged", left: []int{1}, stopped: true, before: (*rescuer).save, after: func(r *rescuer) {
		r.shell("rm %s/n1/db/*.sst %s/n1/db/*.sst", r.Dir(1), r.copies)
		r.gone = append(r.gone, "N1") // so that there is no better copy
		r.Wipe(1)
	}},
	{name: "one, and each partition has a database", left: []int{1}, stopped: true, settings: []string{"worker.trim", "worker.use-multi-db-layout = true\nworker.trim"},
		after: func(r *rescuer) { r.shell("test -d %s/n1/db-0", r.copies) }},
	{name: "all, and one was copied while it ran", backup: true, before: (*rescuer).save},
	{name: "only snapshots", before: func(r *rescuer) { // made under load
		loaded := make(chan bool)
		go func() {
			r.Load(200)
			close(loaded)
		}()
		r.save()
		<-loaded
	}},
	{name: "only snapshots of some partitions", idle: true},
}

// Most disks are gone for good. The cluster works again by nothing but the printed plan.
func TestRecovery(t *testing.T) {
	for _, day := range worstDays {
		t.Run(day.name, func(t *testing.T) {
			t.Parallel()
			defer survive(t)
			r := newRescuer(t, day)
			r.send(5)
			r.save()
			r.send(5)
			r.maybe(day.before)
			if day.backup {
				r.copy(1)
			}
			late := 0 // requests that nothing has
			if day.idle {
				late = 5
			} else if len(r.day.left) == 0 {
				late = 3
				r.requests.send(late)
			}
			r.lose()
			r.maybe(day.after)
			plan := r.follow()
			if _, made := os.Stat(filepath.Join(r.plan, "restate.toml")); day.kept == (made == nil) {
				t.Errorf("it is %v that the metadata store is kept", !day.kept)
			}
			r.maybe(day.then)
			r.repair(r.check())
			answers(t, r.Cluster, "after the last step")
			for _, p := range plan.Partitions {
				lost := r.requests.lost(p.Partition)
				t.Logf("partition %d lost %d of %d requests, and was said to lose %d records", p.Partition, lost, r.requests.sent, p.Gone)
				if empty := day.bare || day.idle && p.Partition > 1; empty != p.Empty() {
					t.Errorf("it is %v that it has no snapshot: %+v", empty, p)
				} else if !empty && (lost > late && (!p.Cut || p.Gone > 0 && lost > int(p.Gone)) || late > 0 && lost != late) {
					t.Errorf("that is more than the plan says: %+v", p)
				}
			}
		})
	}
}

// A rescuer is somebody who follows the plan.
type rescuer struct {
	*hands
	t        *testing.T
	day      worstDay
	bucket   *bucket
	requests *ledger
	etcd     string   // its address, while it has the metadata
	gone     []string // what is said with --lost
	copies   string
	aside    string
	plan     string // the folder with its files
	found    []recovery.DataDir
	stores   int  // how many metadata stores the plans made
	newStore bool // what is said with --new-store
}

func newRescuer(t *testing.T, day worstDay) *rescuer {
	skipUnlessWanted(t)
	r := &rescuer{hands: &hands{lost: make(map[int]bool)}, t: t, day: day, bucket: newBucket(t, "127.0.0.1"), copies: t.TempDir()}
	if day.etcd {
		r.etcd = startEtcd(t)
	}
	settings := strings.NewReplacer(day.settings...).Replace(r.bucket.settings())
	if day.apart {
		metadata, data := "roles = [\"admin\", \"http-ingress\", \"metadata-server\"]\n"+settings, "roles = [\"worker\", \"log-server\", \"http-ingress\"]\n"+settings
		r.Cluster = launch(t, "1.8.1", 3, []string{metadata, metadata, metadata, data, data}, "--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
	} else {
		r.Cluster = Start(t, "1.8.1", max(day.nodes, 3), settings)
	}
	t.Cleanup(func() {
		for id := 1; id <= len(r.nodes) && t.Failed(); id++ {
			log, _ := os.ReadFile(r.Log(id))
			t.Logf("N%d wrote last:\n%s", id, log[max(len(log)-5000, 0):])
		}
	})
	r.findRestateLint()
	r.Serve()
	answers(t, r.Cluster, "before")
	r.requests = newLedger(t, r.Cluster)
	return r
}

// startEtcd returns the address of a new etcd. It skips the test where there is none.
func startEtcd(t *testing.T) string {
	for _, name := range []string{"etcd", "etcdctl"} {
		if _, err := exec.LookPath(name); err != nil {
			t.Skip("there is no " + name)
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

func (r *rescuer) maybe(do func(*rescuer)) {
	if do != nil {
		do(r)
	}
}

func (r *rescuer) shell(format string, arguments ...any) {
	r.t.Helper()
	if _, said, err := r.run(fmt.Sprintf(format, arguments...)); err != nil {
		r.t.Fatalf("%s: %v: %s", format, err, said)
	}
}

// none fails while some copy of a partition is as a condition says.
func (r *rescuer) none(where string) error {
	found, err := r.try("sql", "--json", "SELECT count(*) AS n FROM partition_state WHERE "+where)
	if err == nil && !strings.Contains(found, `"n":0`) {
		err = errors.New(found)
	}
	return err
}

// send sends requests that are counted, and waits until all log servers have them: two of them answer a request, and the others get it later.
func (r *rescuer) send(more int) {
	r.requests.send(more)
	r.Eventually("see all log servers end with the same record", func() error {
		behind, err := r.try("sql", "--json", "SELECT loglet_id FROM loglet_workers WHERE NOT is_sealed GROUP BY loglet_id HAVING min(local_tail) < max(local_tail)")
		if err == nil && strings.Contains(behind, "loglet_id") {
			r.Load(10 * partitions) // one may have missed the last one for good
			err = errors.New(behind)
		}
		return err
	})
}

// away lets N1 miss requests. Something happens when it is back, and it is killed before it has written its partitions again.
func (r *rescuer) away(back func()) {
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

// place gives all logs new segments on so many nodes.
func (r *rescuer) place(size int) {
	r.Eventually("move the logs", func() error {
		_, err := r.typed("restatectl logs reconfigure --log-id 0-3")
		list, _ := r.try("logs", "list")
		if err == nil && len(regexp.MustCompile(fmt.Sprintf(`\[(N\d, ){%d}N\d\]`, size-1)).FindAllString(list, -1)) < partitions {
			err = errors.New(list)
		}
		return err
	})
}

// uses checks what the plan made of the copy of a node.
func (r *rescuer) uses(id cluster.NodeID, use recovery.CopyUse) {
	if !slices.ContainsFunc(r.found, func(c recovery.DataDir) bool { return c.Node.ID == id && c.Use == use }) {
		r.t.Errorf("the copy of %v is not %s: %+v", id, use, r.found)
	}
}

// serveLater registers a second service.
func (r *rescuer) serveLater() {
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
	r.callLater()
}

func (r *rescuer) callLater() {
	r.Eventually("reach the second service", func() error {
		return post(r.running()[0].host, r.running()[0].ingress, "/Later/key/greet", []byte(`"hello"`))
	})
}

// recoverOnce gives a cluster that has its metadata elsewhere.
func (r *rescuer) recoverOnce() {
	r.save()
	r.lose()
	r.follow()
	r.send(5)
	r.copies = r.t.TempDir()
}

// copy copies the data directory of a node. One that runs is copied at one moment, as a snapshot of its disk would be.
func (r *rescuer) copy(id int) {
	if r.runs(id) {
		r.Freeze(id)
		defer r.Thaw(id)
	}
	r.shell("[ ! -d %s ] || cp -r %[1]s/. %s", r.Dir(id), r.copies)
	r.shell("mkdir -p %s/n%d/db", r.copies, id) // as the plan asks of a node that never ran a partition
}

// lose ends all nodes, and copies what is left.
func (r *rescuer) lose() {
	r.gone = nil
	for id := 1; id <= len(r.nodes); id++ {
		if slices.Contains(r.day.left, id) && r.day.stopped {
			r.Stop(id)
		}
		r.Kill(id)
	}
	for id := 1; id <= len(r.nodes); id++ {
		if slices.Contains(r.day.left, id) {
			r.copy(id)
		} else {
			r.gone = append(r.gone, fmt.Sprint("N", id))
			r.Wipe(id)
		}
	}
	r.bucket.save("snapshots", filepath.Join(r.copies, "snapshots"))
	r.bucket.save(fmt.Sprint("metadata", r.stores), filepath.Join(r.copies, "metadata"))
	if r.etcd != "" && r.stores > 0 {
		r.shell("etcdctl --endpoints %s snapshot save %s/etcd.db", r.etcd, r.copies)
	}
}

// follow asks for a plan, and does its steps. Nobody answers a question of a command.
func (r *rescuer) follow() (plan *recovery.Plan) {
	r.plan, r.aside = filepath.Join(r.t.TempDir(), "plan"), r.t.TempDir()
	lost := ""
	if len(r.day.left) > 0 || r.day.backup || r.stores > 0 {
		lost = " --lost " + strings.Join(r.gone, ",")
	}
	if r.newStore {
		lost += " --new-store"
	}
	printed, said, err := r.run("restate-lint recover --format json" + lost + " --output " + r.plan + " " + r.copies)
	if err == nil {
		err = json.Unmarshal(printed, &plan)
	}
	if err != nil || len(plan.Actions) == 0 {
		r.t.Fatalf("there is no plan: %v: %s%s", err, said, printed)
	}
	if len(r.day.left) > 0 && !r.day.kept && slices.Index(plan.Left, 1) != 0 {
		r.t.Fatalf("N1 lived longest, and not %v", plan.Left)
	}
	r.found = plan.Copies
	r.t.Log(plan.Headline)
	for i, a := range plan.Actions {
		step := plan.Steps[i].Words()
		r.t.Logf("%d. %s  %s", i+1, step.Do, step.Command)
		if (a.Kind == recovery.Replicate || a.Kind == recovery.AddMembers) && r.compare(plan) == nil {
			r.t.Error("it is called complete before this step")
		}
		if !r.do(a, step, plan) {
			continue
		}
		shows := regexp.MustCompile(`^It prints "(.*?)"`).FindStringSubmatch(step.Proof)
		if step.Command != "" {
			r.Eventually("do this: "+step.Do, func() error {
				answer, err := r.typed("unset CI; " + step.Command)
				if err == nil && shows != nil && !strings.Contains(answer, shows[1]) {
					err = fmt.Errorf("it does not print %q:\n%s", shows[1], answer)
				}
				if err == nil && a.Kind == recovery.SkipGaps { // it says to repeat it
					err = r.proven(step.Proof, nil)
				}
				return err
			})
		}
		if a.Kind == recovery.FillStore {
			r.repeat(fmt.Sprintf("RESTATECTL_ADDRESS=%s %s | grep 'filled before'", r.node(1).address(), step.Command)) // N1 may be the last to join
			r.repeat(fmt.Sprintf("[ ! -e %s/nodes.sh ] || sh -e %[1]s/nodes.sh", r.plan))                               // as put.sh does after a failure
		} else if a.Kind == recovery.AddMembers || a.Kind == recovery.Replicate {
			r.repeat(step.Command)
		}
		if shows == nil {
			r.Eventually("see this: "+step.Proof, func() error { return r.proven(step.Proof, nil) })
		}
	}
	return plan
}

// repeat types a command that has worked. It may fail until the server has seen its first change.
func (r *rescuer) repeat(command string) {
	r.Eventually("repeat "+command, func() error {
		_, err := r.typed(command)
		return err
	})
}

// compare types the last step of a plan, and fails unless the recovery is complete.
func (r *rescuer) compare(plan *recovery.Plan) error {
	printed, failure, err := r.run(plan.Steps[len(plan.Steps)-1].Command.String())
	if err != nil || !strings.Contains(string(printed), "The recovery is complete") {
		return fmt.Errorf("%s%s%s", printed, failure, r.partitions())
	}
	return nil
}

// partitions says where they run, and how they are.
func (r *rescuer) partitions() string {
	list, _ := r.try("partitions", "list")
	return list
}

// settle waits until each partition has its two copies, and no more: new leaders take over meanwhile.
func (r *rescuer) settle() {
	want := fmt.Sprintf(`"leaders":%d,"replicas":%d}`, partitions, 2*partitions)
	r.Eventually("see the partitions in their places", func() error {
		got, err := r.try("sql", "--json", state)
		if err == nil && !strings.Contains(got, want) {
			err = errors.New(r.partitions())
		}
		return err
	})
}

// do does what an action needs besides its command, and reports whether that is to be typed.
func (r *rescuer) do(a recovery.Action, step health.Words, plan *recovery.Plan) bool {
	first := plan.Actions[slices.IndexFunc(plan.Actions, func(a recovery.Action) bool { return a.Kind == recovery.StartFirst })].Nodes
	if len(first) == 0 {
		first = []cluster.NodeID{1}
	}
	data := func(id cluster.NodeID) string { return filepath.Join(r.Dir(int(id)), fmt.Sprint("n", int(id))) }
	switch a.Kind {
	case recovery.StopSurvivors: // none runs
		return false
	case recovery.Compare:
		r.settle()
		r.Eventually("hear that the recovery is complete", func() error { return r.compare(plan) })
		return false
	case recovery.StopStrangers:
		for _, c := range plan.Copies {
			if c.Use == recovery.OtherCluster || c.Use == recovery.EmptyCopy {
				r.shell("rm -rf %s/%s", r.dir, c.Folder)
			}
		}
	case recovery.RestoreBackups:
		for _, id := range a.Nodes {
			r.shell("mkdir %s; cp -r %s/n%d %[1]s", r.Dir(int(id)), r.copies, int(id))
			if strings.Contains(step.Do, "Leave out replicated-metadata-server") {
				r.shell("rm -r %s/replicated-metadata-server", data(id))
			}
		}
	case recovery.MovePartitions:
		r.shell("mv %s/db* %s", data(a.Nodes[0]), r.aside)
	case recovery.ChangeSettings:
		if strings.Contains(step.Do, "a new place") {
			r.settings()
			break
		}
		for i := range r.nodes { // they have no auto-provision but that of the step
			r.shell("{ echo '%s'; grep -v ^auto-provision %s; } > changed; mv changed %[2]s", regexp.MustCompile(`auto-provision = \w+`).FindString(step.Do), r.Config(i+1))
		}
	case recovery.StartFirst:
		if strings.Contains(step.Do, "replicated-metadata-server") {
			for _, id := range plan.Left {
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
		if strings.Contains(step.Do, "start it as always") {
			r.Restart(1)
		}
		fallthrough
	case recovery.StartEmpty:
		for id := 1; id <= len(r.nodes); id++ {
			all := a.Kind == recovery.StartEmpty && len(a.Nodes) == 0
			if !r.runs(id) && (all || slices.Contains(a.Nodes, cluster.NodeID(id))) {
				r.Restart(id)
			}
		}
	case recovery.LookForDisks, recovery.KeepCopies, recovery.FillStore, recovery.SkipGaps, recovery.SavePartitions, recovery.TrimLogs, recovery.MakeRules,
		recovery.AddMembers, recovery.Replicate:
	default:
		r.t.Fatalf("nobody knows how to do this: %s", a.Kind)
	}
	return true
}

// waitForPort waits until a node listens. With auto-provision, it is making a cluster by then.
func (r *rescuer) waitForPort(id int) {
	r.Eventually("reach the server", func() error {
		connection, err := net.Dial("tcp", net.JoinHostPort(r.node(id).host, fmt.Sprint(r.node(id).port)))
		if err != nil {
			return err
		}
		return connection.Close()
	})
}

// save makes a snapshot of each partition.
func (r *rescuer) save() {
	command := "restatectl snapshots create"
	if r.day.idle {
		command += " 0 1"
	}
	r.Eventually("save the partitions", func() error {
		_, err := r.typed(command)
		return err
	})
}

// limit makes a rule.
func (h *hands) limit(concurrency int) {
	rule := fmt.Sprintf(`[{"pattern": "*", "limits": {"concurrency": %d}}]`, concurrency)
	if _, said, err := h.run("curl --fail --silent --show-error --request PUT --header content-type:application/json --data '" + rule + "' $RESTATE_ADMIN_URL/limits/rules"); err != nil {
		h.t.Fatalf("%v: %s", err, said)
	}
}

// miss lets a node miss some records: the others take them without it.
func (h *hands) miss(id int) {
	h.Freeze(id)
	loaded := make(chan bool)
	go func() {
		h.Load(50)
		close(loaded)
	}()
	time.Sleep(time.Second)
	h.Thaw(id)
	<-loaded
}

// settings changes those of all nodes as the plan says. They have no auto-provision but that of the plan.
func (r *rescuer) settings() {
	more, err := os.ReadFile(filepath.Join(r.plan, "restate.toml"))
	if err != nil {
		r.t.Fatal(err)
	}
	r.stores++
	top, client, _ := strings.Cut(string(more), "\n[metadata-client]")
	client, etcd, _ := strings.Cut(client, "# [metadata-client]")
	client = strings.Replace(client, "BUCKET/metadata", fmt.Sprint("bucket/metadata", r.stores), 1) + strings.ReplaceAll(r.bucket.access(), "worker.snapshots.", "")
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
