package nodes

import (
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// RoleStateMismatch reports that a node's storage or worker state does not match its roles.
var RoleStateMismatch = &lint.Rule{
	ID:       "role-state-mismatch",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicRedundancy},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.FaultNoLogServerRole: inspect.ForEachNode(reportMissingLogServerRole)},
		Run:     checkRoleStateMismatch,
	},
}

func checkRoleStateMismatch(pass *diagnosis.Pass) {
	nodes := inspect.RegisteredNodes(pass)
	if pass.Health.Evidence().MigratingMetadata {
		return
	}
	workers := inspect.HasWorkerStates(pass)
	for _, node := range nodes {
		report := func(phrase, observed, why string, at text.Position, list actions.List) {
			pass.ReportAs(lint.Predicate{One: phrase}, lint.Finding{
				Subject:  lint.NodeSubject(node),
				Observed: observed,
				Expected: "states that match the node's roles",
				Why:      why,
				Pos:      at,
				Evidence: lint.EvidenceAt(node.RolesPos, "the roles of %v", node.ID),
				Actions:  list,
			})
		}
		logServer := node.HasRole(cluster.RoleLogServer)
		read := advice.New(actions.Inspect, "Look in the server log of {} for the reason why the role does not start.", node)
		restartNode := func(sentence message.Template) actions.List {
			return advice.NewRestart([]*snapshots.Node{node}, sentence, node)
		}
		// A node leaves the provisioning state when it starts, so node-dead covers one that is down.
		const provisioning = "is still in the provisioning state, so not all of its roles are in use"
		mayBeUp := !pass.Health.IsUnresponsive(node.ID)
		switch {
		case logServer && node.StorageState.IsProvisioning() && isInNodeset(pass, node):
			report("is not used for new log segments, because its storage state was reset to `provisioning`", "storage state provisioning",
				"No new segment is placed on the node until its log server starts again.", node.StorageStatePos,
				restartNode("If {} still has its original disk, restart the node now to make its log server read-write. "+
					"If the disk was replaced, do not restart the node until you have trimmed the logs."))
		case logServer && node.StorageState.IsProvisioning() && mayBeUp:
			report(provisioning, "storage state provisioning",
				"The node has the log-server role, but no log writes to it.", node.StorageStatePos, read)
		case logServer && node.StorageState.HoldsNoData() &&
			(node.WorkerState.IsActive() || node.IsMetadataMember()):
			phrase := "cannot restart: its log server is disabled"
			if pass.Health.IsUnresponsive(node.ID) {
				phrase = "cannot be brought back by a restart, because its log server is disabled"
			}
			report(phrase, "storage state disabled",
				"A disabled log server refuses to start, and the whole process exits.",
				node.StorageStatePos, advice.New(actions.EditConfiguration, "Remove log-server from the roles of {} before its next restart.", node))
		case !logServer && node.StorageState.IsActive() && !hasFault(pass, node, health.FaultNoLogServerRole):
			reportMissingLogServerRole(pass, node) // it is in no open nodeset yet
		}
		if pass.Health.Evidence().IsVoterWithoutRole(node) {
			report("lacks the metadata-server role, but still counts toward the metadata quorum", "metadata server state member",
				"The node never votes, so the metadata store tolerates one failure fewer. Removing the node does not change that.",
				node.MetadataServerStatePos, actions.List{actions.RestoreMetadataRole.For(message.Nodes(node.ID))})
		}
		if mayHaveDroppedVote(pass, node) {
			report("lacks the metadata-server role, but may count toward the metadata quorum", "metadata server state member",
				"If it was a voter, the metadata store tolerates one failure fewer. "+
					"The state is harmless if the node joined without the role, on Restate 1.4 or older.",
				node.MetadataServerStatePos, actions.List{{
					Kind:    actions.Inspect,
					Do:      message.New("Check a full capture, which shows the members of the metadata store."),
					Command: message.New("restate-lint capture | sh | restate-lint check -"),
				}})
		}
		if inspect.IsWorker(node) && node.WorkerState.IsProvisioning() && workers && mayBeUp {
			report(provisioning, "worker state provisioning",
				"The node has the worker role, but is assigned no partitions.", node.WorkerStatePos, read)
		}
	}
}

// mayHaveDroppedVote reports whether node has the state member without the role, and nothing suggests
// that the state dates from an old release.
func mayHaveDroppedVote(pass *diagnosis.Pass, node *snapshots.Node) bool {
	inferred := pass.Health.Evidence()
	_, isPossibleVoter := slices.BinarySearch(inferred.PossibleVoters(), node.ID)
	return isPossibleVoter && !inferred.HasStaleMemberStates() && pass.Snapshot.ReleaseOf(node).Has(cluster.RecordsRelease)
}

func reportMissingLogServerRole(pass *diagnosis.Pass, node *snapshots.Node) {
	phrase := health.FaultNoLogServerRole.Describe(1)
	if node.StorageState.IsActive() {
		phrase = "lacks the log-server role, but Restate still selects it for nodesets"
	}
	f := lint.Finding{
		Subject:  lint.NodeSubject(node),
		Observed: fmt.Sprint("storage state ", node.StorageState),
		Expected: "states that match the node's roles",
		Why:      "The node never responds to log server requests.",
		Pos:      node.StorageStatePos,
		Evidence: lint.EvidenceAt(node.RolesPos, "the roles of %v", node.ID),
		Actions:  actions.List{actions.AddLogServerRole.For(message.Nodes(node.ID))},
	}
	pass.ReportAs(lint.Predicate{One: phrase}, f)
}

// isInNodeset reports whether a log segment has node in its nodeset, which proves that the node's
// log server has been running.
func isInNodeset(pass *diagnosis.Pass, node *snapshots.Node) bool {
	return len(references.To(pass.Pass, []*snapshots.Node{node}).Lookup(node.ID).Nodesets) > 0
}
