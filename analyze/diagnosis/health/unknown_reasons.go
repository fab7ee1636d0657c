package health

import (
	"slices"

	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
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

// UnknownReasons has at most one entry for each rule of the model.
type UnknownReasons []UnknownReason

// entry returns the entry for rule, after adding it if there is none. nodes are those that the
// rule's sentence names.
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

// explainUnknownPredictions returns the reasons why the model leaves predicted states unknown.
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

// explainUnknownData returns the reasons why the safety of the data is unknown. corrupt are the
// nodes that exited because of corrupt files, and voters those that have not shown their disks.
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

// addDataDoubts adds doubts to UnknownReasons as reasons for DataUnknown, apart from those whose
// rule is listed already.
func (s *PartStates) addDataDoubts(doubts []sim.Reason) {
	for _, doubt := range doubts {
		if !slices.ContainsFunc(s.UnknownReasons, func(r UnknownReason) bool { return r.Rule == doubt.Rule.Name }) {
			s.UnknownReasons.entry(doubt.Rule, doubt.Nodes).Data = true
		}
	}
}
