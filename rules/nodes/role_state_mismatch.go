package nodes

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// RoleStateMismatch reports that a node's storage or worker state does not match its roles.
var RoleStateMismatch = &lint.Rule{
	ID:       lint.RuleRoleStateMismatch,
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicRedundancy},
	Explains: []lint.Explanation{
		lint.Explain(lint.SameNode, lint.RuleMetadataQuorum),
		explains.NodeLossCausesOutage.ByMembers(), explains.MemberIsMissing.ByMembers(),
		lint.Explain(lint.SameNode, DrainIncomplete.ID).ByMembers(),
	},
	SimulateRepair: explains.RestoreMember,
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.FaultNoLogServerRole: reportRunningWithoutRole},
		Run:     checkRoleStateMismatch,

		RunPartial: func(pass *diagnosis.Pass) { reportPastedWithoutRole(pass) },
	},
}

func checkRoleStateMismatch(pass *diagnosis.Pass) {
	nodes := inspect.RegisteredNodes(pass)
	if pass.Health.Evidence().MigratingMetadata {
		return
	}
	checkLogServerRoles(pass, nodes)
	hasWorkerStates := inspect.HasWorkerStates(pass)
	for _, node := range nodes {
		if node.HasUnread(snapshots.FieldRoles) {
			continue
		}
		checkStorageState(pass, node)
		checkMetadataServerState(pass, node)
		if hasWorkerStates && inspect.IsWorker(node) && node.WorkerState.IsProvisioning() {
			reportProvisioning(pass, node, lint.Finding{
				Observed: "worker state provisioning",
				Why:      "The node has the worker role, but is assigned no partitions.",
				Pos:      node.WorkerStatePos,
			})
		}
	}
}

func checkStorageState(pass *diagnosis.Pass, node *snapshots.Node) {
	if !node.HasRole(cluster.RoleLogServer) {
		return
	}
	hasOtherDuties := node.WorkerState.IsActive() || node.IsMetadataMember()
	switch {
	case node.StorageState.IsProvisioning() && isInNodeset(pass, node):
		const phrase = "is not used for new log segments, because its storage state was reset to `provisioning`"
		reportMismatch(pass, node, phrase, lint.Finding{
			Observed: "storage state provisioning",
			Why:      "No new segment is placed on the node until its log server starts again.",
			Pos:      node.StorageStatePos,
			Actions: advice.NewRestart([]*snapshots.Node{node},
				"If {} still has its original disk, restart the node now to make its log server read-write. "+
					"If the disk was replaced, do not restart the node until no nodeset in `restatectl logs list` "+
					"has it, and you have trimmed the logs. "+remedies.OldDiskWarning, node),
		})
	case node.StorageState.IsProvisioning():
		reportProvisioning(pass, node, lint.Finding{
			Observed: "storage state provisioning",
			Why:      "The node has the log-server role, but no log writes to it.",
			Pos:      node.StorageStatePos,
		})
	case node.StorageState.HoldsNoData() && hasOtherDuties:
		phrase := "cannot restart: its log server is disabled"
		if pass.Health.IsUnresponsive(node.ID) {
			phrase = "cannot be brought back by a restart, because its log server is disabled"
		}
		reportMismatch(pass, node, phrase, lint.Finding{
			Observed: "storage state disabled",
			Why:      "A disabled log server refuses to start, and the whole process exits.",
			Pos:      node.StorageStatePos,
			Actions: advice.New(actions.EditConfiguration,
				"Remove log-server from the roles of {} before its next restart.", node),
			Unstartable: unlessRoleIsDropped(pass, node.ID),
		})
	}
}

