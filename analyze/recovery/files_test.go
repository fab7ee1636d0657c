package recovery

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// standIn stands for restatectl and a metadata store, which is the folder $STORE. It fails once, when it is called for the $FAIL-th time.
// Its server ends when it reads of a higher generation.
const standIn = `#!/bin/sh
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

// put.sh asks nothing, goes on after a failure, says when all was done before, and fills no store but a new one.
func TestPut(t *testing.T) {
	const nodes = `"cluster_fingerprint": 42, "current_generation": [1, 7]`
	for _, test := range []struct {
		name, fail string
		store      map[string]string
		says       []string // each time
	}{
		{"twice", "0", nil, []string{"logs: version 3\ndone\n", "filled before: go on with the next step.\ndone\n"}},
		{"provision fails", "2", nil, []string{"FAILED", "done\n"}},
		{"a document fails", "6", nil, []string{"FAILED", "done\n"}},
		{"the last write fails", "11", nil, []string{"FAILED", "done\n"}},
		{"the old store answers", "0", map[string]string{"nodes_config": `"cluster_fingerprint": 42`}, []string{"NOTHING WAS PUT", "NOTHING WAS PUT"}},
		{"another cluster answers", "0", map[string]string{"nodes_config": `"cluster_fingerprint": 8`, "partition_table": `"num_partitions": 4,`}, []string{"NOTHING WAS PUT"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			plan := map[string]string{"put.sh": putScript + newStoreScript, "versions": "logs 2\nnodes_config 2\n", "logs.json": "{}", "nodes_config.json": nodes}
			store, filled := runPut(t, plan, test.store, test.fail, test.says)
			put, _ := os.ReadFile(filepath.Join(store, "nodes_config"))
			versions, _ := os.ReadFile(filepath.Join(store, "nodes_config.versions"))
			if filled && (string(put) != nodes || len(versions) < 3) || !filled && len(versions) > 0 {
				t.Errorf("the store has version %d of %s", len(versions), put)
			}
		})
	}
}

// A store that is kept gets the logs once, and only while they are those that were copied and no partition runs.
func TestPutIntoAStoreThatIsKept(t *testing.T) {
	const again = "filled before: go on with the next step.\ndone\n"
	for _, test := range []struct {
		name, fail, file, text string
		says                   []string // each time
	}{
		{name: "twice", fail: "0", says: []string{"bifrost_config: version 3\ndone\n", again}},
		{name: "a node fails", fail: "4", says: []string{"FAILED", "done\n", again}},
		{name: "a document fails", fail: "5", says: []string{"FAILED", "done\n", again}},
		{name: "the logs fail", fail: "6", says: []string{"FAILED", "done\n", again}},
		{"it does not answer", "0", "bifrost_config", "", []string{"--new-store"}},
		{"another cluster answers", "0", "nodes_config", `"cluster_fingerprint": 8`, []string{"NOTHING WAS PUT"}},
		{"the logs have changed", "0", "bifrost_config", `"version": 3`, []string{"NOTHING WAS PUT"}},
		{"a partition runs", "0", "partitions", "0 N2:1 Follower", []string{"NOTHING WAS PUT"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			plan := map[string]string{
				"put.sh": putScript + keptStoreScript, "nodes.sh": "restatectl --yes nodes set-storage-state", "versions": "bifrost_config 2\npartition_table 0\n",
				"bifrost_config.json": `"version": 3`, "partition_table.json": "{}",
			}
			stored := map[string]string{"nodes_config": `"cluster_fingerprint": 42`, "bifrost_config": `"version": 2`, "bifrost_config.versions": "\n\n"}
			if test.file != "" {
				stored[test.file] = test.text
			}
			store, filled := runPut(t, plan, stored, test.fail, test.says)
			versions, _ := os.ReadFile(filepath.Join(store, "bifrost_config.versions"))
			_, missing := os.Stat(filepath.Join(store, "partition_table"))
			if filled != (missing == nil) || filled && len(versions) != 3 || !filled && len(versions) != 2 {
				t.Errorf("the store has version %d of the logs, and of the partitions: %v", len(versions), missing)
			}
		})
	}
}

// runPut runs put.sh once for each thing that it has to say. It returns the folder of the store, and whether the last time ended well.
func runPut(t *testing.T, plan, stored map[string]string, fail string, says []string) (store string, filled bool) {
	t.Helper()
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no shell")
	}
	d, store := day{t, t.TempDir()}, t.TempDir()
	plan["restatectl"], plan["fingerprint"] = standIn, "42"
	for dir, files := range map[string]map[string]string{store: stored, d.dir: plan} {
		for name, text := range files {
			d.must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)) //nolint:gosec // one is a program
		}
	}
	for _, want := range says {
		put := exec.CommandContext(t.Context(), "sh", filepath.Join(d.dir, "put.sh"))
		put.Env = append(os.Environ(), "STORE="+store, "FAIL="+fail, "PATH="+d.dir+string(os.PathListSeparator)+os.Getenv("PATH"))
		said, err := put.CombinedOutput()
		filled = strings.HasSuffix(want, "done\n")
		if !strings.Contains(string(said), want) || filled != (err == nil) {
			t.Fatalf("%v, and not %q:\n%s", err, want, said)
		}
	}
	return store, filled
}
