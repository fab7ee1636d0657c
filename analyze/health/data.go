package health

import (
	"slices"
	"sync"

	"restate-lint/analyze"
	"restate-lint/analyze/durability"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverlog"
)

// assessData determines Status.Data, the snapshot coverage and the lost copies of records.
func (a *assessor) assessData() {
	st, copies := a.status, a.copies
	st.Data = Safe
	if len(a.evidence.Durability.LogStores.PossiblyEmptied)+len(a.missingDataDirs()) > 0 || !a.snapshot.IsFullyCaptured(documents.NodesConfig) ||
		!a.snapshot.IsFullyCaptured(documents.BifrostConfig) || copies.hasUndecodable {
		st.worsenData(DataUnknown)
	}
	// Without live state, the nodesets are all the evidence. A damaged file counts only through the
	// documents that it leaves incomplete.
	restsOnNodesets := st.Basis == MetadataOnly && !a.snapshot.HasDamagedFiles()
	if restsOnNodesets && analyze.WhyUnchecked(a.snapshot.Snapshot) != nil {
		st.worsenData(DataUnknown)
	}
	if len(a.snapshot.UnknownValues) > 0 {
		st.worsenData(DataUnknown)
	}
	if len(copies.lost.nodes) > 0 {
		st.worsenData(AtRisk)
	}
	st.withoutWriteQuorum = sync.OnceValue(func() []LogPlacement {
		return copies.withoutQuorum(st.Scenarios, len(st.Unresponsive)+len(st.Impaired) == 0, (*sim.Scenario).HasWriteQuorum)
	})
	st.assessPartitionData()
	corrupt := filter(st.Unresponsive, a.exitedWithCorruptFiles)
	st.LostDisks = sortedUnique(append(filter(st.Unresponsive, a.evidence.Durability.IsMarkedLost), corrupt...))
	if len(corrupt) > 0 {
		st.worsenData(DataUnknown)
	}
	if st.Data == DataUnknown {
		a.explainUnknownData(corrupt)
	}
	if st.LacksEvidence(ClaimDataSafe) || st.PartitionsUnobserved && a.hasUnobservedSnapshots() {
		st.worsenData(DataUnknown)
	}
}

// hasUnobservedSnapshots reports whether the cluster may have snapshots, and the query that shows
// them returned no rows. A snapshot that is ahead of its log would then go unnoticed.
func (a *assessor) hasUnobservedSnapshots() bool {
	return a.snapshot.HasQueryResult(documents.LiveProcessors) && a.evidence.Durability.Destinations != durability.NoDestination
}

// exitedWithCorruptFiles reports whether a node is down, and its log ends with an error about
// corrupt files.
func (a *assessor) exitedWithCorruptFiles(id cluster.NodeID) bool {
	exit := a.snapshot.ExitError(id)
	return exit != nil && exit.Reason == serverlog.ReasonCorruptFiles && a.evidence.Node(id).Running != sim.Yes
}

// dataBySafety maps the verdicts of package durability to the values of Status.Data.
var dataBySafety = [...]Data{durability.Safe: Safe, durability.Undecided: DataUnknown, durability.AtRisk: AtRisk, durability.Lost: Lost}

// assessPartitionData adds the durability of all partitions. It needs no nodes configuration.
func (st *Status) assessPartitionData() {
	e := st.evidence
	for _, p := range e.Durability.Partitions() {
		// Without a partition table, a log that is merely trimmed may belong to no partition.
		isInUse := p.Missing != nil || len(p.AheadOfLog) > 0 || p.SnapshotLSN > 0 || e.Capture.Repository.Get(p.ID) != nil
		if len(e.EffectivePartitions) > 0 || isInUse || p.LeftLocalLog != sim.No {
			st.addPartitionData(p)
		}
	}
}

