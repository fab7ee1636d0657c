package rules

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "key-ranges-broken",
	Severity: lint.Error,
	Category: lint.Partitions,
	Requires: []documents.Kind{documents.PartitionTable},
	Explains: []lint.Explanation{splitsMetadataViews, lint.Explain(lint.SameLog, "snapshot-unusable")},
	Run: func(pass *lint.Pass) {
		table := pass.Snapshot.Partitions
		if !pass.Requires(!pass.Snapshot.Inexact(table.Document), documents.PartitionTable) || table.Len() == 0 {
			return
		}
		var ranges []*snapshots.Partition
		for partition := range table.All() {
			switch {
			case partition != table.Get(partition.ID):
				reportTable(pass, undecodableTable(partition, "twice", "is listed twice", "two entries of one id"))
			case partition.Start > partition.End:
				f := undecodableTable(partition, "reversed", "owns no key", fmt.Sprintf("its range starts at %d and ends at %d", partition.Start, partition.End))
				f.Expected, f.Why = "a range of at least one key", "No request goes to this partition."
				reportTable(pass, f)
			default:
				ranges = append(ranges, partition)
			}
		}
		reportFlaws(pass, ranges)
	},
})

// reportFlaws sweeps over the ranges once, in exact 64-bit arithmetic.
func reportFlaws(pass *lint.Pass, ranges []*snapshots.Partition) {
	slices.SortFunc(ranges, func(a, b *snapshots.Partition) int {
		return cmp.Or(cmp.Compare(a.Start, b.Start), cmp.Compare(a.End, b.End), cmp.Compare(a.ID, b.ID))
	})
	var holes, overlaps []lint.Finding
	var furthest *snapshots.Partition // the one that reaches furthest so far
	next := uint64(0)                 // the first key behind it
	for _, partition := range ranges {
		switch {
		case furthest != nil && partition.Start <= furthest.End:
			f := undecodableTable(partition, "", "",
				fmt.Sprintf("partition %d from %d to %d, partition %d from %d to %d", furthest.ID, furthest.Start, furthest.End, partition.ID, partition.Start, partition.End))
			f.Title = fmt.Sprintf("Partitions %d and %d both own the same %s", furthest.ID, partition.ID, keys(partition.Start, min(partition.End, furthest.End), "keys"))
			f.AddRelated(furthest.At, "partition %d ends at %d", furthest.ID, furthest.End)
			overlaps = append(overlaps, f)
		case partition.Start > next:
			f := hole(next, partition.Start-1, fmt.Sprintf("before partition %d", partition.ID))
			f.Subject, f.At = lint.Subject{Partition: &partition.ID}, partition.At
			if furthest != nil {
				f.AddRelated(furthest.At, "partition %d ends at %d", furthest.ID, furthest.End)
			}
			holes = append(holes, f)
		}
		if furthest == nil || partition.End > furthest.End {
			furthest, next = partition, partition.End+1
		}
	}
	switch {
	case furthest == nil:
		f := hole(0, math.MaxUint64, "anywhere")
		f.Title = "No partition owns any key"
		f.Subject, f.At = lint.SubjectDocument(documents.PartitionTable, ""), lint.WholeDocument(pass.Snapshot.Partitions.Document)
		holes = append(holes, f)
	case furthest.End < math.MaxUint64:
		f := hole(next, math.MaxUint64, fmt.Sprintf("behind partition %d", furthest.ID))
		f.Subject, f.At = lint.Subject{Partition: &furthest.ID, Part: "behind"}, furthest.At
		holes = append(holes, f)
	}
	reportSome(pass, "holes", holes)
	reportSome(pass, "overlaps", overlaps)
}

// reportSome reports flaws of one kind. An edit may shift thousands of ranges: where there are many, the first one stands for all.
func reportSome(pass *lint.Pass, noun string, flaws []lint.Finding) {
	if more := len(flaws) - 1; more >= listShown {
		flaws = flaws[:1]
		flaws[0].Title += fmt.Sprintf("; there are %d more such %s", more, noun)
		flaws[0].Subject = lint.SubjectDocument(documents.PartitionTable, "many-"+noun)
	}
	reportTable(pass, flaws...)
}

func reportTable(pass *lint.Pass, flaws ...lint.Finding) {
	for _, f := range flaws {
		f.Steps = remediation.RepairDocumentSteps(pass.Snapshot, documents.PartitionTable)
		pass.Report(f)
	}
}

func hole(first, last uint64, where string) lint.Finding {
	return lint.Finding{
		Title:    "No partition owns " + keys(first, last, "some of the keys"),
		Observed: fmt.Sprintf("a hole %s, from %d to %d", where, first, last),
		Expected: "a partition for every key",
		Why:      "Requests for these keys fail.",
	}
}

func undecodableTable(partition *snapshots.Partition, part, says, observed string) lint.Finding {
	return lint.Finding{
		Subject:  lint.Subject{Partition: &partition.ID, Part: part},
		Phrase:   says,
		Observed: observed,
		Expected: "one partition for every key",
		Why:      "No server can read this table. All use the older one in their memory.",
		At:       partition.At,
	}
}

// keys says which keys a stretch has: one, so many, or just some.
func keys(first, last uint64, some string) string {
	switch count := last - first; {
	case count == 0:
		return fmt.Sprintf("key %d", first)
	case count < 1_000_000:
		return fmt.Sprintf("%d keys", count+1)
	}
	return some
}
