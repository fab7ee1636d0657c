package partitions

import (
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// LogRecordsLost reports that a log has lost records that a new replica needs.
var LogRecordsLost = &lint.Rule{
	ID:       lint.RuleLogRecordsLost,
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.BifrostConfig},
	Explains: []lint.Explanation{explains.DelaysReplica},
	Urgency:  lint.Urgency{Topic: lint.TopicData},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{
			health.RecordsLost:    forEachPartition(reportLostRecords),
			health.ReplicasParked: forEachPartition(reportParkedReplicas),
			health.LocalLogsLeft:  forEachPartition(reportLeftLocalLog),
		},
		Run: checkLogRecordsLost,
	},
}

func checkLogRecordsLost(pass *diagnosis.Pass) {
	pass.RequireUnderstood(documents.LiveProcessors)
	pass.RequireEvidence(health.ClaimDataSafe)
	inspect.RequireAssessment(pass)
}

func reportLostRecords(pass *diagnosis.Pass, partition *durability.Partition) {
	gap := partition.Missing
	says := lint.Predicate{
		One:  "cannot get a new replica: old records are missing from its log",
		Many: "cannot get new replicas: old records are missing from their logs",
	}
	if gap.Covered != durability.No {
		says = lint.Predicate{
			One:  "lacks old records in its log, and no snapshot is known to cover them",
			Many: "lack old records in their logs, and no snapshot is known to cover them",
		}
	}
	finding := lint.Finding{
		Subject:  lint.Subject{Partition: &partition.ID},
		Expected: "every record in the log or in the latest snapshot",
	}
	finding.Observed = fmt.Sprintf("log %d lacks records within %v on all log servers", partition.Log.ID, gap.Range)
	finding.Why = "A new replica waits forever for these records. " + describeHolders(gap)
	index := chainIndexOf(partition.Log, gap.First)
	finding.Pos = partition.Log.SegmentPos(index)
	finding.MissingNodes = absentMembers(pass, partition.Log.Segments[index].Placement)
	pass.ReportAs(says, finding)
}

// absentMembers returns the removed and unknown members of placement, which may be nil. It returns
// nil if the capture has no usable nodes configuration.
func absentMembers(pass *diagnosis.Pass, placement *snapshots.Placement) []cluster.NodeID {
	if placement == nil || !pass.Health.IsAssessed() {
		return nil
	}
	return lists.Filter(placement.Nodeset, pass.Health.IsAbsent)
}

// chainIndexOf returns the index of the segment that contains lsn, or 0 if lsn precedes the chain.
func chainIndexOf(log *snapshots.Log, lsn cluster.LSN) int {
	next := slices.IndexFunc(log.Segments, func(s snapshots.Segment) bool { return s.BaseLSN > lsn })
	if next < 0 {
		next = len(log.Segments)
	}
	return max(next-1, 0)
}

func reportParkedReplicas(pass *diagnosis.Pass, partition *durability.Partition) {
	says := lint.Predicate{
		One:  "may have lost records: a replica has applied writes that the log does not have",
		Many: "may have lost records: replicas have applied writes that the logs do not have",
	}
	// Not empty: the fault is derived from these processors.
	parked := lists.Filter(pass.Capture.Live.ProcessorsOf(partition.ID), inspect.IsAheadOfLog)
	pass.ReportAs(says, lint.Finding{
		Subject:  lint.Subject{Partition: &partition.ID},
		Observed: "parked as ahead_of_log on " + phrases.NodeIDs(partition.AheadOfLog),
		Expected: "every record in the log or in the latest snapshot",
		Why: wording.JoinAnd(partition.AheadOfLog) +
			" found the log shorter than what was already applied. Either the other replicas " +
			"lack acknowledged writes, or a returning sequencer reported a wrong tail.",
		Pos: parked[0].Pos(),
	})
}

func reportLeftLocalLog(pass *diagnosis.Pass, partition *durability.Partition) {
	set := pass.Snapshot.Epoch(partition.ID).Current
	says := lint.Predicate{One: "moved away from its local log", Many: "moved away from their local logs"}
	pass.ReportAs(says, lint.Finding{
		Subject:  lint.Subject{Partition: &partition.ID},
		Pos:      set.Pos,
		Observed: fmt.Sprintf("version %d of the replica set: %s", set.Version, phrases.NodeIDs(set.ReplicaSet)),
		Expected: "a partition that stays on the node of its local log",
		Why: "The new leader starts on an empty log. " +
			"Requests succeed, but the earlier state is only on the former node.",
	})
}
