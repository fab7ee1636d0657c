package commands_test

import (
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"restate-lint/internal/testing/testtool"
)

// GitHub does not count a cancelled job as a failure, and the earlier export still matches its
// golden file.
func TestWorkflow_FailsIfExportWasCancelled(t *testing.T) {
	shell := testtool.Require(t, "bash")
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
