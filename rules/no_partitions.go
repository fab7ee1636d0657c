package rules

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "no-partitions",
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.PartitionTable},
	Urgency:  lint.Urgency{Topic: health.TopicOutage},
	OnFault:  faults{health.NoPartitions: reportNoPartitions},
	Run: func(pass *lint.Pass) {
		pass.Require(pass.Health.IsAssessed(), documents.NodesConfig)
	},
})

func reportNoPartitions(pass *lint.Pass, _ *health.Condition) {
	pass.Report(lint.Finding{
		Subject:  lint.DocumentSubject(documents.PartitionTable, ""),
		Title:    "The cluster has no partitions",
		Observed: "num_partitions is 0",
		Expected: "at least one partition",
		Why:      "Services can be registered, but no request gets a response.",
		Pos:      lint.DocumentPos(pass.Snapshot.Partitions.Document),
	})
}
