package rules

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
)

var _ = register(lint.Rule{
	ID:       "cluster-not-formed",
	Severity: lint.Error,
	Category: lint.Nodes,
	Urgency:  lint.Urgency{Topic: health.TopicOutage},
	OnFault: faults{
		health.NoResponse:           reportUnformed(lint.Error, "no metadata from any server"),
		health.ServersUnjoined:      reportUnformed(lint.Error, "server logs that end before the server joins"),
		health.MembersWithoutQuorum: reportUnformed(lint.Error, "server logs that end without a metadata leader"),
		health.SelfProvisioned:      reportUnformed(lint.Warning, "one node, with auto-provision and the addresses of others"),
	},
})

func reportUnformed(severity lint.Severity, observed string) func(*lint.Pass, *health.Condition) {
	return func(pass *lint.Pass, fault *health.Condition) {
		pass.Report(lint.Finding{
			Severity: severity,
			Subject:  lint.Subject{Part: string(fault.Kind)},
			Title:    titleOf(pass, fault),
			Observed: observed,
			Expected: "servers that form one cluster",
			Pos:      capturePos(pass.Snapshot),
		})
	}
}
