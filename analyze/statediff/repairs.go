package statediff

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// Some rules see only a symptom of their fault, and the symptom can pass while the fault remains.
// This file says which evidence of a repair the findings of such rules need:
//
//	rule                   the symptom passes when             evidence of a repair
//	snapshot-ahead-of-log  the log grows, or workers restart   another snapshot
//	log-records-lost       a parked replica is moved away      the replica runs on its node again
//	log-server-data-loss   the mark is lifted, or it restarts  a trim, or the copies of the records
//	log-store-foreign      the log server restarts             the same
//	node-id-reused         restarts raise the generation       the same

// The facts of a partition that identify the subject of an error, so that a later state can show
// whether it was repaired. They exist only while the error is reported, and golden files store them.
const (
	// AbandonedSnapshotFact is the LSN of a snapshot that is ahead of its log.
	AbandonedSnapshotFact = "abandoned snapshot"
	// ParkedFact lists the nodes whose replicas are parked because they are ahead of their log.
	ParkedFact = "parked on"
)

// The facts of a partition that give the LSN of its snapshot. Golden files do not store them.
const (
	// ArchivedFact is the highest LSN that a replica reported as archived.
	ArchivedFact = "snapshot lsn"
	// LatestSnapshotFact prefers the repository to the replicas, if the repository was captured. It
	// is absent if the log is not known to have reached that snapshot.
	LatestSnapshotFact = "latest snapshot"
)

// doubtRepair marks as undecided those elements of f.gone for which the later state lacks the
// evidence of a repair that the rule needs.
func (c *comparer) doubtRepair(f *disappearance) {
	switch f.Rule {
	case lint.RuleSnapshotAheadOfLog:
		c.settle(f, f.gone.Without(c.partitionsWhere(c.showsNewSnapshot)), FindingUndecided, DoubtSnapshot)
	case lint.RuleLogRecordsLost:
		c.settle(f, c.partitionsWhere(c.lostParkedReplica), FindingUndecided, DoubtEvidence)
	case lint.RuleLogServerDataLoss, lint.RuleLogStoreForeign:
		if c.mayStillLackCopies(f.Record) {
			c.settle(f, f.gone, FindingUndecided, DoubtCopies)
		}
	case lint.RuleNodeIDReused:
		if c.mayStillLackCopies(f.Record) {
			c.settle(f, f.gone, FindingUndecided, DoubtIDRegisteredAgain)
		}
	}
}

// partitionsWhere returns the partitions of the earlier state for which holds is true.
func (c *comparer) partitionsWhere(holds func(partition analyze.Entity) bool) lint.Set {
	var ranges []lint.Range
	for entity := range c.before.Facts {
		if entity.Kind == analyze.PartitionEntity && holds(entity) {
			ranges = append(ranges, lint.Range{First: entity.ID, Last: entity.ID})
		}
	}
	return lint.NewSet(lint.PartitionUnit, ranges...)
}

// showsNewSnapshot reports whether the later state proves that another snapshot has replaced the
// one that was ahead of the partition's log. A restarted worker reports no snapshot at first.
func (c *comparer) showsNewSnapshot(partition analyze.Entity) bool {
	abandoned, now := c.before.Facts[partition][AbandonedSnapshotFact].Text, c.after.liveFacts[partition]
	return abandoned != "" && now[LatestSnapshotFact].Number != 0 &&
		now[LatestSnapshotFact].Text != abandoned && now[ArchivedFact].Text != abandoned
}

// lostParkedReplica reports whether a node on which the partition was parked no longer has a
// replica of it. The store on that node may still have the only copy of acknowledged writes.
func (c *comparer) lostParkedReplica(partition analyze.Entity) bool {
	return !lists.IsSubset(c.before.Facts[partition][ParkedFact].Nodes, c.after.liveFacts[partition]["replicas"].Nodes)
}

// mayStillLackCopies reports whether f, a finding of the earlier state that a log server lacks its
// records, may still be true although it is no longer reported. That is so if the log server is
// still a member of untrimmed segments from the earlier state, and the later capture does not prove
// that the copies exist (see showsCopies).
func (c *comparer) mayStillLackCopies(f Record) bool {
	if f.Subject.Node == nil || c.after.isRebuilt {
		return false
	}
	id := *f.Subject.Node
	now := c.after.nodeFacts(id)
	isMember := now != nil && !cluster.StorageState(now[StorageFact].Text).HoldsNoData()
	return isMember && !c.after.showsCopies() && !c.after.withoutTrimmed(c.before.segmentsOn(id)).IsZero()
}

// showsCopies reports whether the capture proves that the copies of records exist: every log server
// reported the segments that it stores, and the data was assessed as safe.
func (state *State) showsCopies() bool {
	return slices.Contains(state.Documents, documents.LiveLoglets) &&
		!slices.Contains(state.PartialTables, documents.LiveLoglets) && state.HealthOf(DataFact) == DataSafe
}
