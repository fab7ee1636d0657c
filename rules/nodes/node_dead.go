package nodes

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// NodeDead reports that a node is down.
var NodeDead = &lint.Rule{
	ID:       lint.RuleNodeDead,
	Severity: lint.Warning,
	Category: lint.Nodes,
	Since:    cluster.Release{Major: 1, Minor: 3},
	Requires: []documents.Kind{documents.NodesConfig, documents.LiveNodes},
	Urgency:  lint.Urgency{Topic: lint.TopicFault, Priority: 60},
	Explains: []lint.Explanation{
		explains.NodeLossCausesOutage,
		explains.NodeLossAffectsNodesets,
		lint.Explain(lint.SameCluster, lint.RuleLogTrimBlocked),
	},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{
			health.NodesDown:     reportDownNodes,
			health.NodesLostData: reportDownNodes,
		},
		Run:        checkNodeDead,
		RunPartial: reportPastedDownNodes,
	},
}

func checkNodeDead(pass *diagnosis.Pass) {
	live := pass.Capture.Live
	if !slices.ContainsFunc(live.Nodes, func(n evidence.NodeStatus) bool { return n.State == evidence.Alive }) {
		pass.MarkMissing(documents.LiveNodes) // the queried server had only just started
		return
	}
	var drained []*snapshots.Node // no fault of the cluster, which does not depend on them
	for _, node := range inspect.RegisteredNodes(pass) {
		switch reported := live.Node(node.ID); {
		case reported == nil:
			pass.MarkMissing(documents.LiveNodes)
		case reported.Generation != 0 && reported.Generation < node.Generation.Generation:
			pass.MarkMissing(documents.LiveNodes) // the row predates the node's last start
		case reported.State == evidence.Dead:
			if isDownWithoutFault(pass, node) {
				drained = append(drained, node)
			}
		case reported.State != evidence.Alive && reported.State != evidence.FailingOver:
			pass.MarkMissing(documents.LiveNodes)
		}
	}
	reportDeadNodes(pass, drained, "")
}

// isDownWithoutFault reports whether node is down and not yet decommissioned, although the health
// assessment does not list it as down, as having lost data, or as having an expired certificate.
func isDownWithoutFault(pass *diagnosis.Pass, node *snapshots.Node) bool {
	return pass.Health.IsUnresponsive(node.ID) && node.Lifecycle() != snapshots.Decommissioned &&
		!hasFault(pass, node, health.NodesDown, health.NodesLostData, health.CertificatesExpired)
}

func reportDownNodes(pass *diagnosis.Pass, fault *health.Condition) {
	if fault.Kind == health.NodesLostData && pass.Health.Basis == health.MetadataOnly {
		return // only inferred from the storage state
	}
	dead := lists.Map(fault.Nodes, func(id cluster.NodeID) *snapshots.Node { return inspect.NodeEntry(pass, id) })
	reportDeadNodes(pass, dead, fault.Name)
}

// reportDeadNodes reports one finding for each node in the list dead. If these are all the nodes of
// a zone, zone is its name, and otherwise empty.
func reportDeadNodes(pass *diagnosis.Pass, dead []*snapshots.Node, zone string) {
	index := references.To(pass.Pass, dead)
	severity := lint.Warning
	// The responsive nodes see an outage. That is an error, even if the nodes that they consider
	// dead are running behind a network partition.
	if pass.Health.Basis == health.SingleObserver {
		severity = lint.Error
	}
	for _, node := range dead {
		phrase, pluralPhrase := pass.Health.DownPhrases(node.ID)
		says := lint.Predicate{One: phrase, Many: pluralPhrase}
		finding := lint.Finding{
			Subject:  lint.NodeSubject(node),
			Severity: severity,
			Observed: references.FormatNodesetMembership(pass.Pass, index.Lookup(node.ID).Nodesets),
			Expected: "a node that is up",
			Why:      nodeLossImpact(pass),
			Pos:      livenessPos(pass, node),
			Evidence: references.RelatedNode(pass.Pass, node.ID),
		}
		if zone != "" {
			finding.Why = "All nodes of zone " + zone + " " + pluralPhrase + ". " + finding.Why
		}
		if node.StorageState.AwaitsRepair() {
			finding.Why = "The node's log server lost its data and refuses to start."
		}
		if len(pass.Health.HeldByOtherCluster([]cluster.NodeID{node.ID})) > 0 {
			finding.Why = "Its address answers for another cluster. " + finding.Why
		}
		// A finding normally gets its actions from the fault that it details. A drained node is
		// part of no fault, so it needs actions of its own.
		isPartOfFault := hasFault(pass, node, health.NodesDown) || node.StorageState.AwaitsRepair()
		if !isPartOfFault {
			finding.Actions, _ = remedies.ExitErrorActions(pass.Health, []cluster.NodeID{node.ID})
		}
		inspect.AddLogEvidence(pass, &finding, node.ID, nil)
		pass.ReportAs(says, finding)
	}
}

// livenessPos returns the position of the node's row in the SQL table "nodes". If there is no such
// row, it returns the position of the node's entry in the nodes configuration.
func livenessPos(pass *diagnosis.Pass, node *snapshots.Node) text.Position {
	if live := pass.Capture.Live.Node(node.ID); live != nil {
		return live.Pos()
	}
	return node.Pos
}

// nodeLossImpact returns the text for Finding.Why about a failed node. It says whether the cluster
// is still available and, if so, which further failure it would not survive.
func nodeLossImpact(pass *diagnosis.Pass) string {
	switch pass.Health.Service {
	case health.Outage:
		if partitions := pass.Health.Partitions; partitions.Total > 0 && len(partitions.Unavailable) == partitions.Total {
			return "All partitions are unavailable."
		}
		return "Part of the cluster is unavailable."
	case health.ServiceUnknown:
		return "The capture does not show whether the rest of the cluster is available."
	}
	return message.New("The cluster is still available.").Append(pass.Health.Find(health.CriticalNodes).Text).String()
}
