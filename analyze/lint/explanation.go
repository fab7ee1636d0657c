package lint

import "restate-lint/snapshots/cluster"

// An Explanation declares that the findings of a rule are the cause of findings of other rules. The
// engine records the result in Finding.CausedBy, so that a report shows one problem per root cause.
//
// If several rules declare the same Explanation, their findings are considered together as causes.
// This matters for the link FixedByRepair, where an effect may disappear only after the findings of
// several rules are repaired.
//
// Explanations may form a cycle, in which two rules explain each other's findings, only if the
// links of that cycle can never hold at the same time. An example is SameUnwritableLog and
// SameWritableLog.
type Explanation struct {
	// Effects are the ids of the rules whose findings are explained.
	Effects []string
	// Link is the condition under which a particular finding explains another.
	Link Link
	// OnlyByMembers limits the causes to the findings about nodeset members (see
	// Finding.IsAboutMember). It is for a rule whose other findings explain nothing in this way.
	OnlyByMembers bool
}

// ByMembers returns a copy of e in which OnlyByMembers is set.
func (e Explanation) ByMembers() Explanation {
	e.OnlyByMembers = true
	return e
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
	// SameNode links findings about the same node. If the subject of a finding is not a node, the
	// finding is matched through other nodes: the nodeset members of its segments, and the nodes in
	// Finding.MissingNodes.
	SameNode
	// SameAddress links findings about nodes that advertise the same address.
	SameAddress
	// SameLog links findings about the same log. A finding about a partition counts as one about
	// its log.
	SameLog
	// SameUnwritableLog links findings about the same log, but only if a simulation of the cluster
	// shows that the log cannot accept writes, for example because it has lost its write quorum. Such
	// a log makes its partition unavailable.
	SameUnwritableLog
	// SameWritableLog links findings about the same log, but only if that log may be able to accept
	// writes. It is the opposite case to SameUnwritableLog. If such a log is sealed, it stays sealed
	// only because its partition has no leader to open a new segment.
	SameWritableLog
	// SameDocument links findings about the same metadata document, or about entities in it.
	SameDocument
	// SamePosition links findings that point to the same value in a document, either in Finding.Pos or
	// in their evidence.
	SamePosition
	// FixedByRepair links a cause with an effect if repairing the cause would make the subject of the
	// effect, such as a log, available again. A simulation of the repair decides this. See
	// Rule.SimulateRepair.
	FixedByRepair
	// RejectedWrite links a finding about the log metadata with the findings about a Restate log that
	// could not get a new segment, because the metadata store rejected the change. The evidence for
	// the rejection comes from the messages that a server has logged.
	RejectedWrite
)

// Urgency describes how urgent the findings of a rule are. It determines the order of the problems
// in a report, and of the sentences in its verdict.
type Urgency struct {
	// Topic is what the rule's findings endanger. The zero value means TopicHousekeeping.
	// With TopicOutage, an error means that a part of the cluster is unavailable, and its
	// problem is listed before all others.
	Topic Topic
	// IsAboutInvalidValue is true if the rule reports values in the metadata that are malformed or not
	// understood. The verdict then mentions the invalid value itself, instead of the things that could
	// not be determined because of it.
	IsAboutInvalidValue bool
	// Priority orders problems of equal severity by the rule of their root cause, highest first. Rules
	// about configuration have priority 0. Rules about failed nodes have a positive priority, so that
	// they come first. Advice that is never urgent has a negative priority.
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
	// Members are assumed to be restored in the same way as Nodes. The difference is that only their
	// membership in nodesets is at fault: if such a node is running, its process is not suspected of
	// causing an outage.
	Members []cluster.NodeID
	// Voters are running nodes that are assumed to vote in the metadata store again. Nothing else
	// about them changes.
	Voters []cluster.NodeID
	// Undrained are registered nodes that are assumed to have the storage state read-write and the
	// worker state active again. The repair does not start them if they are down.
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
