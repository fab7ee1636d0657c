package commands_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/goccy/go-yaml"

	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// A ciRepository is a directory with the export captures/prod, in which the recipes of the CI guide run.
type ciRepository struct {
	t   *testing.T
	dir string
}

// replaceExport makes a copy of the directory export the capture, and runs script, which must succeed.
func (r ciRepository) replaceExport(export, script string) {
	r.t.Helper()
	capture := filepath.Join(r.dir, "captures", "prod")
	if err := os.RemoveAll(capture); err != nil {
		r.t.Fatal(err)
	}
	if err := os.CopyFS(capture, os.DirFS(export)); err != nil {
		r.t.Fatal(err)
	}
	r.expectExit(script, 0)
}

// expectExit runs script, and returns its output.
func (r ciRepository) expectExit(script string, want int) string {
	r.t.Helper()
	shell := exec.CommandContext(r.t.Context(), testpath.RequireTool(r.t, "sh"), "-c", script)
	shell.Dir = r.dir
	shell.Env = append(os.Environ(), "CI=", "TMPDIR="+r.t.TempDir(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	output, err := shell.CombinedOutput()
	if shell.ProcessState.ExitCode() != want {
		r.t.Fatalf("%s\nended with %v, want the exit code %d:\n%s", script, err, want, output)
	}
	return string(output)
}

// ciRecipe returns the first shell block below a heading of the CI guide.
func ciRecipe(t *testing.T, heading string) string {
	t.Helper()
	return ciBlock(t, heading, "shell")
}

func ciBlock(t *testing.T, heading, language string) string {
	t.Helper()
	guide := readFile(t, "../../docs/guides", "checking-in-ci.md")
	match := regexp.MustCompile("(?s)# " + heading + "\n.*?```" + language + "\n(.*?)```").FindStringSubmatch(guide)
	if match == nil {
		t.Fatalf("the guide has no recipe below %q", heading)
	}
	return match[1]
}

const commit = "git init -q && git add -A && git -c user.name=a -c user.email=a@example.com commit -qm export"

func TestCIGuide_MinimalJobFailsAfterRemoval(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program")
	}
	testpath.RequireTool(t, "go")
	var workflow struct {
		Jobs map[string]struct{ Steps []struct{ Run string } }
	}
	if err := yaml.Unmarshal([]byte(ciBlock(t, "Setting up the job", "yaml")), &workflow); err != nil {
		t.Fatal(err)
	}
	repository := ciRepository{t, t.TempDir()}
	removal := testpath.Module("snapshots/examples/removed-node")
	repository.replaceExport(filepath.Join(removal, "before"), "restate-lint golden accept captures/...")
	source, err := filepath.Abs(testpath.Module("."))
	if err != nil {
		t.Fatal(err)
	}
	// This stands for the actions of the job, which fetch the source and set up Go.
	job := `set -e; ln -sfn '` + source + `' .restate-lint; export CI=true GOBIN="$PWD/.bin"`
	for _, step := range workflow.Jobs["check"].Steps {
		job += "\n" + regexp.MustCompile(`^restate-lint`).ReplaceAllString(step.Run, ".bin/restate-lint")
	}
	repository.expectExit(job, 0)
	repository.replaceExport(filepath.Join(removal, "after"), "true")
	repository.expectExit(job, 1)
}

func TestCIGuide_DiffGateFailsOnHarmButNotOnDrain(t *testing.T) {
	testpath.RequireTool(t, "git")
	edits := testcapture.Extract(t, "testdata/members.tar.gz")
	edited := func(name string) string { return filepath.Join(edits, name, "prod") }
	removal := func(step string) string {
		return testpath.Captures("exports/removed-node-1.7.12/" + step + "/metadata")
	}
	restore := testcapture.Extract(t, testpath.Captures("changes/restored-from-backup.tar.zst"))
	emptyExport := t.TempDir()
	if err := os.CopyFS(emptyExport, fstest.MapFS{"nodes_config.json": {}, "bifrost_config.json": {}}); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		before, after string
		wantExit      int
	}{
		"drain":            {removal("0-before"), removal("1-read-only"), 0},
		"restart and trim": {edited("edited-nodeset/before"), edited("edited-nodeset/routine"), 0},
		"repair":           {edited("partial-trim/before"), edited("partial-trim/done"), 0},
		"early removal":    {removal("0-before"), removal("4-tombstone"), 1},
		"older export":     {removal("1-read-only"), removal("0-before"), 1},
		"rewound logs":     {filepath.Join(restore, "b"), filepath.Join(restore, "c"), 1},
		"dropped member":   {edited("edited-nodeset/before"), edited("edited-nodeset/dropped"), 1},
		"added member":     {edited("edited-nodeset/before"), edited("edited-nodeset/added"), 1},
		"reused id":        {edited("reused-id/before"), edited("reused-id/after"), 1},
		"lifted data-loss": {edited("emptied-server/before"), edited("emptied-server/after"), 1},
		"another cluster":  {edited("other-cluster/before"), edited("other-cluster/after"), 1},
		"failed export":    {removal("0-before"), emptyExport, 3},
	} {
		t.Run(name, func(t *testing.T) {
			repository := ciRepository{t, t.TempDir()}
			repository.replaceExport(test.before, commit)
			repository.replaceExport(test.after, commit)
			repository.expectExit("echo > notes && "+commit, 0) // a later commit of the same push
			// A scheduled run has no base on GitHub, and one of zeros on GitLab. After a force push, the
			// base may no longer exist.
			for i, base := range []string{"HEAD~2", "", strings.Repeat("0", 40), strings.Repeat("1", 40)} {
				if sweep.Takes(len(name)+i, 4) {
					repository.expectExit("BASE="+base+"\n"+ciRecipe(t, "Comparing consecutive exports"), test.wantExit)
				}
			}
		})
	}
}

