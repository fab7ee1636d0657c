package rules

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "log-not-writable",
	Severity: lint.Error,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.NodesConfig, documents.BifrostConfig},
	Urgency:  lint.Urgency{Outage: true},
	Explains: []lint.Explanation{lint.Explain(lint.SameUnwritableLog, "partition-not-working")},
	Run: func(pass *lint.Pass) {
		status := pass.Health
		pass.Require(len(status.Logs.Undecided) == 0, documents.BifrostConfig)
		for log := range pass.Snapshot.EffectiveMetadata().Logs.All() {
			stopped := status.Logs.State(log.ID) == health.Stopped
			if tail := log.Tail(); tail != nil && (stopped || tail.Kind == snapshots.SealMarker) {
				pass.Report(unwritableLogFinding(pass, log, stopped))
			}
		}
	},
})

// unwritableLogFinding returns the finding for a log that accepts no writes. stopped is false if
// the log is merely sealed and the next write can extend it.
func unwritableLogFinding(pass *lint.Pass, log *snapshots.Log, stopped bool) lint.Finding {
	i := len(log.Segments) - 1
	tail := log.Tail()
	status := pass.Health
	f := lint.Finding{
		Subject:      lint.Subject{Log: &log.ID, Loglet: new(segmentLogletID(log, i))},
		Phrase:       "cannot be written",
		PluralPhrase: "cannot be written",
		Expected:     "a log that takes records",
		Pos:          log.SegmentPos(i),
		Steps: []lint.Step{{Do: message.New("Give the log a new segment."), Command: reconfigureLogsCommand(log.ID)}, {
			Do:      message.New("See whether it has an open one."),
			Command: describeLogCommand(log.ID),
		}},
	}
	// restatectl panics on a chain with only a seal marker
	if i == 0 && tail.Kind == snapshots.SealMarker {
		f.Steps[0] = lint.Step{Do: message.New("Restart the node that leads partition {}.", pass.Snapshot.Partitions.IDOfLog(log.ID))}
	}
	if tail.Kind == snapshots.SealMarker {
		f.Observed = fmt.Sprintf("closed at LSN %d", tail.BaseLSN)
	}
	switch {
	case tail.Kind != snapshots.SealMarker:
		release := pass.Snapshot.Release()
		isUnwritable := func(m cluster.Member) bool { return !m.AcceptsWrites(release) || status.IsUnresponsive(m.Node) }
		members := pass.Snapshot.Nodes.Members(tail.Placement.Nodeset)
		writable := slices.DeleteFunc(slices.Clone(members), isUnwritable)
		ids := cluster.IDs(writable)
		missing := cluster.NewChecker(writable, tail.Placement.Replication).Shortfalls()
		_, needed := formatShortfalls(missing)
		f.Nodeset = cluster.FormatMembers(members)
		f.Observed = "members that take writes: " + wording.JoinAnd(ids)
		if len(writable) == 0 {
			f.Why = fmt.Sprintf("Each record needs %s. None is left.", needed)
		} else if len(missing) > 0 {
			f.Why = fmt.Sprintf("Each record needs %s. Only %s left.", needed, wording.ListWithVerb(ids, "is", "are"))
		}
		f.Related = relatedMembers(pass, members, isUnwritable)
		restartable := filter(members, func(m cluster.Member) bool { return m.AcceptsWrites(release) && status.IsUnresponsive(m.Node) })
		if first := append(status.ConnectivitySteps(), startNodesSteps(pass, cluster.IDs(restartable))...); len(first) > 0 {
			f.Steps[0].Do = message.New("If the log still takes no writes then, give it a new segment.")
			f.Steps = slices.Concat(first, f.Steps)
		}
	case cmp.Or(log.Seal, new(snapshots.Seal)).Permanent:
		f.Phrase, f.PluralPhrase = "is closed for good", "are closed for good"
		f.Why, f.Steps = "It can never get another segment. Its partition stays down.", nil
	case !stopped:
		f.Severity = lint.Warning
		f.Phrase, f.PluralPhrase = "is closed for the moment", "are closed for the moment"
		f.Why = "The next write opens it again."
		f.Steps = slices.Insert(f.Steps, 0, lint.Step{Do: message.New("Wait a minute. Go on if it stays closed.")})
	case status.Metadata.State == health.Stopped:
		f.Why = "It is closed. It gets no new segment while the metadata store has no majority."
		f.Steps = append(status.ConnectivitySteps(), f.Steps...)
	default:
		f.Why = "It is closed. It gets no new segment, because the log servers cannot hold the default replication."
	}
	if slices.ContainsFunc(pass.Snapshot.Live.ProcessorsOf(pass.Snapshot.Partitions.IDOfLog(log.ID)), isAheadOfLog) {
		f.Why += " Its partition has processed more than the log holds. Settle that before anything is written."
		f.Steps = []lint.Step{{Command: message.New("restate-lint explain partition-not-working")}}
	}
	return f
}
