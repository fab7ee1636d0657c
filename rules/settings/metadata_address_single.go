package settings

import (
	"cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// MetadataAddressSingle reports that a node can join the cluster through only one metadata server.
var MetadataAddressSingle = &lint.Rule{
	ID:        "metadata-address-single",
	Severity:  lint.Warning,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.NodesConfig, documents.LiveConfig},
	WithModel: diagnosis.Checks{Run: checkMetadataAddressSingle},
}

func checkMetadataAddressSingle(pass *diagnosis.Pass) {
	nodes := pass.Snapshot.Nodes
	members := nodes.Registered((*snapshots.Node).IsMetadataMember)
	reported := pass.Capture.Live.SettingsOf(evidence.SettingMetadataAddresses)
	servers := nodes.Registered(func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleMetadataServer) })
	if len(members) == 0 || len(servers) < 2 {
		return
	}
	isLikeFirst := func(s *evidence.Setting) bool { return s.Hash == reported[0].Hash }
	allAgree := len(reported) > 0 && lists.All(reported, isLikeFirst)
	isClient := func(n *snapshots.Node) bool { return !n.HasRole(cluster.RoleMetadataServer) }
	addresses := pass.Health.Evidence().MetadataAddresses()
	for _, node := range nodes.Registered(isClient) {
		setting := pass.Capture.Live.SettingOf(node.ID, evidence.SettingMetadataAddresses)
		if !pass.Require(setting != nil || allAgree, documents.LiveConfig) {
			continue
		}
		setting = cmp.Or(setting, reported[0])
		own := addresses[setting.Node]
		if len(own.Servers) > 1 || own.LeadToServerWithout(own.Servers...) != sim.No {
			continue
		}
		if unlisted := lists.Without(snapshots.NodeIDs(members), own.Servers); len(unlisted) > 0 {
			reportFewAddresses(pass, node, own.Servers, unlisted, setting)
		}
	}
}

// reportFewAddresses reports a node whose setting metadata-client.addresses leads to at most one
// metadata server. The argument listed holds that server, if any, which may no longer be a member
// of the metadata store. The argument unlisted holds the members that the setting omits.
func reportFewAddresses(
	pass *diagnosis.Pass, node *snapshots.Node, listed, unlisted []cluster.NodeID, setting *evidence.Setting,
) {
	phrase := "cannot rejoin the cluster after a restart"
	finding := lint.Finding{
		Subject:  lint.NodeSubject(node),
		Observed: "metadata-client.addresses lists no metadata server",
		Expected: "the addresses of all metadata servers",
		Why:      "The node needs a metadata server at every start.",
		Pos:      setting.Pos(),
		Actions:  actions.List{remedies.ExtendMetadataAddresses(unlisted, node.ID)},
	}
	canStart := false
	if len(listed) == 1 {
		server := listed[0].String()
		phrase += " unless " + server + " is up"
		finding.Observed = "metadata-client.addresses lists only one metadata server"
		finding.Why = "If the node restarts while " + server + " is down, it cannot rejoin the cluster."
		if canStart = !pass.Health.IsUnresponsive(listed[0]); !canStart && pass.Health.IsUnresponsive(node.ID) {
			finding.Why = server + " is down. If " + node.ID.String() + " is running, it is waiting for " + server + "."
		}
	}
	if !canStart && !pass.Health.IsUnresponsive(node.ID) {
		finding.Unstartable = []cluster.NodeID{node.ID}
	}
	pass.ReportAs(lint.Predicate{One: phrase, Many: phrase}, finding)
}
