package upgrade

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
)

// One node was rolled back to a release that cannot read the schema registry. The other nodes still
// work.
func TestUpgrade_RestartsOnlyNodeThatCannotReadRegistry(t *testing.T) {
	files := capturedFiles(t, "compact-schema")
	files["metadata/nodes_config.json"] = strings.Replace(files["metadata/nodes_config.json"], `"1.8.1"`, `"1.7.12"`, 1)
	report := mustEvaluate(t, files, "1.8.1", "")
	assertVerdict(t, report, VerdictGo)
	if steps, want := stepsText(report), "Restart n2 (N8) with Restate 1.8.1."; !strings.Contains(steps, want) {
		t.Errorf("want %q in the steps:\n%s", want, steps)
	}
	if report.Alternative == nil {
		t.Fatal("Alternative = nil, want a blocked rollback")
	}
	assertVerdict(t, report.Alternative, VerdictNoGo)
}

// No patch of 1.7 can read the compact schema registry. This must be detected even without liveness
// tables.
func TestUpgrade_BlockedIfTargetCannotReadRegistry(t *testing.T) {
	files := capturedFiles(t, "faults-1.8.1-20-rollback-outage")
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.Contains(name, "sql-") })
	blockers := mustEvaluate(t, files, "1.7", "").ofClass(Blocker)
	if got, want := findingIDs(blockers), []string{"schema-unreadable"}; !slices.Equal(got, want) {
		t.Fatalf("the blockers are %q, want %q", got, want)
	}
	startsNewer := func(step actions.Step) bool { return step.Action == actions.StartNewerRelease }
	if steps := blockers[0].Steps; !slices.ContainsFunc(steps, startsNewer) {
		t.Errorf("the blocker has the steps %q, want one that starts a newer release", actions.FormatSteps(steps, ""))
	}
}

// The limit that running servers report takes precedence over restate.toml.
func TestUpgrade_DefaultInvocationLimitDoesNotWarn(t *testing.T) {
	files := singleNodeFiles("1.7.12")
	files["restate.toml"] = "cluster-name = \"c\"\n[worker.invoker]\nconcurrent-invocations-limit = 60\n"
	for value, want := range map[string]string{"50": "50 on N1", "1000": "", "24000": ""} {
		t.Run("limit "+value, func(t *testing.T) {
			files["sql-config.json"] = fmt.Sprintf(`[{"plain_node_id":"N1","gen_node_id":"N1:1",`+
				`"key":"worker.invoker.concurrent-invocations-limit","value":%q}]`, value)
			observed := ""
			for _, warning := range mustEvaluate(t, files, "1.8", "").ofClass(Warning) {
				if warning.Gate == "invocations-limit" {
					observed = warning.Observed
				}
			}
			if observed != want {
				t.Errorf("invocations-limit observes %q, want %q", observed, want)
			}
		})
	}
}
