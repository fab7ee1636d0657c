package partitions

import (
	"fmt"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/repository"
	"restate-lint/snapshots/text"
)

// describeHolders returns one or two sentences about a range of records that is on no log server.
// They name the records, and the nodes whose replicas have or may have them.
func describeHolders(gap *durability.Hole) string {
	count := len(gap.Holders)
	switch {
	case len(gap.Unflushed) > 0:
		return fmt.Sprintf(
			"Only the %s on %s %s known to have %v. %s not flushed them, and would lose them in a crash.",
			wording.Plural(count, "replica", "replicas"), wording.JoinAnd(gap.Holders),
			wording.Plural(count, "is", "are"), gap.Range, wording.ListWithVerb(gap.Unflushed, "has", "have"))
	case count > 0:
		return fmt.Sprintf("Keep the %s of %s, the only known %s of %v.", wording.Plural(count, "disk", "disks"),
			wording.JoinAnd(gap.Holders), wording.Plural(count, "copy", "copies"), gap.Range)
	case len(gap.PossibleHolders) > 0:
		return fmt.Sprintf("No replica reports %v, but a partition store on %s may have them.", gap.Range,
			wording.JoinOr(gap.PossibleHolders))
	}
	return fmt.Sprintf("No replica is known to have %v.", gap.Range)
}

// snapshotPos returns the position of the evidence for the newest snapshot: latest.json if it was
// captured, and otherwise the row of the processor that reports the archived LSN.
func snapshotPos(latest *repository.LatestSnapshot, archived *evidence.ProcessorStatus) text.Position {
	if latest != nil {
		return latest.Pos
	}
	return archived.Pos()
}
