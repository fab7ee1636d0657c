package services

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// SchemaUnreadable reports that running nodes, or the target of an upgrade, cannot read the schema
// registry.
var SchemaUnreadable = &lint.Rule{
	ID:       lint.RuleSchemaUnreadable,
	Severity: lint.Error,
	Category: lint.Services,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicFault},
	Explains: []lint.Explanation{
		lint.Explain(lint.SameCluster, lint.RulePartitionNotWorking, lint.RuleLogNotWritable, lint.RuleReplicaNotReady),
	},
	WithModel: diagnosis.Checks{Run: checkSchemaUnreadable},
}

func checkSchemaUnreadable(pass *diagnosis.Pass) {
	capture := pass.Capture
	release := inspect.EffectiveRelease(pass)
	finding := lint.Finding{
		Subject: lint.DocumentSubject(documents.SchemaRegistry, ""),
		Pos:     lint.DocumentPos(capture.Nodes.Document),
	}
	if capture.Schema != nil {
		finding.Pos = lint.DocumentPos(capture.Schema)
	}
	incompatible := capture.Nodes.Registered(func(node *snapshots.Node) bool {
		return !capture.CanReadSchema(capture.ReleaseOf(node))
	})
	runsOrWillRun := !pass.Target().IsZero() || len(incompatible) > 0
	switch {
	case capture.CompactSchema && !capture.CanReadSchema(release) && runsOrWillRun:
		finding.Title = fmt.Sprintf("No partition can start: Restate %v cannot read the schema registry", release)
		finding.Actions = actions.List{{Kind: actions.StartNewerRelease}}
		if pass.Target().IsZero() && len(incompatible) < len(inspect.RegisteredNodes(pass)) {
			finding.Severity = lint.Warning
			finding.Actions = advice.NewRestart(incompatible, "Restart {} with Restate 1.8.1 or newer.", incompatible)
			finding.Title = fmt.Sprintf("%s cannot start partitions: Restate %v cannot read the schema registry",
				wording.JoinAnd(incompatible), release)
		}
		finding.Observed = "the compact encoding of Restate 1.8"
		finding.Expected = "an encoding that all nodes can read"
		finding.Why = "Restate 1.8 wrote the schema registry in a new encoding."
	case capture.Registry != nil && capture.Registry.Legacy && release.Has(cluster.ConvertsLegacySchema):
		finding.Title = "Restate 1.8 cannot read the schema registry, which is in the format of Restate 1.4"
		finding.Observed = "services and deployments"
		finding.Expected = "deployments_v2"
		finding.Why = "The schema registry has not been rewritten since Restate 1.4."
		finding.Actions = advice.New(actions.ChooseRelease,
			"Start a node with Restate 1.7 once, which converts the schema registry.")
		if !release.Has(cluster.RejectsLegacySchema) {
			finding.Severity = lint.Warning
		}
	default:
		isFormatKnown := capture.Registry != nil || capture.CompactSchema || capture.HasNoSchema()
		pass.Require(isFormatKnown, documents.SchemaRegistry)
		return
	}
	pass.Report(finding)
}
