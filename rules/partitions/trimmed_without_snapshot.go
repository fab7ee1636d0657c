package partitions

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/durability"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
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
	for _, p := range model.Partitions() {
		if !p.TrimmedByDesign || p.Trimmed.Covered == sim.Yes ||
			!pass.Require(p.Trimmed.Covered == sim.No, documents.SnapshotRepository) {
			continue
		}
		says, f := trimGapFinding(pass, p)
		f.Title, f.Actions = "", remediation.ProtectDataActions(pass.Health.Evidence(), p.ID)
		says.One = "cannot be recovered if the data directories are lost"
		says.Many = says.One
		f.Why += " In the durability mode replica-set-only, Restate trims what all replicas have flushed, regardless of snapshots."
		switch {
		case model.Destinations != durability.NoDestination:
			f.Actions = slices.Concat(advice.New(actions.EditConfiguration, "Set worker.durability-mode to balanced, so that the logs are trimmed only after a snapshot covers them."), f.Actions)
		case len(model.Workers) == 1:
			f.Severity, f.Actions = lint.Note, advice.New(actions.EditConfiguration, "Back up the data directory regularly. Create snapshots before you add a worker.")
		}
		pass.ReportAs(says, f)
	}
}
