package health

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/sim"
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
	st := a.status
	proof := a.outageProof()
	st.simulator = sim.NewSimulator(slices.Concat(st.Scenarios, proof))
	a.predictStates()
	a.explainUnknownPredictions()
	a.lostAvailability = a.lostAvailabilityEvidence()

	st.Metadata = a.decideMetadata(proof)
	for log := range a.snapshot.EffectiveMetadata().Logs.All() {
		state, reason := a.decideLog(log.ID, proof)
		if st.Logs.add(log.ID, state); reason != nil {
			unknown := st.unknownReason(reason, nil)
			unknown.Logs = append(unknown.Logs, log.ID)
		}
	}
	for i := range a.evidence.EffectivePartitions {
		partition := &a.evidence.EffectivePartitions[i]
		state, reason := a.decidePartition(partition, proof)
		if st.Partitions.add(partition.ID, state); reason != nil {
			unknown := st.unknownReason(reason, nil)
			unknown.Partitions = append(unknown.Partitions, partition.ID)
		}
	}
	if up := a.upNodes(anyNode); !st.hasAssumedFailures && len(up) > 0 && a.isOutageOneSided() && (proof == nil || st.HasOutageIn(proof[:1])) {
		st.Basis, st.Observer = SingleObserver, up[0]
		if a.snapshot.Record != nil && st.IsUp(a.snapshot.Record.Node) {
			st.Observer = a.snapshot.Record.Node
		}
	}
}

// outageProof returns the scenarios in which an outage has to occur too, to count as proven. In
// them, the disputed and the starting nodes work, as lost evidence might have shown. The result is
// nil if no such evidence was lost.
func (a *assessor) outageProof() sim.Scenarios {
	st := a.status
	justStarted := filter(a.startingNodes(), func(id cluster.NodeID) bool { return a.evidence.Node(id).ConsidersItselfDead })
	disputed := append(st.disputedNodes(), justStarted...)
	if len(disputed) == 0 || !slices.ContainsFunc(st.LostEvidence, func(lost LostEvidence) bool {
		return lost.mayRefuteOutage && !lost.explained
	}) {
		return nil
	}
	return st.Scenarios.AfterRepair(&lint.Repair{Nodes: disputed}).Without(st.AssumedDown...)
}

func (a *assessor) decideMetadata(proof sim.Scenarios) Metadata {
	store := a.predicted.metadata
	if store.State == Unavailable && proof != nil && proof.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No &&
		!a.snapshot.Record.MetadataStoreUnresponsive() {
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
	switch state = a.predicted.logs.State(id); {
	case state != Unavailable && slices.ContainsFunc(a.lostAvailability, func(lost LostEvidence) bool { return a.hidesLog(&lost, partition) }):
		return Unknown, nil
	case state != Unavailable:
		return state, nil
	case proof != nil && !proof.IsLogUnwritable(id):
		return Unknown, nil
	}
	if reader := a.predicted.partitions.State(partition); !a.status.hasAssumedFailures && a.evidence.HasRecentProgress(partition) &&
		reader != Unavailable && reader != Unknown {
		return Unknown, ruleProgressContradictsLog
	}
	return Unavailable, nil
}

// decidePartition is like decideLog for a partition.
func (a *assessor) decidePartition(partition *snapshots.Partition, proof sim.Scenarios) (state State, reason *sim.ModelRule) {
	id := partition.ID
	state, observed := a.predicted.partitions.State(id), a.evidence.ObservedAvailability(id)
	if state == Unavailable {
		isUnproven := proof != nil && proof.Unanimous(func(s *sim.Scenario) sim.Tristate { return s.PartitionAvailable(id) }) != sim.No
		if observed != sim.No && (isUnproven || a.isLeaderLossRefuted(partition)) {
			return Unknown, nil
		}
		return Unavailable, nil
	}
	// A recent record may be the last before the log lost its write quorum (seen with Restate 1.8.1).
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

// isLeaderLossRefuted reports whether a partition responded to a read and has a writable log, while
// the statuses of processors are lost or its running leader reported none. The model may then have
// guessed the wrong leader.
func (a *assessor) isLeaderLossRefuted(partition *snapshots.Partition) bool {
	st, e := a.status, a.evidence
	leader := e.PartitionState(partition.ID).Leader
	isGuess := slices.ContainsFunc(st.LostEvidence, func(lost LostEvidence) bool { return lost.kind == documents.LiveProcessors }) ||
		st.IsUp(leader) && !e.IsInMinority(leader) && e.LeaderStatus(partition.ID) == nil
	return isGuess && !st.hasAssumedFailures && slices.ContainsFunc(e.IngressReads(partition.ID), hasResponded) &&
		a.predicted.logs.State(partition.Log) != Unavailable
}

// hidesLog reports whether the state of the log of partition id is unknown without lost, because no
// other source shows that the log is writable.
func (a *assessor) hidesLog(lost *LostEvidence, id cluster.PartitionID) bool {
	e := a.evidence
	switch {
	case a.status.hasAssumedFailures:
		return true
	case lost.kind == documents.LiveProcessors, lost.kind == documents.LiveConfig:
		return false
	case lost.kind == documents.LiveLoglets:
		if partition := a.snapshot.EffectiveMetadata().Partitions.Get(id); partition != nil {
			return mayHideStoppedLog(e, id, partition.Log, lost.MissingNodes)
		}
	}
	return !e.HasRecentProgress(id)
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
		Doubt: "The evidence is contradictory. Too few log servers seem reachable, so writes should be failing. " +
			"But new records were still being applied.",
	}
	ruleSchedulerNotCaptured = &sim.ModelRule{
		Name:   "scheduler-not-captured",
		Source: "A leader with a disabled scheduler applies records too.",
		Doubt: "The leader applies records, but the query of its settings failed. With " + evidence.SettingDisableScheduler +
			", it would run no invocations.",
	}
)

// unknownReason returns the entry of UnknownReasons for rule, after adding it if there is none.
// nodes are those that the rule's sentence names.
func (st *Status) unknownReason(rule *sim.ModelRule, nodes []cluster.NodeID) *UnknownReason {
	i := slices.IndexFunc(st.UnknownReasons, func(r UnknownReason) bool { return r.Rule == rule.Name })
	if i < 0 {
		i = len(st.UnknownReasons)
		sentence := message.Nodes(nodes...).Expand(message.Template(rule.Doubt))
		st.UnknownReasons = append(st.UnknownReasons, UnknownReason{Rule: rule.Name, Reason: sentence, MeasuredOn: rule.MeasuredOn})
	}
	return &st.UnknownReasons[i]
}
