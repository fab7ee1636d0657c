package nodes

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
)

// DuplicateAddress reports that several nodes have the same address, so only one is reachable.
var DuplicateAddress = &lint.Rule{
	ID:        "duplicate-address",
	Severity:  lint.Error,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.NodesConfig},
	Explains:  []lint.Explanation{lint.Explain(lint.SameAddress, lint.RuleNodeDead)},
	WithModel: diagnosis.Checks{Run: checkDuplicateAddress},
}

func checkDuplicateAddress(pass *diagnosis.Pass) {
	parsed := lists.Filter(inspect.RegisteredNodes(pass), func(node *snapshots.Node) bool {
		_, ok := inspect.Endpoint(pass, node)
		return ok
	})
	for _, same := range health.GroupBySharedAddress(parsed) {
		finding := lint.Finding{
			Subject:  lint.NodeSubject(same[0]),
			Title:    fmt.Sprintf("%s have the same address, %s", wording.JoinAnd(same), same[0].Address),
			Observed: wording.Count(len(same), "node") + " at one address",
			Expected: "a unique address for every node",
			Why:      "Only one node can respond at this address.",
			Pos:      same[0].AddressPos,
			Actions: append(advice.Inspect("Check which of these nodes is running.", "restatectl status"),
				advice.Restart(message.New(
					"Give each of these nodes its own advertised-address, and restart those that you changed."),
					same...)),
		}
		addTakenAddress(pass, same, &finding)
		for _, other := range phrases.TruncateList(same)[1:] {
			finding.AddEvidence(other.AddressPos, "%s has the same address", other.String())
		}
		pass.Report(finding)
	}
}

// addTakenAddress extends a finding about the given nodes, which share one address. If exactly one
// of them is up, it adds the possible causes to the explanation, and replaces the actions with
// remedies.TakenAddressActions.
func addTakenAddress(pass *diagnosis.Pass, same []*snapshots.Node, finding *lint.Finding) {
	down := lists.Filter(same, func(n *snapshots.Node) bool { return pass.Health.IsUnresponsive(n.ID) })
	if len(down) != len(same)-1 {
		return
	}
	if list := remedies.TakenAddressActions(pass.Health, down[0]); list != nil {
		finding.Why += " Either another server took the address of " + down[0].ID.String() +
			", or one server has run under both names."
		finding.Actions = list
	}
}
