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
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/commands"
)

// Each story injects a fault that one rule must report as the only problem. The test then follows
// the printed steps, and nothing else, until the cluster is reported healthy.
var stories = []struct {
	name  string
	rule  string
	nodes int
	cause func(*operator)
}{
	{"a node is permanently lost and replaced", "node-dead", 3, func(op *operator) { op.loseNode(3) }},
	{"two of three nodes are killed", "node-dead", 3, func(op *operator) {
		op.Kill(2)
		op.Kill(3)
	}},
	{"a whole data directory is lost", "log-server-data-loss", 3, func(op *operator) {
		op.Kill(3)
		op.Wipe(3)
		op.Restart(3) // its log server detects the data loss and exits
		op.WaitExited(3)
	}},
	{"a disk is lost, and each log needs all nodes", "log-server-data-loss", 3, func(op *operator) {
		op.must("config", "set", "--log-replication", "3")
		op.Eventually("see three copies of everything", func() error {
			op.must("logs", "reconfigure", "--log-id", "0-3")
			if found := openProblems(op.check()); len(found) > 0 {
				return fmt.Errorf("%v", found)
			}
			return nil
		})
		op.Load(100)
		op.Kill(3)
		op.Wipe(3)
		op.Restart(3)
		op.WaitExited(3)
	}},
	{"a log store is emptied", "", 3, func(op *operator) {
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
	{"a replication that the cluster cannot meet", "replication-unsatisfiable", 3, func(op *operator) {
		op.must("config", "set", "--log-replication", "5")
		op.Eventually("see the logs stop", func() error {
			if c := op.check().Health; c.Service != health.Outage {
				return errors.New(c.Headline.String())
			}
			return nil
		})
	}},
	{"nodes restart while leader election is frozen", "policy-frozen", 3, func(op *operator) {
		for partition := range partitions {
			op.must("partitions", "leadership", "freeze", fmt.Sprint(partition), "--reason", "maintenance")
		}
		for id := range op.nodes {
			op.Kill(id + 1)
			op.Restart(id + 1)
			op.Eventually("see it again", func() error { return op.checkAlive(id + 1) })
		}
	}},
	{"a node is taken out of an idle cluster", "", 4, func(op *operator) {
		op.removeNode("restate-lint capture | sh | restate-lint removable N4 -")
	}},
	{"a node that lost its vote is taken out", "", 4, func(op *operator) {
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
		op.removeNode("restate-lint capture | sh | restate-lint removable N3 -")
	}},
	{"a node is taken out under load", "", 4, func(op *operator) {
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
	{"two of three log servers are made read-only", "", 3, func(op *operator) {
		op.must("nodes", "set-storage-state", "--nodes", "N2,N3", "--storage-state", "read-only", "--force")
	}},
	{"a leader dies while a log server is read-only", "", 3, func(op *operator) {
		op.must("nodes", "set-storage-state", "--nodes", "N3", "--storage-state", "read-only")
		op.must("logs", "reconfigure", "--log-id", "0-3")
		op.Kill(2)
	}},
	{"a node is removed too early", "removed-too-early", 4, (*operator).removeTooEarly},
	{"a node is removed too early, and there is no snapshot repository", "removed-too-early", 4, func(op *operator) {
		op.restartAll("")
		op.removeTooEarly()
	}},
	{"a log is trimmed beyond its snapshot", "trim-gap", 3, func(op *operator) {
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
	{"an unknown node is patched into a nodeset", "unknown-node", 3, func(op *operator) {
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
	{"two nodes are lost one after the other", "node-dead", 5, func(op *operator) {
		op.loseNode(3)
		op.Add(op.repository)
		op.Eventually("see the new node", func() error { return op.checkAlive(6) })
		op.must("logs", "reconfigure", "--log-id", "0-3")
		op.Load(100)
		op.loseNode(4)
	}},
	{"lost nodes are disabled, and no trim can be confirmed", "removed-too-early", 5, func(op *operator) {
		op.loseNode(3)
		op.loseNode(4)
		op.must("nodes", "set-storage-state", "--nodes", "N3,N4", "--storage-state", "disabled", "--force")
	}},
	{"a server gets another name", "duplicate-address", 3, func(op *operator) {
		op.node(3).renamed = "n3-new"
		op.reconfigure(3)
		op.Eventually("see the new node", func() error { return op.checkAlive(4) })
	}},
	{"a disk is full", "", 3, func(op *operator) {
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
	{"two processes hang", "node-dead", 3, func(op *operator) {
		op.Freeze(2)
		op.Freeze(3)
	}},
	{"a log store is damaged, and the server crash-loops", "node-dead", 3, func(op *operator) {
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
	{"a node is taken out, and three snapshots are kept", "", 4, func(op *operator) {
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
	{"a new cluster uses the snapshots of an old one", "partition-not-working", 3, func(op *operator) {
		op.Load(100)
		op.must("snapshots", "create")
		for id := range op.nodes {
			op.Kill(id + 1)
			op.Wipe(id + 1)
		}
		for id := range op.nodes {
			op.Restart(id + 1)
		}
		op.provision("--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
		op.replaced = true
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
	{"a cluster of one node grows to three", "", 1, func(op *operator) {
		op.Add(op.repository, op.repository)
		for id := range op.nodes {
			op.Eventually("see the new nodes", func() error { return op.checkAlive(id + 1) })
		}
	}},
}

// loseNode kills a node and loses its disk permanently.
func (op *operator) loseNode(id int) {
	op.Kill(id)
	op.Wipe(id)
	op.lost[id] = true
	op.wiped++
}

func (op *operator) removeTooEarly() {
	op.Kill(4)
	op.must("metadata-server", "remove-node", "N4")
	op.must("nodes", "set-storage-state", "--nodes", "N4", "--storage-state", "disabled", "--force")
	op.must("nodes", "set-worker-state", "--nodes", "N4", "--worker-state", "disabled", "--force")
	op.must("nodes", "remove", "--nodes", "N4")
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

func TestStories(t *testing.T) {
	for _, story := range stories {
		t.Run(story.name, func(t *testing.T) {
			t.Parallel()
			defer failOnPanic(t)
			op := &operator{repository: newBucket(t, "127.0.0.1").settings() + rareSnapshots, lost: make(map[int]bool)}
			op.Cluster = Start(t, "1.8.1", story.nodes, op.repository)
			op.installRestateLint()
			op.Serve()
			assertAvailable(t, op.Cluster, "before")
			story.cause(op)
			result := op.check()
			if story.rule != "" {
				op.Eventually("see the fault as one problem", func() error {
					if result = op.check(); len(openProblems(result)) != 1 || openProblems(result)[0] != story.rule {
						return fmt.Errorf("%s, with the problems %v", result.Health.Headline, openProblems(result))
					}
					return nil
				})
			}
			op.repair(result)
			if op.replaced {
				op.Serve()
			}
			assertAvailable(t, op.Cluster, "after the last step")
		})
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

// repair follows the steps of successive reports until no problem is left.
func (op *operator) repair(result *analyze.Result) {
	op.t.Helper()
	for rounds := 0; len(openProblems(result)) > 0; rounds++ {
		c := result.Health
		steps := c.Steps
		for _, problem := range result.Problems() { // the report prints the first step of each
			if len(c.Steps) == 0 && problem.Severity > lint.Note && len(problem.Causes[0].Steps) > 0 {
				steps = append(steps, problem.Causes[0].Steps[0])
			}
		}
		if rounds == 12 || len(steps) == 0 {
			op.t.Fatalf("after %d rounds the cluster is %s, its data %s: %s\n%v %+v", rounds, c.Service, c.Data,
				c.Headline, openProblems(result), steps)
		}
		op.t.Logf("%s, data %s: %s", c.Service, c.Data, c.Headline)
		op.follow(steps)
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

// lintJSON runs a pipeline that ends in restate-lint, and decodes its JSON output into answer.
// LAST_CAPTURE names a file in which to keep the capture.
func (op *operator) lintJSON(command string, answer any) {
	op.t.Helper()
	printed, stderr, _ := op.run(regexp.MustCompile(`restate-lint (check|removable) `).ReplaceAllString(command,
		"tee $${LAST_CAPTURE:-/dev/null} | $0--format json "))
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
	op.lintJSON("restate-lint capture | sh | restate-lint check -", &report)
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
	op.t.Logf("%s: %s", answer.Nodes[0].Node, answer.Nodes[0].Verdict)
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
