package health

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverlog"
)

// assessData determines Status.Data, the snapshot coverage and the lost copies of records. It uses
// the stored log metadata, and falls back to the nodes' cached copy for a log that cannot be
// decoded.
func (a *assessor) assessData() {
	loss, st := &a.status.details.DataLoss, a.status
	st.Data = Safe
	loss.PossiblyWiped = a.evidence.Durability.LogStores.PossiblyEmptied
	lostNodes := make(nodeSet)
	if len(loss.PossiblyWiped)+len(a.missingDataDirs()) > 0 || !a.snapshot.IsFullyCaptured(documents.NodesConfig) ||
		!a.snapshot.IsFullyCaptured(documents.BifrostConfig) {
		st.worsenData(DataUnknown)
	}
	unreadable := func(log *snapshots.Log) bool {
		return slices.ContainsFunc(log.Segments, func(s snapshots.Segment) bool { return s.IsUndecodable() })
	}
	for log := range a.snapshot.Logs.All() {
		if used := a.snapshot.EffectiveMetadata().Logs.Get(log.ID); used != nil && unreadable(log) {
			log = used
		}
		if unreadable(log) {
			st.worsenData(DataUnknown)
		}
		a.assessLogCopies(log, lostNodes)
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
	loss.Nodes = sortedIDs(lostNodes)
	slices.Sort(loss.OpenLogs)
	slices.Sort(st.untrimmable)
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

// assessLogCopies checks the untrimmed segments of a log for missing copies, and adds the nodes
// that lost copies to lostNodes.
func (a *assessor) assessLogCopies(log *snapshots.Log, lostNodes nodeSet) {
	model := a.evidence.Durability
	loss, st := &a.status.details.DataLoss, a.status
	trimmed, untrimmable := a.evidence.TrimPoint(log.ID), false
	for i, segment := range log.Segments {
		end := cluster.MaxLSN
		if i+1 < len(log.Segments) {
			end = log.Segments[i+1].BaseLSN
		}
		if segment.Placement == nil {
			continue
		}
		if !untrimmable && !log.IsOpen(i) && len(st.Unresponsive) > 0 &&
			a.status.details.Scenarios[0].CanSeal(segment.Placement) == sim.No {
			st.untrimmable, untrimmable = append(st.untrimmable, log.ID), true
		}
		if end <= segment.BaseLSN || end-1 <= trimmed {
			continue
		}
		lostCount, count := 0, segment.Placement.MemberCounts
		hasUnknownMembers := count.Unknown > 0
		if count.Lost > count.Unknown || len(model.LogStores.Damaged) > 0 {
			for _, id := range segment.Placement.Nodeset {
				if model.HasLostCopies(id, &segment) {
					lostNodes[id] = true
					lostCount++
				}
			}
		}
		loss.HasUnknownMembers = loss.HasUnknownMembers || hasUnknownMembers
		if log.IsOpen(i) && (lostCount > 0 || hasUnknownMembers) {
			loss.OpenLogs = append(loss.OpenLogs, log.ID)
		}
		if lostCount == 0 {
			continue
		}
		if checker := a.evidence.QuorumChecker(segment.Placement); checker != nil && !st.dependsOnLostNodes {
			// a node that is only down can return
			st.dependsOnLostNodes = !checker.WriteQuorum(func(m cluster.Member) bool { return !model.IsMarkedLost(m.Node) })
		}
		st.worsenData(AtRisk)
	}
}
