//go:build unix

package livecluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/recovery"
)

// Most disks are gone for good. The cluster works again by nothing but the printed plan.
func TestRecovery(t *testing.T) {
	for _, test := range []struct {
		name   string
		nodes  int
		left   []int
		before func(*hands) // what happens before the others are lost
	}{
		{"one was stopped, and misses records", 3, []int{1}, func(h *hands) { h.miss(1) }},
		{"one was killed, and misses records", 3, []int{1}, func(h *hands) { h.miss(1) }},
		{"one misses records that snapshots have, and nothing was trimmed", 3, []int{1}, func(h *hands) {
			h.miss(1)
			h.save()
			answers(t, h.Cluster, "behind the snapshots")
		}},
		{"one had ended long before", 3, []int{1}, func(h *hands) {
			h.Kill(1)
			answers(t, h.Cluster, "without N1")
			h.save()
		}},
		{"two of five, and one has old metadata", 5, []int{1, 2}, func(h *hands) {
			h.miss(1)
			h.Kill(2)
			h.must("logs", "reconfigure", "--log-id", "0-3")
		}},
		{"one was stopped, and there are rules", 3, []int{1}, func(h *hands) { h.limit(3); h.limit(4); h.limit(5) }},
		{"all data nodes, and the metadata servers are others", 5, []int{1, 2, 3}, (*hands).save},
		{"one of three, and the cluster was recovered before", 3, []int{1}, (*hands).save},
		{"one, and the others are a new cluster", 3, []int{1}, (*hands).save},
		{"one, and another came back empty yesterday", 3, []int{1}, func(h *hands) {
			h.Kill(2)
			h.Wipe(2)
			h.Restart(2)
			time.Sleep(5 * time.Second) // not all partitions answer then
		}},
		{"all, and one was copied while it ran", 3, []int{1}, (*hands).save},
		{"only snapshots", 3, nil, func(h *hands) { // made under load
			loaded := make(chan bool)
			go func() {
				h.Load(200)
				close(loaded)
			}()
			h.save()
			<-loaded
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			defer survive(t)
			bucket := newBucket(t, "127.0.0.1")
			settings := bucket.settings()
			if strings.Contains(test.name, "nothing was trimmed") {
				settings = strings.Replace(settings, `"1s"`, `"1h"`, 1)
			}
			h := &hands{lost: make(map[int]bool)}
			if len(test.left) < 3 {
				h.Cluster = Start(t, "1.8.1", test.nodes, settings)
			} else {
				metadata, data := "roles = [\"admin\", \"http-ingress\", \"metadata-server\"]\n"+settings, "roles = [\"worker\", \"log-server\", \"http-ingress\"]\n"+settings
				h.Cluster = launch(t, "1.8.1", 3, []string{metadata, metadata, metadata, data, data}, "--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
			}
			h.findRestateLint()
			h.Serve()
			answers(t, h.Cluster, "before")
			requests := newLedger(t, h.Cluster)
			requests.send(5)
			h.save()
			requests.send(5)
			test.before(h)
			r := &rescuer{hands: h, t: t, left: test.left, bucket: bucket}
			late := 0 // requests that nothing has
			if r.copies = t.TempDir(); strings.Contains(test.name, "while it ran") {
				r.copy(1)
			}
			if len(test.left) == 0 || strings.Contains(test.name, "while it ran") {
				late = 3
				requests.send(late)
			}
			if strings.Contains(test.name, "recovered before") {
				r.lose("")
				r.follow(" --lost N2,N3")
				requests.send(5)
				r.copies = t.TempDir()
			}
			plan := r.follow(r.lose(test.name))
			if strings.Contains(test.name, "rules") {
				h.Eventually("see that the rules count", func() error {
					old, err := h.try("sql", "--json", "SELECT count(*) AS n FROM partition_state WHERE applied_rule_book_version = 3")
					if err == nil && !strings.Contains(old, `"n":0`) {
						err = errors.New(old)
					}
					return err
				})
			}
			h.repair(h.check())
			answers(t, h.Cluster, "after the last step")
			compared, said, err := h.run(plan.Steps[len(plan.Steps)-1].Command)
			if t.Logf("%s", compared); err != nil || !strings.Contains(string(compared), "The recovery is complete") {
				t.Errorf("%v: %s", err, said)
			}
			for _, p := range plan.Partitions {
				lost := requests.lost(p.Partition)
				t.Logf("partition %d lost %d of %d requests, and was said to lose %d records", p.Partition, lost, requests.sent, p.Gone)
				if lost > late && (!p.Cut || p.Gone > 0 && lost > int(p.Gone)) || late > 0 && lost != late {
					t.Errorf("that is more than the plan says: %+v", p)
				}
			}
		})
	}
}

// A rescuer is somebody who follows the plan.
type rescuer struct {
	*hands
	t      *testing.T
	left   []int
	bucket *bucket
	copies string
	aside  string
	plan   string // the folder with its files
	rounds int
}

// copy copies the data directory of a node, which may run.
func (r *rescuer) copy(id int) {
	if _, said, err := r.run(fmt.Sprintf("cp -r %s/. %s", r.Dir(id), r.copies)); err != nil {
		r.t.Logf("copied what was there: %s", said) // databases remove files
	}
}

// lose ends all nodes, and leaves only the copies. It returns what to say of them.
func (r *rescuer) lose(how string) string {
	var lost []string
	for id := 1; id <= len(r.Cluster.nodes); id++ {
		switch left := slices.Contains(r.left, id); {
		case !r.runs(id):
		case left && strings.Contains(how, "stopped"):
			r.Stop(id)
		default:
			r.Kill(id)
		}
		if !slices.Contains(r.left, id) {
			lost = append(lost, fmt.Sprintf("N%d", id))
			if id == 2 && strings.Contains(how, "yesterday") {
				r.copy(id)
				lost = nil
			}
			r.Wipe(id)
		} else if !strings.Contains(how, "while it ran") {
			r.copy(id)
		} else {
			r.Wipe(id)
			lost = append(lost, fmt.Sprintf("N%d", id))
		}
	}
	if strings.Contains(how, "new cluster") {
		r.Restart(2)
		r.Restart(3)
		r.provision("--num-partitions", "4")
		for id := 2; id <= 3; id++ {
			r.Kill(id)
			r.copy(id)
			r.Wipe(id)
		}
	}
	r.bucket.save("snapshots", filepath.Join(r.copies, "snapshots"))
	if r.rounds > 0 {
		r.bucket.save(fmt.Sprint("metadata", r.rounds), filepath.Join(r.copies, "metadata"))
	}
	if len(r.left) == 0 {
		return ""
	}
	return " --lost " + strings.Join(lost, ",")
}

// follow asks for a plan, and does its steps.
func (r *rescuer) follow(lost string) (plan recovery.Plan) {
	r.rounds++
	r.plan, r.aside = filepath.Join(r.t.TempDir(), "plan"), r.t.TempDir()
	printed, said, err := r.run("restate-lint recover --format json" + lost + " --output " + r.plan + " " + r.copies)
	if err == nil {
		err = json.Unmarshal(printed, &plan)
	}
	if err != nil {
		r.t.Fatalf("%v: %s", err, said)
	}
	if newest := slices.Index(plan.Left, "N1"); len(r.left) > 0 && newest != 0 {
		r.t.Fatalf("N1 lived longest, and not %v", plan.Left)
	}
	r.t.Log(plan.Headline)
	for i, step := range plan.Steps {
		r.t.Logf("%d. %s  %s", i+1, step.Do, step.Command)
		r.do(step.Do)
		if strings.HasPrefix(step.Do, "If ") || strings.HasPrefix(step.Command, "restate-lint ") {
			continue
		}
		shows := regexp.MustCompile(`^It prints "(.*?)"`).FindStringSubmatch(step.Proof)
		r.Eventually("do this: "+step.Do, func() error {
			if step.Command == "" {
				return nil
			}
			answer, err := r.typed(step.Command)
			if err == nil && shows != nil && !strings.Contains(answer, shows[1]) {
				err = fmt.Errorf("it does not print %q:\n%s", shows[1], answer)
			}
			return err
		})
		if shows == nil {
			r.Eventually("see this: "+step.Proof, func() error { return r.proven(step.Proof, r.nodes(step.Do)) })
		}
	}
	return plan
}

func (r *rescuer) nodes(text string) (ids []int) {
	for _, match := range nodeID.FindAllStringSubmatch(text, -1) {
		var id int
		_, _ = fmt.Sscan(match[1], &id)
		ids = append(ids, id)
	}
	return ids
}

// save makes a snapshot of each partition.
func (h *hands) save() {
	h.Eventually("save all partitions", func() error {
		_, err := h.typed("restatectl snapshots create")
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

// settings lets all nodes keep the metadata in the bucket.
func (r *rescuer) settings() {
	more, err := os.ReadFile(filepath.Join(r.plan, "restate.toml"))
	if err != nil {
		r.t.Fatal(err)
	}
	top, client, _ := strings.Cut(string(more), "\n[metadata-client]")
	client, _, _ = strings.Cut(strings.Replace(client, "BUCKET/metadata", fmt.Sprint("bucket/metadata", r.rounds), 1), "# Or")
	for i := range r.Cluster.nodes {
		r.configure(i + 1)
		settings, err := os.ReadFile(r.Config(i + 1))
		if err != nil {
			r.t.Fatal(err)
		}
		before, _, _ := strings.Cut(strings.Replace(string(settings), "auto-provision = false\n", "", 1), "[metadata-client]")
		top := top
		if strings.Contains(before, "roles = [") { // it has others
			before = strings.Replace(before, `, "metadata-server"`, "", 1)
			top = regexp.MustCompile(`(?m)^roles = .*$`).ReplaceAllString(top, "")
		}
		text := top + "\n" + before + "[metadata-client]" + client + strings.ReplaceAll(r.bucket.access(), "worker.snapshots.", "")
		if err := os.WriteFile(r.Config(i+1), []byte(text), 0o600); err != nil {
			r.t.Fatal(err)
		}
	}
}

// do is what a step says besides its command.
func (r *rescuer) do(text string) {
	move := func(from, to string, names ...string) {
		for _, name := range names {
			if err := os.Rename(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
				r.t.Fatal(err)
			}
		}
	}
	data := func() string { id := r.nodes(text)[0]; return filepath.Join(r.Dir(id), fmt.Sprintf("n%d", id)) }
	for _, phrase := range []struct {
		begins string
		do     func()
	}{
		{"Change the restate.toml", r.settings},
		{"Move ", func() {
			if strings.Contains(text, "replicated-metadata-server") {
				move(data(), r.aside, "replicated-metadata-server")
			}
			move(data(), r.aside, ".cluster-marker")
			r.Restart(r.nodes(text)[0], "--metadata-migration-mode")
			time.Sleep(3 * time.Second)
		}},
		{"Start the first server alone", func() { r.Restart(1, "--metadata-migration-mode"); time.Sleep(3 * time.Second) }},
		{"Stop the first server, and start it", func() { r.Stop(1); r.Restart(1) }},
		{"Start the other servers", func() {
			for i := range r.Cluster.nodes[1:] {
				r.Restart(i + 2)
			}
		}},
		{"Stop N", func() {
			r.Stop(r.nodes(text)[0])
			move(r.aside, data(), ".cluster-marker")
			for _, id := range r.left {
				r.Restart(id)
			}
		}},
		{"Start an empty server", func() {
			for id := range r.Cluster.nodes {
				if !r.runs(id + 1) {
					r.Restart(id + 1)
				}
			}
		}},
		{"If ", func() {}}, {"Put the copies", func() {}}, {"Copy the folder", func() {}}, {"Make the new metadata store", func() {}},
		{"Stop the server", func() {}}, // their data directories are gone
		{"Put the copy of", func() {
			if _, said, err := r.run(fmt.Sprintf("mkdir %s; cp -r %s/n1 %[1]s", r.Dir(1), r.copies)); err != nil {
				r.t.Fatalf("%v: %s", err, said)
			}
		}},
		{"Save all partitions", func() {}}, {"Make the rules", func() {}}, {"Keep as many copies", func() {}}, {"See whether all", func() {}},
	} {
		if strings.HasPrefix(text, phrase.begins) {
			phrase.do()
			return
		}
	}
	r.t.Fatalf("nobody knows how to do this: %s", text)
}
