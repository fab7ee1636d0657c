package settings

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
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
	health.Start
	// servers are the other metadata servers in the list.
	servers []cluster.NodeID
}

func checkMetadataAddressSingle(pass *diagnosis.Pass) {
	nodes, facts := pass.Snapshot.Nodes, pass.Health.Evidence()
	members := snapshots.NodeIDs(nodes.Registered(func(n *snapshots.Node) bool { return isMetadataServer(n) && n.IsMetadataMember() }))
	if len(members) == 0 || lists.All(snapshots.NodeIDs(inspect.RegisteredNodes(pass)), facts.StartsWithMetadataServer) {
		return
	}
	faulty := findFaultyLists(pass, members)
	// A voter needs its role back anyway, which also corrects the lists that have it.
	isVoter := func(id cluster.NodeID) bool { return facts.IsVoterWithoutRole(nodes.Get(id)) }
	needsEdit := func(list faultyList) bool { return len(list.NonServers) == 0 || !lists.All(list.NonServers, isVoter) }
	clients := lists.Map(lists.Filter(faulty, needsEdit), func(list faultyList) cluster.NodeID { return list.node.ID })
	replace := remedies.ReplaceMetadataAddresses(nodes, members, lists.SortedUnion(clients, pass.Health.MayBeDownForAddresses())...)
	for _, list := range faulty {
		finding := lint.Finding{Subject: lint.NodeSubject(list.node), Pos: list.pos, Actions: actions.List{replace}}
		if !needsEdit(list) {
			finding.Actions = actions.List{actions.RestoreMetadataRole.For(message.Nodes(list.NonServers...))}
		}
		if list.Outlook == health.StartCanFail {
			reportListedNonServers(pass, list, finding)
		} else {
			reportFewAddresses(pass, list, finding)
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
		isClient := !pass.Health.Evidence().StartsWithMetadataServer(node.ID)
		pass.Require(setting != nil || !hasRunningClient && (allAgree || !isClient), documents.LiveConfig)
		if setting == nil && !allAgree {
			continue
		}
		setting = cmp.Or(setting, reported[0])
		own := addresses[setting.Node]
		if setting.Node != node.ID {
			own.NonServers = nil
		}
		list := faultyList{
			node: node, pos: setting.Pos(), servers: lists.Without(own.Servers, []cluster.NodeID{node.ID}),
			Start: pass.Health.JudgeList(node.ID, own, health.ServerChange{}),
		}
		// A list that has all members cannot be improved, even if they are few or down.
		dependsOnOne := isClient && len(own.Servers) == 1 && own.LeadToServerWithout(own.Servers...) == sim.No
		hasFewServers := (dependsOnOne || list.Outlook == health.StartMustFail) && !lists.IsSubset(members, own.Servers)
		if hasFewServers || len(list.NonServers) > 0 {
			faulty = append(faulty, list)
		}
	}
	return faulty
}

// reportListedNonServers completes and reports the finding about a list that has running nodes without
// the metadata-server role, so that some starts of its node fail.
func reportListedNonServers(pass *diagnosis.Pass, list faultyList, finding lint.Finding) {
	const phrase = "can exit at startup: metadata-client.addresses lists a node without the metadata-server role"
	finding.Observed = "the list has " + wording.JoinAnd(list.NonServers) + ", running without that role"
	finding.Expected = "only the addresses of metadata servers"
	finding.Why = "A starting node asks a random address of the list, and exits if a node without that role responds."
	finding.MayNotStart = []cluster.NodeID{list.node.ID}
	pass.ReportAs(lint.Predicate{One: phrase, Many: phrase}, finding)
}

// reportFewAddresses completes and reports the finding about a list that leads to only one metadata
// server, or to none that is running. A listed server may no longer be a member of the metadata store.
func reportFewAddresses(pass *diagnosis.Pass, list faultyList, finding lint.Finding) {
	id, mustFail := list.node.ID, list.Outlook == health.StartMustFail
	phrase := "cannot rejoin the cluster after a restart"
	finding.Observed = "metadata-client.addresses lists no metadata server"
	finding.Expected = "the addresses of all metadata servers"
	finding.Why = "The node needs a metadata server at every start."
	if len(list.servers) > 0 {
		phrase += " unless " + wording.JoinOr(list.servers) + " is up"
		finding.Observed = "metadata-client.addresses lists only " +
			wording.Plural(len(list.servers), "one metadata server", "metadata servers that are down")
		areDown := wording.ListWithVerb(list.servers, "is", "are") + " down"
		finding.Why = "If the node restarts while " + areDown + ", it cannot rejoin the cluster."
		if mustFail && pass.Health.IsUnresponsive(id) {
			finding.Why = areDown + ". If " + id.String() + " is running, it is waiting for " + wording.JoinOr(list.servers) + "."
		}
	}
	if mustFail && !pass.Health.IsUnresponsive(id) {
		finding.Unstartable = []cluster.NodeID{id}
	}
	pass.ReportAs(lint.Predicate{One: phrase, Many: phrase}, finding)
}
