package nodes

import (
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/inspect"
)

// ClusterNotFormed reports that no server responds, or the servers have not formed one cluster.
var ClusterNotFormed = &lint.Rule{
	ID:       "cluster-not-formed",
	Severity: lint.Error,
	Category: lint.Nodes,
	Urgency:  lint.Urgency{Topic: lint.TopicOutage},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{
			health.NoResponse:           reportUnformed("no metadata from any server"),
			health.ServersUnjoined:      reportUnformed("server logs that end before the server joins"),
			health.MembersWithoutQuorum: reportUnformed("server logs that end without a metadata leader"),
			health.SelfProvisioned:      reportUnformed("one node, with auto-provision and the addresses of others"),
		},
	},
}

func reportUnformed(observed string) func(*diagnosis.Pass, *health.Condition) {
	return func(pass *diagnosis.Pass, fault *health.Condition) {
		pass.Report(lint.Finding{
			Subject:  lint.Subject{Part: string(fault.Kind)},
			Title:    inspect.TitleOf(pass, fault),
			Observed: observed,
			Expected: "servers that form one cluster",
			Pos:      inspect.CapturePos(pass.Capture),
		})
	}
}
