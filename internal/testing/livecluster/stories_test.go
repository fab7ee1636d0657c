//go:build unix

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
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/commands"
)

// Each story causes something, for which one rule speaks, and then does nothing but what restate-lint prints, until it says that the cluster works.
var stories = []struct {
	name  string
	rule  string
	nodes int
	cause func(*hands)
}{
	{"a node is killed for good and replaced", "node-dead", 3, func(h *hands) { h.lose(3) }},
	{"two of three nodes are killed", "node-dead", 3, func(h *hands) {
		h.Kill(2)
		h.Kill(3)
	}},
	{"a whole data directory is lost", "log-server-data-loss", 3, func(h *hands) {
		h.Kill(3)
		h.Wipe(3)
		h.Restart(3) // its log server notices, and ends it
		h.WaitEnded(3)
	}},
	{"a disk is lost, and each log needs all nodes", "log-server-data-loss", 3, func(h *hands) {
		h.must("config", "set", "--log-replication", "3")
		h.Eventually("see three copies of everything", func() error {
			h.must("logs", "reconfigure", "--log-id", "0-3")
			if found := wrong(h.check()); len(found) > 0 {
				return fmt.Errorf("%v", found)
			}
			return nil
		})
		h.Load(100)
		h.Kill(3)
		h.Wipe(3)
		h.Restart(3)
		h.WaitEnded(3)
	}},
	{"a log store is emptied", "", 3, func(h *hands) {
		for range 2 {
			h.must("logs", "reconfigure", "--log-id", "0-3")
			h.Load(100)
		}
		h.Kill(3)
		stores, _ := filepath.Glob(filepath.Join(h.Dir(3), "*", "log-store"))
		if len(stores) != 1 || os.RemoveAll(stores[0]) != nil {
			h.t.Fatalf("cannot remove the log store of N3: %v", stores)
		}
		h.must("nodes", "set-storage-state", "--nodes", "N3", "--storage-state", "provisioning", "--force")
		h.Restart(3)
		h.Eventually("see that N3 has lost records, or may have", func() error { // it is sure if N3 happened to sequence some
			if c := h.check().Condition; c.Data != health.UndecidedData && c.Data != health.AtRisk || len(c.Impaired)+len(c.Unresponsive) > 0 {
				return errors.New(c.Headline.String())
			}
			return nil
		})
	}},
	{"a replication that the cluster cannot meet", "replication-unsatisfiable", 3, func(h *hands) {
		h.must("config", "set", "--log-replication", "5")
		h.Eventually("see the logs stop", func() error {
			if c := h.check().Condition; c.Service != health.Outage {
				return errors.New(c.Headline.String())
			}
			return nil
		})
	}},
	{"nodes restart while leader election is frozen", "policy-frozen", 3, func(h *hands) {
		for partition := range partitions {
			h.must("partitions", "leadership", "freeze", fmt.Sprint(partition), "--reason", "maintenance")
		}
		for id := range h.nodes {
			h.Kill(id + 1)
			h.Restart(id + 1)
			h.Eventually("see it again", func() error { return h.runsInCluster(id + 1) })
		}
	}},
	{"a node is taken out of an idle cluster", "", 4, func(h *hands) {
		h.takeOut("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"a node that lost its vote is taken out", "", 4, func(h *hands) {
		h.Kill(3)
		folders, _ := filepath.Glob(filepath.Join(h.Dir(3), "*", "replicated-metadata-server"))
		if len(folders) != 1 || os.RemoveAll(folders[0]) != nil {
			h.t.Fatalf("cannot remove the metadata of N3: %v", folders)
		}
		h.Restart(3)
		h.Eventually("see that N3 does not vote", func() error {
			if c := h.check().Condition; !slices.Equal(c.Impaired, []health.WeakNode{{Node: 3, Fault: health.NoVote}}) || len(c.Partitions.Stopped) > 0 {
				return errors.New(c.Headline.String())
			}
			return nil
		})
		h.takeOut("restate-lint capture | sh | restate-lint removable N3 -")
	}},
	{"a node is taken out under load", "", 4, func(h *hands) {
		end, ended := make(chan bool), make(chan bool)
		defer func() { // also if a step fails
			close(end)
			<-ended
		}()
		go func() {
			defer close(ended)
			for {
				silent := h.Load(4)
				for tries := 0; tries < 3 && len(silent) > 0; tries++ { // they may have been sent to N4 when it stopped
					silent = h.Load(4)
				}
				if len(silent) > 0 {
					h.t.Errorf("there is no answer for %v", silent)
				}
				select {
				case <-end:
					return
				case <-time.After(100 * time.Millisecond):
				}
			}
		}()
		h.takeOut("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"a node is removed too early", "removed-too-early", 4, (*hands).removeTooEarly},
	{"a node is removed too early, and there is no place for snapshots", "removed-too-early", 4, func(h *hands) {
		h.restartAll("")
		h.removeTooEarly()
	}},
	{"a log is trimmed beyond its snapshot", "trim-gap", 3, func(h *hands) {
		var state []struct{ LSN, Archived uint64 }
		look := func(done func() bool) error {
			rows := h.must("sql", "--json", `SELECT min(applied_log_lsn) AS "LSN", max(archived_log_lsn) AS "Archived" FROM partition_state WHERE partition_id = 1`)
			if err := json.Unmarshal([]byte(rows), &state); err != nil || !done() {
				return errors.Join(err, errors.New(rows))
			}
			return nil
		}
		h.Eventually("know the snapshot", func() error { // a new leader has to make one of its own
			h.must("snapshots", "create", "1")
			return look(func() bool { return state[0].Archived > 0 })
		})
		snapshot := state[0].Archived
		h.Load(100)
		h.Eventually("apply more than the snapshot has", func() error { return look(func() bool { return state[0].LSN > snapshot }) })
		h.must("logs", "trim", "1", "--trim-point", strconv.FormatUint(state[0].LSN, 10))
	}},
	{"an unknown node is patched into a nodeset", "unknown-node", 3, func(h *hands) {
		var config struct {
			Logs [][2]json.RawMessage
		}
		if err := json.Unmarshal([]byte(h.must("metadata", "get", "--key", "bifrost_config")), &config); err != nil {
			h.t.Fatal(err)
		}
		var log struct {
			Chain [][2]json.RawMessage
		}
		var segment struct{ Params string }
		if err := errors.Join(json.Unmarshal(config.Logs[0][1], &log), json.Unmarshal(log.Chain[len(log.Chain)-1][1], &segment)); err != nil {
			h.t.Fatal(err)
		}
		patch, _ := json.Marshal([]any{map[string]any{
			"op": "replace", "path": fmt.Sprintf("/logs/0/1/chain/%d/1/params", len(log.Chain)-1),
			"value": regexp.MustCompile(`"nodeset":\[`).ReplaceAllString(segment.Params, `"nodeset":[9,`),
		}})
		h.must("metadata", "patch", "--key", "bifrost_config", "--patch", string(patch))
	}},
	{"two nodes are lost one after the other", "node-dead", 5, func(h *hands) {
		h.lose(3)
		h.Add(h.repository)
		h.Eventually("see the new node", func() error { return h.runsInCluster(6) })
		h.must("logs", "reconfigure", "--log-id", "0-3")
		h.Load(100)
		h.lose(4)
	}},
	{"lost nodes are disabled, and no trim can be confirmed", "removed-too-early", 5, func(h *hands) {
		h.lose(3)
		h.lose(4)
		h.must("nodes", "set-storage-state", "--nodes", "N3,N4", "--storage-state", "disabled", "--force")
	}},
	{"a server gets another name", "duplicate-address", 3, func(h *hands) {
		h.node(3).renamed = "n3-new"
		h.again(3)
		h.Eventually("see the new node", func() error { return h.runsInCluster(4) })
	}},
	{"a disk is full", "", 3, func(h *hands) {
		if !h.MoveToSmallDisk(3) {
			h.t.Skip("only root can make a small disk, on Linux")
		}
		h.WaitHealthy()
		h.padding = 500_000 // its log has some space of its own
		h.Eventually("see that N3 takes no records, or ends", func() error {
			h.FillDisk(3) // again and again: RocksDB gives space back
			h.Load(100)
			if c := h.check().Condition; len(c.Impaired)+len(c.Unresponsive) == 0 {
				return errors.New(c.Headline.String())
			}
			return nil
		})
		h.padding = 0
	}},
	{"two processes hang", "node-dead", 3, func(h *hands) {
		h.Freeze(2)
		h.Freeze(3)
	}},
	{"a log store is damaged, and the server ends at every start", "node-dead", 3, func(h *hands) {
		h.Kill(3)
		manifests, _ := filepath.Glob(filepath.Join(h.Dir(3), "*", "log-store", "MANIFEST-*"))
		if len(manifests) == 0 {
			h.t.Fatal("the log store of N3 is elsewhere")
		}
		for _, name := range manifests {
			if err := os.WriteFile(name, []byte("damaged"), 0o600); err != nil {
				h.t.Fatal(err)
			}
		}
		h.Restart(3)
		h.WaitEnded(3)
	}},
	{"a node is taken out, and three snapshots are kept", "", 4, func(h *hands) {
		h.repository += "worker.snapshots.num-retained = 3\n"
		h.restartAll(h.repository)
		h.Eventually("see that all nodes reach each other again", func() error {
			if c := h.check().Condition; c.Service != health.Working {
				return errors.New(c.Headline.String())
			}
			return nil
		})
		h.takeOut("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"a new cluster uses the snapshots of an old one", "partition-not-working", 3, func(h *hands) {
		h.Load(100)
		h.must("snapshots", "create")
		for id := range h.nodes {
			h.Kill(id + 1)
			h.Wipe(id + 1)
		}
		for id := range h.nodes {
			h.Restart(id + 1)
		}
		h.provision("--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
		h.renewed = true
	}},
	{"a cluster of one node grows to three", "", 1, func(h *hands) {
		h.Add(h.repository, h.repository)
		for id := range h.nodes {
			h.Eventually("see the new nodes", func() error { return h.runsInCluster(id + 1) })
		}
	}},
}

// lose ends a node whose disk nobody finds again.
func (h *hands) lose(id int) {
	h.Kill(id)
	h.Wipe(id)
	h.lost[id] = true
	h.wiped++
}

func (h *hands) removeTooEarly() {
	h.Kill(4)
	h.must("metadata-server", "remove-node", "N4")
	h.must("nodes", "set-storage-state", "--nodes", "N4", "--storage-state", "disabled", "--force")
	h.must("nodes", "set-worker-state", "--nodes", "N4", "--worker-state", "disabled", "--force")
	h.must("nodes", "remove", "--nodes", "N4")
}

// restartAll restarts the nodes that run with other settings, one by one.
func (h *hands) restartAll(settings string) {
	for i, n := range h.nodes {
		if h.runs(i + 1) {
			n.settings = settings
			h.configure(i + 1)
			h.Kill(i + 1)
			h.Restart(i + 1)
			h.Eventually("see it back", func() error { return h.proven("restatectl status shows no node as offline.", nil) })
			h.WaitHealthy()
		}
	}
}

// The test program is restate-lint for the commands that it is told to type.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "restate-lint" {
		os.Exit(commands.Run(os.Args[1:], commands.Environment{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Getenv: os.Getenv}))
	}
	os.Exit(m.Run())
}

func TestStories(t *testing.T) {
	for _, story := range stories {
		t.Run(story.name, func(t *testing.T) {
			t.Parallel()
			defer survive(t)
			h := &hands{repository: newBucket(t, "127.0.0.1").settings(), lost: make(map[int]bool)}
			h.Cluster = Start(t, "1.8.1", story.nodes, h.repository)
			h.findRestateLint()
			h.Serve()
			answers(t, h.Cluster, "before")
			story.cause(h)
			result := h.check()
			if story.rule != "" {
				h.Eventually("see the fault as one problem", func() error {
					if result = h.check(); len(wrong(result)) != 1 || wrong(result)[0] != story.rule {
						return fmt.Errorf("%s, and the rules %v speak", result.Condition.Headline, wrong(result))
					}
					return nil
				})
			}
			h.repair(result)
			if h.renewed {
				h.Serve()
			}
			answers(t, h.Cluster, "after the last step")
		})
	}
}

// wrong are the rules of all problems but notes, and the verdict if no rule explains it.
func wrong(result *analyze.Result) (found []string) {
	for _, problem := range result.Problems() {
		if problem.Severity > lint.Note {
			found = append(found, problem.Rule())
		}
	}
	if c := result.Condition; len(found) == 0 && (c.Service != health.Working || !c.Sound()) {
		found = append(found, c.Headline.String())
	}
	return found
}

// Hands do what is printed, and nothing else.
type hands struct {
	*Cluster
	lost       map[int]bool // the nodes that nobody can bring back
	wiped      int          // how many lost their data, also if they came back empty
	repository string       // the settings for a place for snapshots
	trim       string       // the last command that trimmed logs
	renewed    bool         // the cluster is another one, and does not know the service yet
}

// findRestateLint lets shells find the program under its name.
func (h *hands) findRestateLint() {
	program, err := os.Executable()
	if err == nil {
		err = os.Symlink(program, filepath.Join(h.dir, "restate-lint"))
	}
	if err != nil {
		h.t.Fatal(err)
	}
}

// repair does what each report says, until nothing is wrong.
func (h *hands) repair(result *analyze.Result) {
	h.t.Helper()
	for rounds := 0; len(wrong(result)) > 0; rounds++ {
		c := result.Condition
		steps := c.Steps
		for _, problem := range result.Problems() { // each has its first step below it
			if len(c.Steps) == 0 && problem.Severity > lint.Note && len(problem.Causes[0].Steps) > 0 {
				steps = append(steps, problem.Causes[0].Steps[0])
			}
		}
		if rounds == 12 || len(steps) == 0 {
			h.t.Fatalf("after %d rounds the cluster is %s, its data %s: %s\n%v %+v", rounds, c.Service, c.Data, c.Headline, wrong(result), steps)
		}
		h.t.Logf("%s, data %s: %s", c.Service, c.Data, c.Headline)
		h.follow(steps)
		result = h.check()
	}
}

// run runs a command as it stands, in a shell that finds restate-lint, restatectl and the cluster.
func (h *hands) run(command string) (output, failure []byte, err error) {
	ctx, cancel := context.WithTimeout(h.t.Context(), time.Minute)
	defer cancel()
	shell := exec.CommandContext(ctx, "sh", "-c", command)
	shell.Env = append(os.Environ(), "CI=true", "RESTATECTL_ADDRESS="+addresses(h.running()), "RESTATE_ADMIN_URL="+h.adminURL(),
		"PATH="+strings.Join([]string{h.dir, filepath.Dir(h.restatectl), os.Getenv("PATH")}, string(os.PathListSeparator)))
	var printed, said bytes.Buffer
	shell.Dir, shell.Stdout, shell.Stderr = h.dir, &printed, &said
	err = shell.Run()
	return printed.Bytes(), said.Bytes(), err
}

// adminURL is that of a node that runs; empty if none does.
func (h *hands) adminURL() string {
	for _, n := range h.running() {
		return fmt.Sprintf("http://%s:%d", n.host, n.admin)
	}
	return ""
}

// ask types a command that ends in a question to restate-lint, and decodes the answer. LAST_CAPTURE names a file that keeps the capture.
func (h *hands) ask(command string, answer any) {
	h.t.Helper()
	printed, said, _ := h.run(regexp.MustCompile(`restate-lint (check|removable) `).ReplaceAllString(command, "tee $${LAST_CAPTURE:-/dev/null} | $0--format json "))
	if err := json.Unmarshal(printed, answer); err != nil {
		h.t.Fatalf("%s: %v: %s", command, err, said)
	}
}

// noticed waits until the nodes know who of them lives, or have said the same for some seconds: people ask later.
func (h *hands) noticed() {
	said := ""
	for end := time.Now().Add(8 * time.Second); time.Now().Before(end); time.Sleep(500 * time.Millisecond) {
		alive, err := h.try("sql", "--json", "SELECT count(*) AS n FROM nodes WHERE state = 'alive'")
		if err == nil && strings.Contains(alive, fmt.Sprintf(`"n":%d}`, len(h.running()))) {
			return
		}
		if alive != said {
			said, end = alive, time.Now().Add(8*time.Second)
		}
	}
}

// check judges the cluster as it is.
func (h *hands) check() *analyze.Result {
	h.t.Helper()
	h.noticed()
	var report analyze.Report
	h.ask("restate-lint capture | sh | restate-lint check -", &report)
	return report.Captures[0]
}

// must runs restatectl to cause something.
func (h *hands) must(arguments ...string) string {
	h.t.Helper()
	output, err := h.try(arguments...)
	if err != nil {
		h.t.Fatal(err)
	}
	return output
}

// Phrases say what to do without a command, or what to make of its answer. The function reports whether the step is done.
var phrases = []struct {
	says *regexp.Regexp
	do   func(h *hands, nodes []int, answer string) (done bool)
}{
	{regexp.MustCompile(`^(Start (the other nodes that are down|.* with the existing data)|If the process of .* has ended, start it)`), func(h *hands, nodes []int, _ string) bool {
		if len(nodes) == 0 {
			for id := range h.nodes {
				nodes = append(nodes, id+1)
			}
		}
		for _, id := range nodes {
			if !h.runs(id) && !h.lost[id] {
				h.Restart(id)
			}
		}
		return true
	}},
	{regexp.MustCompile(`^Remove the data directory of .* and start the node`), func(h *hands, nodes []int, _ string) bool {
		for _, id := range nodes {
			h.Wipe(id)
			h.Restart(id)
		}
		return true
	}},
	{regexp.MustCompile(`^Set worker\.snapshots\.destination .* on all nodes and restart them one by one`), func(h *hands, _ []int, _ string) bool {
		h.restartAll(h.repository)
		return true
	}},
	{regexp.MustCompile(`^If a partition still has no leader that applies records, restart `), func(h *hands, nodes []int, _ string) bool {
		for end := time.Now().Add(time.Minute); time.Now().Before(end) && len(h.check().Condition.Partitions.Stopped) > 0; { // as the step before says
			time.Sleep(time.Second)
		}
		for _, id := range nodes {
			if len(h.check().Condition.Partitions.Stopped) > 0 {
				h.Kill(id)
				h.Restart(id)
				h.Eventually("see the node back", func() error { return h.runsInCluster(id) })
			}
		}
		return true
	}},
	{regexp.MustCompile(`^Stop N\d+\b`), func(h *hands, nodes []int, _ string) bool {
		for _, id := range nodes {
			h.Kill(id)
		}
		return true
	}},
	{regexp.MustCompile(`^See whether the process of .* still runs\. If it does, and another node gets no answer either, it hangs: end it`), func(h *hands, nodes []int, _ string) bool {
		for _, id := range nodes {
			if id <= len(h.nodes) { // else its server runs as another node again
				h.Kill(id)
			}
		}
		return true
	}},
	{regexp.MustCompile(`^Free space on the disk of .* Then restart the server`), func(h *hands, nodes []int, _ string) bool {
		if err := os.Remove(h.filler(nodes[0])); err != nil {
			h.t.Fatal(err)
		}
		h.again(nodes[0])
		return true
	}},
	{regexp.MustCompile(`^Set node-name = "n\d+" for the server of .* again, and restart it`), func(h *hands, _ []int, _ string) bool {
		for id := range h.nodes {
			if h.node(id+1).renamed != "" {
				h.node(id + 1).renamed = ""
				h.again(id + 1)
				h.Eventually("see the old node", func() error { return h.runsInCluster(id + 1) })
			}
		}
		return true
	}},
	{regexp.MustCompile(`^See whether worker\.snapshots\.destination answers\. If it does, and has snapshots of another cluster`), func(h *hands, _ []int, _ string) bool {
		h.repository = strings.Replace(h.repository, "/snapshots", "/new", 1)
		for id, n := range h.nodes {
			n.settings = h.repository
			h.again(id + 1)
		}
		return true
	}},
	{regexp.MustCompile(`^If the disk of N\d+ is gone for good, let the node come back empty: type this, then start a server with the same node-name`), func(h *hands, nodes []int, _ string) bool {
		delete(h.lost, nodes[0])
		h.Wipe(nodes[0])
		h.Restart(nodes[0])
		return true
	}},
	{regexp.MustCompile(`^See whether a node is still offline\. If one ended again, its log says why`), func(h *hands, _ []int, answer string) bool {
		for id := range h.nodes {
			log, err := os.ReadFile(h.Log(id + 1))
			switch {
			case err != nil || h.runs(id+1):
			case bytes.Contains(log, []byte("Corruption")):
				h.lost[id+1] = true
			case bytes.Contains(log, []byte("No space left")) && os.Remove(h.filler(id+1)) == nil:
				h.Restart(id + 1)
			}
		}
		return strings.Count(answer, " offline ") <= len(h.lost)
	}},
	{regexp.MustCompile(`^Wait until .* alive and read-write`), func(_ *hands, nodes []int, answer string) bool {
		return regexp.MustCompile(fmt.Sprintf(`\bN%d .* read-write .* Alive `, nodes[0])).MatchString(answer)
	}},
	{regexp.MustCompile(`^Wait until no partition runs on `), func(_ *hands, nodes []int, answer string) bool {
		return !strings.Contains(answer, fmt.Sprintf(" N%d:", nodes[0]))
	}},
	{regexp.MustCompile(`^Check that each log has only one segment left\. If not, send requests with different keys, and trim again`), func(h *hands, _ []int, answer string) bool {
		if strings.Count(answer, "\n1/1 segments") == strings.Count(answer, " segments shown") {
			return true
		}
		h.Load(10 * partitions)
		_, _ = h.typed(h.trim)
		return false
	}},
	{regexp.MustCompile(`^(If (no node starts|it says that no snapshot repository is configured),|Until then send) `), func(*hands, []int, string) bool { return true }},
}

// Steps that people leave out: what they depend on is not so, or nobody answers.
var leaveOut = regexp.MustCompile(`^(Look for the old disk of|No node can start partitions?|Do(es)? N\d.* run\?|If most disks are gone) `)

var nodeID = regexp.MustCompile(`\bN(\d+)\b`)

var withoutSnapshot = regexp.MustCompile(`Failed to create snapshot for partition \d+`)

func (h *hands) follow(steps []health.Step) {
	h.t.Helper()
	for i := range steps {
		step := steps[i].Words()
		h.t.Logf("%d. %s  %s", i+1, step.Do, step.Command)
		if leaveOut.MatchString(step.Do) {
			continue
		}
		var nodes []int
		for _, match := range nodeID.FindAllStringSubmatch(step.Do, -1) {
			id, _ := strconv.Atoi(match[1])
			nodes = append(nodes, id)
		}
		if strings.HasPrefix(step.Do, "If a node is gone for good, or its data is damaged, start a new one") {
			if len(h.lost) == 0 {
				continue
			}
			h.Add(h.nodes[0].settings)
			h.Eventually("see the new node", func() error { return h.runsInCluster(len(h.nodes)) })
		}
		if strings.HasPrefix(step.Do, "If the disk of") && !h.lost[nodes[0]] || strings.HasPrefix(step.Do, "If the data of") && h.lost[nodes[0]] {
			continue
		}
		if strings.HasPrefix(step.Command, "restate-lint ") {
			h.takeOut(step.Command)
			return
		}
		if strings.Contains(step.Command, "--trim-log") {
			h.trim = step.Command
		}
		prints, began := printed.FindStringSubmatch(step.Proof), time.Now()
		h.Eventually("do this: "+step.Do, func() error {
			answer := ""
			if step.Command != "" {
				var err error
				if answer, err = h.typed(step.Command); err != nil {
					if h.wiped > 1 && withoutSnapshot.MatchString(err.Error()) && time.Since(began) > time.Minute {
						h.t.Skipf("a partition waits for a record that only the lost nodes had: %v", err)
					}
					return err
				}
				if prints != nil && !strings.Contains(answer, prints[1]) {
					return fmt.Errorf("it does not print %q:\n%s", prints[1], answer)
				}
			}
			for _, phrase := range phrases {
				if phrase.says.MatchString(step.Do) {
					if !phrase.do(h, nodes, answer) {
						return fmt.Errorf("not yet:\n%s", answer)
					}
					return nil
				}
			}
			if step.Command == "" {
				h.t.Fatalf("nobody knows how to do this: %s", step.Do)
			}
			return nil
		})
		h.Eventually("see this: "+step.Proof, func() error { return h.proven(step.Proof, nodes) })
	}
}

var (
	printed = regexp.MustCompile(`^It prints "(.*)" for each`)
	shown   = regexp.MustCompile(`^(restatectl .+?) (?:shows|says) (.*)\.$`)
)

// proven looks for what shows that a step worked.
func (h *hands) proven(proof string, nodes []int) error {
	look := shown.FindStringSubmatch(proof)
	if look == nil {
		return nil
	}
	answer, err := h.typed(look[1])
	if err != nil {
		return err
	}
	seen := false
	switch look[2] {
	case "no node as offline":
		seen = strings.Count(answer, " offline ") <= len(h.lost)
	case "it as Member":
		seen = regexp.MustCompile(fmt.Sprintf(`\bN%d:.* Member `, nodes[0])).MatchString(answer)
	case "a leader for each partition":
		seen = strings.Count(answer, " Leader ") == partitions
	case "it as Alive and read-write":
		seen = regexp.MustCompile(fmt.Sprintf(`\bN%d .* read-write .* Alive `, nodes[0])).MatchString(answer)
	case "all of them as Alive and read-write":
		seen = len(regexp.MustCompile(` read-write .* Alive `).FindAllString(answer, -1)) == len(h.nodes)
	case "all of them as Member":
		seen = strings.Count(answer, " Member ") == len(h.nodes)
	case "{node: 2} for each log", "{node: 2} for each log, after a while":
		seen = strings.Count(answer, "{node: 2}") > partitions // and the setting
	case "true for it":
		seen = regexp.MustCompile(fmt.Sprintf(`\bN%d +true\b`, nodes[0])).MatchString(answer)
	case "that node with an UPTIME, and the new one as offline":
		seen = strings.Count(answer, " offline ") == 1
	default:
		h.t.Fatalf("nobody knows how to see this: %s", proof)
	}
	if !seen {
		return fmt.Errorf("not %s:\n%s", look[2], answer)
	}
	return nil
}

// takeOut asks whether a node can leave, and follows the steps. They end with the same question until it can.
func (h *hands) takeOut(question string) {
	h.t.Helper()
	var answer whatif.Removable
	h.ask(question, &answer)
	h.t.Logf("%s: %s", answer.Nodes[0].Node, answer.Nodes[0].Verdict)
	h.follow(answer.Nodes[0].Steps)
}

func (h *hands) typed(command string) (string, error) {
	printed, said, err := h.run(command)
	output := string(printed) + string(said)
	if err == nil && strings.Contains(output, "ERROR") {
		err = errors.New("it says so") // restatectl exits with 0
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", command, err, output)
	}
	return output, nil
}

func (h *hands) runsInCluster(id int) error {
	output, err := h.try("sql", "--json", fmt.Sprintf("SELECT count(*) AS n FROM nodes WHERE state = 'alive' AND plain_node_id = 'N%d'", id))
	if err == nil && !strings.Contains(output, `"n":1`) {
		err = errors.New(output)
	}
	return err
}
