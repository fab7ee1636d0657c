package partitions

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/sim"
	"restate-lint/internal/wording"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/references"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// TrimGap reports that a log was trimmed beyond the latest snapshot, so no new replica can start.
var TrimGap = &lint.Rule{
	ID:       "trim-gap",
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

func reportTrimGap(pass *diagnosis.Pass, p *durability.Partition) {
	pass.ReportAs(trimGapFinding(pass, p))
}

// trimGapFinding returns the finding for a partition whose trimmed records no usable snapshot
// covers.
func trimGapFinding(pass *diagnosis.Pass, p *durability.Partition) (lint.Predicate, lint.Finding) {
	s, model, gap := pass.Capture, pass.Health.Evidence().Durability, p.Trimmed
	trimmed := trimPointEvidence(p.Log)
	says := lint.Predicate{One: "cannot be rebuilt on another node", Many: "cannot be rebuilt on another node"}
	f := lint.Finding{
		Subject:  lint.Subject{Partition: &p.ID},
		Expected: fmt.Sprintf("a snapshot up to LSN %d or more", gap.Last),
		Evidence: []lint.Evidence{trimmed},
	}
	latest, archived := s.Repository.Get(p.ID), s.Live.LatestArchived(p.ID)
	switch {
	case model.Destinations == durability.NoDestination:
		f.Observed, f.Why = "no snapshot repository", "No worker has a snapshot destination, and the start of the log has been trimmed."
		f.Pos, f.Evidence = trimmed.Pos, nil
	case model.Destinations == durability.DifferentDestinations:
		f.Observed = "different snapshot destinations"
		f.Why = "A snapshot serves only the workers that have the destination of the node that created it."
		f.Pos, f.Evidence = trimmed.Pos, nil
	case latest != nil && integrity.FindSnapshotDefect(s, latest) != "":
		f.Observed, f.Pos = fmt.Sprint("the latest snapshot ", integrity.FindSnapshotDefect(s, latest)), latest.Pos
		f.Why = fmt.Sprintf("The latest snapshot %s, and the start of the log has been trimmed.", integrity.FindSnapshotDefect(s, latest))
	case model.Destinations == durability.DifferentEndpoints:
		f.Observed = "different values of " + evidence.SettingSnapshotEndpoint
		f.Why = "A snapshot serves only the workers whose endpoint leads to the object store that has it."
		f.Pos, f.Evidence = trimmed.Pos, nil
	case p.SnapshotAheadOfLog:
		f.Observed, f.Why = "the latest snapshot is newer than the log", "The latest snapshot must not be used."
		f.Pos, f.Evidence = trimmed.Pos, nil
	case p.SnapshotLSN > 0:
		f.Observed, f.Pos = fmt.Sprintf("snapshot up to LSN %d", p.SnapshotLSN), snapshotPos(latest, archived)
		f.Why = wording.CountWithVerb(int(min(gap.Last-p.SnapshotLSN, 1<<40)), "record", "is", "are") +
			" neither in the log nor in the latest snapshot."
	default:
		f.Observed = fmt.Sprintf("no snapshot of partition %d", p.ID)
		f.Why = "The partition has no snapshot, and the start of its log has been trimmed."
		f.Pos, f.Evidence = trimmed.Pos, nil
	}
	f.Observed += fmt.Sprintf(", log %d trimmed up to LSN %d", p.Log.ID, gap.Last)
	f.Why += " " + describeHolders(gap)
	switch {
	case len(gap.Holders) > 0:
		f.Title = fmt.Sprintf("%s of partition %d",
			wording.ListWithVerb(gap.Holders, "has the only usable replica", "have the only usable replicas"), p.ID)
		f.Observed += ", usable only on " + wording.JoinAnd(gap.Holders)
	case len(s.Live.ProcessorsOf(p.ID)) > 0:
		f.Title = fmt.Sprintf("No node has a usable replica of partition %d", p.ID)
		says.Many = "have no usable replica on any node"
	}
	return says, f
}

// trimPointEvidence returns the position that shows how far a trimmed log was trimmed.
func trimPointEvidence(log *snapshots.Log) lint.Evidence {
	head := log.Head().BaseLSN
	if point := log.TrimPoint; point.LSN >= max(head, cluster.OldestLSN) {
		return references.RelatedTrimPoint(log, point, "")
	}
	return lint.Evidence{Message: fmt.Sprintf("the chain of log %d starts at LSN %d", log.ID, head), Pos: log.SegmentPos(0)}
}
