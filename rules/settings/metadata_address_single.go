package settings

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// MetadataAddressSingle reports that the setting metadata-client.addresses can keep a node from
// starting: it lists a running node without the metadata-server role, or only one metadata server.
var MetadataAddressSingle = &lint.Rule{
	ID:        "metadata-address-single",
	Severity:  lint.Warning,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.NodesConfig, documents.LiveConfig},
	WithModel: diagnosis.Checks{Run: checkMetadataAddressSingle},
}

// A faultyList is a value of metadata-client.addresses that can keep node from starting.
type faultyList struct {
	node *snapshots.Node
	pos  text.Position
	// servers are the metadata servers in the list. nonServers are the running nodes in it that lack
	// that role.
	servers, nonServers []cluster.NodeID
	// hasFewServers is true if the node has no metadata server of its own, and the list leads to at most
	// one, although the store has other members.
	hasFewServers bool
}

func checkMetadataAddressSingle(pass *diagnosis.Pass) {
	nodes := pass.Snapshot.Nodes
	members := snapshots.NodeIDs(nodes.Registered(func(n *snapshots.Node) bool { return isMetadataServer(n) && n.IsMetadataMember() }))
	if len(members) == 0 || lists.All(inspect.RegisteredNodes(pass), isMetadataServer) {
		return
	}
	faulty := findFaultyLists(pass, members)
	// A voter needs its role back anyway, which also corrects the lists that have it.
	isVoter := func(id cluster.NodeID) bool { return pass.Health.Evidence().IsVoterWithoutRole(nodes.Get(id)) }
	needsEdit := func(list faultyList) bool { return len(list.nonServers) == 0 || !lists.All(list.nonServers, isVoter) }
	clients := lists.Map(lists.Filter(faulty, needsEdit), func(list faultyList) cluster.NodeID { return list.node.ID })
	replace := remedies.ReplaceMetadataAddresses(members, clients...)
	for _, list := range faulty {
		finding := lint.Finding{Subject: lint.NodeSubject(list.node), Pos: list.pos, Actions: actions.List{replace}}
		if !needsEdit(list) {
			finding.Actions = actions.List{actions.RestoreMetadataRole.For(message.Nodes(list.nonServers...))}
		}
		// A list without a running server stops every start, which is worse than stopping some.
		findsNoServer := list.hasFewServers && lists.All(list.servers, pass.Health.IsUnresponsive)
		if len(list.nonServers) > 0 && !findsNoServer {
			reportListedNonServers(pass, list.nonServers, finding)
		} else {
			reportFewAddresses(pass, list.node, list.servers, finding)
		}
	}
}

func isMetadataServer(node *snapshots.Node) bool { return node.HasRole(cluster.RoleMetadataServer) }

// findFaultyLists returns the faulty lists in the order of their nodes. members are the servers of the
// metadata store.
//
// A node without a metadata server may fail to report its list because that list keeps it waiting. So it
// is assumed to have the list on which all others agree, unless that is empty, as only a server's can be.
// The assumption only counts its servers: nothing suggests that its list has other nodes.
func findFaultyLists(pass *diagnosis.Pass, members []cluster.NodeID) (faulty []faultyList) {
	reported := pass.Capture.Live.SettingsOf(evidence.SettingMetadataAddresses)
	isLikeFirst := func(s *evidence.Setting) bool { return s.Hash == reported[0].Hash }
	allAgree := len(reported) > 0 && lists.All(reported, isLikeFirst) && len(reported[0].StringList()) > 0
	addresses := pass.Health.Evidence().MetadataAddresses()
	nodes := inspect.RegisteredNodes(pass)
	hasRunningClient := slices.ContainsFunc(nodes, func(n *snapshots.Node) bool {
		return !isMetadataServer(n) && pass.Health.IsUp(n.ID)
	})
	for _, node := range nodes {
		setting := pass.Capture.Live.SettingOf(node.ID, evidence.SettingMetadataAddresses)
		list := faultyList{node: node, nonServers: lists.Filter(addresses[node.ID].NonServers, pass.Health.IsUp)}
		isClient := !isMetadataServer(node)
		pass.Require(setting != nil || !hasRunningClient && (allAgree || !isClient), documents.LiveConfig)
		if setting == nil && !allAgree {
			continue
		}
		setting = cmp.Or(setting, reported[0])
		own := addresses[setting.Node]
		list.pos, list.servers = setting.Pos(), own.Servers
		list.hasFewServers = isClient && len(own.Servers) <= 1 &&
			own.LeadToServerWithout(own.Servers...) == sim.No && !lists.IsSubset(members, own.Servers)
		if list.hasFewServers || len(list.nonServers) > 0 {
			faulty = append(faulty, list)
		}
	}
	return faulty
}

// reportListedNonServers completes and reports the finding about a node whose setting
// metadata-client.addresses lists the given running nodes, which lack the metadata-server role.
//
// The node does not count as Unstartable. Only some of its starts fail, and a restart may be the only
// way to apply the corrected list.
func reportListedNonServers(pass *diagnosis.Pass, listed []cluster.NodeID, finding lint.Finding) {
	const phrase = "can exit at startup: metadata-client.addresses lists a node without the metadata-server role"
	finding.Observed = "the list has " + wording.JoinAnd(listed) + ", running without that role"
	finding.Expected = "only the addresses of metadata servers"
	finding.Why = "A starting node asks a random address of the list, and exits if a node without that role responds."
	pass.ReportAs(lint.Predicate{One: phrase, Many: phrase}, finding)
}

// reportFewAddresses completes and reports the finding about a node whose setting
// metadata-client.addresses leads to at most one metadata server. The argument listed holds that
// server, if any, which may no longer be a member of the metadata store.
func reportFewAddresses(pass *diagnosis.Pass, node *snapshots.Node, listed []cluster.NodeID, finding lint.Finding) {
	phrase := "cannot rejoin the cluster after a restart"
	finding.Observed = "metadata-client.addresses lists no metadata server"
	finding.Expected = "the addresses of all metadata servers"
	finding.Why = "The node needs a metadata server at every start."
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
