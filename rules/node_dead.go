package rules

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "node-dead",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Since:    cluster.Release{Major: 1, Minor: 3},
	Requires: []documents.Kind{documents.NodesConfig, documents.LiveNodes},
	Urgency:  lint.Urgency{Topic: health.TopicFault, Priority: 60},
	Reports:  faults{health.NodesDown: lint.Warning},
	Details:  []health.Kind{health.NodesLostData},
	Explains: []lint.Explanation{
		nodeLossCausesOutage,
		nodeLossAffectsNodesets,
		lint.Explain(lint.SameCluster, "log-trim-blocked"),
	},
	RunPartial: reportPastedDownNodes,
	Run: func(pass *lint.Pass) {
		live := pass.Snapshot.Live
		if !slices.ContainsFunc(live.Nodes, func(n snapshots.NodeStatus) bool { return n.State == snapshots.Alive }) {
			pass.MarkMissing(documents.LiveNodes) // the queried server had only just started
			return
		}
		var dead []*snapshots.Node
		for _, node := range registeredNodes(pass) {
			switch reported := live.Node(node.ID); {
			case reported == nil || reported.Generation != 0 && reported.Generation < node.Generation.Generation:
				pass.MarkMissing(documents.LiveNodes)
			case reported.State == snapshots.Dead && pass.Health.IsUnresponsive(node.ID) &&
				node.Lifecycle() != snapshots.Decommissioned && !pass.Health.IsImpaired(node.ID):
				dead = append(dead, node)
			case reported.State != snapshots.Dead && reported.State != snapshots.Alive && reported.State != snapshots.FailingOver:
				pass.MarkMissing(documents.LiveNodes)
			}
		}
		index, severity := referencesTo(pass, dead), lint.Warning
		// the observer itself may be the isolated node
		if pass.Health.Basis == health.SingleObserver {
			severity = lint.Error
		}
		for _, node := range dead {
			phrase, pluralPhrase := pass.Health.DownPhrases(node.ID)
			says := lint.Predicate{One: phrase, Many: pluralPhrase}
			f := lint.Finding{
				Subject:  nodeSubject(node),
				Severity: severity,
				Observed: formatNodesetMembership(pass, index.Lookup(node.ID).Nodesets),
				Expected: "a node that is up",
				Why:      nodeLossImpact(pass),
				Pos:      live.Node(node.ID).Pos(),
				Evidence: relatedNode(pass, node.ID),
			}
			if zone := failedZoneOf(pass, node, dead); zone != "" {
				f.Why = "All nodes of zone " + zone + " " + pluralPhrase + ". " + f.Why
			}
			if node.StorageState.AwaitsRepair() {
				f.Why = "The node's log server lost its data and refuses to start."
			}
			addLogEvidence(pass, &f, node.ID, nil)
			pass.ReportAs(says, f)
		}
	},
})

// nodeLossImpact returns what the status says about the cluster without its failed nodes, and
// about a further failure.
func nodeLossImpact(pass *lint.Pass) string {
	switch pass.Health.Service {
	case health.Outage:
		return "Part of the cluster is unavailable."
	case health.ServiceUnknown:
		return "The capture does not show whether the rest of the cluster is available."
	}
	impact := message.New("The cluster is still available.")
	for _, c := range pass.Health.Conditions {
		if c.Kind == health.CriticalNodes {
			impact = impact.Append(c.Text)
		}
	}
	return impact.String()
}

// failedZoneOf returns the name of the node's zone if that zone has several nodes and all are dead.
// Otherwise it returns "".
func failedZoneOf(pass *lint.Pass, node *snapshots.Node, dead []*snapshots.Node) string {
	zone, located := node.Location.Domain(cluster.ZoneScope)
	zoneNodes := pass.Snapshot.Nodes.Registered(func(n *snapshots.Node) bool { return n.Location == zone })
	if !located || len(zoneNodes) < 2 || slices.ContainsFunc(zoneNodes, func(n *snapshots.Node) bool { return !slices.Contains(dead, n) }) {
		return ""
	}
	return zone.String()
}
