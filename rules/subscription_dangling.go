package rules

import (
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/schema"
	"restate-lint/snapshots/text"
)

var _ = register(lint.Rule{
	ID:       "subscription-dangling",
	Severity: lint.Warning,
	Category: lint.Services,
	Requires: []documents.Kind{documents.SchemaRegistry},
	Run: func(pass *lint.Pass) {
		registry := pass.Snapshot.Registry
		services := make(map[text.Untrusted]*schema.ServiceRevision)
		for _, list := range registry.ServicesByDeployment() {
			for _, service := range list {
				services[service.Name] = service
			}
		}
		for i := range registry.Subscriptions {
			subscription := &registry.Subscriptions[i]
			service, missing := services[subscription.Service], "service "+subscription.Service.String()
			switch {
			case !pass.Require(subscription.Service != "", documents.SchemaRegistry):
				continue
			case service == nil:
			case subscription.Handler != "" && len(service.Handlers) > 0 && !service.HasHandler(subscription.Handler):
				missing = fmt.Sprintf("handler %s of service %s", subscription.Handler, subscription.Service)
			default:
				continue
			}
			pass.Report(lint.Finding{
				Subject:  lint.DocumentSubject(documents.SchemaRegistry, subscription.ID.String()),
				Title:    fmt.Sprintf("Kafka subscription %s delivers to %s, which does not exist", subscription.ID, missing),
				Observed: "no " + missing,
				Expected: "a registered service and handler",
				Why:      "The topic's records are not delivered.",
				Pos:      subscription.Pos,
				Steps:    []lint.Step{{Command: message.New("restate subscriptions list")}},
			})
		}
	},
})
