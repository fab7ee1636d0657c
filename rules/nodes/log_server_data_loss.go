package nodes

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// LogServerDataLoss reports that a log server lost its data, whether or not Restate detected the
// loss.
var LogServerDataLoss = &lint.Rule{
	ID:       lint.RuleLogServerDataLoss,
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicData, Priority: 50},
	Explains: []lint.Explanation{
		explains.NodeLossCausesOutage, explains.NodeLossAffectsNodesets, explains.DeadNode, explains.MemberIsMissing,
	},
	SimulateRepair: explains.RestoreMember,
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{
			health.NodesLostData: reportStoppedByDataLoss,
			health.PossiblyWiped: inspect.ForEachNode(reportPossiblyWiped),
		},
		Run:        checkLogServerDataLoss,
		RunPartial: reportPastedDataLoss,
	},

	AcceptsPartialNodes: true,
}

func checkLogServerDataLoss(pass *diagnosis.Pass) {
	pass.RequireEvidence(health.ClaimDataSafe)
	// The cluster does not miss these nodes: they are retired, or still run.
	reportDataLoss(pass, pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool {
		stores := &pass.Health.Evidence().Durability.LogStores
		lacksData := node.StorageState.HasLostData() || stores.Damaged[node.ID] != nil || stores.Short[node.ID] != nil
		return lacksData && !hasFault(pass, node, health.NodesLostData)
	}))
	for _, id := range pass.Health.NodesWith(health.StartUnsafe) {
		node := pass.Snapshot.Nodes.Get(id)
		mayStartEmpty := node != nil && node.HasRole(cluster.RoleLogServer) && node.StorageState.IsProvisioning()
		if mayStartEmpty && !hasFault(pass, node, health.UnderReplicated) { // otherwise the loss is reported
			reportEmptyStartAllowed(pass, node)
		}
	}
}

// reportEmptyStartAllowed reports a log server that is in the storage state "provisioning",
// although open segments still need its records. That state allows the server to start with an
// empty disk, which can lose acknowledged writes.
func reportEmptyStartAllowed(pass *diagnosis.Pass, node *snapshots.Node) {
	finding := dataLossFinding(pass, node, references.To(pass.Pass, []*snapshots.Node{node}).Lookup(node.ID).Nodesets)
	finding.Why = "A member without its records can make Restate seal a segment before acknowledged writes."
	finding.Actions = actions.List{{Kind: actions.ReadGuide}}
	pass.ReportAs(lint.Predicate{
		One:  "may start with an empty disk, but open log segments still need its records",
		Many: "may start with empty disks, but open log segments still need their records",
	}, finding)
}

func reportStoppedByDataLoss(pass *diagnosis.Pass, fault *health.Condition) {
	reportDataLoss(pass, lists.Map(fault.Nodes, pass.Health.Evidence().EffectiveNodes.Get))
}

func reportDataLoss(pass *diagnosis.Pass, lost []*snapshots.Node) {
	index := references.To(pass.Pass, lost)
	for _, node := range lost {
		nodesets := index.Lookup(node.ID).Nodesets
		switch state := node.StorageState; {
		case state.HasLostData() && state.IsRetired():
			reportMarkedGone(pass, node, nodesets)
		case state.AwaitsRepair():
			reportMarkedDataLoss(pass, node, nodesets)
		default:
			reportUndetectedLoss(pass, node, nodesets)
		}
	}
}

// dataLossFinding returns the fields that the findings about a log server without its data share.
// nodesets are the segments that have node as a member.
func dataLossFinding(pass *diagnosis.Pass, node *snapshots.Node, nodesets noderefs.Segments) lint.Finding {
	return lint.Finding{
		Subject: lint.NodeSubject(node),
		Observed: fmt.Sprintf("storage state %s; %s",
			node.StorageState, references.FormatNodesetMembership(pass.Pass, nodesets)),
		Expected: "a log server with its data",
		Pos:      node.StorageStatePos,
	}
}

