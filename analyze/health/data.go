package health

import (
	"slices"
	"sync"

	"restate-lint/analyze"
	"restate-lint/analyze/durability"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverlog"
)

// assessData determines Status.Data, the snapshot coverage and the lost copies of records.
func (a *assessor) assessData() {
	st := a.status
	copies := a.copies
	st.withoutWriteQuorum = sync.OnceValue(func() []LogPlacement {
		allUp := len(st.Unresponsive)+len(st.Impaired) == 0
		return copies.withoutQuorum(st.Scenarios, allUp, (*sim.Scenario).HasWriteQuorum)
	})
	corrupt := filter(st.Unresponsive, a.exitedWithCorruptFiles)
	st.LostDisks = sortedUnique(append(filter(st.Unresponsive, a.evidence.Durability.IsMarkedLost), corrupt...))
	voters := a.nodesWhere(func(n *sim.Node) bool { return a.evidence.IsVoter(n.ID) && !a.hasMetadataDisk(n) })
	st.dataEvidence = dataEvidence{
		allSegmentsRead:   a.hasReadAllSegments(),
		allValuesKnown:    len(a.snapshot.UnknownValues) == 0,
		allRequestsServed: a.hasAllDataResponses(),
		membersHoldCopies: len(copies.lost.nodes)+len(copies.unproven)+len(corrupt) == 0,
		membersMatchLogs:  len(a.evidence.Durability.LogStores.Disputed) == 0,
		votersHaveDisks:   len(voters) == 0,
		copiesAreMissing:  len(copies.lost.nodes) > 0,
	}
	st.Data = st.dataEvidence.conclude(st.assessPartitionData())
	if st.Data == DataUnknown {
		a.explainUnknownData(corrupt, voters)
	}
}

// dataEvidence lists what a capture shows about the data. The zero value shows nothing. The disks of
// unresponsive nodes are assumed to be intact, and so are those about which nothing was asked.
type dataEvidence struct {
	allSegmentsRead   bool // the nodes and the nodesets of all segments are known
	allValuesKnown    bool // each state and status is one that restate-lint understands
	allRequestsServed bool // no request failed that could have shown a loss
	membersHoldCopies bool // each member of each untrimmed segment is a log server with its data
	membersMatchLogs  bool // the members describe each segment as the log metadata does
	votersHaveDisks   bool // see hasMetadataDisk

	copiesAreMissing bool // some member is known to lack its copies
}

// conclude returns the value for Status.Data. No other function returns Safe. partitions is the
// safety of the worst partition.
func (shown dataEvidence) conclude(partitions durability.Safety) Data {
	isComplete := shown.allSegmentsRead && shown.allValuesKnown && shown.allRequestsServed
	isIntact := shown.membersHoldCopies && shown.membersMatchLogs && shown.votersHaveDisks
	switch {
	case partitions == durability.Lost:
		return Lost
	case partitions == durability.AtRisk, shown.copiesAreMissing:
		return AtRisk
	case partitions == durability.Safe && isComplete && isIntact:
		return Safe
	}
	return DataUnknown
}

func (a *assessor) hasReadAllSegments() bool {
	s := a.snapshot
	// Without live state, the nodesets are all the evidence. A damaged file counts only through the
	// documents that it leaves incomplete.
	restsOnNodesets := a.status.Basis == MetadataOnly && !s.HasDamagedFiles()
	if restsOnNodesets && analyze.WhyUnchecked(s.Snapshot) != nil {
		return false
	}
	return s.IsFullyCaptured(documents.NodesConfig) && s.IsFullyCaptured(documents.BifrostConfig) &&
		!a.copies.hasUndecodable
}

func (a *assessor) hasAllDataResponses() bool {
	lacksSnapshots := a.status.PartitionsUnobserved && a.hasUnobservedSnapshots()
	return !lacksSnapshots && !a.status.LacksEvidence(ClaimDataSafe) && len(a.missingDataDirs()) == 0
}

