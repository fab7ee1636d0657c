package services

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/schema"
)

// DeploymentAddressLocal reports that a deployment has a local address, which is a different
// machine for each node.
var DeploymentAddressLocal = &lint.Rule{
	ID:        "deployment-address-local",
	Severity:  lint.Warning,
	Category:  lint.Services,
	Requires:  []documents.Kind{documents.SchemaRegistry, documents.NodesConfig},
	WithModel: diagnosis.Checks{Run: checkDeploymentAddressLocal},
}

func checkDeploymentAddressLocal(pass *diagnosis.Pass) {
	workers := pass.Snapshot.Nodes.Registered(inspect.IsWorker)
	isRemote := func(node *snapshots.Node) bool {
		e, ok := inspect.Endpoint(pass, node)
		return ok && !e.IsLoopback()
	}
	local := lists.Filter(pass.Capture.Registry.Deployments, hasHostLocalEndpoint)
	if len(local) == 0 || len(workers) < 2 || !slices.ContainsFunc(workers, isRemote) {
		return
	}
	pass.Report(lint.Finding{
		Subject: lint.Subject{Deployment: local[0].ID.String()},
		Title: fmt.Sprintf("Deployment %s has the local address %s, which is a different machine for each node",
			local[0].ID, local[0].Endpoint),
		ShowObserved: true,
		Observed: fmt.Sprintf("%s a local address: %s",
			wording.CountWithVerb(len(local), "deployment", "has", "have"), joinIDs(local)),
		Expected: "an address that reaches the same service from every node",
		Why:      "Whether a request succeeds depends on which node leads its partition.",
		Pos:      local[0].EndpointPos,
		Actions: replaceDeployments(pass.Capture.Registry.ServicesByDeployment(),
			"Register the services of {} again, at an address that all nodes can reach.", local...),
	})
}

func hasHostLocalEndpoint(d schema.Deployment) bool {
	endpoint, ok := cluster.ParseEndpoint(d.Endpoint)
	if !ok {
		return false
	}
	return endpoint.IsHostLocal() || strings.HasSuffix(endpoint.Host, ".docker.internal")
}
