package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// This file decides the state of the metadata store and of each log and partition, each in one
// function. The inputs are the prediction of the model, what the capture observed, and the evidence
// that it lost. A predicted outage stands unless it is refuted or unproven, and any other predicted
// state stands unless it rests on lost evidence.

// A prediction holds the states that the scenarios of the model give.
type prediction struct {
	metadata   Metadata
	logs       Group[cluster.LogID]
	partitions Group[cluster.PartitionID]
}

// decideStates sets Metadata, Logs, Partitions and Basis of the status, with the reasons for the
// unknown states.
func (a *assessor) decideStates() {
	status := a.status
	proof := a.outageProof()
	status.simulator = sim.NewSimulator(slices.Concat(status.Scenarios, proof))
	a.predictStates()
	a.explainUnknownPredictions()
	a.lostAvailability = a.lostAvailabilityEvidence()

	status.Metadata = a.decideMetadata(proof)
	for log := range a.capture.EffectiveMetadata().Logs.All() {
		state, reason := a.decideLog(log.ID, proof)
		status.Logs.add(log.ID, state)
		if reason != nil {
			unknown := status.unknownReason(reason, nil)
			unknown.Logs = append(unknown.Logs, log.ID)
		}
	}
	for i := range a.evidence.EffectivePartitions {
		partition := &a.evidence.EffectivePartitions[i]
		state, reason := a.decidePartition(partition, proof)
		status.Partitions.add(partition.ID, state)
		if reason != nil {
			unknown := status.unknownReason(reason, nil)
			unknown.Partitions = append(unknown.Partitions, partition.ID)
		}
	}
	a.decideObserver(proof)
}

// decideObserver sets Status.Observer and the basis SingleObserver, if an outage is proven only for
// the responsive nodes. proof is the result of outageProof.
func (a *assessor) decideObserver(proof sim.Scenarios) {
	status := a.status
	up := a.upNodes(anyNode)
	if status.hasAssumedFailures || len(up) == 0 || !a.isOutageOneSided() {
		return
	}
	if proof != nil && !status.HasOutageIn(responsiveView(proof)) {
		return
	}
	status.Basis = SingleObserver
	status.Observer = up[0]
	if record := a.capture.Record; record != nil && status.IsUp(record.Node) {
		status.Observer = record.Node
	}
}

// outageProof returns the scenarios in which an outage has to occur too, to count as proven. In
// them, the disputed and the starting nodes work, as lost evidence might have shown. The result is
// nil if no such evidence was lost.
func (a *assessor) outageProof() sim.Scenarios {
	status := a.status
	justStarted := lists.Filter(a.startingNodes(), func(id cluster.NodeID) bool {
		return a.evidence.Node(id).ConsidersItselfDead
	})
	disputed := append(status.disputedNodes(), justStarted...)
	mayRefuteOutage := func(lost LostEvidence) bool { return lost.mayRefuteOutage && !lost.explained }
	if len(disputed) == 0 || !slices.ContainsFunc(status.LostEvidence, mayRefuteOutage) {
		return nil
	}
	return status.Scenarios.AfterRepair(&lint.Repair{Nodes: disputed}).Without(status.AssumedDown...)
}

// decideMetadata returns the predicted state of the metadata store, or an unknown state if the
// prediction rests on lost evidence. proof is the result of outageProof.
func (a *assessor) decideMetadata(proof sim.Scenarios) Metadata {
	store := a.predicted.metadata
	isOutageUnproven := store.State == Unavailable && proof != nil &&
		proof.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No
	if isOutageUnproven && !a.capture.Record.MetadataStoreUnresponsive() {
		store.State = Unknown
	}
	votesLost := slices.ContainsFunc(a.lostAvailability, func(lost LostEvidence) bool {
		return lost.kind == evidence.StatusRequest || lost.kind == evidence.MetadataServersRequest
	})
	if votesLost && a.status.hasAssumedFailures && store.Members > 0 && store.State != Unavailable {
		return Metadata{State: Unknown}
	}
	return store
}

// decideLog returns the state of a log. reason explains an unknown state for which neither the
// model nor Status.LostEvidence gives the reason.
func (a *assessor) decideLog(id cluster.LogID, proof sim.Scenarios) (state State, reason *sim.ModelRule) {
	partition := a.evidence.PartitionOfLog(id)
	state = a.predicted.logs.State(id)
	hidesLog := func(lost LostEvidence) bool { return a.hidesLog(&lost, partition) }
	switch {
	case state != Unavailable && slices.ContainsFunc(a.lostAvailability, hidesLog):
		return Unknown, nil
	case state != Unavailable:
		return state, nil
	case proof != nil && !proof.IsLogUnwritable(id):
		return Unknown, nil
	}
	partitionState := a.predicted.partitions.State(partition)
	isPartitionAvailable := partitionState != Unavailable && partitionState != Unknown
	if !a.status.hasAssumedFailures && a.evidence.HasRecentProgress(partition) && isPartitionAvailable {
		return Unknown, ruleProgressContradictsLog
	}
	return Unavailable, nil
}

