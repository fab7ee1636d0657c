package rules

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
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
	Reports:  faults{health.SchedulerDisabled: lint.Error},
	Explains: []lint.Explanation{lint.Explain(lint.SameCluster, "partition-not-working")},
	Run: func(pass *lint.Pass) {
		const setting = snapshots.SettingDisableScheduler
		s := pass.Snapshot
		f := lint.Finding{
			Subject:  lint.SettingSubject(subjectPart(setting)),
			Observed: setting + " = true",
			Expected: "false, except during maintenance",
			Why:      "The partitions that such a node leads run no invocations, so requests to them hang.",
		}
		if running := filter(s.Live.SettingsOf(setting), func(v *snapshots.Setting) bool { return v.Value == "true" }); len(running) > 0 {
			nodes := mapSlice(running, func(v *snapshots.Setting) cluster.NodeID { return v.Node })
			f.Title = wording.ListWithVerb(nodes, "runs", "run") + " with the maintenance option " + setting
			f.Pos, f.Actions = running[0].Pos(), actions.List{actions.EnableScheduler.For(message.Nodes(nodes...))}
			pass.Report(f)
			return
		}
		pass.Require(s.Document(documents.LiveConfig) != nil || len(s.Configs) > 0, documents.LiveConfig)
		for _, config := range s.Configs {
			if config.Get(setting) == true {
				f.Severity, f.Title = lint.Warning, config.Spelling(setting)+" is a maintenance option that stops all invocations"
				f.Actions = advise(actions.EditConfiguration, "Remove {} before you start a node with this configuration.", config.Spelling(setting))
				reportSetting(pass, config, setting, f)
			}
		}
	},
})
