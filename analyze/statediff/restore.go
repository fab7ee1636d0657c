package statediff

import "restate-lint/snapshots/base/wording"

// A Restore is what the evidence proves about the returns of a cluster to an earlier state. It
// chooses the words for diff, golden files and the timeline.
type Restore struct {
	// Count is the number of returns.
	Count int
	// IsOfMetadata is true if the metadata store went back each time (see ShowsOlderMetadata).
	// Otherwise only the logs are known to have, which also happens without a restore.
	IsOfMetadata bool
	// Unless is a clause with a harmless explanation that the evidence leaves open, or "".
	Unless string
	// Since is the earliest time that is known to be undone, or "".
	Since string
}

// ShowsOlderMetadata reports whether two captures show that the metadata store went back.
func ShowsOlderMetadata(c Continuity, r Rewind) bool {
	return c.Has(OlderInStore) || r.RepeatedVersion != 0
}

// String returns the sentences that say what happened, what to keep, and what not to use.
func (r Restore) String() string {
	return wording.Capitalize(r.describeEvent()) + ". " + LostWritesCaveat(r.Since) + " " + r.banSnapshots()
}

// MarshalText implements encoding.TextMarshaler with the text of String.
func (r Restore) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// describeEvent returns the clause that says what happened.
func (r Restore) describeEvent() string {
	verb, cause := "was restored", ""
	if !r.IsOfMetadata {
		verb, cause = "went back", ", as after a restore or a power cut without fsync"
	}
	return "the cluster " + verb + " to an earlier state" + wording.If(r.Count > 1, " "+wording.Count(r.Count, "time")) +
		cause + wording.If(r.Unless != "", ", unless "+r.Unless)
}

// banSnapshots returns the sentence that says which snapshots must not be used.
func (r Restore) banSnapshots() string {
	if r.IsOfMetadata {
		return "Partition snapshots that are newer than the backup " + SnapshotBan
	}
	return "Partition snapshots that contain lost writes " + SnapshotBan
}

// LostWritesCaveat returns the sentence that says what to keep after a cluster has lost a part of
// its history. since is the earliest time that is known to be undone, or "".
func LostWritesCaveat(since string) string {
	return "Acknowledged writes may be lost" + wording.If(since != "", ", at least since "+since) +
		", so keep all disks, backups and snapshots."
}

// SnapshotBan completes a sentence whose subject is the snapshots of an abandoned history.
const SnapshotBan = "must not be used, and remain a danger until new ones replace them: " +
	"see restate-lint explain snapshot-ahead-of-log."

// restoreWarning returns the value of Difference.RestoreWarning. Continuity and Rewind must be set.
func (c *comparer) restoreWarning() Restore {
	isOlder := c.Has(OlderInStore) && !c.after.provenance.precedes(c.before.provenance)
	if !isOlder && !c.hasRewind() {
		return Restore{}
	}
	return Restore{
		Count:        1,
		IsOfMetadata: ShowsOlderMetadata(c.Continuity, c.Rewind),
		Unless:       wording.If(!c.hasRewind(), "this export is outdated"),
	}
}
