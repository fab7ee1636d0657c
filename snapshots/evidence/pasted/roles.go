package pasted

import (
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A rowRoles is what a row proves about the roles of its node. Each value is also a cell that proves
// the same, which Facts writes.
type rowRoles string

const (
	mayHaveLogServer   rowRoles = ""
	lacksLogServer     rowRoles = rowRoles(cluster.RoleWorker)
	onlyMigrationRoles rowRoles = rowRoles(cluster.RoleMetadataServer) // no worker and no ingress either
)

// roleReader returns a function that reads the column ROLES in a row of t. A cell proves that a role
// is missing only if it cannot have been cut before that role. restatectl sorts the roles, so the cell
// must either have a later role, or be shorter than another cell of a table that ends properly.
func (t *Table) roleReader() func(Row) rowRoles {
	longest := 0
	for _, row := range t.Rows {
		longest = max(longest, len(row.compactCell("ROLES")))
	}
	return func(row Row) rowRoles {
		cell := row.compactCell("ROLES")
		var roles []cluster.Role
		if cell != "" {
			roles = lists.Map(strings.Split(cell, "|"), func(name string) cluster.Role { return cluster.Role(name).Canonical() })
		}
		isWhole := len(cell) < longest && !t.IsOpen && !t.Partial || len(roles) > 0 && slices.Max(roles) > cluster.RoleLogServer
		switch {
		case !isWhole, !lists.All(roles, cluster.Role.Known), slices.Contains(roles, cluster.RoleLogServer):
			return mayHaveLogServer
		case slices.Contains(roles, cluster.RoleWorker), slices.Contains(roles, cluster.RoleHTTPIngress):
			return lacksLogServer
		}
		return onlyMigrationRoles
	}
}
