package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:         "log-server-data-loss",
	Severity:   lint.Error,
	Category:   lint.Nodes,
	Requires:   []documents.Kind{documents.NodesConfig},
	Urgency:    lint.Urgency{Topic: health.TopicData, Priority: 50},
	Reports:    faults{health.NodesLostData: lint.Error, health.PossiblyWiped: lint.Note},
	Explains:   []lint.Explanation{nodeLossCausesOutage, nodeLossAffectsNodesets, explainsDeadNode},
	RunPartial: reportPastedDataLoss,
	Run: func(pass *lint.Pass) {
		emptied := pass.Health.Evidence().Durability.LogStores.Damaged
		lost := pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool {
			return node.StorageState.HasLostData() || emptied[node.ID] != nil
		})
		index := referencesTo(pass, lost)
		for _, node := range lost {
			named := index.Lookup(node.ID).Nodesets
			says := lint.Predicate{One: "lost its log data", Many: "lost their log data"}
			f := lint.Finding{
				Subject:  nodeSubject(node),
				Observed: fmt.Sprintf("storage state %s; %s", node.StorageState, formatNodesetMembership(pass, named)),
				Expected: "a log server with its data",
				Why:      "Every segment with the node in its nodeset has lost a copy. The node's log server refuses to start.",
				Pos:      node.StorageStatePos,
			}
			switch state := node.StorageState; {
			case state.HasLostData() && state.IsRetired():
				if !slices.Contains(pass.Health.Details().DataLoss.Nodes, node.ID) {
					f.Severity = lint.Warning // no untrimmed record had a copy on the node
				}
				f.Why = "Every segment with the node in its nodeset has lost a copy."
				f.Actions = append(remediation.RetireActions(pass.Snapshot, named), actions.RecheckRemovable.For(message.Nodes(node.ID)))
			case state.AwaitsRepair():
				f.Actions = remediation.LostDataActions(pass.Health, remediation.RetireActions(pass.Snapshot, named), node.ID)
			default:
				segments := emptied[node.ID]
				says.One, says.Many = "is running, but has lost its older log data", "are running, but have lost their older log data"
				f.Observed = fmt.Sprintf("no records of %s: %s", wording.Count(len(segments), "sealed segment"), wording.JoinAnd(segments))
				f.Why = fmt.Sprintf("Restate has not detected the loss, and still relies on the node for %s. "+
					"If another node fails now, records can be lost.",
					wording.Count(len(segments), "log segment"))
				f.Actions = actions.List{remediation.TrimAction(pass.Snapshot, sortedUnion(mapSlice(segments, cluster.LogletID.Log))...)}
			}
			pass.ReportAs(says, f)
		}
	},
})
