package whatif

import (
	"cmp"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/page"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

func (f *FailureCase) name() string { return cmp.Or(f.Domain, wording.Join(f.Nodes, "+")) }

// stoppedParts returns the cells of the survey for the logs and the partitions that stop with loss.
// before is the status without that loss.
func stoppedParts(before *health.Status, loss sim.Loss) (logCell, partitionCell string) {
	var logs []cluster.LogID
	var partitions []cluster.PartitionID
	// Every partition depends on its log.
	isUnsimulated := loss.Incomplete || before.Logs.Total == 0
	hasUnknownLog, hasUnknownPartition := isUnsimulated, isUnsimulated
	for effect := range loss.Effects {
		switch after := effect.After.Unanimous; {
		case effect.Kind == sim.LogPart && after == sim.No:
			logs = append(logs, effect.Log)
		case effect.Kind == sim.PartitionPart && after == sim.No:
			partitions = append(partitions, effect.Partition)
		case after == sim.Unknown:
			hasUnknownLog = hasUnknownLog || effect.Kind == sim.LogPart
			hasUnknownPartition = hasUnknownPartition || effect.Kind == sim.PartitionPart
		}
	}
	slices.Sort(logs)
	slices.Sort(partitions)
	isEveryPartition := len(partitions) > 0 && len(partitions) == before.Partitions.Total
	return partsCell(wording.IDRanges(logs), hasUnknownLog),
		partsCell(wording.IDRanges(partitions), hasUnknownPartition && !isEveryPartition)
}

func partsCell(certain string, mayBeMore bool) string {
	if mayBeMore && certain == "" {
		return "unknown"
	}
	return certain + wording.If(mayBeMore, ", perhaps more")
}

// addUnreadableByFailure lists the failures that leave segments without a readable copy, or may.
func addUnreadableByFailure(p *page.Page, failures []FailureCase) {
	count := func(ids []cluster.LogletID, state string) string {
		return wording.If(len(ids) > 0, wording.Count(len(ids), "segment")+" "+state)
	}
	var pairs [][2]string
	for _, failure := range failures {
		if lost := wording.JoinNonEmpty(", and ", count(failure.Unreadable.Certain, "would be unreadable"),
			count(failure.Unreadable.Possible, "may be unreadable")); lost != "" {
			pairs = append(pairs, [2]string{"without " + failure.name(), lost})
		}
	}
	p.AddPairsSection("Records that a new replica would need", pairs)
}
