package rules

import (
	"fmt"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "log-store-foreign",
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.BifrostConfig, documents.LiveLoglets},
	Urgency:  lint.Urgency{Topic: health.TopicData, Priority: 60},
	OnFault:  faults{health.ForeignDisks: reportForeignDisks},
	Explains: []lint.Explanation{
		nodeLossAffectsNodesets,
		lint.Explain(lint.SameCluster, "fingerprint-mismatch", "log-records-lost", "partition-not-working", "replica-not-ready"),
	},
	Run: func(pass *lint.Pass) {
		pass.Require(pass.Health.IsAssessed(), documents.NodesConfig)
	},
})

func reportForeignDisks(pass *lint.Pass, fault *health.Condition) {
	for _, id := range fault.Nodes {
		row := pass.Health.Evidence().Durability.LogStores.Foreign[id]
		pass.ReportAs(lint.Predicate{One: "has the log store of another cluster, or of another history of this one"}, lint.Finding{
			Subject:  lint.Subject{Node: &id},
			Observed: fmt.Sprintf("its sequencer of segment %v is %v", row.Loglet, row.Sequencer),
			Expected: "the sequencer that the log metadata names, which never changes",
			Why:      "Loglet ids are the same in all clusters, so the node offers foreign records, and logs are sealed at foreign tails.",
			Pos:      row.Pos(),
		})
	}
}
