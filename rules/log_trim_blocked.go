package rules

import (
	"fmt"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "log-trim-blocked",
	Severity: lint.Warning,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Run: func(pass *lint.Pass) {
		logs := pass.Health.UntrimmableLogs()
		down := remediation.NodesBlockingTrim(pass.Snapshot, pass.Health, logs)
		// The rule does not apply during an outage, which an unreadable log could hide.
		if len(down) == 0 || !pass.IsComplete(documents.BifrostConfig) {
			return
		}
		first := pass.Snapshot.Logs.Get(logs[0])
		isDown, areDown := pass.Health.DownPhrases(nodeIDs(down)...)
		pass.Report(lint.Finding{
			Subject: lint.DocumentSubject(documents.BifrostConfig, "trim"),
			Title: fmt.Sprintf("%s cannot be trimmed while %s", wording.Capitalize(wording.NounWithIDs("log", logs)),
				wording.ListWithVerb(down, isDown, areDown)),
			Observed: "sealed segments with too few running log servers",
			Expected: "enough log servers to confirm a trim",
			Why:      "The logs keep growing, and trimming fails without an error message.",
			Pos:      first.Pos(),
			Steps: append(startNodesSteps(pass, []cluster.NodeID{down[0].ID}),
				stepsFor(pass, remediation.RecreateLostNode, message.Nodes(down[0].ID))...),
		})
	},
})
