package rules

import (
	"fmt"
	"slices"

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
			places := slices.Compact(mapped(secrets, func(secret schema.Secret) string { return secret.What }))
			pass.Report(Finding{
				Subject:  subject,
				Title:    fmt.Sprintf("The capture seems to contain a secret of %s: %s", of, wording.And(places)),
				Observed: wording.And(places) + " (the value is not shown)",
				Expected: "a capture without secrets",
				Why:      "Whoever gets the capture gets it, too.",
				At:       secrets[0].At,
				Steps:    do("Remove the value before you share the capture; if you have shared it, renew it."),
			})
		}
		for i := range registry.Deployments {
			if d := &registry.Deployments[i]; len(d.Secrets) > 0 {
				report(Subject{Deployment: d.ID.String()}, "deployment "+d.ID.String(), d.Secrets)
			}
		}
		for _, secrets := range grouped(registry.Secrets, func(secret schema.Secret) string { return secret.Of }) {
			report(subjectDocument(snapshots.SchemaRegistry, partName(secrets[0].Of)), secrets[0].Of, secrets)
		}
	},
})
