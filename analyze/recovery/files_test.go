package recovery

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

// fakeRestatectl is a shell script that imitates restatectl, with the directory $STORE as its
// metadata store. Call number $FAIL fails. Like a real server, it stops working once the nodes
// configuration has a higher generation.
const fakeRestatectl = `#!/bin/sh
echo >> "$STORE/calls"
[ "$(wc -l < "$STORE/calls")" -ne "$FAIL" ] || exit 1
! grep -qs generation "$STORE/nodes_config" || exit 1
case "$*" in
"--yes provision "*)
  [ ! -e "$STORE/nodes_config" ] || exit 0
  echo '"cluster_fingerprint": 7' > "$STORE/nodes_config"
  echo '"num_partitions": 0,' > "$STORE/partition_table" ;;
"metadata get "*) cat "$STORE/$4" ;;
"--yes metadata put "*)
  cat "$6" > "$STORE/$5"
  echo >> "$STORE/$5.versions"
  echo "\"version\": $(wc -l < "$STORE/$5.versions")" ;;
"partitions list") cat "$STORE/partitions" ;;
"--yes nodes "*) ;;
*) echo "Are you sure? y/N" >&2; exit 1 ;;
esac`

// put.sh never prompts, resumes after a failure, reports when it has already completed, and writes
// only to a new store.
func TestPutScript_NewStore(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the script in a shell")
	}
	const nodes = `"cluster_fingerprint": 42, "current_generation": [1, 7]`
	for _, test := range []struct {
		name, fail  string
		store       map[string]string
		wantOutputs []string // expected output of each run
	}{
		{"twice", "0", nil, []string{"logs: version 3\ndone\n", "already filled. Continue with the next step.\ndone\n"}},
		{"provision fails", "2", nil, []string{"FAILED", "done\n"}},
		{"a document fails", "6", nil, []string{"FAILED", "done\n"}},
		{"the last write fails", "11", nil, []string{"FAILED", "done\n"}},
		{"the old store responds", "0", map[string]string{"nodes_config": `"cluster_fingerprint": 42`},
			[]string{"NOTHING WAS WRITTEN", "NOTHING WAS WRITTEN"}},
		{"another cluster responds", "0",
			map[string]string{"nodes_config": `"cluster_fingerprint": 8`, "partition_table": `"num_partitions": 4,`},
			[]string{"NOTHING WAS WRITTEN"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			plan := map[string]string{
				"put.sh":            putScript + newStoreScript,
				"versions":          "logs 2\nnodes_config 2\n",
				"logs.json":         "{}",
				"nodes_config.json": nodes,
			}
			store, filled := runPutScript(t, plan, test.store, test.fail, test.wantOutputs)
			put, _ := os.ReadFile(filepath.Join(store, "nodes_config"))
			versions, _ := os.ReadFile(filepath.Join(store, "nodes_config.versions"))
			if filled && (string(put) != nodes || len(versions) < 3) || !filled && len(versions) > 0 {
				t.Errorf("the store has version %d of %s", len(versions), put)
			}
		})
	}
}

// put.sh writes the logs configuration to a reused store only once, and only if that configuration
// is unchanged since it was copied and no partition processor is running.
func TestPutScript_ReusedStore(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the script in a shell")
	}
	const again = "already filled. Continue with the next step.\ndone\n"
	for _, test := range []struct {
		name, fail, file, text string
		wantOutputs            []string // expected output of each run
	}{
		{name: "twice", fail: "0", wantOutputs: []string{"bifrost_config: version 3\ndone\n", again}},
		{name: "a node fails", fail: "4", wantOutputs: []string{"FAILED", "done\n", again}},
		{name: "a document fails", fail: "5", wantOutputs: []string{"FAILED", "done\n", again}},
		{name: "the logs fail", fail: "6", wantOutputs: []string{"FAILED", "done\n", again}},
		{"the store does not respond", "0", "bifrost_config", "", []string{"--new-store"}},
		{"another cluster responds", "0", "nodes_config", `"cluster_fingerprint": 8`, []string{"NOTHING WAS WRITTEN"}},
		{"the logs have changed", "0", "bifrost_config", `"version": 3`, []string{"NOTHING WAS WRITTEN"}},
		{"a partition runs", "0", "partitions", "0 N2:1 Follower", []string{"NOTHING WAS WRITTEN"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			plan := map[string]string{
				"put.sh": putScript + reuseStoreScript, "nodes.sh": "restatectl --yes nodes set-storage-state",
				"versions":            "bifrost_config 2\npartition_table 0\n",
				"bifrost_config.json": `"version": 3`, "partition_table.json": "{}",
			}
			stored := map[string]string{
				"nodes_config":            `"cluster_fingerprint": 42`,
				"bifrost_config":          `"version": 2`,
				"bifrost_config.versions": "\n\n",
			}
			if test.file != "" {
				stored[test.file] = test.text
			}
			store, filled := runPutScript(t, plan, stored, test.fail, test.wantOutputs)
			versions, _ := os.ReadFile(filepath.Join(store, "bifrost_config.versions"))
			_, missing := os.Stat(filepath.Join(store, "partition_table"))
			if filled != (missing == nil) || filled && len(versions) != 3 || !filled && len(versions) != 2 {
				t.Errorf("the store has version %d of the logs, and of the partitions: %v", len(versions), missing)
			}
		})
	}
}

func TestPutScript_CountsWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the script in a shell")
	}
	plan := map[string]string{"put.sh": putScript + newStoreScript, "versions": "logs 100\n", "logs.json": "{}", "nodes_config.json": "{}"}
	runPutScript(t, plan, nil, "0", []string{"100 of about 102 writes\nlogs: version 101\ndone\n"})
}

func TestCountWrites(t *testing.T) {
	docs := []seed.Document{{Key: "bifrost_config", Version: 8000}, {Key: "pp_epoch_0", Version: 30}}
	stored := &snapshots.Snapshot{Documents: []*documents.Document{{Kind: documents.BifrostConfig, Version: 8000}}}
	for reuseStore, want := range map[bool]uint64{false: 8001 + 31, true: 1 + 31} {
		if got := (&Plan{capture: stored, reuseStore: reuseStore}).countWrites(docs); got != want {
			t.Errorf("reuseStore is %t: %d writes, want %d", reuseStore, got, want)
		}
	}
}

// runPutScript runs put.sh once for each element of wantOutputs, and checks the output of each run.
// It returns the directory of the fake store, and whether the last run succeeded.
func runPutScript(t *testing.T, plan, stored map[string]string, fail string, wantOutputs []string) (store string, filled bool) {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no shell")
	}
	d, store := disasterFixture{t, t.TempDir()}, t.TempDir()
	plan["restatectl"], plan["fingerprint"], plan["writes"] = fakeRestatectl, "42", "102"
	for dir, files := range map[string]map[string]string{store: stored, d.dir: plan} {
		for name, text := range files {
			d.must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)) //nolint:gosec // restatectl must be executable
		}
	}
	for _, want := range wantOutputs {
		put := exec.CommandContext(t.Context(), "sh", filepath.Join(d.dir, "put.sh"))
		put.Env = append(os.Environ(), "STORE="+store, "FAIL="+fail, "PATH="+d.dir+string(os.PathListSeparator)+os.Getenv("PATH"))
		output, err := put.CombinedOutput()
		filled = strings.HasSuffix(want, "done\n")
		if !strings.Contains(string(output), want) || filled != (err == nil) {
			t.Fatalf("%v, and not %q:\n%s", err, want, output)
		}
	}
	return store, filled
}
