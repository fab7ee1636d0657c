package rules

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "node-dead",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Since:    cluster.Release{Major: 1, Minor: 3},
	Requires: []documents.Kind{documents.NodesConfig, documents.LiveNodes},
	Urgency:  lint.Urgency{Priority: 60},
	Explains: []lint.Explanation{
		nodeLossCausesOutage,
		nodeLossAffectsNodesets,
		lint.Explain(lint.SameCluster, "log-trim-blocked"),
	},
	Run: func(pass *lint.Pass) {
		live := pass.Snapshot.Live
		if !slices.ContainsFunc(live.Nodes, func(n snapshots.NodeStatus) bool { return n.State == snapshots.Alive }) {
			pass.MarkMissing(documents.LiveNodes) // the server that answered had only just started
			return
		}
		var dead []*snapshots.Node
		for _, node := range registeredNodes(pass) {
			switch said := live.Node(node.ID); {
			case said == nil || said.Generation != 0 && said.Generation < node.Generation.Generation:
				pass.MarkMissing(documents.LiveNodes)
			case said.State == snapshots.Dead && pass.Condition.IsUnresponsive(node.ID) && !leaving(node) && !pass.Condition.IsImpaired(node.ID):
				dead = append(dead, node)
			case said.State != snapshots.Dead && said.State != snapshots.Alive && said.State != snapshots.FailingOver:
				pass.MarkMissing(documents.LiveNodes)
			}
		}
		index, severity := referencesTo(pass, dead), lint.Warning
		if pass.Condition.Basis == health.SingleObserver { // it may be the one that was cut off
			severity = lint.Error
		}
		for _, node := range dead {
			says, together := pass.Condition.DownPhrases(node.ID)
			f := lint.Finding{
				Subject:      subjectNode(node),
				Severity:     severity,
				Phrase:       says,
				PluralPhrase: together,
				Observed:     inNodesets(pass, index.Of(node.ID).Nodesets),
				Expected:     "a node that lives",
				Why:          withoutDead(pass),
				At:           live.Node(node.ID).At(),
				Related:      relatedNode(pass, node.ID),
			}
			if zone := deadZone(pass, node, dead); zone != "" {
				f.Why = "All nodes of zone " + zone + " " + together + ". " + f.Why
			}
			switch {
			case node.Storage == cluster.StorageDataLoss:
				f.Why = "Its log server lost its data and refuses to start."
				f.Steps = []lint.Step{{Command: say("restate-lint explain log-server-data-loss")}}
			case node.Storage == cluster.StorageDisabled:
				f.Steps = stepsFor(pass, remediation.RemoveDisabledNode, message.Nodes(node.ID))
			default:
				needs := remediation.ActionSet{remediation.VerifyNodesOnline: {}}
				needs.AddStart(pass.Condition, node.ID)
				if pass.Condition.Service != health.Outage { // during one nothing can be moved off the node
					needs[remediation.ReplaceLostNode] = message.Nodes(node.ID)
				}
				f.Steps = needs.Steps(pass.Snapshot)
			}
			addLogEvidence(pass, &f, node.ID, nil)
			pass.Report(f)
		}
	},
})

// withoutDead says how the cluster does without its dead nodes.
func withoutDead(pass *lint.Pass) string {
	switch critical := criticalNodes(pass); {
	case pass.Condition.Service == health.Outage:
		return "A part of the cluster does not work."
	case slices.ContainsFunc(critical, func(n *snapshots.Node) bool { return !pass.Condition.ImpactOfLosing(n.ID).IsCertain() }):
		return "The cluster works without it. If " + wording.Or(critical) + " stops too, a part of the cluster may stop."
	case len(critical) > 0:
		return "The cluster works without it. If " + wording.Or(critical) + " stops too, a part of the cluster stops."
	}
	return "The cluster works without it."
}

// deadZone names the zone of a node if it has several nodes, and all are dead.
func deadZone(pass *lint.Pass, node *snapshots.Node, dead []*snapshots.Node) string {
	zone, located := node.Location.Domain(cluster.ZoneScope)
	of := pass.Snapshot.Nodes.Registered(func(n *snapshots.Node) bool { return n.Location == zone })
	if !located || len(of) < 2 || slices.ContainsFunc(of, func(n *snapshots.Node) bool { return !slices.Contains(dead, n) }) {
		return ""
	}
	return zone.String()
}

// leaving reports whether nothing is expected of a node any more but that it be removed.
func leaving(node *snapshots.Node) bool {
	out := node.Storage == cluster.StorageGone || node.Storage == cluster.StorageDisabled
	return out && node.Worker != cluster.WorkerActive && !node.IsMetadataMember()
}
