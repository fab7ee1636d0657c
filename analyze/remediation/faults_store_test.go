package remediation_test

import (
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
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
	for files, want := range map[string]bool{manifest: true, manifest + marker: false} {
		steps := remediation.Steps(health.Assess(testcapture.ReadArchive(t, "capture", txtar.Parse([]byte(files)))))
		if len(steps) == 0 || suggestsProvisioning(steps) != want {
			t.Errorf("the steps for\n%sare %v", files, steps)
		}
	}
}

func TestPlan_ForbidsRestartsFirstIfTheStoreLacksADocument(t *testing.T) {
	d := health.Assess(testcapture.ReadFile(t, testpath.Module("rules/metadata/testdata/metadata-store-unusable/partition-table-absent.txtar")))
	if len(remediation.Steps(d)) == 0 || remediation.Steps(d)[0].Risk != actions.RiskRestart || suggestsProvisioning(remediation.Steps(d)) {
		t.Errorf("the steps are %v", remediation.Steps(d))
	}
}

func TestPlan_EndsMetadataMigration(t *testing.T) {
	d := health.Assess(testcapture.ReadFile(t, testpath.Module("rules/nodes/testdata/role-missing/metadata-migration.txtar")))
	if d.Service != health.Outage || findStep(remediation.Steps(d), actions.EndMetadataMigration).Do == nil {
		t.Errorf("the service is %s, and the steps are %v", d.Service, remediation.Steps(d))
	}
}
