package settings

import (
	"cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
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
		if len(own.Servers) != 1 || own.LeadToServerWithout(own.Servers...) != sim.No {
			continue
		}
		listed := nodes.Get(own.Servers[0])
		if others := lists.Filter(members, func(n *snapshots.Node) bool { return n != listed }); len(others) > 0 {
			reportSingleAddress(pass, node, listed, others, setting)
		}
	}
}

// reportSingleAddress reports a node whose setting has one metadata server, listed, which may have
// left the store already. unlisted are the other members of the store.
func reportSingleAddress(
	pass *diagnosis.Pass, node, listed *snapshots.Node, unlisted []*snapshots.Node, setting *evidence.Setting,
) {
	says := lint.Predicate{
		One:  "cannot rejoin the cluster after a restart unless " + listed.String() + " is up",
		Many: "cannot rejoin the cluster after a restart unless " + listed.String() + " is up",
	}
	finding := lint.Finding{
		Subject:  lint.NodeSubject(node),
		Observed: "metadata-client.addresses lists only one metadata server",
		Expected: "the addresses of all metadata servers",
		Why:      "If the node restarts while " + listed.ID.String() + " is down, it cannot rejoin the cluster.",
		Pos:      setting.Pos(),
		Actions:  actions.List{remedies.ExtendMetadataAddresses(diagnosis.NodeIDs(unlisted), node.ID)},
	}
	if pass.Health.IsUnresponsive(node.ID) && pass.Health.IsUnresponsive(listed.ID) {
		finding.Why = listed.ID.String() + " is down. If " + node.ID.String() + " is running, it is waiting for " +
			listed.ID.String() + "."
	} else if pass.Health.IsUnresponsive(listed.ID) {
		finding.Unstartable = []cluster.NodeID{node.ID}
	}
	pass.ReportAs(says, finding)
}
