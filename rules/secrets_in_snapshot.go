package rules

import (
	"fmt"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/schema"
)

var _ = register(Rule{
	ID:       "secrets-in-snapshot",
	Severity: Warning,
	Category: Capture,
	Needs:    []snapshots.Kind{snapshots.SchemaRegistry},
	Summary:  "the capture contains passwords or tokens",
	Doc: Doc{
		Checks: "The headers of deployments, the properties of Kafka clusters, the options of subscriptions, and the addresses of deployments. One **warning** for each of them that has a name such as authorization, token or password, " +
			"or a password in its address. restate-lint names the place, and never prints the value.",
		Why:   "`restatectl metadata get` prints these values in clear. Whoever gets the capture gets them, too.",
		Legal: "As long as nobody else gets the capture.",
		Fix:   "Remove the values before you share the capture. If you have shared it already, renew them.",
		Evidence: []string{
			"Restate 1.7.12: a header of a deployment came back from `restatectl metadata get -k schema_registry` as it had been given",
		},
	},
	Run: func(pass *Pass) {
		registry := pass.Snapshot.Registry
		report := func(subject Subject, of string, secrets []schema.Secret) {
			var places []string
			for _, secret := range secrets {
				if len(places) == 0 || places[len(places)-1] != secret.What {
					places = append(places, secret.What)
				}
			}
			pass.Report(Finding{
				Subject:  subject,
				Title:    fmt.Sprintf("The capture seems to contain a secret of %s: %s", of, wording.And(places)),
				Observed: wording.And(places) + " (the value is not shown)",
				Expected: "a capture without secrets",
				Why:      "Whoever gets the capture gets it, too.",
				At:       secrets[0].At,
				Steps:    []Step{{Do: "Remove the value before you share the capture; if you have shared it, renew it."}},
			})
		}
		for i := range registry.Deployments {
			if d := &registry.Deployments[i]; len(d.Secrets) > 0 {
				report(Subject{Deployment: d.ID.String()}, "deployment "+d.ID.String(), d.Secrets)
			}
		}
		for i := 0; i < len(registry.Secrets); {
			of, end := registry.Secrets[i].Of, i+1
			for end < len(registry.Secrets) && registry.Secrets[end].Of == of {
				end++
			}
			report(Subject{Document: string(snapshots.SchemaRegistry), Part: partName(of)}, of, registry.Secrets[i:end])
			i = end
		}
	},
})
