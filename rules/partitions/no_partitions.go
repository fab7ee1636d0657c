package partitions

import (
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots/documents"
)

// NoPartitions reports that the cluster was provisioned with 0 partitions, so it serves no
// requests.
var NoPartitions = &lint.Rule{
	ID:       "no-partitions",
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.PartitionTable},
	Urgency:  lint.Urgency{Topic: lint.TopicOutage},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.NoPartitions: reportNoPartitions},
		Run:     inspect.RequireAssessment,
	},
}

func reportNoPartitions(pass *diagnosis.Pass, _ *health.Condition) {
	pass.Report(lint.Finding{
		Subject:  lint.DocumentSubject(documents.PartitionTable, ""),
		Title:    "The cluster has no partitions",
		Observed: "num_partitions is 0",
		Expected: "at least one partition",
		Why:      "Services can be registered, but no request gets a response.",
		Pos:      lint.DocumentPos(pass.Snapshot.Partitions.Document),
	})
}
