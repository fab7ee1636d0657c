package describe

import (
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// A Service names the deployment that receives new invocations of a service.
type Service struct {
	Service text.Untrusted `json:"service"`
	DeploymentRevision
	// Older lists the previous deployments of the service, which only finish running invocations.
	Older []DeploymentRevision `json:"older_deployments"`
}

// A DeploymentRevision is a deployment, and the revision of the service that it registered.
type DeploymentRevision struct {
	Deployment text.Untrusted `json:"deployment"`
	// Endpoint is the scheme, host and port of the deployment. It is empty for a Lambda function.
	Endpoint text.Untrusted `json:"endpoint,omitempty"`
	Revision uint64         `json:"revision"`
}

// Services describes all services in the schema registry. It returns nil if the registry
// was not captured.
func Services(capture *evidence.Capture) []Service {
	if capture.Registry == nil && !capture.HasNoSchema() {
		return nil
	}
	described := []Service{}
	for _, service := range capture.Registry.Services() {
		revisions := make([]DeploymentRevision, len(service.Deployments))
		for i, served := range service.Deployments {
			revisions[i] = DeploymentRevision{served.ID, served.Endpoint, served.Revision}
		}
		described = append(described, Service{service.Name, revisions[0], revisions[1:]})
	}
	return described
}
