package analyze

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/text"
)

// A ServiceDescription says which deployment gets the new requests to a service.
type ServiceDescription struct {
	Service text.Untrusted `json:"service"`
	ServedBy
	// Older are other deployments of the service. They finish what they have begun.
	Older []ServedBy `json:"older_deployments"`
}

// ServedBy is a deployment, and the revision since which it has the service.
type ServedBy struct {
	Deployment text.Untrusted `json:"deployment"`
	// Endpoint is the scheme, host and port; empty for a Lambda.
	Endpoint text.Untrusted `json:"endpoint,omitempty"`
	Revision uint64         `json:"revision"`
}

// DescribeServices is nil where the registry was not captured.
func DescribeServices(s *snapshots.Snapshot) []ServiceDescription {
	if s.Registry == nil && !s.HasNoSchema() {
		return nil
	}
	described := []ServiceDescription{}
	for _, service := range s.Registry.Services() {
		by := make([]ServedBy, len(service.By))
		for i, served := range service.By {
			by[i] = ServedBy{served.ID, served.Endpoint, served.Revision}
		}
		described = append(described, ServiceDescription{service.Name, by[0], by[1:]})
	}
	return described
}
