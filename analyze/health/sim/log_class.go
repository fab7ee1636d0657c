package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// The simulation does not depend on how the nodes are numbered. So if a capture shows nothing of a
// log but its chain, the log behaves like every other whose open segment differs only in the ids of
// alike nodes. Such logs form a class, and one of them can be simulated for all.
//
// A class is derived from the open segment whenever it is needed, and is never stored with the log.

// A logClass is equal for logs that react alike to failures, because their open segments differ only
// in the ids of interchangeable nodes. It holds everything else that the simulation reads of a log.
type logClass struct {
	nodeset           cluster.Composition
	sequencerKind     uint8
	sequencerRuns     Tristate
	sequencerIsMember bool
}

// A nodeDescription holds all that the simulation of a log reads of a node, apart from its id.
type nodeDescription struct {
	member          cluster.Member // without the id
	state           Node           // without the entry of the nodes configuration
	isRunning       bool
	isVoter, votes  bool
	mayBeVoter      bool // its metadata server state is unreadable
	lacksWorkerRole bool
	mayLead         bool // see updateLeaderlessState
}

func (s *Scenario) describeNode(id cluster.NodeID) nodeDescription {
	e := s.evidence
	description := nodeDescription{member: e.EffectiveNodes.Member(id), isVoter: e.IsVoter(id), mayLead: isLeaderID(id)}
	if i := e.nodeIndex(id); i >= 0 {
		node := e.NodeStates[i]
		description.isRunning, description.votes, description.mayBeVoter = s.running[i], s.voting[i], node.HasUnreadMemberState()
		description.state, description.lacksWorkerRole = node, e.lacksWorkerRole(id)
	}
	description.member.Node, description.state.Node = 0, nil
	return description
}

// newClassifier returns a classifier for the nodes as they are in s. It returns nil if logs must be
// simulated one by one: if the capture has live state or partition metadata, or if a network link is
// broken. It also returns nil if there are no more logs than nodes, because grouping then saves no
// time.
func (s *Scenario) newClassifier() *cluster.Classifier {
	e := s.evidence
	showsPartitions := e.Capture.Live != nil || e.Capture.Progress != nil ||
		e.EffectivePartitions != nil || len(e.Capture.Epochs) > 0
	if showsPartitions || s.reachable != nil || e.logCount <= len(s.running) {
		return nil
	}
	return cluster.NewClassifier(s.describeNode)
}

// compositionOf returns the composition of placement, which may be nil. ok is false if it has none,
// as when classifier is nil.
func compositionOf(placement *snapshots.Placement, classifier *cluster.Classifier) (_ cluster.Composition, ok bool) {
	if classifier == nil || !HasKnownQuorums(placement) {
		return cluster.Composition{}, false
	}
	return classifier.Composition(placement.Nodeset, placement.Replication)
}

// classOf is like compositionOf for the class of a log.
func classOf(log *logState, classifier *cluster.Classifier) (class logClass, ok bool) {
	open := log.tail()
	if class.nodeset, ok = compositionOf(open.Placement, classifier); !ok {
		return class, false
	}
	kind := classifier.Kind(open.Sequencer.ID)
	class.sequencerKind, class.sequencerRuns = uint8(kind), log.sequencerRuns
	class.sequencerIsMember = log.relationTo(open.Sequencer.ID).isMember
	return class, kind < cluster.MaxKinds
}

// A relation is what a node has to do with the open segment of a log.
type relation struct{ isMember, isSequencer bool }

// relationTo returns the relation between a node and l, whose open segment must be replicated.
func (l *logState) relationTo(id cluster.NodeID) relation {
	open := l.tail()
	return relation{slices.Contains(open.Placement.Nodeset, id), id == open.Sequencer.ID}
}

// classResults holds what a scenario has found out about each class of logs.
type classResults struct {
	classifier     *cluster.Classifier // nil if the logs have no classes
	tolerated      cluster.Cache[logClass, int]
	writable       cluster.Cache[logClass, Tristate]
	lacksMembers   cluster.Cache[logClass, bool]
	hasWriteQuorum cluster.Cache[cluster.Composition, Tristate]
}

// noClasses is never modified, because it has no classifier.
var noClasses classResults

// classResults returns the cache of the answers that s has computed for each logClass. The cache is
// stored with the set of running nodes, so a copy of s in which nodes have changed starts with an
// empty one. The cache is disabled while s records which rules or nodes its queries use, because a
// cached answer would record nothing. It is also disabled if a network link is broken, or if s skips
// proofs.
func (s *Scenario) classResults() *classResults {
	if s.decisions != nil || s.probe != nil || s.skipsProofs || s.reachable != nil {
		return &noClasses
	}
	c := &s.components[0] // the only one, because all links work
	if c.classResults == nil {
		c.classResults = &classResults{classifier: s.newClassifier()}
	}
	return c.classResults
}
