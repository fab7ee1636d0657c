package rules

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
)

// The conditions say all that a capture shows of these faults, so the rule adds no details.
var _ = register(lint.Rule{
	ID:       "cluster-not-formed",
	Severity: lint.Error,
	Category: lint.Nodes,
	Urgency:  lint.Urgency{Topic: health.TopicOutage},
	Reports: faults{
		health.NoResponse: lint.Error, health.ServersUnjoined: lint.Error, health.MembersWithoutQuorum: lint.Error,
		health.SelfProvisioned: lint.Warning,
	},
	Run: func(*lint.Pass) {},
})
