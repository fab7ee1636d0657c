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
		for i := range pass.Condition.Impaired {
			weak := &pass.Condition.Impaired[i]
			node := pass.Snapshot.Nodes.Get(weak.Node)
			if weak.Fault == health.NoLogServer || node == nil {
				continue
			}
			f := lint.Finding{
				Subject:      subjectNode(node),
				Phrase:       weak.Fault.Says(1),
				PluralPhrase: weak.Fault.Says(2),
				Observed:     "fault: " + string(weak.Fault),
				Expected:     "a node that does its part",
				Why:          withoutDead(pass),
				At:           node.At,
				Steps:        pass.Condition.Remediation(weak),
			}
			if live := pass.Snapshot.Live.Node(node.ID); live != nil {
				f.At = live.At()
			}
			if weak.Fault == health.Unreached {
				f.Observed = "address " + node.Address.String()
				f.AddRelated(node.AddressAt, "its address")
				if pass.Condition.OneLinkCut() {
					f.Phrase, f.PluralPhrase = "runs, but not every node reaches it", "run, but not every node reaches them"
				}
			}
			addLogEvidence(pass, &f, node.ID, nil)
			pass.Report(f)
		}
	},
})
