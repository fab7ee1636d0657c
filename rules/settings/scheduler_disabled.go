package settings

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// SchedulerDisabled reports that the maintenance option worker.disable-scheduler is on, so no
// invocation runs.
var SchedulerDisabled = &lint.Rule{
	ID:       "scheduler-disabled",
	Severity: lint.Error,
	Category: lint.Partitions,
	Since:    cluster.DisableSchedulerOption.Since(),
	Urgency:  lint.Urgency{Topic: lint.TopicOutage},
	Explains: []lint.Explanation{lint.Explain(lint.SameCluster, lint.RulePartitionNotWorking)},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.SchedulerDisabled: reportSchedulerDisabled},
		Run:     checkSchedulerDisabled,
	},
}

func checkSchedulerDisabled(pass *diagnosis.Pass) {
	const setting = evidence.SettingDisableScheduler
	capture := pass.Capture
	if pass.Health.Has(health.SchedulerDisabled) {
		return
	}
	pass.Require(capture.Document(documents.LiveConfig) != nil || len(capture.Configs) > 0, documents.LiveConfig)
	if pass.Health.Basis == health.Observed {
		pass.RequireEvidence(health.ClaimAvailable)
	}
	for _, config := range capture.Configs {
		pass.RequireKnown(!capture.HasOnlySettings() || !config.Hides(setting), reasonHiddenSettings)
		if config.Get(setting) == true {
			finding := disabledSchedulerFinding()
			finding.Severity = lint.Warning
			finding.Title = config.Spelling(setting) + " is a maintenance option that stops all invocations"
			finding.Actions = advice.New(actions.EditConfiguration,
				"Remove {} before you start a node with this configuration.", config.Spelling(setting))
			reportSetting(pass, config, setting, finding)
		}
	}
}

func reportSchedulerDisabled(pass *diagnosis.Pass, fault *health.Condition) {
	finding := disabledSchedulerFinding()
	finding.Title = inspect.TitleOf(pass, fault)
	finding.Pos = pass.Capture.Live.SettingOf(fault.Nodes[0], evidence.SettingDisableScheduler).Pos()
	pass.Report(finding)
}

func disabledSchedulerFinding() lint.Finding {
	const setting = evidence.SettingDisableScheduler
	return lint.Finding{
		Subject:  lint.SettingSubject(phrases.SubjectPart(setting)),
		Observed: setting + " = true",
		Expected: "false, except during maintenance",
		Why:      "The partitions that such a node leads do not run any invocations, so requests to them hang.",
	}
}
