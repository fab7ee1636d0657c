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
