package rules

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "node-impaired",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig, documents.LiveNodes},
	Urgency:  lint.Urgency{Priority: 10},
	Explains: []lint.Explanation{nodeLossCausesOutage, nodeLossAffectsNodesets, explainsDeadNode},
	Run: func(pass *lint.Pass) {
		for i := range pass.Health.Impaired {
			impairment := &pass.Health.Impaired[i]
			node := pass.Snapshot.Nodes.Get(impairment.Node)
			if impairment.Fault == health.FaultNoLogServerRole || node == nil {
				continue
			}
			f := lint.Finding{
				Subject:      nodeSubject(node),
				Phrase:       impairment.Fault.Describe(1),
				PluralPhrase: impairment.Fault.Describe(2),
				Observed:     "fault: " + string(impairment.Fault),
				Expected:     "a node that does its part",
				Why:          nodeLossImpact(pass),
				Pos:          node.Pos,
				Steps:        pass.Health.StepsFor(impairment),
			}
			if live := pass.Snapshot.Live.Node(node.ID); live != nil {
				f.Pos = live.Pos()
			}
			if impairment.Fault == health.FaultUnreachable {
				f.Observed = "address " + node.Address.String()
				f.AddRelated(node.AddressPos, "its address")
				if pass.Health.HasSingleBrokenLink() {
					f.Phrase, f.PluralPhrase = "runs, but not every node reaches it", "run, but not every node reaches them"
				}
			}
			addLogEvidence(pass, &f, node.ID, nil)
			pass.Report(f)
		}
	},
})
