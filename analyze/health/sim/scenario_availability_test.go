package sim

import (
	"fmt"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/load"
)

// N1 has both roles and stops. Each row describes N2, which remains.
func TestHasServingRoles(t *testing.T) {
	const both = `"worker","http-ingress"`
	node := func(id int, roles, workerState string) string {
		return fmt.Sprintf(`[%d,{"Node":{"name":"n%[1]d","address":"http://n%[1]d:5122/","binary_version":"1.8.1",
			"current_generation":[%[1]d,1],"roles":[%s],"worker_config":{"worker_state":%q}}}]`, id, roles, workerState)
	}
	for _, test := range []struct {
		name, remaining string
		want            Tristate
	}{
		{"both roles", node(2, both, "active"), Yes},
		{"no worker", node(2, `"http-ingress"`, "active"), No},
		{"no ingress", node(2, `"worker"`, "active"), No},
		{"disabled worker", node(2, both, "disabled"), Unknown},
		{"unreadable entry", `[2,7]`, Unknown},
	} {
		t.Run(test.name, func(t *testing.T) {
			config := `{"version":2,"cluster_name":"c","name_lookup":{"n1":1,"n2":2},"nodes":[` +
				node(1, both, "active") + "," + test.remaining + "]}"
			capture, err := load.ReadFS("test", fstest.MapFS{"nodes.json": {Data: []byte(config)}}, "nodes.json")
			if err != nil {
				t.Fatal(err)
			}
			got := NewEvidence(capture).Scenarios().Without(1).Unanimous((*Scenario).HasServingRoles)
			if got != test.want {
				t.Errorf("without N1, HasServingRoles() = %v, want %v", got, test.want)
			}
		})
	}
}