// reportMarkedGone reports a node in the storage state gone. That state is harmless on a node that
// has dropped the log-server role, and is in no nodeset.
func reportMarkedGone(pass *diagnosis.Pass, node *snapshots.Node, nodesets noderefs.Segments) {
	lacksRole := !node.HasRole(cluster.RoleLogServer) && !node.HasUnread(snapshots.FieldRoles)
	if lacksRole && len(nodesets) == 0 {
		pass.Require(pass.Health.ShowsAllNodesets(), documents.BifrostConfig)
		return
	}
	finding := dataLossFinding(pass, node, nodesets)
	says := lint.Predicate{
		One:  "is marked as gone (its disk counts as lost), but log segments still need it",
		Many: "are marked as gone (their disks count as lost), but log segments still need them",
	}
	if !hasFault(pass, node, health.UnderReplicated) {
		says = lint.Predicate{One: "is marked as gone", Many: "are marked as gone"}
		finding.Severity = lint.Warning // no untrimmed record had a copy on the node
	}
	finding.Expected = "a node that is trimmed out of all nodesets, and then removed"
	finding.Why = "Restate no longer counts on the copies on the node, whether or not its disk exists."
	finding.Actions = append(retire.Segments(pass.Snapshot, nodesets),
		actions.RecheckRemovable.For(message.Nodes(node.ID)))
	pass.ReportAs(says, finding)
}

// reportMarkedDataLoss reports a node in the storage state data-loss.
func reportMarkedDataLoss(pass *diagnosis.Pass, node *snapshots.Node, nodesets noderefs.Segments) {
	finding := dataLossFinding(pass, node, nodesets)
	finding.Why = "Every segment with the node in its nodeset has lost a copy. The node's log server refuses to start."
	says := lint.Predicate{One: "lost its log data", Many: "lost their log data"}
	if pass.Capture.HasRunningLogServer(node.ID) { // a server that detects a loss exits
		says.One = "is running, but is marked as data-loss"
		says.Many = "are running, but are marked as data-loss"
		finding.Unstartable = unlessRoleIsDropped(pass, node.ID)
	}
	finding.Actions = remedies.LostDataActions(pass.Health, retire.Segments(pass.Snapshot, nodesets), node.ID)
	pass.ReportAs(says, finding)
}

// reportUndetectedLoss reports a log server that lacks whole segments or the ends of segments,
// although its storage state shows no loss.
func reportUndetectedLoss(pass *diagnosis.Pass, node *snapshots.Node, nodesets noderefs.Segments) {
	stores := &pass.Health.Evidence().Durability.LogStores
	finding := dataLossFinding(pass, node, nodesets)
	var says lint.Predicate
	if segments := stores.Damaged[node.ID]; segments == nil {
		says.One = "lacks log records that have too few copies"
		says.Many = "lack log records that have too few copies"
		finding.Observed = "a tail below the end of " + wording.JoinAnd(stores.Short[node.ID])
		finding.Why = "A write quorum stored these records, " +
			"so at least one of the members without them has lost data."
		if stores.LocationMayExplain(node.ID) {
			const records = " log records that are in too few locations: a node's location changed, or copies were lost"
			says = lint.Predicate{One: "lacks" + records, Many: "lack" + records}
			finding.Why = "Enough nodes have these records, but in too few zones or regions. Either the setting " +
				"location of a member has changed since they were written, or a member without them has lost data."
		}
	} else if stores.MayHaveLagged(node.ID) {
		says.One = "is running, but lacks log records that may have too few copies"
		says.Many = "are running, but lack log records that may have too few copies"
		finding.Observed = "a tail below the end of " + wording.JoinAnd(segments)
		finding.Why = "Copies were lost if the node's disk was emptied or restored, or lost power without fsync. " +
			"None were lost if it was only full or stalled. The capture does not show which happened."
	} else {
		says.One = "is running, but has lost its older log data"
		says.Many = "are running, but have lost their older log data"
		finding.Observed = fmt.Sprintf("no records of %s: %s",
			wording.Count(len(segments), "sealed segment"), wording.JoinAnd(segments))
		finding.Why = fmt.Sprintf("Restate has not detected the loss, and still relies on the node for %s. "+
			"If another node fails now, records can be lost.",
			wording.Count(len(segments), "log segment"))
	}
	finding.Actions = actions.List{retire.TrimAction(pass.Snapshot, nodesets.Logs()...)}
	pass.ReportAs(says, finding)
}

func reportPossiblyWiped(pass *diagnosis.Pass, node *snapshots.Node) {
	pass.ReportAs(lint.Predicate{One: "may have lost records"}, lint.Finding{
		Severity: lint.Note,
		Subject:  lint.NodeSubject(node),
		Observed: "no records of " +
			wording.JoinAnd(pass.Health.Evidence().Durability.LogStores.PossiblyEmptied[node.ID]),
		Expected: "a log server with its data",
		Why:      "Either the node lost its disk, or it was down while these segments were written.",
		Pos:      node.Pos,

		MayBeDataLoss: true,
	})
}
