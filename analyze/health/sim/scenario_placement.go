package sim

import (
	"cmp"
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A nodesetSelector holds the inputs from which Restate selects the nodeset of a new segment.
// Liveness is not among them. Measured with Restate 1.7.12 and 1.8.1: with one of three log servers
// read-only and another dead, new segments were placed on the dead one and could not be written.
type nodesetSelector struct {
	candidates  []cluster.Member // the read-write log servers, dead or alive
	replication cluster.Replication
	selection   cluster.Selection // its Size is 0 if the selection fails
	// toleratedFailures is the number of unresponsive candidates that leave every possible nodeset
	// a write quorum. It is -1 if the selection can fail.
	toleratedFailures int
	// locations are the distinct locations of the candidates, up to maxTieBreakers of them. isAlways
	// tries each as the winner of ties. If the replication property constrains neither zones nor
	// regions, locations do not matter, and only the first is kept.
	locations []cluster.Location
	// hasFixedShares is true if each zone gets a fixed number of members. The nodeset is then the same
	// whichever location Restate prefers among equally ranked candidates.
	hasFixedShares bool
}

// maxTieBreakers limits the locations that isAlways tries as the winner of ties.
const maxTieBreakers = 16

// newNodesetSelector returns the selector for the effective nodes configuration, or nil if the
// default provider is not the replicated one or was not captured.
func (e *ClusterEvidence) newNodesetSelector() *nodesetSelector {
	provider := e.Capture.Logs.ReplicatedProvider()
	if provider.Kind != snapshots.Replicated {
		return nil
	}
	return e.selectorFor(provider.Replication, nil)
}

// selectorFor returns the selector for new segments with the given replication property. It assumes
// that the log servers in the list drained have been set to read-only, and so are not candidates.
func (e *ClusterEvidence) selectorFor(replication cluster.Replication, drained []cluster.NodeID) *nodesetSelector {
	isCandidate := func(n *snapshots.Node) bool { return n.IsNodesetCandidate() && !slices.Contains(drained, n.ID) }
	targetSize := int(e.Capture.Logs.ReplicatedProvider().TargetNodesetSize)
	return selectorAmong(e.EffectiveNodes.Candidates(isCandidate), replication, targetSize)
}

// selectorAmong returns a selector that chooses among the given candidates. It sorts that slice in
// place. targetSize is the configured nodeset size, or 0 for automatic.
func selectorAmong(candidates []cluster.Member, replication cluster.Replication, targetSize int) *nodesetSelector {
	selector := &nodesetSelector{candidates: candidates, replication: replication}
	// Ties in selectBy must not depend on node ids, or renumbering the nodes would change results.
	slices.SortStableFunc(selector.candidates, func(a, b cluster.Member) int { return a.Location.Compare(b.Location) })
	for _, m := range selector.candidates {
		if len(selector.locations) < maxTieBreakers && !slices.Contains(selector.locations, m.Location) {
			selector.locations = append(selector.locations, m.Location)
		}
	}
	if replication.Zone == 0 && replication.Region == 0 {
		selector.locations = selector.locations[:min(len(selector.locations), 1)]
	}
	selection := cluster.SelectNodeset(candidates, replication, targetSize)
	selector.selection = selection
	selector.hasFixedShares = selection.HasFixedZoneShares()
	switch {
	case !selection.Possible(), selection.MayBeRejected:
		selector.toleratedFailures = -1
	case len(selector.candidates) <= maxRankedCandidates:
		selector.toleratedFailures = max(selection.ToleratedFailures(selector.replication), 0)
	}
	return selector
}

// The penalties whose sum is the rank of a candidate for a nodeset. Candidates with a lower rank
// are selected first. Each penalty outweighs all smaller ones together. The two largest model
// Restate's preference for the sequencer's node and for the members of the previous nodeset. The
// two smallest break ties: see isAlways.
//
// Source: the top-priority node and the preferred nodes in
// crates/types/src/replication/nodeset_selector.rs of Restate 1.5.6.
const (
	otherLocationPenalty = 1 << iota
	supportsClaimPenalty
	newMemberPenalty
	notSequencerPenalty
	rankCount
)

// A contender is a candidate that has a chance of being selected for a nodeset. Its rank does not
// include otherLocationPenalty yet, which selectBy adds.
type contender struct {
	*cluster.Member
	rank int
}

// usualContenders is the initial capacity of a list of contenders. Most lists never outgrow it.
const usualContenders = 48

// contenders calls rankOf once for each candidate, and returns the candidates that have a chance of
// being selected, in their original order. Candidates with the same rank and location are selected
// in that order, so of each such group it keeps only as many as a nodeset has members. If locations
// do not matter, it groups the candidates by rank alone.
func (selector *nodesetSelector) contenders(rankOf func(*cluster.Member) int) []contender {
	kept := make([]contender, 0, usualContenders)
	var counts [rankCount]int // the contenders of each rank in the current location
	for i := range selector.candidates {
		member := &selector.candidates[i]
		if len(selector.locations) > 1 && i > 0 && member.Location != selector.candidates[i-1].Location {
			clear(counts[:])
		}
		if rank := rankOf(member); counts[rank] < selector.selection.Size {
			counts[rank]++
			kept = append(kept, contender{member, rank})
		}
	}
	return kept
}

// selectBy predicts the nodeset that Restate selects from the contenders if ties go to the nodes in
// the preferred location. It returns a checker for the quorums of that nodeset.
func (selector *nodesetSelector) selectBy(contenders []contender, preferred cluster.Location) *cluster.Checker {
	sorted := append(make([]contender, 0, usualContenders), contenders...)
	for i := range sorted {
		if sorted[i].Location != preferred {
			sorted[i].rank += otherLocationPenalty
		}
	}
	slices.SortStableFunc(sorted, func(a, b contender) int { return cmp.Compare(a.rank, b.rank) })
	ranked := make([]cluster.Member, 0, usualContenders)
	for _, c := range sorted {
		ranked = append(ranked, *c.Member)
	}
	return cluster.NewChecker(selector.selection.Pick(ranked), selector.replication)
}

// A segmentClaim is a statement about a new segment that isAlways tries to prove: that the segment
// is writable, that it is not writable, or that it can be sealed.
type segmentClaim int

const (
	segmentWritable segmentClaim = iota
	segmentUnwritable
	segmentSealable
)

// holds reports whether the claim is true for a segment with the given nodeset, if only those
// members take part for which the predicate "responds" returns true.
func (claim segmentClaim) holds(nodeset *cluster.Checker, responds func(cluster.Member) bool) bool {
	if claim == segmentSealable {
		return nodeset.FMajority(responds).Passed()
	}
	return nodeset.WriteQuorum(responds) == (claim == segmentWritable)
}

// isAlways reports whether the claim holds for the next segment of a log, no matter how Restate
// breaks ties when it selects the nodeset. The arguments give the sequencer of the new segment, and
// the placement of the previous segment, which may be nil.
//
// isAlways searches for a counterexample. It breaks ties first in favour of the candidates that
// work against the claim, and then in favour of each location in turn. A nodeset that Restate would
// reject needs no special case, because it has no write quorum either. The work is charged to the
// given probe, which may be nil.
func (selector *nodesetSelector) isAlways(
	claim segmentClaim, sequencer cluster.NodeID, previous *snapshots.Placement, responds func(cluster.Member) bool,
	probe *probe,
) bool {
	wantsQuorum := claim != segmentUnwritable
	contenders := selector.contenders(func(member *cluster.Member) int {
		if member.Node == sequencer {
			return 0
		}
		rank := notSequencerPenalty
		if previous == nil || !slices.Contains(previous.Nodeset, member.Node) {
			rank += newMemberPenalty
		}
		if responds(*member) == wantsQuorum {
			rank += supportsClaimPenalty
		}
		return rank
	})
	// Charge at most one unit of work for each candidate that is not selected. That is too little for
	// a cluster with few log servers, but there a complete search is more useful than a quick one.
	work := min(len(contenders)*contenderWork, len(selector.candidates)-selector.selection.Size)
	var nodeset *cluster.Checker
	return lists.All(selector.locations, func(preferred cluster.Location) bool {
		probe.charge(work)
		if nodeset == nil || !selector.hasFixedShares {
			nodeset = selector.selectBy(contenders, preferred)
		}
		return claim.holds(nodeset, responds)
	})
}

// The rules by which Restate places new segments and starts new replicas.
var (
	ruleLeaderOpensSegment = &ModelRule{
		Name: "leader-opens-segment", MeasuredOn: on1712And181,
		Source: "A new leader sealed the log and opened a segment with itself as the sequencer, " +
			"although the old one had a write quorum.",
	}
	ruleSegmentNeedsSequencer = &ModelRule{
		Name: "segment-needs-sequencer", MeasuredOn: on181,
		Source: "A segment with a write quorum and no f-majority took records until the " +
			"node of its sequencer restarted.",
	}
	ruleSequencerFollowsLeader = &ModelRule{
		Name: "sequencer-follows-leader", MeasuredOn: on181,
		Source: "A leader that was not the sequencer opened a segment within seconds, " +
			"and took the place of a live member of the nodeset.",
		Doubt: "The leader of the partition is about to open a new segment, " +
			"whose nodeset may include nodes that are down.",
	}
	ruleStorageStateOpensSegment = &ModelRule{
		Name: "storage-state-opens-segment", MeasuredOn: on181,
		Source: "Within 20 s of a change of storage state, logs got new nodesets without a failover. " +
			"A death alone changed none.",
	}
	ruleNodesetIgnoresLiveness = &ModelRule{
		Name: "nodeset-ignores-liveness", MeasuredOn: on1712And181,
		Source: "With one of three log servers read-only and another dead, new segments were placed on the dead one.",
	}
	ruleReplicaNeedsRepository = &ModelRule{
		Name: "replica-needs-repository", MeasuredOn: []string{"1.7.12"},
		Source: "A replica without a store did not start while the snapshot repository was unreachable.",
	}
	ruleReplicaReadsSealedSegments = &ModelRule{
		Name: "replica-reads-sealed-segments", MeasuredOn: on181,
		Source: "In one of two trials, a new replica waited for records whose only copies were on dead log servers.",
	}
	ruleReplicaNeedsLastCopy = &ModelRule{
		Name: "replica-needs-last-copy", MeasuredOn: []string{"1.7.12"},
		Source: "After a member was removed, new replicas of two of four partitions waited for a stopped log server.",
		Doubt:  "A new replica must read a segment that has lost a member, and may wait for the last copy of a record.",
	}
	ruleStuckReplicaStays = &ModelRule{
		Name: "stuck-replica-stays", MeasuredOn: on181,
		Source: "Replica sets are chosen among live, active workers, " +
			"so a replica on a live node stayed although it never started.",
	}
)

// reasonForNewSegment returns the rule by which Restate replaces the open segment of log in
// component c although that segment has a write quorum, or nil if it does not. A new leader does so
// to become the sequencer. A leader also does so once a member is no longer read-write, unless the
// new nodeset would be smaller (Restate 1.7, may_improve_params). A captured cluster is assessed by
// the segment that it has, so only a sequencer that is gone counts there.
func (s *Scenario) reasonForNewSegment(c *component, log *logState, quorum *nodesetQuorum) *ModelRule {
	evidence := s.evidence
	selector := evidence.selector
	tail := log.tail()
	isDown := func(id cluster.NodeID) bool {
		return evidence.nodeIndex(id) >= 0 && !c.contains(evidence.nodeIndex(id))
	}
	state := evidence.PartitionState(log.partitionID)
	switch {
	case log.sequencerRuns == No, isDown(tail.Sequencer.ID):
		return ruleLeaderOpensSegment
	case s.unmodified:
		return nil
	case isDown(state.Leader) && !slices.Contains(state.Replicas, tail.Sequencer.ID):
		return ruleLeaderOpensSegment
	case quorum.needsNewNodeset && selector != nil && selector.selection.Size >= len(tail.Placement.Nodeset):
		return ruleStorageStateOpensSegment
	}
	return nil
}

// pendingSegmentWritable reports whether component c could write to a segment that is about to be
// opened in log. A leader opens such a segment if it is not the log's sequencer yet. The result is
// Yes if the captured leader already is the sequencer, or if the new segment would keep the
// nodeset. It is never No, because a node may fail before the segment is opened.
func (s *Scenario) pendingSegmentWritable(c *component, log *logState) Tristate {
	evidence := s.evidence
	tail := log.tail()
	leader := evidence.Node(evidence.PartitionState(log.partitionID).Leader)
	if s.unmodified || c.metadataQuorum == No || evidence.selector == nil || leader == nil {
		return Yes
	}
	joinsNodeset := leader.Running == Yes && leader.IsNodesetCandidate() &&
		leader.ID != tail.Sequencer.ID && !slices.Contains(tail.Placement.Nodeset, leader.ID)
	if !joinsNodeset || s.countUnresponsiveCandidates(c) <= evidence.selector.toleratedFailures {
		return Yes
	}
	responds := func(m cluster.Member) bool { return s.logServerResponds(c, anyNode, m) }
	isPredictable := len(evidence.selector.candidates) <= maxRankedCandidates
	if isPredictable && evidence.selector.isAlways(segmentWritable, leader.ID, tail.Placement, responds, s.probe) {
		return Yes
	}
	return s.decide(ruleSequencerFollowsLeader, Unknown)
}

// maxRankedCandidates is the largest number of log servers among which a nodeset is predicted.
const maxRankedCandidates = 256

// nextSegmentWritable reports whether component c could write to the segment that Restate would
// open next in log. Restate prefers the new sequencer, then the members of the previous nodeset,
// and breaks ties by a hash. The result is Unknown if it depends on those ties.
func (s *Scenario) nextSegmentWritable(c *component, log *logState) Tristate {
	selector := s.evidence.selector
	previous := log.lastPlacement()
	switch {
	case selector == nil || s.repair.LogReplication || c.canPlaceSegment == No:
		return c.canPlaceSegment
	case selector.selection.Size == 0:
		return No
	}
	responds := func(m cluster.Member) bool { return s.logServerResponds(c, anyNode, m) }
	quorum := s.evidence.quorumOf(previous)
	keepsNodeset := quorum != nil && !quorum.needsNewNodeset &&
		previous.Replication == selector.replication && len(previous.Nodeset) == selector.selection.Size
	if keepsNodeset && quorum.WriteQuorum(responds) {
		return Yes
	}
	if s.isEveryNodesetWritable(c) {
		return Yes
	}
	if len(selector.candidates) > maxRankedCandidates {
		return Unknown
	}
	return s.selectedNodesetWritable(c, log, responds)
}

// selectedNodesetWritable computes the result of nextSegmentWritable by simulating how Restate
// selects a nodeset. Leadership may pass through other replicas while failures are detected one by
// one, so the result must not depend on which node becomes the sequencer.
func (s *Scenario) selectedNodesetWritable(c *component, log *logState, responds func(cluster.Member) bool) Tristate {
	previous := log.lastPlacement()
	worksWith := func(sequencer cluster.NodeID) bool {
		return s.evidence.selector.isAlways(segmentWritable, sequencer, previous, responds, s.probe)
	}
	failsWith := func(sequencer cluster.NodeID) bool {
		return s.evidence.selector.isAlways(segmentUnwritable, sequencer, previous, responds, s.probe)
	}
	switch leader := s.nextLeader(c, s.evidence.PartitionState(log.partitionID)); {
	case failsWith(NoNode) && lists.All(s.distinctSequencers(c, previous), failsWith):
		return s.decide(ruleNodesetIgnoresLiveness, No)
	case !s.skipsProofs && worksWith(leader) && worksWith(NoNode):
		return Yes
	}
	return Unknown
}

// MayStopLogsWith reports whether a new segment with the given replication property could make one
// of the given logs unwritable, because Restate may place it on log servers that do not respond.
// The servers in the list drained are assumed to be read-only, and are not selected.
//
// It does not check whether enough servers are registered: see cluster.SelectNodeset for that.
func (s *Scenario) MayStopLogsWith(
	replication cluster.Replication, logs []cluster.LogID, drained []cluster.NodeID,
) bool {
	return !s.holdsForNewSegments(segmentWritable, s.evidence.selectorFor(replication, drained), logs)
}

// MayBlockSealsWith reports whether a new segment with the given replication property could lack
// the f-majority that the next leader needs to seal it, in one of the given logs. The arguments are
// those of MayStopLogsWith. It skips the logs that already have that replication property, and
// those that are not writable, which can only gain from a new segment.
func (s *Scenario) MayBlockSealsWith(
	replication cluster.Replication, logs []cluster.LogID, drained []cluster.NodeID,
) bool {
	changing := lists.Filter(logs, func(id cluster.LogID) bool {
		present := s.evidence.logState(id).lastPlacement()
		return (present == nil || present.Replication != replication) && s.LogWritable(id) != No
	})
	return !s.holdsForNewSegments(segmentSealable, s.evidence.selectorFor(replication, drained), changing)
}

// holdsForNewSegments reports whether the claim is certain for the next segment of each of the
// given logs, if the given selector chooses the nodeset. For each log, it is enough that the claim
// is certain in one component. The claim must be segmentWritable or segmentSealable.
func (s *Scenario) holdsForNewSegments(claim segmentClaim, selector *nodesetSelector, logs []cluster.LogID) bool {
	holdsIn := func(c *component, log *logState) bool {
		_, from := s.sequencerIn(c, log)
		responds := func(m cluster.Member) bool { return s.logServerResponds(c, from, m) }
		if selector.holdsForAnyNodeset(claim, responds) {
			return true
		}
		worksWith := func(sequencer cluster.NodeID) bool {
			return selector.isAlways(claim, sequencer, log.lastPlacement(), responds, s.probe)
		}
		leader := s.nextLeader(c, s.evidence.PartitionState(log.partitionID))
		return len(selector.candidates) <= maxRankedCandidates && worksWith(leader) && worksWith(NoNode)
	}
	return lists.All(logs, func(id cluster.LogID) bool {
		log := s.evidence.logState(id)
		return slices.ContainsFunc(s.components, func(c component) bool { return holdsIn(&c, log) })
	})
}

// holdsForAnyNodeset reports whether the claim holds whichever nodeset Restate selects, so that
// there is no need to predict the nodeset. For a seal, it tests all candidates as if they were one
// nodeset. Whether the responding members are an f-majority depends only on those that are missing,
// so an f-majority of all candidates implies one for any subset.
func (selector *nodesetSelector) holdsForAnyNodeset(claim segmentClaim, responds func(cluster.Member) bool) bool {
	switch {
	case lists.All(selector.candidates, responds):
		return true
	case claim == segmentSealable:
		return claim.holds(cluster.NewChecker(selector.candidates, selector.replication), responds)
	}
	return selector.selection.AlwaysHasWriteQuorum(selector.replication, responds)
}

// isEveryNodesetWritable reports whether counting proves that a new segment has a write quorum in
// component c, whichever nodes Restate selects. The evidence must have a selector.
func (s *Scenario) isEveryNodesetWritable(c *component) bool {
	if s.countUnresponsiveCandidates(c) <= s.evidence.selector.toleratedFailures {
		return true
	}
	return s.reachable == nil && s.logRedundancyOf(c).forNewSegments >= 0
}

// distinctSequencers returns the nodes of component c to try as the sequencer of a new segment.
// They are working log servers that are also workers. The last argument is the placement of the
// previous segment, or nil. The result includes every such node in the previous nodeset, but of the
// others only one for each location.
func (s *Scenario) distinctSequencers(c *component, previous *snapshots.Placement) (ids []cluster.NodeID) {
	seen := make(map[cluster.Location]bool)
	for _, member := range s.evidence.selector.candidates {
		switch {
		case !s.logServerResponds(c, anyNode, member), s.evidence.lacksWorkerRole(member.Node):
		case previous != nil && slices.Contains(previous.Nodeset, member.Node):
			ids = append(ids, member.Node)
		case !seen[member.Location]:
			ids = append(ids, member.Node)
			seen[member.Location] = true
		}
	}
	return ids
}

// nextLeader returns the node that leads a partition in component c after a failover, or NoNode if
// that is not known.
func (s *Scenario) nextLeader(c *component, state *PartitionState) cluster.NodeID {
	if c.contains(s.evidence.nodeIndex(state.Leader)) {
		return state.Leader
	}
	alive := lists.Filter(state.Replicas, func(id cluster.NodeID) bool { return c.contains(s.evidence.nodeIndex(id)) })
	if len(alive) == 1 {
		return alive[0]
	}
	return NoNode
}

// lastPlacement returns the placement of the open segment or, if the log is sealed, of the segment
// before the seal marker. It returns nil if that segment is not replicated.
func (l *logState) lastPlacement() *snapshots.Placement {
	if n := len(l.Segments); n > 1 && l.tail().Kind == snapshots.SealMarker {
		return l.Segments[n-2].Placement
	}
	return l.tail().Placement
}

// A roster holds the facts about the nodes configuration that every component needs, so that a
// simulated failure does not have to derive them again.
type roster struct {
	// logServers are the candidates for a new nodeset, and workers those for a new replica set.
	logServers, workers candidatePool
	// needsIngressRole is true if requests are known to need a node with the http-ingress role, and
	// the capture shows which nodes have it.
	needsIngressRole bool
	// unreadVoters are the nodes that may be metadata voters, but whose state could not be read.
	// mayHaveOtherNodes is true if some entry of the nodes configuration could not be read at all.
	// allListed is true if at least the node id of every entry could be read.
	unreadVoters                 []cluster.NodeID
	mayHaveOtherNodes, allListed bool
}

func (e *ClusterEvidence) newRoster() *roster {
	result := &roster{
		logServers: e.newCandidatePool((*snapshots.Node).IsNodesetCandidate),
		workers:    e.newCandidatePool(e.EffectiveNodes.ReplicaCandidateFilter()),
	}
	hasIngress := slices.ContainsFunc(e.NodeStates, func(n Node) bool { return n.HasRole(cluster.RoleHTTPIngress) })
	// a query may omit the column of a role
	document := e.EffectiveNodes.Document
	showsAllRoles := document != nil && document.Kind == documents.NodesConfig &&
		!slices.ContainsFunc(e.NodeStates, func(n Node) bool { return !n.ShowsRoles() })
	showsIngressRole := hasIngress || showsAllRoles
	result.needsIngressRole = e.release.Has(cluster.IngressNeedsRole) && showsIngressRole
	_, result.allListed = e.EffectiveNodes.UnreadableIDs()
	result.mayHaveOtherNodes = !result.allListed
	areMembersListed := len(e.Capture.Observations.MetadataMembers()) > 0
	for node := range e.EffectiveNodes.All() {
		result.mayHaveOtherNodes = result.mayHaveOtherNodes || node.Unreadable
		if node.HasUnreadMemberState() && !areMembersListed {
			result.unreadVoters = append(result.unreadVoters, node.ID)
		}
	}
	return result
}

// A candidatePool holds the nodes from which Restate selects a nodeset or a replica set, with one
// list for each location.
type candidatePool [][]candidate

type candidate struct {
	cluster.Member
	index int // into ClusterEvidence.NodeStates
}

func (e *ClusterEvidence) newCandidatePool(isCandidate func(*snapshots.Node) bool) candidatePool {
	var all []candidate
	for i := range e.NodeStates {
		if node := e.NodeStates[i].Node; isCandidate(node) {
			all = append(all, candidate{e.EffectiveNodes.Member(node.ID), i})
		}
	}
	return lists.GroupBy(all, func(c candidate) cluster.Location { return c.Location })
}

// sample returns enough of the usable candidates to decide whether they can satisfy replication.
// Once a location has a node for each copy, its other nodes make no difference. usable is called
// with indexes into ClusterEvidence.NodeStates.
func (pool candidatePool) sample(replication cluster.Replication, usable func(int) bool) (members []cluster.Member) {
	enough := int(max(replication.Node, replication.Zone, replication.Region))
	members = make([]cluster.Member, 0, min(enough*len(pool), 16))
	for _, candidates := range pool {
		for i, taken := 0, 0; i < len(candidates) && taken < enough; i++ {
			if usable(candidates[i].index) {
				members = append(members, candidates[i].Member)
				taken++
			}
		}
	}
	return members
}
