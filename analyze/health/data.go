package health

import (
	"slices"
	"sync"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverlog"
)

// assessData determines Status.Data, the snapshot coverage and the lost copies of records.
func (a *assessor) assessData() {
	loss, st, copies := &a.status.details.DataLoss, a.status, a.status.facts.copies()
	st.Data = Safe
	loss.PossiblyWiped = a.evidence.Durability.LogStores.PossiblyEmptied
	if len(loss.PossiblyWiped)+len(a.missingDataDirs()) > 0 || !a.snapshot.IsFullyCaptured(documents.NodesConfig) ||
		!a.snapshot.IsFullyCaptured(documents.BifrostConfig) || copies.hasUndecodable {
		st.worsenData(DataUnknown)
	}
	if len(copies.lostOn) > 0 {
		st.worsenData(AtRisk)
	}
	loss.HasUnknownMembers, loss.OpenLogs, st.dependsOnLostNodes = copies.hasUnknownMembers, copies.openLogs, copies.dependsOnLostNodes
	if len(st.Unresponsive) > 0 {
		st.untrimmable = sync.OnceValue(func() []cluster.LogID { return copies.untrimmableLogs(st.details.Scenarios[0]) })
	}
	if len(a.evidence.EffectivePartitions) > 0 { // otherwise a log may belong to no partition
		for _, partition := range a.evidence.Durability.Partitions() {
			st.addPartitionData(partition)
		}
	}
	corrupt := filter(st.Unresponsive, a.exitedWithCorruptFiles)
	st.LostDisks = sortedUnique(append(filter(st.Unresponsive, a.evidence.Durability.IsMarkedLost), corrupt...))
	if len(corrupt) > 0 {
		st.worsenData(DataUnknown)
	}
	if st.Data == DataUnknown {
		a.explainUnknownData(corrupt)
	}
	loss.Nodes = sortedIDs(copies.lostOn)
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

// dataByVerdict maps the verdicts of package durability to the values of Status.Data.
var dataByVerdict = [...]Data{durability.Safe: Safe, durability.Undecided: DataUnknown, durability.AtRisk: AtRisk, durability.Lost: Lost}

// addPartitionData adds the durability of one partition to Data, SnapshotCoverage and DataRisks.
func (st *Status) addPartitionData(p *durability.Partition) {
	verdict, gap := p.Verdict(), p.LastGap()
	st.worsenData(dataByVerdict[verdict])
	switch {
	case verdict == durability.Safe:
		return
	case verdict == durability.Undecided:
		st.SnapshotCoverage.Unknown = append(st.SnapshotCoverage.Unknown, p.ID)
		return
	}
	risk := DataRisk{Partition: p.ID, Data: dataByVerdict[verdict], KeepDisks: append([]cluster.NodeID{}, p.DisksToKeep()...)}
	switch {
	case p.SnapshotAheadOfLog:
		risk.Cause, risk.Records = SnapshotAheadOfLog, &durability.Range{First: p.Tail + 1, Last: p.SnapshotLSN}
	case gap != nil && gap.Covered != durability.Yes && (gap == p.Missing || len(p.AheadOfLog) == 0):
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

// describeDataRisks adds the missing copies of records and the causes in DataRisks to the headline,
// with the disks to keep.
func (st *Status) describeDataRisks() {
	hasLostRecords := func(risk DataRisk) bool { return risk.Cause == RecordsMissing || risk.Cause == ReplicaAheadOfLog }
	if st.Data != Lost && !slices.ContainsFunc(st.DataRisks, hasLostRecords) {
		// the headline has already said what is wrong with a node that is absent or down
		template, nodes := message.Template("Some records are under-replicated, because their copies on {nodes} are missing."), st.details.DataLoss.Nodes
		if !slices.ContainsFunc(nodes, func(id cluster.NodeID) bool {
			node := st.evidence.Node(id)
			return node == nil || node.Running != sim.Yes || node.StorageState == cluster.StorageDisabled
		}) {
			template = "{nodes} {has|have} lost log data, so some records are under-replicated."
		}
		st.addNodesHeadline(nodes, template)
	}
	var keep []cluster.NodeID
	describe := func(template message.Template, causes ...RiskCause) {
		var partitions []cluster.PartitionID
		for _, risk := range st.DataRisks {
			if slices.Contains(causes, risk.Cause) {
				partitions, keep = append(partitions, risk.Partition), append(keep, risk.KeepDisks...)
			}
		}
		if len(partitions) > 0 {
			st.addHeadline(template, message.Partitions(partitions...))
		}
	}
	describe("The {log|logs} of {partition} {has|have} lost records.", RecordsMissing, ReplicaAheadOfLog)
	describe("The {snapshot|snapshots} of {partition} {is|are} newer than the {log|logs} and must not be used.", SnapshotAheadOfLog)
	describe("{Partition} cannot be rebuilt on another node: {its log was|their logs were} trimmed, and {it has|they have} no usable snapshot.", RecordsTrimmed)
	advice := message.Template("Keep the {disk|disks} of {nodes}: {its|their} partition stores may hold data that exists nowhere else.")
	if slices.ContainsFunc(st.DataRisks, hasLostRecords) {
		advice = "The lost data may still be in the partition stores on {nodes}, so keep {that disk|those disks}."
	}
	st.addNodesHeadline(sortedUnique(keep), advice)
}

// worsenData sets Data to the given value, unless it is already worse.
func (st *Status) worsenData(to Data) {
	st.Data = dataBySeverity[max(slices.Index(dataBySeverity, st.Data), slices.Index(dataBySeverity, to))]
}
