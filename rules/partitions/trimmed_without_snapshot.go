package partitions

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/documents"
)

// TrimmedWithoutSnapshot reports that a log is trimmed beyond its snapshots by design, so only the
// replicas have the data.
var TrimmedWithoutSnapshot = &lint.Rule{
	ID:        "trimmed-without-snapshot",
	Severity:  lint.Warning,
	Category:  lint.Partitions,
	Requires:  []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Urgency:   lint.Urgency{Topic: lint.TopicData},
	WithModel: diagnosis.Checks{Run: checkTrimmedWithoutSnapshot},
}

func checkTrimmedWithoutSnapshot(pass *diagnosis.Pass) {
	model := pass.Health.Evidence().Durability
	for _, partition := range model.Partitions() {
		if !partition.TrimmedByDesign || partition.Trimmed.Covered == sim.Yes ||
			!pass.Require(partition.Trimmed.Covered == sim.No, documents.SnapshotRepository) {
			continue
		}
		says, finding := trimGapFinding(pass, partition)
		finding.Title = ""
		finding.Actions = remedies.ProtectDataActions(pass.Health.Evidence(), partition.ID)
		says.One = "cannot be recovered if the data directories are lost"
		says.Many = says.One
		finding.Why += " In the durability mode replica-set-only, Restate trims what all replicas have flushed, " +
			"regardless of snapshots."
		switch {
		case model.Destinations != durability.NoDestination:
			changeMode := remedies.EditOfRunningNodes("Set worker.durability-mode to balanced, " +
				"so that the logs are trimmed only after a snapshot covers them.")
			finding.Actions = slices.Concat(actions.List{changeMode}, finding.Actions)
		case len(model.Workers) == 1:
			finding.Severity = lint.Note
			finding.Actions = advice.New(actions.EditConfiguration,
				"Back up the data directory regularly. Create snapshots before you add a worker.")
		}
		pass.ReportAs(says, finding)
	}
}
