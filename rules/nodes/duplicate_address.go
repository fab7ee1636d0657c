package nodes

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// DuplicateAddress reports that several nodes have the same address, so only one is reachable.
var DuplicateAddress = &lint.Rule{
	ID:        "duplicate-address",
	Severity:  lint.Error,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.NodesConfig},
	Explains:  []lint.Explanation{lint.Explain(lint.SameAddress, "node-dead")},
	WithModel: diagnosis.Checks{Run: checkDuplicateAddress},
}

func checkDuplicateAddress(pass *diagnosis.Pass) {
	endpointOf := func(node *snapshots.Node) cluster.Endpoint {
		address, _ := inspect.Endpoint(pass, node)
		address.Scheme = ""
		return address
	}
	for _, same := range lists.GroupBy(inspect.RegisteredNodes(pass), endpointOf) {
		// Unix sockets are local to each machine
		if len(same) < 2 || endpointOf(same[0]).Host == "" {
			continue
		}
		finding := lint.Finding{
			Subject:  lint.NodeSubject(same[0]),
			Title:    fmt.Sprintf("%s have the same address, %s", wording.JoinAnd(same), same[0].Address),
			Observed: wording.Count(len(same), "node") + " at one address",
			Expected: "a unique address for every node",
			Why:      "Only one node can respond at this address.",
			Pos:      same[0].AddressPos,
			Actions: actions.List{
				{
					Kind:    actions.Inspect,
					Do:      message.New("Check which of these nodes is running."),
					Command: message.New("restatectl status"),
				},
				advice.Restart(message.New(
					"Give each of these nodes its own advertised-address, and restart those that you changed."),
					same...),
			},
		}
		explainRename(pass, same, &finding)
		for _, other := range phrases.TruncateList(same)[1:] {
			finding.AddEvidence(other.AddressPos, "%s has the same address", other.String())
		}
		pass.Report(finding)
	}
}

// explainRename rewords finding if only the newest or the oldest of the nodes at the same address
// is up, under a name of its own. The server was then probably renamed.
func explainRename(pass *diagnosis.Pass, same []*snapshots.Node, finding *lint.Finding) {
	down := lists.Filter(same, func(n *snapshots.Node) bool { return pass.Health.IsUnresponsive(n.ID) })
	if len(down) != len(same)-1 {
		return
	}
	isUpUnderOtherName := func(node *snapshots.Node) bool {
		return !pass.Health.IsUnresponsive(node.ID) && node.Name != down[0].Name
	}
	oldest := same[0]
	newest := same[len(same)-1]
	switch {
	case isUpUnderOtherName(newest):
		finding.Title = fmt.Sprintf("%s registered as a new node at the address of %s",
			newest.String(), down[0].String())
		finding.Why = "The server's node-name changed, or a new server took its place. " +
			"The capture does not show whether the data of " + down[0].ID.String() + " still exists."
		finding.Actions = remediation.RenameActions(down[0], newest)
	case isUpUnderOtherName(oldest):
		finding.Title = fmt.Sprintf("%s is a leftover from running the server of %s under another name",
			down[0].String(), oldest.String())
		finding.Why = "No server will start under that name again."
		finding.Actions = actions.List{actions.RemoveLeftoverNode.For(message.Nodes(down[0].ID))}
	}
}