func TestCIGuide_DiffGatePassesFirstExportAndSuppressedError(t *testing.T) {
	testpath.RequireTool(t, "git")
	recipe := "\n" + ciRecipe(t, "Comparing consecutive exports")
	removal := testpath.Module("snapshots/examples/removed-node")
	for name, earlier := range map[string]string{"first commit": "true", "later commit": "echo > notes && " + commit} {
		t.Run(name, func(t *testing.T) {
			repository := ciRepository{t, t.TempDir()}
			repository.expectExit(earlier, 0)
			repository.replaceExport(filepath.Join(removal, "before"), commit)
			repository.expectExit("BASE="+recipe, 0)

			repository.replaceExport(filepath.Join(removal, "after"), commit)
			repository.expectExit("BASE="+recipe, 1)
			// In a shallow clone, the newest export seems to be the first.
			repository.expectExit(`git clone -q --depth 1 "file://$PWD" "$TMPDIR/clone" && cd "$TMPDIR/clone" || exit 9`+
				"\nBASE="+recipe, 1)
			for capture, wantExit := range map[string]int{"prod": 0, "captures/prod": 0, "staging": 1} {
				repository.expectExit(`echo "{version: 1, suppressions: [{rule: nodeset-removed-node, reason: r, capture: `+
					capture+`}]}" > .restate-lint.yaml && `+commit+"\nBASE="+recipe, wantExit)
			}
		})
	}
}

// A mistyped path, or one that the newest export no longer has, must not pass for lack of comparisons.
func TestCIGuide_DiffGateFailsWithoutItsDirectory(t *testing.T) {
	testpath.RequireTool(t, "git")
	repository := ciRepository{t, t.TempDir()}
	repository.replaceExport(testpath.Module("snapshots/examples/removed-node/before"), "mv captures/prod captures/1 && "+commit)
	for _, history := range []string{
		"true", // the directory has never existed
		"mv captures/1 captures/prod && " + commit + " && mv captures/prod captures/2 && " + commit +
			" && mv captures/2 captures/3 && " + commit,
	} {
		repository.expectExit(history, 0)
		output := repository.expectExit("BASE=HEAD~\n"+ciRecipe(t, "Comparing consecutive exports"), 128)
		if !strings.Contains(output, "captures/prod") {
			t.Errorf("after %q, the recipe does not name its directory:\n%s", history, output)
		}
	}
}

// Of four pushed exports, all but the last are harmful. The push has replaced the base, which
// only the remote repository still has.
func TestCIGuide_DiffGateNamesEachFailedCommitOfForcePush(t *testing.T) {
	testpath.RequireTool(t, "git")
	removal := testpath.Module("snapshots/examples/removed-node")
	repository := ciRepository{t, t.TempDir()}
	repository.replaceExport(filepath.Join(removal, "before"), commit)
	base := repository.expectExit("echo > notes && "+commit+" && git rev-parse HEAD && git reset -q --hard HEAD~", 0)
	var want []string
	for i, export := range []string{"after", "before", "after", "after"} {
		repository.replaceExport(filepath.Join(removal, export), "echo "+strings.Repeat("x", i)+" > captures/prod/notes.md && "+commit)
		if i < 3 { // going back is a restore
			want = append(want, "commit "+strings.TrimSpace(repository.expectExit("git rev-parse HEAD", 0))+" failed")
		}
	}
	output := repository.expectExit(`git clone -q "file://$PWD" "$TMPDIR/clone" && cd "$TMPDIR/clone" || exit 9`+
		"\nBASE="+base+ciRecipe(t, "Comparing consecutive exports"), 1)
	if got := regexp.MustCompile(`commit \w+ failed`).FindAllString(output, -1); !slices.Equal(got, want) {
		t.Errorf("the recipe reports %q, want %q:\n%s", got, want, output)
	}
}

func TestCIGuide_RenewalReplacesOnlyMatchingFile(t *testing.T) {
	exports := filepath.Join(testcapture.Extract(t, "testdata/members.tar.gz"), "edited-nodeset")
	for export, wantExit := range map[string]int{"routine": 0, "dropped": 1} {
		t.Run(export, func(t *testing.T) {
			repository := ciRepository{t, t.TempDir()}
			members := func() string {
				_, rest, _ := strings.Cut(readFile(t, repository.dir, "goldens/captures/prod.golden.json"), `"members"`)
				return rest
			}
			repository.replaceExport(filepath.Join(exports, "before", "prod"), "restate-lint golden accept captures")
			old := members()
			repository.replaceExport(filepath.Join(exports, export, "prod"), "true")
			repository.expectExit(ciRecipe(t, "Renewing the recorded members"), wantExit)
			if got, want := members() != old, wantExit == 0; got != want {
				t.Errorf("the members were renewed: %t, want %t", got, want)
			}
		})
	}
}

func TestCIGuide_RatchetAcceptsOnlyIfNothingGotWorse(t *testing.T) {
	exports := testcapture.Extract(t, "testdata/members.tar.gz")
	for export, wantExit := range map[string]int{"partial-trim/done": 0, "edited-nodeset/added": 1} {
		t.Run(export, func(t *testing.T) {
			repository := ciRepository{t, t.TempDir()}
			before := filepath.Join(exports, filepath.Dir(export), "before", "prod")
			repository.replaceExport(before, "restate-lint golden accept --allow-new-errors captures")
			repository.replaceExport(filepath.Join(exports, export, "prod"), "! restate-lint golden check")
			repository.expectExit(ciRecipe(t, "Failing only if something got worse"), wantExit)
			repository.expectExit("restate-lint golden check", wantExit)
		})
	}
}
