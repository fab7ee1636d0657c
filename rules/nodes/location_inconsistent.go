package nodes

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// LocationInconsistent reports that only some nodes have a zone.
var LocationInconsistent = &lint.Rule{
	ID:        "location-inconsistent",
	Severity:  lint.Note,
	Category:  lint.Nodes,
	Requires:  []documents.Kind{documents.NodesConfig},
	WithModel: diagnosis.Checks{Run: checkLocationInconsistent},
}

func checkLocationInconsistent(pass *diagnosis.Pass) {
	holders := lists.Filter(inspect.RegisteredNodes(pass), func(node *snapshots.Node) bool {
		holdsData := node.HasRole(cluster.RoleLogServer) || inspect.IsWorker(node)
		return holdsData && !node.HasUnread(snapshots.FieldRoles|snapshots.FieldLocation)
	})
	with, without := lists.Split(holders, func(node *snapshots.Node) bool { return node.Location.Zone != "" })
	choice := inspect.SelectNodeset(pass, inspect.DefaultReplication(pass))
	// replication-unsatisfiable reports the last case
	if len(with) == 0 || len(without) == 0 || len(choice.Unlocated) > 0 {
		return
	}
	pass.Report(lint.Finding{
		Subject: lint.DocumentSubject(documents.NodesConfig, "locations"),
		Title: fmt.Sprintf("%s no zone, while %s a zone", wording.ListWithVerb(without, "has", "have"),
			wording.CountWithVerb(len(with), "other node", "has", "have")),
		Observed: "without a zone: " + wording.JoinAnd(without),
		Expected: "a zone for every node, or for none",
		Why:      "Data cannot be replicated across zones until every node has a zone.",
		Pos:      without[0].LocationPos,
		Evidence: lint.EvidenceAt(with[0].LocationPos, "%v has the location %q", with[0].ID, with[0].Location.String()),
		Actions: advice.NewRestart(without,
			"Set `location` in the configuration of {}, and restart each changed node.", without),
	})
}
