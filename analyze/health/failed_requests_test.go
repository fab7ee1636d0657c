package health

import (
	"testing"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

func TestHasLostNothing_Decisions(t *testing.T) {
	type request = evidence.FailedRequest
	probe, storeProbe := request{Kind: evidence.LivenessProbe, Through: 5}, request{Kind: evidence.StoreProbe, Through: 5}
	rows := request{Kind: documents.LiveConfig, MissingNodes: ids{5}}
	for _, row := range []struct {
		name   string
		failed request
		fact   given.Fact
		want   bool
	}{
		{"server log", request{Kind: evidence.ServerLogRequest}, nil, false},
		{"query", probe, nil, false},
		{"query, node down", probe, given.Down(5), true},
		{"query, node without the admin role", probe, given.LacksRole("admin", 5), true},
		{"store, node without the admin role", storeProbe, given.LacksRole("admin", 5), false},
		{"store, which is down", storeProbe, storeResponds(false), true},
		{"rows of a running node", rows, nil, false},
		{"rows of a node that is down", rows, given.Down(5), true},
		{"peer that a probe did not reach", request{Kind: evidence.LinkProbe, Through: 1, MissingNodes: ids{5}}, nil, true},
		{"document", request{Kind: documents.SchemaRegistry, Key: "schema_registry"}, nil, false},
		{"document, read again", request{Kind: documents.NodesConfig, Key: "nodes_config"}, nil, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := Assess(given.Cluster(t, row.fact)).hasLostNothing(&row.failed); got != row.want {
				t.Errorf("hasLostNothing() = %t, want %t", got, row.want)
			}
		})
	}
}
