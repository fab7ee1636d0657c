package blackbox_test

import (
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

func suggestsProvisioning(steps []actions.Step) bool {
	return slices.ContainsFunc(steps, func(step actions.Step) bool { return strings.Contains(step.Command.String(), "provision") })
}

// A server that finds no cluster may be new, unless its data directory has belonged to a cluster.
func TestPlan_NeverProvisionsAUsedCluster(t *testing.T) {
	const (
		manifest = `-- capture.json --
{"captured_at": "2026-12-26T08:00:00Z", "asked": [
 {"command": "restatectl status", "exit": 1, "error": "Has the cluster been provisioned yet?"}]}
`
		marker = `-- .cluster-marker --
{"cluster_name": "c", "max_version": "1.8.1", "current_version": "1.8.1", "min_forward_compatible_version": "1.7.0", "cluster_fingerprint": 7}
`
	)
	for name, test := range map[string]struct {
		files string
		want  bool
	}{
		"no cluster marker": {manifest, true},
		"cluster marker":    {manifest + marker, false},
	} {
		t.Run(name, func(t *testing.T) {
			capture := testcapture.ReadArchive(t, "capture", txtar.Parse([]byte(test.files)))
			steps := planner.Steps(health.Assess(capture))
			if len(steps) == 0 {
				t.Fatal("the plan is empty, want steps")
			}
			if got := suggestsProvisioning(steps); got != test.want {
				t.Errorf("the plan %v provisions the cluster: %t, want %t", actionsOf(steps), got, test.want)
			}
		})
	}
}

func TestPlan_ForbidsRestartsFirstIfTheStoreLacksADocument(t *testing.T) {
	path := testpath.Module("rules/metadata/testdata/metadata-store-unusable/partition-table-absent.txtar")
	steps := planner.Steps(health.Assess(testcapture.ReadFile(t, path)))
	if len(steps) == 0 {
		t.Fatal("the plan is empty, want steps")
	}
	if got := steps[0].Risk; got != actions.RiskRestart {
		t.Errorf("the first step, %s, has the risk %q, want %q", steps[0].Action, got, actions.RiskRestart)
	}
	if suggestsProvisioning(steps) {
		t.Errorf("the plan is %v, want no step that provisions the cluster", actionsOf(steps))
	}
}

func TestPlan_EndsMetadataMigration(t *testing.T) {
	path := testpath.Module("rules/nodes/testdata/role-missing/metadata-migration.txtar")
	status := health.Assess(testcapture.ReadFile(t, path))
	if status.Service != health.Outage {
		t.Errorf("the service is %s, want %s", status.Service, health.Outage)
	}
	if steps := planner.Steps(status); findStep(steps, actions.EndMetadataMigration).Do == nil {
		t.Errorf("the plan is %v, want %s in it", actionsOf(steps), actions.EndMetadataMigration)
	}
}
