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
	Summary:  "a Kafka subscription delivers to a service that does not exist",
	Doc: Doc{
		Checks: "Every Kafka subscription. One **warning** for each whose service no deployment has, or whose handler the newest revision of the service does not have.",
		Why:    "The records of the topic are not delivered.",
		Legal:  "While a service is being replaced.",
		Fix:    "Register the service again, `restate deployments register URI`, or delete the subscription, `restate subscriptions delete ID`.",
		Evidence: []string{
			"Restate documentation, Kafka: a subscription names the service and the handler that get the records",
		},
	},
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
			case subscription.Service == "":
				pass.Lacks(snapshots.SchemaRegistry)
				continue
			case service == nil:
			case subscription.Handler != "" && len(service.Handlers) > 0 && !service.Has(subscription.Handler):
				missing = fmt.Sprintf("handler %s of service %s", subscription.Handler, subscription.Service)
			default:
				continue
			}
			pass.Report(Finding{
				Subject:  Subject{Document: string(snapshots.SchemaRegistry), Part: subscription.ID.String()},
				Title:    fmt.Sprintf("Kafka subscription %s delivers to the %s, which does not exist", subscription.ID, missing),
				Observed: "no " + missing,
				Expected: "a service and handler that are registered",
				Why:      "The records of the topic are not delivered.",
				At:       subscription.At,
				Steps:    []Step{{Command: "restate subscriptions list"}},
			})
		}
	},
})
