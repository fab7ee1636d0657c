package rules

import (
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "duplicate-address",
	Severity: lint.Error,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Explains: []lint.Explanation{lint.Explain(lint.SameAddress, "node-dead", "ghost-node")},
	Run: func(pass *lint.Pass) {
		at := func(node *snapshots.Node) endpoint {
			address, _ := parseEndpoint(node.Address)
			address.scheme = ""
			return address
		}
		for _, same := range grouped(registeredNodes(pass), at) {
			if len(same) < 2 || at(same[0]).host == "" { // each machine has its own unix sockets
				continue
			}
			f := lint.Finding{
				Subject:  subjectNode(same[0]),
				Title:    fmt.Sprintf("%s have the same address, %s", wording.And(same), same[0].Address),
				Observed: wording.Count(len(same), "node") + " at one address",
				Expected: "an address of its own for every node",
				Why:      "Only one of them answers there.",
				At:       same[0].AddressAt,
				Steps:    []lint.Step{{Do: say("See which of them runs."), Command: say("restatectl status")}, restart(pass, say("Set advertised-address of {} to its own address and restart it.", same[1]), same[1])},
			}
			down := those(same, func(n *snapshots.Node) bool { return pass.Condition.IsUnresponsive(n.ID) })
			if now := same[len(same)-1]; len(down) == len(same)-1 && !pass.Condition.IsUnresponsive(now.ID) && down[0].Name != now.Name {
				f.Title = fmt.Sprintf("The server of %s started as a new node, %s", down[0].String(), now.String())
				f.Why = "Its node-name has changed. The data of " + down[0].ID.String() + " lies beside the new data directory."
				f.Steps = stepsFor(pass, remediation.RestoreNodeName, remediation.RestoreNodeNameArgs(down[0], now))
			} else if runs := same[0]; len(down) == len(same)-1 && !pass.Condition.IsUnresponsive(runs.ID) && down[0].Name != runs.Name {
				f.Title = fmt.Sprintf("%s was the server of %s under another name", down[0].String(), runs.String())
				f.Why = "Nobody starts it again."
				f.Steps = stepsFor(pass, remediation.RemoveLeftoverNode, message.Nodes(down[0].ID))
			}
			for _, other := range shown(same)[1:] {
				f.AddRelated(other.AddressAt, "%s has it, too", other.String())
			}
			pass.Report(f)
		}
	},
})
