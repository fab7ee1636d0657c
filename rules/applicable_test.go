package rules_test

import (
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// A metadata store that has no schema registry differs from a registry that was not captured.
func TestCheck_ServiceRulesNotApplicableWithoutDeployments(t *testing.T) {
	nodes := &fstest.MapFile{Data: []byte(`{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[]}`)}
	for _, test := range []struct {
		name  string
		files fstest.MapFS
		want  analyze.RuleState
	}{
		{"null", fstest.MapFS{"nodes_config.json": nodes, "schema_registry.json": {Data: []byte("null\n")}}, analyze.NotApplicable},
		{"not captured", fstest.MapFS{"nodes_config.json": nodes}, analyze.Undecided},
	} {
		t.Run(test.name, func(t *testing.T) {
			var files []string
			for name := range test.files {
				files = append(files, name)
			}
			snapshot, err := load.ReadFS("c", test.files, files...)
			if err != nil {
				t.Fatal(err)
			}
			selected := []*lint.Rule{rules.Find("deployment-address-local")}
			outcome := invariant.Check(t, snapshot, selected, analyze.Options{}).RuleResults[0]
			if outcome.State != test.want {
				t.Errorf("the outcome of %s is %s, want %s", outcome.Rule, outcome.State, test.want)
			}
		})
	}
}
