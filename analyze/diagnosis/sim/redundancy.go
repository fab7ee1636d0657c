package sim

import (
	"math"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// ToleratedFailures returns a lower bound, possibly negative, on the number of nodes that may fail
// while a log stays writable in all scenarios. It only counts spare nodes, which is much faster
// than simulating each failure.
func (ss Scenarios) ToleratedFailures(id cluster.LogID) int {
	tolerated := math.MaxInt
	for _, s := range ss {
		tolerated = min(tolerated, s.toleratedFailures(s.evidence.logState(id)))
	}
	return tolerated
}

// logRedundancy holds what toleratedFailures needs to know of a component, for all logs.
type logRedundancy struct {
	// writers are the log servers that accept records. isWriter marks them in
	// ClusterEvidence.NodeStates.
	writers  *cluster.Pool
	isWriter []bool
	// forNewSegments is the number of further failures after which a segment that Restate opens
	// still has a write quorum. It is negative if such a segment may already lack one.
	forNewSegments int
}

// toleratedFailures returns a lower bound on the number of nodes that may fail while log stays
// writable, or a negative number if it cannot even tell that log is writable now. The open segment
// must keep its write quorum, and so must any segment that Restate may replace it with. The
// sequencer may be among the failed nodes only if the segment can then be replaced.
func (s *Scenario) toleratedFailures(log *logState) int {
	tail := log.tail()
	if s.reachable != nil || tail.Kind != snapshots.Replicated || !HasKnownQuorums(tail.Placement) {
		return -1
	}
	showsTrouble := len(log.sealedOn) > 0 || s.evidence.sequencerInBackoff[log.ID]
	if showsTrouble || s.evidence.doubtAboutLog(log) != nil {
		return -1
	}
	c := &s.components[0] // the only one, because all links work
	forWrites := s.logRedundancyOf(c).writers.ToleratedFailures(tail.Placement.Nodeset, tail.Placement.Replication)
	return min(forWrites, s.toleratedFailuresForSequencer(c, log), s.logRedundancyOf(c).forNewSegments)
}

// toleratedFailuresForSequencer returns a lower bound, possibly negative, on the number of nodes
// that may fail while log has a sequencer in component c: the present one, or a new one, which
// takes an f-majority and a metadata quorum.
func (s *Scenario) toleratedFailuresForSequencer(c *component, log *logState) int {
	evidence := s.evidence
	tail := log.tail()
	forSeal := s.toleratedFailuresForSeal(c, tail.Placement)
	forMetadata := tail.Placement.Replication.Copies() - 1
	if voters := evidence.maxVoters(); c.metadataQuorum != Yes {
		forMetadata = -1
	} else if voters > 0 && !s.repair.MetadataQuorum {
		forMetadata = c.voters - cluster.Majority(voters)
	}
	if sequencerRuns, _ := s.sequencerIn(c, log); sequencerRuns == No {
		return min(forSeal, forMetadata)
	}
	if !evidence.IsVoter(tail.Sequencer.ID) {
		forMetadata++ // the sequencer has to fail too, which costs no vote
	}
	return max(min(forSeal, forMetadata), 0) // without a failure, the present sequencer stays
}

// toleratedFailuresForSeal returns a lower bound, possibly negative, on the number of members of
// placement that may fail while the others in component c are an f-majority.
func (s *Scenario) toleratedFailuresForSeal(c *component, placement *snapshots.Placement) int {
	tolerated := placement.Replication.Copies() - 1
	isWriter := s.logRedundancyOf(c).isWriter
	for _, id := range placement.Nodeset {
		i := s.evidence.nodeIndex(id)
		responds := c.contains(i) && isWriter[i]
		if !responds && s.evidence.EffectiveNodes.Class(id) != cluster.Removed {
			tolerated--
		}
	}
	return tolerated
}

// countsWriteQuorum reports whether counting the log servers that accept records proves that
// placement has a write quorum. Unlike quorumOf, it allocates nothing for each placement. It first
// has to index all nodes, so it returns false unless there are more logs than nodes.
func (s *Scenario) countsWriteQuorum(placement *snapshots.Placement) bool {
	if s.reachable != nil || s.evidence.logCount <= len(s.running) || !HasKnownQuorums(placement) {
		return false
	}
	c := &s.components[0] // the only one, because all links work
	return s.logRedundancyOf(c).writers.ToleratedFailures(placement.Nodeset, placement.Replication) >= 0
}

// logRedundancyOf returns c.logRedundancy, which the first call computes.
func (s *Scenario) logRedundancyOf(c *component) *logRedundancy {
	if c.logRedundancy == nil {
		c.logRedundancy = s.newLogRedundancy(c)
	}
	return c.logRedundancy
}

func (s *Scenario) newLogRedundancy(c *component) *logRedundancy {
	writers := make([]cluster.Member, 0, len(s.evidence.NodeStates))
	isWriter := make([]bool, len(s.evidence.NodeStates))
	for i := range s.evidence.NodeStates {
		member := s.evidence.EffectiveNodes.Member(s.evidence.NodeStates[i].ID)
		if s.storesRecords(c, anyNode, member) {
			writers = append(writers, member)
			isWriter[i] = true
		}
	}
	return &logRedundancy{
		writers:        cluster.NewPool(writers),
		isWriter:       isWriter,
		forNewSegments: s.toleratedFailuresForNewSegments(c),
	}
}

// toleratedFailuresForNewSegments returns the value of logRedundancy.forNewSegments.
func (s *Scenario) toleratedFailuresForNewSegments(c *component) int {
	selector := s.evidence.selector
	if selector == nil {
		return -1
	}
	tolerated := selector.toleratedFailures - s.countUnresponsiveCandidates(c)
	// The count assumes the worst failures. The actual ones may still leave a write quorum.
	responds := func(m cluster.Member) bool { return s.logServerResponds(c, anyNode, m) }
	isPredictable := selector.toleratedFailures >= 0 && len(selector.candidates) <= maxRankedCandidates
	if tolerated < 0 && isPredictable && selector.selection.AlwaysHasWriteQuorum(selector.replication, responds) {
		return 0
	}
	return tolerated
}

// countUnresponsiveCandidates returns the number of log servers that Restate may select for a new
// segment although they do not respond in component c. The evidence must have a selector.
func (s *Scenario) countUnresponsiveCandidates(c *component) (count int) {
	for _, candidate := range s.evidence.selector.candidates {
		if !s.logServerResponds(c, anyNode, candidate) {
			count++
		}
	}
	return count
}
