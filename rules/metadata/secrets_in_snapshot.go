package metadata

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/schema"
)

// SecretsInSnapshot reports that the capture contains passwords or tokens.
var SecretsInSnapshot = &lint.Rule{
	ID:        "secrets-in-snapshot",
	Severity:  lint.Warning,
	Category:  lint.Capture,
	Requires:  []documents.Kind{documents.SchemaRegistry},
	WithModel: diagnosis.Checks{Run: checkSecretsInSnapshot},
}

func checkSecretsInSnapshot(pass *diagnosis.Pass) {
	registry := pass.Capture.Registry
	report := func(subject lint.Subject, owner string, secrets []schema.Secret) {
		fields := slices.Compact(lists.Map(secrets, func(secret schema.Secret) string { return secret.Description }))
		pass.Report(lint.Finding{
			Subject:  subject,
			Title:    fmt.Sprintf("The capture appears to contain a secret of %s: %s", owner, wording.JoinAnd(fields)),
			Observed: wording.JoinAnd(fields) + " (the value is not shown)",
			Expected: "a capture without secrets",
			Why:      "Anyone who receives the capture can read the secret.",
			Pos:      secrets[0].Pos,
			Actions: advice.New(actions.EditConfiguration, "Remove the secret before you share the capture. "+
				"If you have already shared the capture, rotate the secret."),
		})
	}
	for i := range registry.Deployments {
		if d := &registry.Deployments[i]; len(d.Secrets) > 0 {
			report(lint.Subject{Deployment: d.ID.String()}, "deployment "+d.ID.String(), d.Secrets)
		}
	}
	for _, secrets := range lists.GroupBy(registry.Secrets, func(secret schema.Secret) string { return secret.Owner }) {
		owner := secrets[0].Owner
		report(lint.DocumentSubject(documents.SchemaRegistry, phrases.SubjectPart(owner)), owner, secrets)
	}
}
