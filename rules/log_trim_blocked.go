package rules

import (
	"fmt"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

var _ = register(Rule{
	ID:       "log-trim-blocked",
	Severity: Warning,
	Category: Logs,
	Needs:    []snapshots.Kind{snapshots.NodesConfig, snapshots.BifrostConfig},
	Run: func(pass *Pass) {
		logs := pass.Condition.Untrimmable()
		down := trimsWaitFor(pass.Snapshot, pass.Condition, logs)
		if len(down) == 0 {
			return
		}
		first := pass.Snapshot.Logs.Get(logs[0])
		pass.Report(Finding{
			Subject:  subjectDocument(snapshots.BifrostConfig, "trim"),
			Title:    fmt.Sprintf("%s cannot be trimmed while %s", wording.Sentence(wording.Numbered("log", logs)), wording.Say(down, "is down", "are down")),
			Observed: "old segments with too few live log servers",
			Expected: "enough log servers to confirm a trim",
			Why:      "The logs grow. A trim fails without an error.",
			At:       first.At(),
			Steps:    append(startAgain(pass, []cluster.NodeID{down[0].ID}), pass.steps(condition.ComeBackEmpty, condition.Nodes(down[0].ID))...),
		})
	},
})
