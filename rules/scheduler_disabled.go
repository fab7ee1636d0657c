package rules

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "scheduler-disabled",
	Severity: lint.Error,
	Category: lint.Partitions,
	Since:    cluster.DisableSchedulerOption.Since(),
	Urgency:  lint.Urgency{Topic: health.TopicOutage},
	OnFault: faults{health.SchedulerDisabled: func(pass *lint.Pass, fault *health.Condition) {
		f := disabledSchedulerFinding()
		f.Title, f.Pos = titleOf(pass, fault), liveSetting(pass, fault.Nodes[0], snapshots.SettingDisableScheduler).Pos()
		pass.Report(f)
	}},
	Explains: []lint.Explanation{lint.Explain(lint.SameCluster, "partition-not-working")},
	Run: func(pass *lint.Pass) {
		const setting = snapshots.SettingDisableScheduler
		s := pass.Snapshot
		if pass.Health.Has(health.SchedulerDisabled) {
			return
		}
		pass.Require(s.Document(documents.LiveConfig) != nil || len(s.Configs) > 0, documents.LiveConfig)
		for _, config := range s.Configs {
			if config.Get(setting) == true {
				f := disabledSchedulerFinding()
				f.Severity, f.Title = lint.Warning, config.Spelling(setting)+" is a maintenance option that stops all invocations"
				f.Actions = advise(actions.EditConfiguration, "Remove {} before you start a node with this configuration.", config.Spelling(setting))
				reportSetting(pass, config, setting, f)
			}
		}
	},
})

func disabledSchedulerFinding() lint.Finding {
	const setting = snapshots.SettingDisableScheduler
	return lint.Finding{
		Subject:  lint.SettingSubject(subjectPart(setting)),
		Observed: setting + " = true",
		Expected: "false, except during maintenance",
		Why:      "The partitions that such a node leads run no invocations, so requests to them hang.",
	}
}
