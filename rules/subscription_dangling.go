package rules

import (
	"fmt"

	"restate-lint/snapshots"
	"restate-lint/snapshots/schema"
)

var _ = register(Rule{
	ID:       "subscription-dangling",
	Severity: Warning,
	Category: Services,
	Needs:    []snapshots.Kind{snapshots.SchemaRegistry},
	Run: func(pass *Pass) {
		registry := pass.Snapshot.Registry
		services := make(map[snapshots.Untrusted]*schema.ServiceRevision)
		for _, list := range registry.Serving() {
			for _, service := range list {
				services[service.Name] = service
			}
		}
		for i := range registry.Subscriptions {
			subscription := &registry.Subscriptions[i]
			service, missing := services[subscription.Service], "service "+subscription.Service.String()
			switch {
			case !pass.requires(subscription.Service != "", snapshots.SchemaRegistry):
				continue
			case service == nil:
			case subscription.Handler != "" && len(service.Handlers) > 0 && !service.Has(subscription.Handler):
				missing = fmt.Sprintf("handler %s of service %s", subscription.Handler, subscription.Service)
			default:
				continue
			}
			pass.Report(Finding{
				Subject:  subjectDocument(snapshots.SchemaRegistry, subscription.ID.String()),
				Title:    fmt.Sprintf("Kafka subscription %s delivers to the %s, which does not exist", subscription.ID, missing),
				Observed: "no " + missing,
				Expected: "a service and handler that are registered",
				Why:      "The records of the topic are not delivered.",
				At:       subscription.At,
				Steps:    []Step{{Command: say("restate subscriptions list")}},
			})
		}
	},
})