// hasMetadataDisk reports whether a voter has shown that it belongs to the cluster, or gave no sign
// either way. A server on an empty disk responds too, but cannot finish its start without a quorum.
func (a *assessor) hasMetadataDisk(voter *sim.Node) bool {
	seen := a.snapshot.Observations.ForTarget(voter.ID)
	if seen.IsUnprovisioned(voter.ID) {
		return false
	}
	awaitsQuorum := voter.Starting && a.snapshot.Record.MetadataStoreUnresponsive()
	return seen.ShowsMetadataRole(voter.ID) || !awaitsQuorum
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

// assessPartitionData adds the risks of all partitions, and returns the safety of the worst one. It
// needs no nodes configuration.
func (st *Status) assessPartitionData() (worst durability.Safety) {
	e := st.evidence
	for _, p := range e.Durability.Partitions() {
		// Without a partition table, a log that is merely trimmed may belong to no partition.
		isInUse := p.Missing != nil || len(p.AheadOfLog) > 0 || p.SnapshotLSN > 0 || e.Capture.Repository.Get(p.ID) != nil
		if len(e.EffectivePartitions) > 0 || isInUse || p.LeftLocalLog != sim.No {
			st.addPartitionData(p)
			worst = max(worst, p.Safety())
		}
	}
	return worst
}

// addPartitionData adds the durability of one partition to SnapshotCoverage and DataRisks.
func (st *Status) addPartitionData(p *durability.Partition) {
	verdict, gap := p.Safety(), p.LastHole()
	switch {
	case verdict == durability.Safe, verdict == durability.Undecided && p.CanRebuild() == sim.Yes:
		return
	case verdict == durability.Undecided:
		st.SnapshotCoverage.Unknown = append(st.SnapshotCoverage.Unknown, p.ID)
		return
	}
	risk := DataRisk{Partition: p.ID, Data: AtRisk, KeepDisks: append([]cluster.NodeID{}, p.DisksToKeep()...)}
	if verdict == durability.Lost {
		risk.Data = Lost
	}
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
	case len(p.AheadOfLog) > 0:
		risk.Cause = ReplicaAheadOfLog
	default: // the open segment is lost, which LastCopiesMissing states
		return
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
	for _, kind := range []Kind{RecordsLost, ReplicasParked, LocalLogsLeft, ReplicasAhead, SnapshotsAhead, CannotRebuild} {
		st.addIfAny(Condition{Kind: kind, Partitions: partitions[kind]})
	}
	if st.Has(RecordsLost) || st.Has(ReplicasParked) { // the old disks of the missing members would have the records
		keep = append(keep, st.NodesWith(UnderReplicated)...)
	}
	st.addIfAny(Condition{Kind: DisksNeeded, Nodes: sortedUnique(keep)})
}

// addMissingCopies adds the nodeset members that lack copies of records, or may.
func (st *Status) addMissingCopies(copies *logCopies) {
	c := copies.lost.condition(UnderReplicated)
	runsDamaged := func(id cluster.NodeID) bool {
		node := st.evidence.Node(id)
		return node != nil && node.Running == sim.Yes && st.evidence.Durability.LogStores.Damaged[id] != nil
	}
	if lists.All(c.Nodes, runsDamaged) {
		c.Cause = causeUndetectedLoss
	}
	if copies.mayHaveNoCopy && !slices.ContainsFunc(st.DataRisks, func(r DataRisk) bool { return r.Cause == RecordsMissing }) {
		st.addIfAny(Condition{Kind: LastCopiesMissing, Nodes: c.Nodes})
	}
	st.addIfAny(c)
	st.addIfAny(Condition{Kind: PossiblyWiped, Nodes: sortedIDs(st.evidence.Durability.LogStores.PossiblyEmptied)})
}

// addDisputes adds the logs about whose sequencers the members contradict the log metadata.
func (st *Status) addDisputes() {
	var nodes []cluster.NodeID
	var logs []cluster.LogID
	for _, dispute := range st.evidence.Durability.LogStores.Disputed {
		nodes = append(nodes, dispute.Members...)
		logs = append(logs, dispute.Log.ID)
	}
	st.addIfAny(Condition{Kind: SequencerDisputed, Nodes: sortedUnique(nodes), Logs: sortedUnique(logs)})
}

func (st *Status) hasLostRecords() bool { return st.Has(RecordsLost) || st.Has(ReplicasAhead) }

var kindByRiskCause = map[RiskCause]Kind{
	RecordsMissing: RecordsLost, ReplicaAheadOfLog: ReplicasParked, SnapshotAheadOfLog: SnapshotsAhead,
	RecordsTrimmed: CannotRebuild, LeftLocalLog: LocalLogsLeft,
}