// decidePartition is like decideLog for a partition.
func (a *assessor) decidePartition(
	partition *snapshots.Partition, proof sim.Scenarios,
) (state State, reason *sim.ModelRule) {
	id := partition.ID
	state = a.predicted.partitions.State(id)
	observed := a.evidence.ObservedAvailability(id)
	if state == Unavailable {
		if observed != sim.No && a.isOutageInDoubt(partition, proof) {
			return Unknown, nil
		}
		return Unavailable, nil
	}
	// A recent record may be the last before the log lost its write quorum (seen with Restate
	// 1.8.1).
	if _, doubt := a.decideLog(partition.Log, proof); doubt != nil && observed != sim.Yes {
		return Unknown, doubt
	}
	for i := range a.lostAvailability {
		if lost := &a.lostAvailability[i]; a.hidesPartition(lost, id) {
			state = Unknown
			if lost.kind == documents.LiveConfig && observed == sim.Yes && !a.status.hasAssumedFailures {
				reason = ruleSchedulerNotCaptured
			}
		}
	}
	return state, reason
}

// isOutageInDoubt reports whether the predicted outage of partition is unproven or refuted. proof
// is the result of outageProof.
func (a *assessor) isOutageInDoubt(partition *snapshots.Partition, proof sim.Scenarios) bool {
	isAvailable := func(s *sim.Scenario) sim.Tristate { return s.PartitionAvailable(partition.ID) }
	isUnproven := proof != nil && proof.Unanimous(isAvailable) != sim.No
	return isUnproven || a.isLeaderLossRefuted(partition)
}

// isLeaderLossRefuted reports whether a partition responded to a read and has a writable log, while
// the statuses of processors are lost, its running leader reported none, or the samples show another
// leader. The model may then have guessed the wrong leader.
func (a *assessor) isLeaderLossRefuted(partition *snapshots.Partition) bool {
	status := a.status
	facts := a.evidence
	leader := facts.PartitionState(partition.ID).Leader
	areStatusesLost := slices.ContainsFunc(status.LostEvidence, func(lost LostEvidence) bool {
		return lost.kind == documents.LiveProcessors
	})
	isLeaderUnreported := status.IsUp(leader) && !facts.IsInMinority(leader) && facts.LeaderStatus(partition.ID) == nil
	sampled := facts.Capture.Leadership(partition.ID)
	isGuess := areStatusesLost || isLeaderUnreported || sampled.IsSampled && sampled.Node != leader
	if !isGuess || status.hasAssumedFailures {
		return false
	}
	return slices.ContainsFunc(facts.IngressReads(partition.ID), hasResponded) &&
		a.predicted.logs.State(partition.Log) != Unavailable
}

// hidesLog reports whether the state of the log of partition id is unknown without lost, because no
// other source shows that the log is writable.
func (a *assessor) hidesLog(lost *LostEvidence, id cluster.PartitionID) bool {
	facts := a.evidence
	switch {
	case a.status.hasAssumedFailures:
		return true
	case lost.kind == documents.LiveProcessors, lost.kind == documents.LiveConfig:
		return false
	case lost.kind == documents.LiveLoglets:
		if partition := a.capture.EffectiveMetadata().Partitions.Get(id); partition != nil {
			return mayHideStoppedLog(facts, id, partition.Log, lost.MissingNodes)
		}
	}
	return !facts.HasRecentProgress(id)
}

// hidesPartition is like hidesLog for the partition itself.
func (a *assessor) hidesPartition(lost *LostEvidence, id cluster.PartitionID) bool {
	switch {
	case a.status.hasAssumedFailures:
		return true
	case lost.kind == documents.LiveProcessors:
		return !isLeaderObserved(a.evidence, id)
	case a.lacksOnlyOwnRows(lost):
		return !a.isUnaffectedBy(id, lost)
	case lost.kind == documents.LiveConfig:
		return !a.advancesWithScheduler(id, lost)
	}
	return a.hidesLog(lost, id)
}

// The reasons for an unknown state that follow from observations.
var (
	ruleProgressContradictsLog = &sim.ModelRule{
		Name:   "progress-contradicts-log",
		Source: "A partition applies only records that its log has accepted.",
		Doubt:  "The evidence is contradictory. Writes should be failing, but new records were still being applied.",
	}
	ruleSchedulerNotCaptured = &sim.ModelRule{
		Name:   "scheduler-not-captured",
		Source: "A leader with a disabled scheduler applies records too.",
		Doubt: "The leader applies records, but the query of its settings failed. With " +
			evidence.SettingDisableScheduler + ", it would not run any invocations.",
	}
)

// unknownReason returns the entry of UnknownReasons for rule, after adding it if there is none.
// nodes are those that the rule's sentence names.
func (st *Status) unknownReason(rule *sim.ModelRule, nodes []cluster.NodeID) *UnknownReason {
	i := slices.IndexFunc(st.UnknownReasons, func(r UnknownReason) bool { return r.Rule == rule.Name })
	if i < 0 {
		i = len(st.UnknownReasons)
		sentence := message.Nodes(nodes...).Expand(message.Template(rule.Doubt))
		reason := UnknownReason{Rule: rule.Name, Reason: sentence, MeasuredOn: rule.MeasuredOn}
		st.UnknownReasons = append(st.UnknownReasons, reason)
	}
	return &st.UnknownReasons[i]
}
