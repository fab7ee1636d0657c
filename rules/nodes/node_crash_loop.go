package nodes

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// NodeCrashLoop reports that a node has restarted often, and may be crash-looping.
var NodeCrashLoop = &lint.Rule{
	ID:       lint.RuleNodeCrashLoop,
	Severity: lint.Note,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig, documents.LiveNodes},
	Urgency:  lint.Urgency{Topic: lint.TopicFault, Priority: 10},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.CrashLoop: inspect.ForEachNode(reportCrashLoop)},
		Run:     requireNodeProbes,
	},
}

func reportCrashLoop(pass *diagnosis.Pass, node *snapshots.Node) {
	suspicion := health.Condition{Kind: health.CrashLoop, Nodes: []cluster.NodeID{node.ID}}
	finding := lint.Finding{
		Subject:     lint.NodeSubject(node),
		Observed:    fmt.Sprintf("generation (restart counter) %d", node.Generation.Generation),
		Expected:    "a process that keeps running",
		Why:         pass.Health.Describe(suspicion).String(),
		Pos:         livenessPos(pass, node),
		IsTransient: true,
	}
	if uptime := pass.Capture.Observations.Uptime(node.ID); uptime > 0 {
		finding.Observed += fmt.Sprintf(", up for %v", uptime)
	}
	inspect.AddLogEvidence(pass, &finding, node.ID, nil)
	pass.ReportAs(lint.Predicate{One: "may be crash-looping"}, finding)
}
