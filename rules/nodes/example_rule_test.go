package nodes_test

import (
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

// NodeWithoutRoles reports each registered node that has no role.
var NodeWithoutRoles = &lint.Rule{
	ID:       "node-without-roles",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig}, // without it, the rule is undecided
	Run:      checkNodeWithoutRoles,
}

func checkNodeWithoutRoles(pass *lint.Pass) {
	hasNoRole := func(node *snapshots.Node) bool {
		return len(node.Roles) == 0 && !node.HasUnread(snapshots.FieldRoles) // unreadable is not empty
	}
	for _, node := range pass.Snapshot.Nodes.Registered(hasNoRole) {
		pass.Report(lint.Finding{
			Subject:  lint.NodeSubject(node),
			Title:    fmt.Sprintf("%v has no role", node.ID),
			Expected: "at least one role",
			Pos:      node.RolesPos,
			Actions:  advice.New(actions.EditConfiguration, "Set `roles` in the configuration of {}.", node),
		})
	}
}
