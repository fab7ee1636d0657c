package nodes

import (
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// RoleMissing reports that no node has a role that the cluster needs.
var RoleMissing = &lint.Rule{
	ID:       "role-missing",
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Explains: []lint.Explanation{
		lint.Explain(lint.SameCluster, lint.RuleSinglePointOfFailure, lint.RulePartitionNotWorking),
		lint.Explain(lint.SameNode, lint.RuleRoleStateMismatch),
		explains.BlocksReconfiguration,
	},
	SimulateRepair: func(finding *lint.Finding, repair *lint.Repair) {
		repair.Members = append(repair.Members, finding.MissingNodes...)
	},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.MigratingMetadata: reportMigration},
		Run:     checkRoleMissing,
	},
}

func checkRoleMissing(pass *diagnosis.Pass) {
	nodes := inspect.RegisteredNodes(pass)
	if len(nodes) == 0 || pass.Health.Has(health.MigratingMetadata) {
		return
	}
	pass.Require(pass.Snapshot.Logs != nil, documents.BifrostConfig)
	hasReplicatedLogs := inspect.DefaultReplication(pass).Copies() > 0
	for _, role := range cluster.NeededRoles(inspect.EffectiveRelease(pass), hasReplicatedLogs) {
		if slices.ContainsFunc(nodes, func(node *snapshots.Node) bool { return node.HasRole(role) }) {
			continue
		}
		finding := lint.Finding{
			Subject:  lint.DocumentSubject(documents.NodesConfig, string(role)),
			Title:    fmt.Sprintf("No node has the %s role", role),
			Observed: wording.Count(len(nodes), "node") + " without the role",
			Expected: fmt.Sprintf("nodes with the %s role", role),
			Why:      inspect.EffectOfMissingRole(role),
			Pos:      nodes[0].RolesPos,
			Actions:  advice.NewRestart(nil, "Add the role {} to one or more nodes, and restart them.", role),
		}
		// The nodesets need their own members back, and not just any log server.
		if former := formerLogServers(pass, nodes); role == cluster.RoleLogServer && len(former) > 0 {
			finding.MissingNodes = former
			finding.Actions = remedies.AddLogServerRole(pass.Health, former...)
		}
		pass.Report(finding)
	}
}

// formerLogServers returns the ids of the given nodes that Restate still uses as log servers. It is
// meant for a cluster in which no node has the log-server role any more.
func formerLogServers(pass *diagnosis.Pass, nodes []*snapshots.Node) []cluster.NodeID {
	return snapshots.NodeIDs(lists.Filter(nodes, func(node *snapshots.Node) bool {
		return node.StorageState.IsActive() || hasFault(pass, node, health.FaultNoLogServerRole)
	}))
}

func reportMigration(pass *diagnosis.Pass, _ *health.Condition) {
	nodes := inspect.RegisteredNodes(pass)
	pass.Report(lint.Finding{
		Subject:  lint.DocumentSubject(documents.NodesConfig, "migration"),
		Title:    "The metadata store is being migrated: no requests are processed",
		Observed: "no roles other than admin and metadata-server on " + wording.JoinAnd(nodes),
		Expected: "workers and log servers",
		Why:      "All nodes run with --metadata-migration-mode.",
		Pos:      nodes[0].RolesPos,

		MissingNodes: formerLogServers(pass, nodes),
	})
}
