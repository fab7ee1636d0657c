package health

import (
	"slices"

	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// This file decides the state of the metadata store and of each log and partition, each in one
// function. The inputs are the prediction of the model, what the capture observed, and the evidence
// that it lost. A predicted outage stands unless it is refuted or unproven, and any other predicted
// state stands unless it rests on lost evidence.

// PartStates holds the availability of the metadata store, and of each log and partition.
type PartStates struct {
	Metadata   Metadata
	Logs       Group[cluster.LogID]
	Partitions Group[cluster.PartitionID]
	// UnknownReasons explain the Unknown states in Metadata, Logs and Partitions. They also explain
	// why Status.Data is DataUnknown, unless the cause is Status.LostEvidence or that the snapshots
	// were not captured.
	UnknownReasons UnknownReasons
}

// unknownPartStates returns the states of a cluster that was not assessed. The lists for JSON
// reports are empty instead of nil.
func unknownPartStates() PartStates {
	return PartStates{
		Metadata:   Metadata{State: Unknown},
		Logs:       newGroup[cluster.LogID](),
		Partitions: newGroup[cluster.PartitionID](),
	}
}

// A stateDecider decides the final state of each part. It corrects the predicted states where the
// observations contradict them, or where they depend on lost evidence.
type stateDecider struct {
	*assessor
	predicted *PartStates    // the result of predictStates
	proof     sim.Scenarios  // see outageProof
	lost      []LostEvidence // see lostAvailabilityEvidence
}

// decideStates returns the final state of each part, as reports print it, with the reasons for the
// unknown states. The parameters are the results of predictStates, outageProof and
// lostAvailabilityEvidence.
func (a *assessor) decideStates(predicted *PartStates, proof sim.Scenarios, lost []LostEvidence) PartStates {
	decider := &stateDecider{a, predicted, proof, lost}
	decided := unknownPartStates()
	decided.UnknownReasons = a.explainUnknownPredictions(predicted)
	decided.Metadata = decider.decideMetadata()
	for log := range a.capture.EffectiveMetadata().Logs.All() {
		state, reason := decider.decideLog(log.ID)
		decided.Logs.add(log.ID, state)
		if reason != nil {
			unknown := decided.UnknownReasons.entry(reason, nil)
			unknown.Logs = append(unknown.Logs, log.ID)
		}
	}
	for i := range a.evidence.EffectivePartitions {
		partition := &a.evidence.EffectivePartitions[i]
		state, reason := decider.decidePartition(partition)
		decided.Partitions.add(partition.ID, state)
		if reason != nil {
			unknown := decided.UnknownReasons.entry(reason, nil)
			unknown.Partitions = append(unknown.Partitions, partition.ID)
		}
	}
	return decided
}

// findSingleObserver checks whether an outage is proven only for the responsive nodes, because the
// others may be running behind a network partition. If so, it returns true and the node through
// which the cluster was captured, or the first node that is up if that node is unknown or down.
// proof is the result of outageProof.
func (a *assessor) findSingleObserver(proof sim.Scenarios) (_ cluster.NodeID, isSingle bool) {
	status := a.status
	up := a.upNodes(anyNode)
	if status.hasAssumedFailures || len(up) == 0 || !a.isOutageOneSided() {
		return 0, false
	}
	if proof != nil && !status.HasOutageIn(status.responsiveViewOf(proof)) {
		return 0, false
	}
	if record := a.capture.Record; record != nil && status.IsUp(record.Node) {
		return record.Node, true
	}
	return up[0], true
}

// outageProof returns optimistic scenarios with which to test a predicted outage: the outage counts
// as proven only if it occurs in these too. They assume that the disputed nodes (see
// Status.disputedNodes) work, and so do the starting nodes that still consider themselves dead,
// because lost evidence might have shown that. The result is nil if there are no such nodes, or if
// no such evidence was lost.
func (a *assessor) outageProof() sim.Scenarios {
	status := a.status
	justStarted := lists.Filter(a.startingNodes(), func(id cluster.NodeID) bool {
		return a.evidence.Node(id).ConsidersItselfDead
	})
	mayRefuteOutage := func(lost LostEvidence) bool { return lost.mayRefuteOutage && !lost.explained }
	if !slices.ContainsFunc(status.LostEvidence, mayRefuteOutage) {
		return nil
	}
	captured := status
	if status.hasAssumedFailures { // a simulated failure settles no dispute
		captured = AssessEvidence(a.evidence)
	}
	disputed := append(captured.disputedNodes(), justStarted...)
	if len(disputed) == 0 {
		return nil
	}
	return status.Scenarios.AfterRepair(&lint.Repair{Nodes: disputed}).Without(status.AssumedDown...)
}

// decideMetadata returns the final state of the metadata store. That is the predicted state, or
// Unknown if lost evidence could have changed the prediction.
func (d *stateDecider) decideMetadata() Metadata {
	store := d.predicted.Metadata
	isOutageUnproven := store.State == Unavailable && d.proof != nil &&
		d.proof.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No
	if isOutageUnproven && !d.capture.Record.MetadataStoreUnresponsive() {
		store.State = Unknown
	}
	votesLost := slices.ContainsFunc(d.lost, func(lost LostEvidence) bool {
		return lost.kind == evidence.StatusRequest || lost.kind == evidence.MetadataServersRequest
	})
	if votesLost && d.status.hasAssumedFailures && store.Members > 0 && store.State != Unavailable {
		return Metadata{State: Unknown}
	}
	refusesWrites := d.status.HasStoreDefect(integrity.StoreReadOnly) || d.status.HasStoreDefect(integrity.StoreFull)
	if refusesWrites && store.State != Unavailable {
		store.State = ReadOnly
	}
	return store
}

// decideLog returns the final state of a log. reason is set only if the state is Unknown because
// the simulation predicts an outage of the log, although its partition has made recent progress.
// The simulation or Status.LostEvidence explains every other unknown state.
func (d *stateDecider) decideLog(id cluster.LogID) (state State, reason *sim.ModelRule) {
	partition := d.evidence.PartitionOfLog(id)
	state = d.predicted.Logs.State(id)
	hidesLog := func(lost LostEvidence) bool { return d.hidesLog(&lost, partition) }
	switch {
	case state != Unavailable && slices.ContainsFunc(d.lost, hidesLog):
		return Unknown, nil
	case state != Unavailable:
		return state, nil
	case d.proof != nil && !d.proof.IsLogUnwritable(id):
		return Unknown, nil
	}
	partitionState := d.predicted.Partitions.State(partition)
	isPartitionAvailable := partitionState != Unavailable && partitionState != Unknown
	if !d.status.hasAssumedFailures && d.evidence.HasRecentProgress(partition) && isPartitionAvailable {
		return Unknown, ruleProgressContradictsLog
	}
	return Unavailable, nil
}

// decidePartition is like decideLog for a partition.
func (d *stateDecider) decidePartition(partition *snapshots.Partition) (state State, reason *sim.ModelRule) {
	id := partition.ID
	state = d.predicted.Partitions.State(id)
	observed := d.evidence.ObservedAvailability(id)
	if state == Unavailable {
		if observed != sim.No && d.isOutageInDoubt(partition) {
			return Unknown, nil
		}
		return Unavailable, nil
	}
	// A recent record may be the last before the log lost its write quorum (seen with Restate
	// 1.8.1).
	if _, doubt := d.decideLog(partition.Log); doubt != nil && observed != sim.Yes {
		return Unknown, doubt
	}
	for i := range d.lost {
		if lost := &d.lost[i]; d.hidesPartition(lost, id) {
			state = Unknown
			if lost.kind == documents.LiveConfig && observed == sim.Yes && !d.status.hasAssumedFailures {
				reason = ruleSchedulerNotCaptured
			}
		}
	}
	return state, reason
}

// isOutageInDoubt reports whether there is reason to doubt the prediction that partition is
// unavailable: either the partition may be available in the scenarios d.proof, or
// isLeaderLossRefuted is true.
func (d *stateDecider) isOutageInDoubt(partition *snapshots.Partition) bool {
	isAvailable := func(s *sim.Scenario) sim.Tristate { return s.PartitionAvailable(partition.ID) }
	isUnproven := d.proof != nil && d.proof.Unanimous(isAvailable) != sim.No
	return isUnproven || d.isLeaderLossRefuted(partition)
}

// isLeaderLossRefuted reports whether a predicted outage of partition may be due only to a wrong
// guess about its leader. The partition must have responded to an ingress read, its log must not be
// predicted as unavailable, and the caller must not have assumed failures.
//
// The leader counts as a guess if the query for partition status failed, if the leader is up and
// not in a minority but reported no status, or if the progress samples show another leader.
func (d *stateDecider) isLeaderLossRefuted(partition *snapshots.Partition) bool {
	status := d.status
	facts := d.evidence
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
		d.predicted.Logs.State(partition.Log) != Unavailable
}

// hidesLog reports whether the failed request lost leaves the state of a log unknown, because
// nothing else in the capture shows that the log is writable. id is the log's partition.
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

// An UnknownReason explains why the state of the metadata store, or of some logs or partitions, is
// unknown.
type UnknownReason struct {
	// Rule is the name of the rule of the model that gave no answer. See sim.ModelRule.
	Rule string `json:"rule"`
	// Reason is a sentence for the operator.
	Reason message.Message `json:"reason"`
	// MeasuredOn lists the Restate releases on which the rule was measured, if any.
	MeasuredOn []string `json:"measured_on,omitempty"`
	// Metadata, Logs and Partitions are the parts of the cluster that the reason applies to. The
	// ids are in ascending order.
	Metadata   bool                  `json:"metadata,omitempty"`
	Logs       []cluster.LogID       `json:"logs,omitempty"`
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// Data is true if the reason applies to the safety of the data instead.
	Data bool `json:"data,omitempty"`
}

// UnknownReasons lists why states are unknown, with at most one entry for each sim.ModelRule.
type UnknownReasons []UnknownReason

// entry returns a pointer to the entry for rule, which it first appends to the list if there is
// none. The given nodes fill the placeholders in the sentence of a new entry.
func (list *UnknownReasons) entry(rule *sim.ModelRule, nodes []cluster.NodeID) *UnknownReason {
	i := slices.IndexFunc(*list, func(r UnknownReason) bool { return r.Rule == rule.Name })
	if i < 0 {
		i = len(*list)
		sentence := message.Nodes(nodes...).Expand(message.Template(rule.Doubt))
		*list = append(*list, UnknownReason{Rule: rule.Name, Reason: sentence, MeasuredOn: rule.MeasuredOn})
	}
	return &(*list)[i]
}

// ruleIsolatedReplica and ruleReleaseTooOld are the reasons for an unknown availability that the
// assessment adds to those of the simulation.
var ruleIsolatedReplica = &sim.ModelRule{
	Name:   "isolated-replica",
	Source: "A replica may become leader at any time, and then has to write to the log.",
	Doubt: "The partition may be working now, but it will stop if {nodes} becomes its leader, " +
		"which can happen at any time.",
}

var ruleReleaseTooOld = &sim.ModelRule{
	Name:   "release-too-old",
	Source: "The epoch metadata of Restate 1.3 and older has no replica sets.",
	Doubt: "The metadata has no replica sets, as in Restate 1.3 and older, which is too old to predict a failover. " +
		"Before a restart, run `restatectl partitions list`, " +
		"and check that each partition has caught up on another node.",
}

// explainUnknownPredictions returns the reasons for the Unknown states in predicted, each with the
// parts that it applies to.
func (a *assessor) explainUnknownPredictions(predicted *PartStates) (explained UnknownReasons) {
	scenarios := a.status.Scenarios
	record := func(reasons []sim.Reason, addPart func(*UnknownReason)) {
		for _, reason := range reasons {
			addPart(explained.entry(reason.Rule, reason.Nodes))
		}
	}
	if predicted.Metadata.State == Unknown {
		record(scenarios.WhyUnknown((*sim.Scenario).HasMetadataQuorum), func(r *UnknownReason) { r.Metadata = true })
	}
	for _, id := range predicted.Logs.Unknown {
		reasons := scenarios.WhyUnknown(func(s *sim.Scenario) sim.Tristate { return s.LogWritable(id) })
		record(reasons, func(r *UnknownReason) { r.Logs = append(r.Logs, id) })
	}
	isolated := a.isolatedSequencers()
	for _, id := range predicted.Partitions.Unknown {
		reasons := scenarios.WhyUnknown(func(s *sim.Scenario) sim.Tristate { return s.PartitionAvailable(id) })
		if lists.Overlap(a.evidence.PartitionState(id).Replicas, isolated) {
			reasons = append(reasons, sim.Reason{Rule: ruleIsolatedReplica, Nodes: isolated})
		}
		if epoch := a.capture.Epoch(id); epoch != nil && epoch.Current == nil {
			// the first reason is always printed
			reasons = append([]sim.Reason{{Rule: ruleReleaseTooOld}}, reasons...)
		}
		record(reasons, func(r *UnknownReason) { r.Partitions = append(r.Partitions, id) })
	}
	return explained
}

// ruleCorruptFiles and the next two rules are the reasons for unknown data safety that the
// assessment adds to those of package durability.
var ruleCorruptFiles = &sim.ModelRule{
	Name: "corrupt-files", MeasuredOn: []string{"1.8.1"},
	Source: "A node with a damaged RocksDB database exited at every start, so its copies of records could not be read.",
	Doubt:  "The data on {nodes} is damaged, and the capture does not show whether other nodes have all of it.",
}

var ruleUnprovenMember = &sim.ModelRule{
	Name:   "unproven-member",
	Source: "A member that is provisioning may start on an empty disk, and an unknown state may mean anything.",
	Doubt:  "Nodesets reference {nodes}, whose storage {state does|states do} not show that the data exists.",
}

var ruleUnprovenVoter = &sim.ModelRule{
	Name: "unproven-voter", MeasuredOn: []string{"1.7.12", "1.8.1"},
	Source: "Two of three voters ran on empty disks. They responded, and waited to be provisioned.",
	Doubt: "{nodes} {responds|respond}, but not as {a member|members} of the metadata store. " +
		"{Its disk|Their disks} may be empty.",
}

// explainUnknownData returns the reasons why the safety of the data is unknown. corrupt lists the
// nodes that exited because of corrupt files. voters lists the metadata servers that may be running
// on empty disks (see hasMetadataDisk).
func (a *assessor) explainUnknownData(corrupt, voters []cluster.NodeID) (doubts []sim.Reason) {
	if len(corrupt) > 0 {
		doubts = append(doubts, sim.Reason{Rule: ruleCorruptFiles, Nodes: corrupt})
	}
	if len(voters) > 0 {
		doubts = append(doubts, sim.Reason{Rule: ruleUnprovenVoter, Nodes: voters})
	}
	possiblyEmptied := sortedIDs(a.evidence.Durability.LogStores.PossiblyEmptied)
	if unproven := lists.Without(sortedIDs(a.copies.unproven), possiblyEmptied); len(unproven) > 0 {
		doubts = append(doubts, sim.Reason{Rule: ruleUnprovenMember, Nodes: unproven})
	}
	for _, partition := range a.evidence.Durability.Partitions() {
		for _, inference := range partition.Doubts() {
			rule := &sim.ModelRule{Name: inference.Name, Doubt: inference.Doubt, MeasuredOn: inference.MeasuredOn}
			doubts = append(doubts, sim.Reason{Rule: rule, Nodes: possiblyEmptied})
		}
	}
	return doubts
}

// addDataDoubts appends the given doubts to s.UnknownReasons, marked as reasons about the safety of
// the data. It skips a doubt whose rule is already in the list.
func (s *PartStates) addDataDoubts(doubts []sim.Reason) {
	for _, doubt := range doubts {
		if !slices.ContainsFunc(s.UnknownReasons, func(r UnknownReason) bool { return r.Rule == doubt.Rule.Name }) {
			s.UnknownReasons.entry(doubt.Rule, doubt.Nodes).Data = true
		}
	}
}
