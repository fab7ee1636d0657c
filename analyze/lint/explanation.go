package lint

import "restate-lint/snapshots/cluster"

// An Explanation declares that the findings of a rule are the cause of findings of other rules. The
// engine records the result in Finding.CausedBy, so that a report shows one problem per root cause.
//
// Rules that declare equal explanations are evaluated together. This matters for FixedByRepair,
// where an effect may disappear only after the findings of several rules are repaired.
//
// Explanations must not form a cycle, unless their links exclude each other, as SameUnwritableLog
// and SameWritableLog do.
type Explanation struct {
	// Effects are the ids of the rules whose findings are explained.
	Effects []string
	// Link is the condition under which a particular finding explains another.
	Link Link
}

// Explain returns the explanation with the given link and the given rule ids as its effects.
func Explain(link Link, effects ...string) Explanation {
	return Explanation{Effects: effects, Link: link}
}

// A Link is the condition that connects a cause with its effect.
type Link int

const (
	// SameCluster links every cause with every effect in the capture.
	SameCluster Link = iota
	// SameNode links findings about the same node. A finding about a segment counts as one about
	// each member of its nodeset, and any other as one about each of its MissingNodes.
	SameNode
	// SameAddress links findings about nodes that advertise the same address.
	SameAddress
	// SameLog links findings about the same log. A finding about a partition counts as one about
	// its log.
	SameLog
	// SameUnwritableLog is SameLog for a log that has lost its write quorum or is otherwise
	// unwritable in the simulation. Such a log takes its partition down.
	SameUnwritableLog
	// SameWritableLog is SameLog for every other log. If such a log is sealed, it stays so only
	// because its partition has no leader to open a new segment.
	SameWritableLog
	// SameDocument links findings about the same metadata document, or about entities in it.
	SameDocument
	// SamePosition links findings that name the same value in a document, either as their own
	// position or as evidence.
	SamePosition
	// FixedByRepair links an effect with the causes whose simulated repair makes the effect's
	// subject available again. See Rule.SimulateRepair.
	FixedByRepair
	// RejectedWrite links a finding about the log metadata with those about a log whose new segment
	// the metadata store has rejected, according to a server log.
	RejectedWrite
)

// Urgency is the part of a rule's declaration that orders the problems in a report, and the
// sentences of its verdict.
type Urgency struct {
	// Topic is what the rule's findings endanger. The zero value means TopicHousekeeping.
	// With TopicOutage, an error means that a part of the cluster is unavailable, and its
	// problem is listed before all others.
	Topic Topic
	// IsAboutInvalidValue is true if the findings name a value in the metadata that is malformed or
	// not understood. The verdict then states that value instead of what it leaves unknown.
	IsAboutInvalidValue bool
	// Priority orders problems of equal severity by the rule of their root cause, highest first.
	// Rules about failed nodes set it, so that they precede rules about configuration, which have
	// 0. Advice that is never urgent has less.
	Priority int
}

// A Topic ranks conditions and findings by urgency.
type Topic int

// The topics, the most urgent first.
const (
	TopicOutage  Topic = iota + 1 // a part of the cluster is unavailable
	TopicUnknown                  // a part of the cluster may be unavailable
	TopicFault                    // a node, a replica or the metadata store is down or impaired
	TopicData
	TopicRedundancy
	TopicHousekeeping
	TopicScope // what the capture does not show
)

// A Repair lists the faults to assume fixed in a simulation. The zero value fixes nothing.
type Repair struct {
	// Nodes are assumed to run again, with their data and cluster membership, and to reach all
	// peers. They may currently be dead, wiped, draining, removed or unregistered.
	Nodes []cluster.NodeID
	// Members are restored like Nodes, but only their place in nodesets is at fault. The process of
	// one that runs is not suspected of causing an outage.
	Members []cluster.NodeID
	// Undrained are registered nodes that are assumed to be read-write and active again. Their
	// processes stay as they are.
	Undrained []cluster.NodeID
	// Logs are assumed to get a new segment, which ends their sequencer's backoff.
	Logs []cluster.LogID
	// MetadataQuorum assumes that the metadata store has a quorum.
	MetadataQuorum bool
	// LogReplication and PartitionReplication assume that there are enough nodes for the configured
	// replication of logs and of partitions.
	LogReplication, PartitionReplication bool
	// Unfrozen lists the partitions whose leadership and placement freezes are assumed to be
	// lifted.
	Unfrozen []cluster.PartitionID
}
