package cases_test

import (
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
)

// exportKinds are the files that people save of a cluster, by their base names in a full capture.
var exportKinds = map[string]*regexp.Regexp{
	"two documents":        regexp.MustCompile(`^(nodes|bifrost)_config\.json$`),
	"all documents":        regexp.MustCompile(`^(\w+_config|partition_table|pp_epoch_\d+|schema_registry)\.json$`),
	"documents and status": regexp.MustCompile(`^((nodes|bifrost)_config\.json|status\.txt)$`),
	"documents and nodes":  regexp.MustCompile(`^((nodes|bifrost)_config|sql-nodes)\.json$`),
}

var (
	// approvalPattern matches what reads like a permission, in any format.
	approvalPattern = regexp.MustCompile(`\b(YES|GO)\b|[Yy]ou may (stop|change)|"(answer|verdict|outcome)": ?"(yes|go|safe|passed)"`)
	// allClearPattern matches a verdict of check that may only appear among the details of --all.
	allClearPattern = regexp.MustCompile(`NO PROBLEMS FOUND`)
	// changePattern matches a step or a command that stops or removes a node, or changes the replication.
	changePattern = regexp.MustCompile(`"action": ?"(restart-with-change|stop-nodes|remove-nodes)"|"restart_loop"|` +
		`nodes remove --nodes|config set --`)
)

// Wherever --assume-healthy gives a yes on the files of a full capture, the answer without it must
// be unknown in every format. On the full capture itself, the flag must change nothing.
func TestGates_GiveNoYesWithoutLiveState(t *testing.T) {
	everyday := []string{"upgrade --to latest --uses no-delayed-calls", "whatif --without N1", "whatif --replication 2"}
	for name, questions := range map[string][]string{
		testpath.Captures("layouts/one-node-killed/down.tar.gz"):                        everyday,
		testpath.Captures("restarts/node-catching-up/capture.tar.gz"):                   everyday[1:],
		testpath.Captures("upgrades/rolling-from-1.7.12/halfway.tar.gz"):                everyday,
		testpath.Module("snapshots/examples/healthy.tar.gz"):                            everyday,
		testpath.Captures("layouts/nodes-list-a-replaced-metadata-server/named.tar.gz"): {"removable N1"},
		testpath.Captures("restarts/all-nodes-ready/capture.tar.gz"):                    {"whatif --without restate-0"},
	} {
		for _, question := range questions {
			t.Run(path.Base(path.Dir(name))+"/"+path.Base(name)+"/"+question, func(t *testing.T) {
				t.Parallel()
				args := strings.Fields(question)
				ask := func(more ...string) answer { return run(slices.Concat(args, more)...) }
				if plain, assumed := ask(name), ask("--assume-healthy", name); plain.exit != assumed.exit {
					t.Errorf("the full capture exits with %d, and with --assume-healthy with %d", plain.exit, assumed.exit)
				}
				allowed := 0
				for kind, pattern := range exportKinds {
					export := saveFiles(t, name, pattern)
					if assumed := ask("--assume-healthy", export); assumed.exit == 0 {
						allowed++
						t.Run(kind, func(t *testing.T) { checkUnknownInEveryFormat(t, args, export) })
					} else if plain := ask(export); plain.exit != assumed.exit {
						t.Errorf("%s exit with %d, and with --assume-healthy with %d", kind, plain.exit, assumed.exit)
					}
				}
				if allowed == 0 {
					t.Error("no export gets a yes with --assume-healthy, want at least one")
				}
			})
		}
	}
}

// A capture that refuses a change must not allow it once a file with live state is lost, with or
// without the manifest, which would tell that the file is missing.
func TestGates_GiveNoYesAfterLossOfLiveFiles(t *testing.T) {
	for name, questions := range map[string][]string{
		"restarts/node-catching-up/capture.tar.gz":    {"whatif --without N1", "upgrade --rollback-to 1.7.12"},
		"layouts/one-node-killed/down.tar.gz":         {"whatif --without N1"},
		"node-failures/slow-log-disk/stalled.tar.gz":  {"whatif --without n1"},
		"grown/last-copy-is-in-memory/capture.tar.gz": {"whatif --without N2"},
		"gates/one-worker-lacks-bucket.tar.gz":        {"whatif --without N1"},
		"gates/sequencer-needed.tar.gz":               {"whatif --without N1"},
		"lost-disks/emptied-server-restarted.tar.gz":  {"whatif --without N1"},
		"upgrades/slow-migration.tar.gz":              {"whatif --without N1"},
	} {
		files := readFiles(t, testpath.Captures(name))
		for i, lost := range slices.Sorted(maps.Keys(files)) {
			if path.Base(path.Dir(lost)) != "restatectl" || !sweep.Takes(len(name)+i, 3) {
				continue
			}
			for _, bases := range [][]string{{path.Base(lost)}, {path.Base(lost), "capture.json"}} {
				t.Run(name+" without "+strings.Join(bases, " and "), func(t *testing.T) {
					t.Parallel()
					dir, kept := t.TempDir(), maps.Clone(files)
					maps.DeleteFunc(kept, func(file string, _ *fstest.MapFile) bool { return slices.Contains(bases, path.Base(file)) })
					if err := os.CopyFS(dir, kept); err != nil {
						t.Fatal(err)
					}
					for _, question := range questions {
						if got := run(append(strings.Fields(question), dir)...); got.exit != 1 && got.exit != 3 {
							t.Errorf("%s exits with %d, want 1 or 3:\n%s", question, got.exit, got.text)
						}
					}
				})
			}
		}
		for _, question := range questions {
			if got := run(append(strings.Fields(question), testpath.Captures(name))...); got.exit != 1 && got.exit != 3 {
				t.Errorf("%s exits with %d on all of %s, want 1 or 3:\n%s", question, got.exit, name, got.text)
			}
		}
	}
}

// saveFiles returns a new directory with the files of a capture whose base names match pattern.
func saveFiles(t *testing.T, capture string, pattern *regexp.Regexp) string {
	t.Helper()
	dir := t.TempDir()
	for name, file := range readFiles(t, capture) {
		if pattern.MatchString(path.Base(name)) {
			mustWrite(t, filepath.Join(dir, path.Base(name)), file.Data)
		}
	}
	return dir
}

func checkUnknownInEveryFormat(t *testing.T, question []string, export string) {
	formats := format.AnswerFormats()
	if question[0] == "upgrade" {
		formats = format.Formats()
	}
	dir, args := t.TempDir(), slices.Concat(question, []string{export, "--format=text"})
	for _, f := range formats {
		args = append(args, "--format="+f.Name+"="+filepath.Join(dir, f.Name))
	}
	for flag, forbidden := range map[string][]*regexp.Regexp{
		"--all=false": {approvalPattern, changePattern, allClearPattern},
		"--all":       {approvalPattern, changePattern},
	} {
		got := run(append(args, flag)...)
		if got.exit != 3 {
			t.Errorf("exit code %d, want 3:\n%s", got.exit, got.text)
		}
		const want = "UNKNOWN: nothing in the metadata blocks "
		if headline, _, _ := strings.Cut(got.text, "\n"); !strings.HasPrefix(headline, want) {
			t.Errorf("the first line is %q, want the prefix %q", headline, want)
		}
		for _, f := range formats {
			report := testpath.ReadFile(t, filepath.Join(dir, f.Name))
			for _, pattern := range forbidden {
				if found := pattern.Find(report); found != nil {
					t.Errorf("the format %s has %q:\n%s", f.Name, found, report)
				}
			}
		}
	}
}
