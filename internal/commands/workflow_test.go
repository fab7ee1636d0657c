package commands_test

import (
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"restate-lint/internal/testing/testpath"
)

// GitHub does not count a cancelled job as a failure, and the earlier export still matches its
// golden file.
func TestWorkflow_FailsIfExportWasCancelled(t *testing.T) {
	shell := testpath.RequireTool(t, "bash")
	var workflow struct {
		Jobs map[string]struct {
			Needs, If string
			Steps     []workflowStep
		}
	}
	if err := yaml.Unmarshal([]byte(readFile(t, "../../docs", "github-workflow.yml")), &workflow); err != nil {
		t.Fatal(err)
	}
	for result, want := range map[string]string{
		"success": "check", "skipped": "check", "failure": "", "cancelled": "export-cancelled",
	} {
		// The conditions use only operators that bash has too.
		toBash := strings.NewReplacer("${{", "[[", "}}", "]]", "!cancelled()", "true", "needs.export.result", result)
		var started []string
		for _, name := range slices.Sorted(maps.Keys(workflow.Jobs)) {
			job := workflow.Jobs[name]
			//nolint:gosec // the condition comes from this repository
			if job.Needs == "export" && exec.Command(shell, "-c", toBash.Replace(job.If)).Run() == nil {
				started = append(started, name)
			}
		}
		if got := strings.Join(started, " "); got != want {
			t.Errorf("after the result %q, the jobs %q run, want %q", result, got, want)
		}
	}
	//nolint:gosec // the script comes from this repository
	log, err := exec.Command(shell, "-ec", workflow.Jobs["export-cancelled"].Steps[0].Run).Output()
	if err == nil || !slices.ContainsFunc(parseAnnotations(t, string(log)), isErrorAnnotation) {
		t.Errorf("export-cancelled ends with %v, want a failure with an annotation:\n%s", err, log)
	}
}

// The job builds a stand-in for restate-lint, which prints the commit that it was built from.
func TestGitLabJob_BuildsOnceForEachCommit(t *testing.T) {
	shell := testpath.RequireTool(t, "bash")
	var pipeline struct {
		Golden struct {
			Script []string
			Cache  struct {
				Key, When string
				Paths     []string
			}
		}
	}
	if err := yaml.Unmarshal([]byte(readFile(t, "../../docs", "gitlab-ci.yml")), &pipeline); err != nil {
		t.Fatal(err)
	}
	job := pipeline.Golden
	if job.Cache.When != "always" || !strings.Contains(job.Cache.Key, "$LINTER_COMMIT") {
		t.Errorf("the cache is %+v, want one for each commit that is also saved after a failed check", job.Cache)
	}
	const tools = `git() { mkdir -p .restate-lint; }
go() { echo built; printf '#!/bin/sh\n[ "$1" = --version ] || echo ran %s\n' "$LINTER_COMMIT" >"$3/$5"; chmod +x "$3/$5"; }
`
	// Only the cached paths survive a run. They are restored under any key, as with a fallback key.
	keepCache := "\ncp " + strings.Join(job.Cache.Paths, " ") + " ../cache"
	dir := t.TempDir()
	for i, run := range []struct{ commit, before, want string }{
		{"a", "", "built\nran a\n"},
		{"a", "", "ran a\n"},
		{"b", "", "built\nran b\n"},
		{"b", `printf '\177ELF\0' >.restate-lint-b`, "built\nran b\n"}, // the cache was cut short
		{"b", ": >.restate-lint-b", "built\nran b\n"},                  // a shell runs an empty file with success
		{"b", "", "ran b\n"},
	} {
		script := tools + "mkdir -p cache; rm -rf job; cp -R cache job; cd job\n" +
			run.before + "\n" + strings.Join(job.Script, "\n") + keepCache
		command := exec.Command(shell, "-ec", script) //nolint:gosec // the script comes from this repository
		command.Dir, command.Env = dir, append(os.Environ(), "LINTER_COMMIT="+run.commit)
		if got, err := command.CombinedOutput(); err != nil || string(got) != run.want {
			t.Errorf("run %d ends with %v and prints %q, want %q", i+1, err, got, run.want)
		}
	}
}

// GitHub never updates a cache, and several versions share one go.sum.
func TestWorkflow_CachesEachCommit(t *testing.T) {
	const want = "cache-dependency-path: .restate-lint/.git/HEAD"
	if workflow := readFile(t, "../../docs", "github-workflow.yml"); !strings.Contains(workflow, want) {
		t.Errorf("the workflow lacks %q", want)
	}
}
