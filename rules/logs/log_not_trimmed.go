package logs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/repository"
)

// LogNotTrimmed reports that a log keeps growing because it is not being trimmed.
var LogNotTrimmed = &lint.Rule{
	ID:       lint.RuleLogNotTrimmed,
	Severity: lint.Warning,
	Category: lint.Logs,
	Requires: []documents.Kind{documents.BifrostConfig},
	Options: []lint.Option{
		{
			Name:    "max-segments",
			Default: 50,
			Min:     1,
			Max:     1_000_000,
			Doc:     "The largest number of segments that a log may have.",
		},
		{
			Name:    "max-days",
			Default: 7,
			Min:     1,
			Max:     3650,
			Doc:     "How many days a partition's latest snapshot may be older than the median of all partitions.",
		},
	},
	WithModel: diagnosis.Checks{Run: checkLogNotTrimmed},
}

func checkLogNotTrimmed(pass *diagnosis.Pass) {
	reportOverdueSnapshots(pass)
	reportStaleSnapshots(pass)
	reportLongChains(pass)
}

// reportLongChains reports the logs that have more than max-segments segments.
func reportLongChains(pass *diagnosis.Pass) {
	maxSegments := pass.Option("max-segments")
	long := inspect.FilterLogs(pass.Snapshot.Logs, func(log *snapshots.Log) bool {
		return int64(len(log.Segments)) > maxSegments
	})
	if len(long) == 0 {
		return
	}
	slices.SortStableFunc(long, func(a, b *snapshots.Log) int { return cmp.Compare(len(b.Segments), len(a.Segments)) })
	trim := retire.TrimAction(pass.Snapshot, lists.SortedUnion(inspect.LogIDs(long))...)
	pass.Report(lint.Finding{
		Subject: lint.DocumentSubject(documents.BifrostConfig, ""),
		Title: fmt.Sprintf("%s not being trimmed: log %d has %d segments",
			wording.CountWithVerb(len(long), "log", "is", "are"), long[0].ID, len(long[0].Segments)),
		Observed: wording.JoinAnd(lists.Map(long, func(log *snapshots.Log) string {
			return fmt.Sprintf("log %d with %d segments", log.ID, len(log.Segments))
		})),
		Expected: fmt.Sprintf("at most %d segments", maxSegments),
		Why:      "The disks fill up, and nodes in the nodesets of old segments cannot be removed.",
		Pos:      long[0].Pos(),
		Actions:  append(actions.List{trim}, remedies.CompactActions(pass.Capture, trim)...),
	})
}

// reportOverdueSnapshots reports partitions that have not created a snapshot within the configured
// interval.
func reportOverdueSnapshots(pass *diagnosis.Pass) {
	for partition := range pass.Snapshot.EffectiveMetadata().Partitions.All() {
		leader, records := pass.Health.Evidence().OverdueSnapshot(partition.ID)
		if leader == nil {
			continue
		}
		says := lint.Predicate{One: "is overdue for a snapshot", Many: "are overdue for a snapshot"}
		pass.ReportAs(says, lint.Finding{
			Subject:  lint.Subject{Partition: &partition.ID},
			Observed: wording.Count(int(min(records, 1<<40)), "record") + " since the last snapshot",
			Expected: "a snapshot after the configured interval",
			Why: "The log cannot be trimmed further. " +
				"If the snapshot repository is unreachable, new replicas cannot start either.",
			Pos: leader.Pos(),
			Actions: actions.List{
				actions.Inspect.Described("Check that {}, the partition leader, can write to "+
					"worker.snapshots.destination. Look for the error in its server log.", leader.Node.ID),
				advice.CreateSnapshot(partition.ID),
			},
		})
	}
}

// reportStaleSnapshots reports active partitions whose latest snapshot is more than max-days older
// than the median of all partitions.
func reportStaleSnapshots(pass *diagnosis.Pass) {
	repo := pass.Capture.Repository
	maxLag := time.Duration(pass.Option("max-days")) * 24 * time.Hour
	if repo == nil {
		return
	}
	times := lists.Map(repo.Latest, func(latest *repository.LatestSnapshot) time.Time { return latest.CreatedAt })
	times = slices.DeleteFunc(times, time.Time.IsZero)
	pass.RequireKnown(len(times) == len(repo.Latest), "the time of a snapshot is unknown")
	if len(times) < 2 {
		return
	}
	slices.SortFunc(times, time.Time.Compare)
	median := times[len(times)/2]
	for _, latest := range repo.Latest {
		// the LSN is a lower bound
		nodes, captured := inspect.NodesAppliedUpTo(pass, latest.Partition, latest.MinAppliedLSN+2)
		if overdue, _ := pass.Health.Evidence().OverdueSnapshot(latest.Partition); overdue != nil {
			continue // reportOverdueSnapshots covers this partition
		}
		isIdle := captured && len(nodes) == 0
		if isIdle || latest.CreatedAt.IsZero() || median.Sub(latest.CreatedAt) <= maxLag {
			continue
		}
		pass.Report(lint.Finding{
			Subject: lint.Subject{Partition: &latest.Partition},
			Title: fmt.Sprintf("The latest snapshot of partition %d is %s older than the median", latest.Partition,
				wording.Count(int(median.Sub(latest.CreatedAt).Hours()/24), "day")),
			Observed: latest.CreatedAt.UTC().Format(time.RFC3339),
			Expected: "about " + median.UTC().Format(time.RFC3339),
			Why:      "The log cannot be trimmed further, and a new replica has many records to replay.",
			Pos:      latest.Pos,
			Actions:  actions.List{advice.CreateSnapshot(latest.Partition)},
		})
	}
}
