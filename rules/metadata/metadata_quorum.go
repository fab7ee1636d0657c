package metadata

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// MetadataQuorum reports that the metadata store has no quorum, so no cluster metadata can be
// changed.
var MetadataQuorum = &lint.Rule{
	ID:       lint.RuleMetadataQuorum,
	Severity: lint.Error,
	Category: lint.Metadata,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicOutage},
	Explains: []lint.Explanation{explains.BlocksReconfiguration},

	AcceptsCachedMetadata: true,

	SimulateRepair: func(finding *lint.Finding, repair *lint.Repair) {
		repair.MetadataQuorum = true
		if removedVoter := finding.Subject.Node; removedVoter != nil {
			repair.Nodes = append(repair.Nodes, *removedVoter)
		}
	},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{
			health.MetadataUnavailable: reportLostQuorum,
			health.RemovedVoters:       inspect.ForEachNode(reportRemovedVoter),
		},
		Run: checkMetadataQuorum,
	},
}

func checkMetadataQuorum(pass *diagnosis.Pass) {
	pass.RequireUnderstood(documents.StatusOutput, documents.LiveNodes)
	pass.RequireKnown(pass.Health.Metadata.State != health.Unknown, "the state of the metadata store is unknown")
}

func reportLostQuorum(pass *diagnosis.Pass, _ *health.Condition) {
	store := pass.Health.Metadata
	nodes := inspect.RegisteredNodes(pass)
	members := pass.Snapshot.Nodes.Registered((*snapshots.Node).IsMetadataMember)
	finding := lint.Finding{
		Subject:  lint.DocumentSubject(documents.NodesConfig, "metadata-servers"),
		Title:    "The metadata store did not respond",
		Observed: "members: " + wording.JoinAnd(members),
		Expected: "a quorum of members that respond",
		Why:      "No cluster metadata can be changed. If a partition leader fails now, it is not replaced.",
		Pos:      lint.DocumentPos(pass.Snapshot.Nodes.Document),
		Actions: advice.Inspect("Check which metadata servers respond.",
			"restatectl metadata-server list-servers"),
	}
	if len(members) > 0 {
		finding.Pos = members[0].MetadataServerStatePos
	}
	if record := pass.Capture.Record; record.MetadataStoreUnresponsive() && record.StoreError != "" {
		finding.Observed, finding.ShowObserved = `the error "`+record.StoreError+`"`, true
	}
	finding.MissingNodes = snapshots.NodeIDs(lists.Filter(nodes, pass.Health.Evidence().IsVoterWithoutRole))
	switch {
	case pass.Health.HasStoreDefect(integrity.StoreLostEncoding):
		finding.Title = "The nodes cannot read their metadata"
	case store.Members == 0 && pass.Capture.Record.MetadataStoreUnresponsive():
	case store.Members > 0 && store.Alive == 0:
		finding.Title = "The metadata store has no quorum: no member is up"
	case store.Members > 0:
		finding.Title = "The metadata store has no quorum: " + pass.Health.DescribeQuorum()
	case len(members) == 0 && len(nodes) > 0 && !pass.Capture.Record.MetadataStoreUnresponsive():
		finding.Title = "No metadata server is a member of the metadata store"
		finding.Pos = nodes[0].MetadataServerStatePos
		isServer := func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleMetadataServer) }
		if server := lists.FindFirst(nodes, isServer); server != nil {
			finding.Actions = actions.List{actions.AddMetadataMember.For(message.Nodes(server.ID))}
		}
	}
	pass.Report(finding)
}

func reportRemovedVoter(pass *diagnosis.Pass, node *snapshots.Node) {
	pass.ReportAs(lint.Predicate{One: "was removed, but still counts toward the metadata quorum"}, lint.Finding{
		Severity: lint.Warning,
		Subject:  lint.NodeSubject(node),
		Observed: "a member of the metadata store that is not registered",
		Expected: "only registered nodes as members",
		Why:      "The node never votes, so the metadata store tolerates one failure fewer.",
		Pos:      node.Pos,
	})
}
