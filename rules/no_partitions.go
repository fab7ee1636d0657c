package rules

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "no-partitions",
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.PartitionTable},
	Urgency:  lint.Urgency{Topic: health.TopicOutage},
	Reports:  faults{health.NoPartitions: lint.Error},
	Run: func(pass *lint.Pass) {
		if !pass.Snapshot.HasNoPartitions() {
			return
		}
		f := lint.Finding{
			Subject:  lint.DocumentSubject(documents.PartitionTable, ""),
			Title:    "The cluster has no partitions",
			Observed: "num_partitions is 0",
			Expected: "at least one partition",
			Why:      "Services can be registered, but no request gets a response.",
			Pos:      lint.DocumentPos(pass.Snapshot.Partitions.Document),
			Actions:  actions.List{{Kind: actions.SetPartitionCount}},
		}
		// The count cannot be changed again, and the cluster may have had partitions before.
		if pass.Health.Evidence().MigratingMetadata || len(pass.Health.StoreDefects) > 0 {
			f.Actions = advise(actions.EditConfiguration, "Finish restoring or migrating the metadata store. Do not set the number of partitions before that.")
		}
		pass.Report(f)
	},
})
