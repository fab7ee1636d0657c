package settings

import (
	"cmp"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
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
	if len(members) < 2 {
		return
	}
	isLikeFirst := func(s *evidence.Setting) bool { return s.Hash == reported[0].Hash }
	allAgree := len(reported) > 0 && lists.All(reported, isLikeFirst)
	isClient := func(n *snapshots.Node) bool { return !n.HasRole(cluster.RoleMetadataServer) }
	for _, node := range nodes.Registered(isClient) {
		setting := liveSetting(pass, node.ID, evidence.SettingMetadataAddresses)
		if !pass.Require(setting != nil || allAgree, documents.LiveConfig) {
			continue
		}
		setting = cmp.Or(setting, reported[0])
		addresses := setting.StringList()
		if len(addresses) != 1 {
			continue
		}
		only := lists.FindFirst(members, func(n *snapshots.Node) bool {
			return isSameEndpoint(n.Address, text.Untrusted(addresses[0]))
		})
		if only == nil {
			continue // the address may resolve to several servers
		}
		reportSingleAddress(pass, node, only, members, setting)
	}
}

// reportSingleAddress reports a node whose setting lists only one of the members of the metadata
// store.
func reportSingleAddress(
	pass *diagnosis.Pass, node, only *snapshots.Node, members []*snapshots.Node, setting *evidence.Setting,
) {
	others := lists.Filter(members, func(n *snapshots.Node) bool { return n != only })
	says := lint.Predicate{
		One:  "cannot rejoin the cluster after a restart unless " + only.String() + " is up",
		Many: "cannot rejoin the cluster after a restart unless " + only.String() + " is up",
	}
	finding := lint.Finding{
		Subject:  lint.NodeSubject(node),
		Observed: "metadata-client.addresses lists only one metadata server",
		Expected: "the addresses of all metadata servers",
		Why:      "If the node restarts while " + only.ID.String() + " is down, it cannot rejoin the cluster.",
		Pos:      setting.Pos(),
		Actions: actions.List{advice.Restart(
			message.New("Add the addresses of {} to metadata-client.addresses of {}, and restart that node.",
				others, node), node)},
	}
	if pass.Health.IsUnresponsive(node.ID) && pass.Health.IsUnresponsive(only.ID) {
		finding.Why = only.ID.String() + " is down. If " + node.ID.String() + " is running, it is waiting for " +
			only.ID.String() + "."
	}
	pass.ReportAs(says, finding)
}

// isSameEndpoint reports whether two addresses are valid and have the same host and port.
func isSameEndpoint(a, b text.Untrusted) bool {
	first, isFirstValid := cluster.ParseEndpoint(a)
	second, isSecondValid := cluster.ParseEndpoint(b)
	return isFirstValid && isSecondValid && first.Host == second.Host && first.Port == second.Port
}
