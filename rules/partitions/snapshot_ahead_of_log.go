package partitions

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// SnapshotAheadOfLog reports that a snapshot is newer than its log, as after a restore
// from an older backup.
var SnapshotAheadOfLog = &lint.Rule{
	ID:       lint.RuleSnapshotAheadOfLog,
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.BifrostConfig, documents.LiveProcessors},
	Explains: []lint.Explanation{
		explains.DelaysReplica, lint.Explain(lint.SameLog, lint.RuleTrimGap, lint.RuleLogRecordsLost),
	},
	Urgency: lint.Urgency{Topic: lint.TopicData},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.SnapshotsAhead: forEachPartition(reportSnapshotAhead)},
		Run:     checkSnapshotAheadOfLog,
	},
}

func checkSnapshotAheadOfLog(pass *diagnosis.Pass) {
	inspect.RequireAssessment(pass)
	for _, p := range pass.Health.Evidence().Durability.Partitions() {
		lacksUptime := p.IsSnapshotInDoubt && pass.Capture.LacksRows(documents.StatusOutput, 0)
		pass.Require(!lacksUptime, documents.StatusOutput)
		archived := pass.Capture.Live.LatestArchived(p.ID)
		if !p.SnapshotAheadOfLog && archived != nil && archived.ArchivedLSN > p.Tail {
			// only a later status tells a new snapshot from one that predates a restore
			isConclusive := archived.SampledLSN > 0 || archived.ReplayStatus != cluster.ReplayActive
			pass.Require(isConclusive, documents.ProgressSample)
		}
	}
}

func reportSnapshotAhead(pass *diagnosis.Pass, partition *durability.Partition) {
	capture := pass.Capture
	says := lint.Predicate{
		One:  "has a snapshot that is newer than its log",
		Many: "have snapshots that are newer than their logs",
	}
	finding := lint.Finding{
		Subject: lint.Subject{Partition: &partition.ID},
		Observed: fmt.Sprintf("snapshot up to LSN %d, log %d ends at LSN %d",
			partition.SnapshotLSN, partition.Log.ID, partition.Tail),
		Expected: fmt.Sprintf("a snapshot up to LSN %d or less", partition.Tail),
		Why: "Either the logs were restored from an older backup, or a copy of the cluster wrote the snapshot. " +
			"Restate discards new snapshots until the log has outgrown this one, and a replica that starts " +
			"from it mixes two histories and loses acknowledged writes.",
		Pos: snapshotPos(capture.Repository.Get(partition.ID), capture.Live.LatestArchived(partition.ID)),
	}
	if partition.SnapshotLSN <= partition.Tail {
		finding.Observed = fmt.Sprintf("snapshot up to LSN %d, made before log %d had that record",
			partition.SnapshotLSN, partition.Log.ID)
		finding.Expected = "a snapshot that was made from this log"
	}
	pass.ReportAs(says, finding)
}
