package logs

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// LogNotWritable reports that a log is not writable.
var LogNotWritable = &lint.Rule{
	ID:       lint.RuleLogNotWritable,
	Severity: lint.Error,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicOutage},
	Explains: []lint.Explanation{lint.Explain(lint.SameUnwritableLog, lint.RulePartitionNotWorking)},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{
			health.LogsUnwritable: reportUnwritableLogs,
			health.LogsSealed:     reportUnwritableLogs,
		},
		Run: checkLogNotWritable,
	},

	AcceptsPartialNodes: true,
}

func checkLogNotWritable(pass *diagnosis.Pass) {
	pass.Require(pass.Health.IsAssessed() && len(pass.Health.Logs.Unknown) == 0, documents.BifrostConfig)
}

func reportUnwritableLogs(pass *diagnosis.Pass, fault *health.Condition) {
	for _, id := range fault.Logs {
		if log := pass.Snapshot.EffectiveMetadata().Logs.Get(id); log.Tail() != nil {
			pass.ReportAs(unwritableLogFinding(pass, log, fault.Kind))
		}
	}
}

// unwritableLogFinding returns the finding for a log that accepts no writes, and the verb phrase
// for its title. The argument fault is health.LogsSealed if the log is merely sealed, and the next
// write can open a new segment.
func unwritableLogFinding(pass *diagnosis.Pass, log *snapshots.Log, fault health.Kind) (lint.Predicate, lint.Finding) {
	tailIndex := len(log.Segments) - 1
	tail := log.Tail()
	status := pass.Health
	says := lint.Predicate{One: "is not writable", Many: "are not writable"}
	finding := lint.Finding{
		Subject:  lint.Subject{Log: &log.ID},
		Expected: "a log that accepts writes",
		Pos:      log.SegmentPos(tailIndex),
	}
	// restatectl panics on a chain with only a seal marker
	if tailIndex == 0 && tail.Kind == snapshots.SealMarker {
		finding.Actions = advice.NewRestart(nil, "If the log stays sealed, restart the node that leads partition {}.",
			pass.Snapshot.Partitions.IDOfLog(log.ID))
	}
	if tail.Kind == snapshots.SealMarker {
		finding.Observed = fmt.Sprintf("sealed at LSN %d", tail.BaseLSN)
	}
	switch {
	case tail.Kind != snapshots.SealMarker:
		explainOpenSegment(pass, log, &finding)
	case log.Seal != nil && log.Seal.Permanent:
		says.One = "is permanently sealed"
		says.Many = "are permanently sealed"
		finding.Why = "The log can never get another segment, so its partition stays unavailable."
		finding.Actions = actions.List{advice.Unrepairable("A log that is permanently sealed cannot be reopened.")}
	case status.Logs.State(log.ID) == health.Unknown:
		finding.Severity = lint.Warning
		says = lint.Predicate{One: "is sealed", Many: "are sealed"}
		finding.Why = "The capture does not show whether Restate can open a new segment."
	case fault == health.LogsSealed:
		finding.IsTransient = true
		finding.Severity = lint.Warning
		says.One = "is sealed until the next write opens a new segment"
		says.Many = "are sealed until the next write opens a new segment"
		finding.Why = "The next write opens a new segment."
		if finding.Actions == nil {
			finding.Actions = actions.ReopenLogs.UnlessEmpty(message.Logs(log.ID))
		}
	case status.Metadata.State == health.Unavailable:
		finding.Why = "The log is sealed, and cannot get a new segment while the metadata store has no quorum."
	default:
		finding.Why = "The log is sealed, " +
			"and cannot get a new segment because Restate selects no nodeset that satisfies the default replication."
	}
	partition := pass.Snapshot.Partitions.IDOfLog(log.ID)
	if slices.ContainsFunc(pass.Capture.Live.ProcessorsOf(partition), inspect.IsAheadOfLog) {
		finding.IsTransient = false
		finding.Why += " Its partition has applied more records than the log contains. " +
			"Resolve that before anything is written to the log."
		finding.Actions = advice.Inspect("Read what to do about a partition that is ahead of its log.",
			"restate-lint explain partition-not-working")
	}
	return says, finding
}

// explainOpenSegment fills in finding with the reason why the log's open segment accepts no writes.
func explainOpenSegment(pass *diagnosis.Pass, log *snapshots.Log, finding *lint.Finding) {
	tail := log.Tail()
	status := pass.Health
	release := pass.Snapshot.Release()
	isUnwritable := func(m cluster.Member) bool {
		return !m.AcceptsWrites(release) || status.IsUnresponsive(m.Node) ||
			slices.Contains(status.NodesWith(health.FaultStalled,
				health.FaultWritesRejected, health.FaultReadOnlyOption), m.Node)
	}
	members := pass.Snapshot.Nodes.Members(tail.Placement.Nodeset)
	writable := slices.DeleteFunc(slices.Clone(members), isUnwritable)
	ids := cluster.IDs(writable)
	missing := cluster.NewChecker(writable, tail.Placement.Replication).Shortfalls()
	_, needed := phrases.Shortfalls(missing)
	finding.Evidence = []lint.Evidence{{
		Subject: finding.Subject, Nodeset: lint.NodesetOf(members), Loglet: new(tail.Loglet), Pos: finding.Pos,
		Danger: lint.DangerOf(pass.Model, log, len(log.Segments)-1),
	}}
	finding.Observed = "writable members: " + wording.JoinAnd(ids)
	switch {
	case len(writable) == 0:
		finding.Why = fmt.Sprintf("The write quorum is %s, but no member is writable.", needed)
	case len(missing) > 0:
		finding.Why = fmt.Sprintf("The write quorum is %s, but only %s writable.",
			needed, wording.ListWithVerb(ids, "is", "are"))
	case slices.Contains(status.Find(health.SequencersBackingOff).Logs, log.ID):
		finding.Why = "An append has failed, and the sequencer is waiting to retry it."
	case status.Evidence().IsSequencerGone(log.ID):
		finding.Why = fmt.Sprintf("The sequencer %v is gone, and the segment cannot be sealed and replaced.",
			tail.Sequencer)
	default:
		finding.Why = "Enough members are up, but the sequencer cannot write to them, " +
			"or the segment cannot be sealed and replaced."
	}
	finding.Evidence = append(finding.Evidence, references.RelatedMembers(pass.Pass, members, isUnwritable)...)
}
