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
		logs := pass.Condition.UntrimmableLogs()
		down := remediation.NodesBlockingTrim(pass.Snapshot, pass.Condition, logs)
		if len(down) == 0 {
			return
		}
		first := pass.Snapshot.Logs.Get(logs[0])
		pass.Report(lint.Finding{
			Subject: lint.SubjectDocument(documents.BifrostConfig, "trim"),
			Title: fmt.Sprintf("%s cannot be trimmed while %s", wording.Sentence(wording.Numbered("log", logs)),
				wording.Say(down, "is down", "are down")),
			Observed: "old segments with too few live log servers",
			Expected: "enough log servers to confirm a trim",
			Why:      "The logs grow. A trim fails without an error.",
			At:       first.At(),
			Steps: append(startNodesSteps(pass, []cluster.NodeID{down[0].ID}),
				stepsFor(pass, remediation.RecreateLostNode, message.Nodes(down[0].ID))...),
		})
	},
})
