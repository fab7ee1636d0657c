package invariant

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// adminCommandPattern matches the commands that fail unless their first address is that of an admin
// node: a query, and a snapshot through a single node. Each submatch is an address that the command
// has, or empty. The other commands of restatectl find an admin node by themselves.
var adminCommandPattern = regexp.MustCompile(
	`restatectl (?:--(?:single-)?address (\S+) )?sql (?:--json )?(?:'[^']*'|"[^"]*")(?: --single-address ([^\s;\x60]+))?` +
		`|restatectl snapshots create[^;\x60]* --single-address ([^\s;\x60]+)`)

// setupPattern captures the first address to which the setup of a step points restatectl.
var setupPattern = regexp.MustCompile(`export RESTATECTL_ADDRESS=([^\s;,]+)`)

// checkAdminCommands requires that no command which needs an admin node goes to a node that lacks the
// role, or from which a step takes the role. A placeholder for the address is allowed.
func checkAdminCommands(status *health.Status, steps []actions.Step) (violations []string) {
	var demoted []cluster.NodeID
	for _, step := range steps {
		if step.Action == actions.DropRoles && slices.Contains(step.Args.Roles, cluster.RoleAdmin) {
			demoted = append(demoted, step.Args.Nodes...)
		}
	}
	isAdmin := func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleAdmin) && !slices.Contains(demoted, n.ID) }
	nodes := status.Evidence().Capture.EffectiveMetadata().Nodes
	if len(demoted) == 0 && len(nodes.Registered(isAdmin)) == 0 { // no address would be better
		return nil
	}
	for _, step := range steps {
		text := strings.Join([]string{
			step.Preconditions.CommandLine(), step.Command.String(), step.Round.Items.CommandLine(),
			step.Do.Append(step.Warning, step.Verification, step.Then).String(),
		}, "; ")
		for _, match := range adminCommandPattern.FindAllStringSubmatch(text, -1) {
			address := strings.Join(match[1:], "")
			if setup := setupPattern.FindStringSubmatch(text); address == "" && setup != nil {
				address = setup[1]
			}
			owners := nodes.Registered(func(n *snapshots.Node) bool { return address != "" && string(n.Address) == address })
			if len(owners) > 0 && !slices.ContainsFunc(owners, isAdmin) {
				violations = append(violations,
					fmt.Sprintf("%q needs an admin node, but goes to %v", match[0], snapshots.NodeIDs(owners)))
			}
		}
	}
	return violations
}
