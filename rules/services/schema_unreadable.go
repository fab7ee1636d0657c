package services

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// SchemaUnreadable reports that running nodes, or the target of an upgrade, cannot read the schema
// registry.
var SchemaUnreadable = &lint.Rule{
	ID:       "schema-unreadable",
	Severity: lint.Error,
	Category: lint.Services,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicFault},
	Explains: []lint.Explanation{
		lint.Explain(lint.SameCluster, "partition-not-working", "log-not-writable", "replica-not-ready"),
	},
	WithModel: diagnosis.Checks{Run: checkSchemaUnreadable},
}

func checkSchemaUnreadable(pass *diagnosis.Pass) {
	s, release := pass.Capture, inspect.EffectiveRelease(pass)
	f := lint.Finding{Subject: lint.DocumentSubject(documents.SchemaRegistry, ""), Pos: lint.DocumentPos(s.Nodes.Document)}
	if s.Schema != nil {
		f.Pos = lint.DocumentPos(s.Schema)
	}
	incompatible := s.Nodes.Registered(func(node *snapshots.Node) bool { return !s.CanReadSchema(s.ReleaseOf(node)) })
	switch {
	case s.CompactSchema && !s.CanReadSchema(release) && (!pass.Target().IsZero() || len(incompatible) > 0):
		f.Title = fmt.Sprintf("No partition can start: Restate %v cannot read the schema registry", release)
		f.Actions = actions.List{{Kind: actions.StartNewerRelease}}
		if pass.Target().IsZero() && len(incompatible) < len(inspect.RegisteredNodes(pass)) {
			f.Severity = lint.Warning
			f.Actions = advice.NewRestart(incompatible, "Restart {} with Restate 1.8.1 or newer.", incompatible)
			f.Title = fmt.Sprintf("%s cannot start partitions: Restate %v cannot read the schema registry",
				wording.JoinAnd(incompatible), release)
		}
		f.Observed, f.Expected = "the compact encoding of Restate 1.8", "an encoding that all nodes can read"
		f.Why = "Restate 1.8 wrote the schema registry in a new encoding."
	case s.Registry != nil && s.Registry.Legacy && release.Has(cluster.ConvertsLegacySchema):
		f.Title = "Restate 1.8 cannot read the schema registry, which is in the format of Restate 1.4"
		f.Observed, f.Expected = "services and deployments", "deployments_v2"
		f.Why = "The schema registry has not been rewritten since Restate 1.4."
		f.Actions = advice.New(actions.ChooseRelease, "Start a node with Restate 1.7 once, which converts the schema registry.")
		if !release.Has(cluster.RejectsLegacySchema) {
			f.Severity = lint.Warning
		}
	default:
		pass.Require(s.Registry != nil || s.CompactSchema || s.HasNoSchema(), documents.SchemaRegistry)
		return
	}
	pass.Report(f)
}
