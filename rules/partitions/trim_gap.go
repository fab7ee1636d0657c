package partitions

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// TrimGap reports that a log was trimmed beyond the latest snapshot, so no new replica can start.
var TrimGap = &lint.Rule{
	ID:       lint.RuleTrimGap,
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.BifrostConfig},
	Urgency:  lint.Urgency{Topic: lint.TopicData},
	Explains: []lint.Explanation{explains.DelaysReplica},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.CannotRebuild: forEachPartition(reportTrimGap)},
		Run:     checkTrimGap,
	},
}

func checkTrimGap(pass *diagnosis.Pass) {
	if pass.Health.IsAssessed() {
		pass.RequireEvidence(health.ClaimDataSafe) // only the log servers show a trim within a segment
	}
	for _, p := range pass.Health.Evidence().Durability.Partitions() {
		if gap := p.Trimmed; gap != nil && !p.TrimmedByDesign { // trimmed-without-snapshot covers the latter
			pass.Require(gap.Covered != sim.Unknown, documents.SnapshotRepository)
			pass.Require(pass.Health.IsAssessed() || pass.Snapshot.Nodes == nil, documents.NodesConfig)
			pass.Require(gap.Covered == sim.Yes || pass.Snapshot.Partitions != nil, documents.PartitionTable)
		}
	}
}

func reportTrimGap(pass *diagnosis.Pass, partition *durability.Partition) {
	pass.ReportAs(trimGapFinding(pass, partition))
}

// trimGapFinding returns the finding for a partition whose trimmed records no usable snapshot
// covers.
func trimGapFinding(pass *diagnosis.Pass, partition *durability.Partition) (lint.Predicate, lint.Finding) {
	capture := pass.Capture
	gap := partition.Trimmed
	says := lint.Predicate{One: "cannot be rebuilt on another node", Many: "cannot be rebuilt on another node"}
	finding := lint.Finding{
		Subject:  lint.Subject{Partition: &partition.ID},
		Expected: fmt.Sprintf("a snapshot up to LSN %d or more", gap.Last),
	}
	explainUncoveredTrim(pass, partition, &finding)
	finding.Observed += fmt.Sprintf(", log %d trimmed up to LSN %d", partition.Log.ID, gap.Last)
	finding.Why += " " + describeHolders(gap)
	switch {
	case len(gap.Holders) > 0:
		finding.Title = fmt.Sprintf("%s of partition %d",
			wording.ListWithVerb(gap.Holders, "has the only usable replica", "have the only usable replicas"),
			partition.ID)
		finding.Observed += ", usable only on " + wording.JoinAnd(gap.Holders)
	case len(capture.Live.ProcessorsOf(partition.ID)) > 0 && !partition.IsHiddenUntilSeal():
		finding.Title = fmt.Sprintf("No node has a usable replica of partition %d", partition.ID)
		says.Many = "have no usable replica on any node"
	}
	return says, finding
}

// explainUncoveredTrim fills in finding with the reason why no snapshot covers the trimmed records
// of partition, and with the positions that show it.
func explainUncoveredTrim(pass *diagnosis.Pass, partition *durability.Partition, finding *lint.Finding) {
	capture := pass.Capture
	model := pass.Health.Evidence().Durability
	gap := partition.Trimmed
	trimmed := trimPointEvidence(partition.Log)
	finding.Pos = trimmed.Pos
	latest := capture.Repository.Get(partition.ID)
	archived := capture.Live.LatestArchived(partition.ID)
	switch {
	case model.Destinations == durability.NoDestination:
		finding.Observed = "no snapshot repository"
		finding.Why = "No worker has a snapshot destination, and the start of the log has been trimmed."
	case model.Destinations == durability.DifferentDestinations:
		finding.Observed = "different snapshot destinations"
		finding.Why = "A snapshot serves only the workers that have the destination of the node that created it."
	case latest != nil && integrity.FindSnapshotDefect(capture, latest) != "":
		defect := integrity.FindSnapshotDefect(capture, latest)
		finding.Observed = fmt.Sprint("the latest snapshot ", defect)
		finding.Pos = latest.Pos
		finding.Evidence = []lint.Evidence{trimmed}
		finding.Why = fmt.Sprintf("The latest snapshot %s, and the start of the log has been trimmed.", defect)
	case model.Destinations == durability.DifferentEndpoints:
		finding.Observed = "different values of " + evidence.SettingSnapshotEndpoint
		finding.Why = "A snapshot serves only the workers whose endpoint leads to the object store that has it."
	case partition.SnapshotAheadOfLog:
		finding.Observed = "the latest snapshot is newer than the log"
		finding.Why = "The latest snapshot must not be used."
	case partition.SnapshotLSN > 0:
		finding.Observed = fmt.Sprintf("snapshot up to LSN %d", partition.SnapshotLSN)
		finding.Pos = snapshotPos(latest, archived)
		finding.Evidence = []lint.Evidence{trimmed}
		finding.Why = wording.CountWithVerb(int(min(gap.Last-partition.SnapshotLSN, 1<<40)), "record", "is", "are") +
			" neither in the log nor in the latest snapshot."
	default:
		finding.Observed = fmt.Sprintf("no snapshot of partition %d", partition.ID)
		finding.Why = "The partition has no snapshot, and the start of its log has been trimmed."
	}
}

// trimPointEvidence returns the position that shows how far a trimmed log was trimmed.
func trimPointEvidence(log *snapshots.Log) lint.Evidence {
	chain := log.LatestStart()
	head := chain.Head().BaseLSN
	if point := log.TrimPoint; point.LSN >= max(head, cluster.OldestLSN) {
		return references.RelatedTrimPoint(log, point, "")
	}
	return lint.Evidence{
		Message: fmt.Sprintf("the chain of log %d starts at LSN %d", log.ID, head),
		Pos:     chain.SegmentPos(0),
	}
}