// unlessRoleIsDropped returns the value of Finding.Unstartable for a node that cannot restart as
// long as it has the log-server role. The result lists the given node, or is nil if that node has
// already reloaded a configuration file without the role. Measured with Restate 1.7.12: the SQL
// table "config" shows the edited roles, which take effect at the next start.
func unlessRoleIsDropped(pass *diagnosis.Pass, id cluster.NodeID) []cluster.NodeID {
	for _, setting := range pass.Capture.Live.SettingsOf("roles") {
		roles := setting.StringList()
		if setting.Node == id && len(roles) > 0 && !slices.Contains(roles, string(cluster.RoleLogServer)) {
			return nil
		}
	}
	return []cluster.NodeID{id}
}

func checkMetadataServerState(pass *diagnosis.Pass, node *snapshots.Node) {
	if pass.Health.Evidence().IsVoterWithoutRole(node) {
		const phrase = "lacks the metadata-server role, but still counts toward the metadata quorum"
		reportMismatch(pass, node, phrase, lint.Finding{
			Observed: "metadata server state member",
			Why: "The node never votes, so the metadata store tolerates one failure fewer. " +
				"Removing the node does not change that.",
			Pos:     node.MetadataServerStatePos,
			Actions: actions.List{actions.RestoreMetadataRole.For(message.Nodes(node.ID))},
		})
	}
	if mayHaveDroppedVote(pass, node) {
		const phrase = "lacks the metadata-server role, but may count toward the metadata quorum"
		reportMismatch(pass, node, phrase, lint.Finding{
			Observed: "metadata server state member",
			Why: "If it was a voter, the metadata store tolerates one failure fewer. " +
				"The state is harmless if the node joined without the role, on Restate 1.4 or older.",
			Pos: node.MetadataServerStatePos,
			Actions: advice.Inspect("Check a full capture, which shows the members of the metadata store. "+
				"Capture again where you ran restatectl, adding any --address that you used: "+
				"`restate-lint capture | sh > NEW-CAPTURE`.",
				"restate-lint check NEW-CAPTURE"),
		})
	}
}

// reportProvisioning completes and reports a finding about a node with a role that is still in the
// provisioning state. It skips a node that is down: a node leaves that state when it starts, and
// the rule node-dead already reports it.
func reportProvisioning(pass *diagnosis.Pass, node *snapshots.Node, finding lint.Finding) {
	if pass.Health.IsUnresponsive(node.ID) {
		return
	}
	finding.Actions = advice.New(actions.Inspect,
		"Look in the server log of {} for the reason why the role does not start.", node)
	reportMismatch(pass, node, "is still in the provisioning state, so not all of its roles are in use", finding)
}

// reportMismatch completes and reports finding. phrase follows the node's name in the title.
func reportMismatch(pass *diagnosis.Pass, node *snapshots.Node, phrase string, finding lint.Finding) {
	pass.ReportAs(lint.Predicate{One: phrase}, mismatchFinding(node, finding))
}

// mismatchFinding returns finding with the fields that all findings of the rule about node share.
func mismatchFinding(node *snapshots.Node, finding lint.Finding) lint.Finding {
	finding.Subject = lint.NodeSubject(node)
	finding.Expected = "states that match the node's roles"
	finding.Evidence = lint.EvidenceAt(node.RolesPos, "the roles of %v", node.ID)
	return finding
}

// mayHaveDroppedVote reports whether a node may still count toward the metadata quorum, although it
// lacks the metadata-server role. Its metadata server state must be "member". The result is false
// if that state may date from an old release, which gave it to every node.
func mayHaveDroppedVote(pass *diagnosis.Pass, node *snapshots.Node) bool {
	inferred := pass.Health.Evidence()
	return lists.HasSorted(inferred.PossibleVoters(), node.ID) && !inferred.HasStaleMemberStates() &&
		pass.Snapshot.ReleaseOf(node).Has(cluster.RecordsRelease)
}

// isInNodeset reports whether a log segment has node in its nodeset, which proves that the node's
// log server has been running.
func isInNodeset(pass *diagnosis.Pass, node *snapshots.Node) bool {
	return len(references.To(pass.Pass, []*snapshots.Node{node}).Lookup(node.ID).Nodesets) > 0
}
