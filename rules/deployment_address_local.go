package rules

import (
	"fmt"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/schema"
)

var _ = register(Rule{
	ID:       "deployment-address-local",
	Severity: Warning,
	Category: Services,
	Needs:    []snapshots.Kind{snapshots.SchemaRegistry, snapshots.NodesConfig},
	Run: func(pass *Pass) {
		registry := pass.Snapshot.Registry
		workers := pass.Snapshot.Nodes.Registered(isWorker)
		elsewhere := false
		for _, node := range workers {
			if e, ok := parseEndpoint(node.Address); ok && !e.local() {
				elsewhere = true
			}
		}
		if len(workers) < 2 || !elsewhere {
			return
		}
		var local []*schema.Deployment
		var ids []string
		for i := range registry.Deployments {
			if d := &registry.Deployments[i]; isLocal(d.Endpoint) {
				local, ids = append(local, d), append(ids, d.ID.String())
			}
		}
		if len(local) == 0 {
			return
		}
		pass.Report(Finding{
			Subject:  Subject{Deployment: local[0].ID.String()},
			Title:    fmt.Sprintf("%s means another machine on every node", local[0].Endpoint),
			Observed: fmt.Sprintf("%s such an address: %s", wording.Counted(len(local), "deployment", "has", "have"), wording.And(ids)),
			Expected: "an address that leads to the same service from every node",
			Why:      "A request works or fails with the node that leads its partition.",
			At:       local[0].EndpointAt,
			Steps:    []Step{{Do: "Register the services again, with an address that all nodes reach.", Command: "restate deployments register URI"}},
		})
	},
})

func isLocal(address snapshots.Untrusted) bool {
	e, ok := parseEndpoint(address)
	return ok && (e.local() || e.ip.IsUnspecified() || strings.HasSuffix(e.host, ".docker.internal"))
}