// addPartitionData adds the durability of one partition to Data, SnapshotCoverage and DataRisks.
func (st *Status) addPartitionData(p *durability.Partition) {
	verdict, gap := p.Safety(), p.LastHole()
	st.worsenData(dataBySafety[verdict])
	switch {
	case verdict == durability.Safe, verdict == durability.Undecided && p.CanRebuild() == sim.Yes:
		return
	case verdict == durability.Undecided:
		st.SnapshotCoverage.Unknown = append(st.SnapshotCoverage.Unknown, p.ID)
		return
	}
	risk := DataRisk{Partition: p.ID, Data: dataBySafety[verdict], KeepDisks: append([]cluster.NodeID{}, p.DisksToKeep()...)}
	switch {
	case p.LeftLocalLog == sim.Yes:
		risk.Cause = LeftLocalLog
	case p.SnapshotAheadOfLog:
		risk.Cause, risk.Records = SnapshotAheadOfLog, &durability.Range{First: p.Tail + 1, Last: p.SnapshotLSN}
	case gap != nil && gap.Covered != sim.Yes && (gap == p.Missing || len(p.AheadOfLog) == 0):
		risk.Cause, risk.Records = RecordsTrimmed, &gap.Range
		if gap == p.Missing {
			risk.Cause = RecordsMissing
		}
		st.SnapshotCoverage.Missing = append(st.SnapshotCoverage.Missing, p.ID)
	default:
		risk.Cause = ReplicaAheadOfLog
	}
	for _, inference := range p.Inferences() {
		risk.Inferences = append(risk.Inferences, inference.Name)
	}
	st.DataRisks = append(st.DataRisks, risk)
}

// addDataRisks adds the causes in DataRisks as conditions, with the disks to keep.
func (st *Status) addDataRisks() {
	var keep []cluster.NodeID
	partitions := make(map[Kind][]cluster.PartitionID)
	for _, risk := range st.DataRisks {
		kind := kindByRiskCause[risk.Cause]
		if risk.Cause == ReplicaAheadOfLog && st.Partitions.State(risk.Partition) == Unavailable {
			kind = ReplicasAhead
		}
		partitions[kind], keep = append(partitions[kind], risk.Partition), append(keep, risk.KeepDisks...)
		if p := st.evidence.Durability.Partition(risk.Partition); kind != CannotRebuild && p.Trimmed != nil &&
			p.Trimmed.Covered == sim.No && !p.TrimmedByDesign {
			partitions[CannotRebuild] = append(partitions[CannotRebuild], p.ID) // a second fault
		}
	}
	for _, kind := range []Kind{RecordsLost, LocalLogsLeft, ReplicasAhead, SnapshotsAhead, CannotRebuild} {
		st.addIfAny(Condition{Kind: kind, Partitions: partitions[kind]})
	}
	if st.Has(RecordsLost) { // the old disks of the missing members would have the records
		keep = append(keep, st.NodesWith(UnderReplicated)...)
	}
	st.addIfAny(Condition{Kind: DisksNeeded, Nodes: sortedUnique(keep)})
}

// addMissingCopies adds the nodeset members that lack copies of records, or may.
func (st *Status) addMissingCopies(copies *logCopies) {
	c := copies.lost.condition(UnderReplicated)
	if !slices.ContainsFunc(c.Nodes, func(id cluster.NodeID) bool {
		node := st.evidence.Node(id)
		return node == nil || node.Running != sim.Yes || node.StorageState.HoldsNoData() || node.LacksLogServerRole
	}) {
		c.Cause = causeUndetectedLoss
	}
	if copies.mayHaveNoCopy && !slices.ContainsFunc(st.DataRisks, func(r DataRisk) bool { return r.Cause == RecordsMissing }) {
		st.addIfAny(Condition{Kind: LastCopiesMissing, Nodes: c.Nodes})
	}
	st.addIfAny(c)
	st.addIfAny(Condition{Kind: PossiblyWiped, Nodes: sortedIDs(st.evidence.Durability.LogStores.PossiblyEmptied)})
}

func (st *Status) hasLostRecords() bool { return st.Has(RecordsLost) || st.Has(ReplicasAhead) }

var kindByRiskCause = map[RiskCause]Kind{
	RecordsMissing: RecordsLost, ReplicaAheadOfLog: RecordsLost, SnapshotAheadOfLog: SnapshotsAhead, RecordsTrimmed: CannotRebuild,
	LeftLocalLog: LocalLogsLeft,
}

// worsenData sets Data to the given value, unless it is already worse.
func (st *Status) worsenData(to Data) {
	st.Data = dataBySeverity[max(slices.Index(dataBySeverity, st.Data), slices.Index(dataBySeverity, to))]
}
