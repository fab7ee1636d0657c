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
*) echo "Are you sure? y/N" >&2; exit 1 ;;
esac`

// put.sh asks nothing, goes on after a failure, says when all was done before, and fills no store but a new one.
func TestPut(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no shell")
	}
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
			d := day{t, t.TempDir()}
			store := t.TempDir()
			for dir, files := range map[string]map[string]string{
				store: test.store,
				d.dir: {"restatectl": standIn, "put.sh": string(putScript), "fingerprint": "42", "versions": "logs 2\nnodes_config 2\n", "logs.json": "{}", "nodes_config.json": nodes},
			} {
				for name, text := range files {
					d.must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700)) //nolint:gosec // one is a program
				}
			}
			filled := false
			for _, says := range test.says {
				put := exec.CommandContext(t.Context(), "sh", filepath.Join(d.dir, "put.sh"))
				put.Env = append(os.Environ(), "STORE="+store, "FAIL="+test.fail, "PATH="+d.dir+string(os.PathListSeparator)+os.Getenv("PATH"))
				said, err := put.CombinedOutput()
				filled = strings.HasSuffix(says, "done\n")
				if !strings.Contains(string(said), says) || filled != (err == nil) {
					t.Fatalf("%v, and not %q:\n%s", err, says, said)
				}
			}
			put, _ := os.ReadFile(filepath.Join(store, "nodes_config"))
			versions, _ := os.ReadFile(filepath.Join(store, "nodes_config.versions"))
			if filled && (string(put) != nodes || len(versions) < 3) || !filled && len(versions) > 0 {
				t.Errorf("the store has version %d of %s", len(versions), put)
			}
		})
	}
}
