package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// The rules by which the progress samples and the ingress reads of a capture override the model.
var (
	ruleLeaderAdvances = &ModelRule{
		Name: "leader-advances", MeasuredOn: on1712And181,
		Source: "A leader whose applied LSN grows appends records, reads them back and applies them.",
	}
	ruleLeaderStalls = &ModelRule{
		Name: "leader-stalls", MeasuredOn: on1712And181,
		Source: "A record that was stored before the first sample and is not applied in " +
			"the second blocks all later records.",
		Doubt: "A leader does not apply the records of its log, " +
			"and the capture does not show whether the log is the cause.",
	}
	ruleReadsTimeOut = &ModelRule{
		Name: "reads-time-out", MeasuredOn: on1712And181,
		Source: "A read takes the route of a real request. In 54 of 54 cases, " +
			"a write failed through an ingress whose read had timed out.",
		Doubt: "No read of the partition got a response, but most ingresses could not be asked.",
	}
	ruleReadsSkipped = &ModelRule{
		Name:   "reads-skipped",
		Source: "The capture script stops asking a leader through an ingress after a read has timed out.",
		Doubt:  "The partition was not tested, because a read of another partition with the same leader timed out.",
	}
	ruleReadsContradictProgress = &ModelRule{
		Name: "reads-contradict-progress",
		Source: "A leader can apply records that do not come from an ingress, " +
			"and a slow ingress can exceed the timeout of a read.",
		Doubt: "The leader applies records, but reads through most ingresses timed out, and none got a response.",
	}
	ruleSequencerUnreached = &ModelRule{
		Name: "sequencer-unreached", MeasuredOn: on181,
		Source: "Leaders on a node that lost large packets responded to reads, and could not append.",
		Doubt: "None of the queried nodes reaches the sequencer of the log, " +
			"so the capture does not show whether the log accepts records.",
	}
	ruleSealOutlastsFault = &ModelRule{
		Name: "seal-outlasts-fault", MeasuredOn: on1712And181,
		Source: "In 8 of 9 cases, a leader with a broken or lossy link responded to reads, " +
			"and opened no segment after a seal.",
		Doubt: "The log is sealed, and its leader has a network fault that may keep it from opening a new segment.",
	}
	ruleNoSegmentFollows = &ModelRule{
		Name: "no-segment-follows", MeasuredOn: on181,
		Source: "A partition with an active leader and a sealed last segment acknowledged no write for 160 s.",
		Doubt: "The last segment of the log is sealed, and none follows it. " +
			"No log server that responded has its last records, so Restate may be unable to open the next.",
	}
	ruleAppendUnconfirmed = &ModelRule{
		Name: "append-unconfirmed", MeasuredOn: on181,
		Source: "A partition did not respond while its last record was on one log server, and no peer reached another.",
		Doubt:  "The last record of the log has too few copies, unless a log server that did not respond has it.",
	}
	ruleStallMayEnd = &ModelRule{
		Name: "stall-may-end", MayImprove: true,
		Source: "The cause of an observed outage may be on the leader, and end with its process.",
		Doubt:  "The partition is unavailable now, and the capture does not show whether another leader would work.",
	}
)

// A verdict is the availability of a partition according to observations, together with the rule
// that derives it. The zero value means that the observations allow no conclusion.
type verdict struct {
	rule *ModelRule
	// available replaces the result of the model if it is Yes or No. Unknown limits that result.
	available Tristate
}

// ObservedAvailability returns Yes if the samples of the capture show that the partition applies
// records, No if the samples or the reads show that it serves no requests, and Unknown if its
// availability has to be inferred.
func (e *ClusterEvidence) ObservedAvailability(id cluster.PartitionID) Tristate {
	if e.Capture.Progress == nil {
		return Unknown
	}
	if observed := e.PartitionState(id).observed; observed.rule != nil {
		return observed.available
	}
	return Unknown
}

// LeaderProgress returns whether the leader of partition advances, according to the capture's
// repeated samples of its position in the log. It ignores samples that were taken on the minority
// side of a network partition.
func (e *ClusterEvidence) LeaderProgress(partition *snapshots.Partition) evidence.LeaderProgress {
	return e.Capture.Progress.OfLeader(partition.ID, e.logState(partition.Log).Log, e.isTrustedObserver)
}

func (e *ClusterEvidence) isTrustedObserver(id cluster.NodeID) bool { return !e.IsInMinority(id) }

// RespondedToRead reports whether partition id responded to one of the test reads that a full
// capture sends through each node's ingress. A response counts only if that node is known to be
// running, and is not on the minority side of a network partition, where it may have reached an
// outdated leader.
func (e *ClusterEvidence) RespondedToRead(id cluster.PartitionID) bool {
	return e.PartitionState(id).leaderResponded
}

// IsInMinority reports whether the given node is on the minority side of a possible network
// partition. That side cannot elect leaders, and the other side may have replaced its leaders
// without its knowledge.
func (e *ClusterEvidence) IsInMinority(id cluster.NodeID) bool { return e.inMinority[id] }

// markMinority fills in e.inMinority. A group of connected nodes is a minority if it lacks a
// majority of the metadata voters or, with an external metadata store, a majority of the nodes that
// may be running. A group is never a minority if no node outside it may be running.
func (e *ClusterEvidence) markMinority() {
	e.inMinority = make(map[cluster.NodeID]bool)
	mayRun := len(e.NodesWhere(func(n *Node) bool { return n.Running != No }))
	for _, group := range e.ConnectedGroups() {
		hasMajority := len(group) >= cluster.Majority(mayRun)
		if len(e.voters.members) > 0 {
			voters := len(lists.Filter(group, e.IsVoter))
			hasMajority = voters >= cluster.Majority(len(e.voters.members))
		}
		for _, id := range group {
			e.inMinority[id] = !hasMajority && len(group) < mayRun
		}
	}
}

// hasIngress reports whether the node may be running, and accepts client requests if it does.
func (n *Node) hasIngress() bool {
	return n.Running != No && !n.replaced && n.HasRole(cluster.RoleHTTPIngress)
}

// IngressReads returns the test reads that the capture sent to the given partition through the
// ingresses. It omits reads through nodes that are down or have no ingress. Those prove nothing,
// because a frozen node accepts connections, and another service may listen on the port.
func (e *ClusterEvidence) IngressReads(id cluster.PartitionID) []evidence.IngressRead {
	return slices.DeleteFunc(slices.Clone(e.Capture.Progress.ReadsOf(id)), func(read evidence.IngressRead) bool {
		node := e.Node(read.Node)
		return node == nil || !node.hasIngress()
	})
}

// isMissedByEveryProbe reports whether other ingresses responded to reads, while neither a read nor
// an observation shows node id as running. Without an admin node, nothing else shows a dead node.
func (e *ClusterEvidence) isMissedByEveryProbe(id cluster.NodeID) bool {
	othersResponded := false
	for _, read := range e.Capture.Progress.Reads() {
		if read.Result == evidence.ReadResponded && read.Node == id {
			return false
		}
		othersResponded = othersResponded || read.Result == evidence.ReadResponded
	}
	showsRunning := func(o evidence.Observation) bool { return o.State.IsRunning() }
	return othersResponded && !slices.ContainsFunc(e.Capture.Observations.ForTarget(id), showsRunning)
}

// nodesThatServedReads returns the nodes that took part in a read that got a response: as its
// ingress, or as the leader of its partition before and after it.
func (e *ClusterEvidence) nodesThatServedReads() map[cluster.NodeID]bool {
	served := make(map[cluster.NodeID]bool)
	for _, read := range e.Capture.Progress.Reads() {
		if read.Result == evidence.ReadResponded {
			served[read.Node] = true
			if leadership := e.Capture.Leadership(read.Partition); leadership.IsSampled {
				served[leadership.Node] = true
			}
		}
	}
	return served
}

// inferLinksFromReads fills in the links that no query covered, such as those from nodes without
// the admin role. The link from an ingress to a leader works if a read of that leader got a
// response. It is broken if a read timed out that succeeded through another ingress. Restate 1.6
// has no table that shows links, so there the reads are the only evidence of a broken one.
func (e *ClusterEvidence) inferLinksFromReads() {
	if e.Capture.Progress == nil || e.links == nil {
		return
	}
	e.adoptProbedLinks(e.linksProbedByReads())
}

// linksProbedByReads returns, for each link from an ingress to a leader, whether the test reads
// over that link got a response. The value is Unknown if the reads disagree.
func (e *ClusterEvidence) linksProbedByReads() map[nodePair]Tristate {
	isSteady := func(i int) bool { return i >= 0 && e.NodeStates[i].isStable() && e.NodeStates[i].isSettled() }
	responded := func(read evidence.IngressRead) bool { return read.Result == evidence.ReadResponded }
	works := make(map[nodePair]Tristate) // Unknown if the reads of two partitions disagree
	for partition := range e.Capture.EffectiveMetadata().Partitions.All() {
		leadership := e.Capture.Leadership(partition.ID)
		reads := e.IngressReads(partition.ID)
		leader := e.nodeIndex(leadership.Node)
		hasSteadyLeader := !leadership.HasChanged && leadership.Node != 0 && isSteady(leader)
		if !hasSteadyLeader || !slices.ContainsFunc(reads, responded) {
			continue
		}
		for _, read := range reads {
			route := nodePair{e.nodeIndex(read.Node), leader}
			result := tristateOf(responded(read))
			if read.Result == evidence.ReadSkipped || !isSteady(route.from) {
				continue
			}
			if earlier, known := works[route]; known && earlier != result {
				result = Unknown
			}
			works[route] = result
		}
	}
	return works
}

// adoptProbedLinks applies the result of linksProbedByReads to the links that are still unknown.
func (e *ClusterEvidence) adoptProbedLinks(works map[nodePair]Tristate) {
	var confirmed []nodePair // applied once all broken links are known
	for route, result := range works {
		forward := &e.links[route.from][route.to]
		if forward.canConnect != Unknown {
			continue
		}
		switch result {
		case No:
			forward.canConnect = No
		case Yes:
			confirmed = append(confirmed, route)
		}
	}
	for _, route := range confirmed {
		// behind a network fault, a former leader may have responded
		forward := &e.links[route.from][route.to]
		reverse := e.links[route.to][route.from]
		if forward.considersAlive != No && reverse.considersAlive != No && reverse.canConnect != No {
			forward.canConnect = Yes
		}
	}
}

// applyProgress corrects the states of all partitions according to the progress samples (repeated
// queries of the positions in the log) and the test reads through the ingresses. These take
// precedence over conclusions from a single query of the SQL tables.
func (e *ClusterEvidence) applyProgress() {
	if e.Capture.Progress == nil {
		return
	}
	ingresses := len(e.NodesWhere((*Node).hasIngress))
	unreached := e.findUnreachedNodes()
	hanging := e.findHangingRoutes()
	for _, partition := range e.EffectivePartitions {
		state := e.PartitionState(partition.ID)
		log := e.logState(partition.Log)
		trend := e.LeaderProgress(&partition).Trend
		reads := e.summarizeReads(partition.ID, hanging)
		state.LeaderChanged = e.Capture.Leadership(partition.ID).IsChangeSampled
		state.leaderResponded = reads.respondedInMajority > 0
		state.observed = judgeProgress(trend, reads, ingresses)
		if state.observed.rule == nil {
			state.observed = e.doubtUntestedPartition(state.Leader, log, reads, unreached)
		}
		if trend == evidence.Advancing {
			delete(e.sequencerInBackoff, log.ID)
		}
		// Signs that the partition has no working leader are void if one was observed.
		// A leader that responds to reads may still be far behind its log.
		readProvesLeader := state.leaderResponded && e.release.Has(cluster.ReadsProveLeader)
		if trend != evidence.NotCompared || readProvesLeader {
			lagging, _ := e.Capture.Live.StalledLeader(partition.ID, log.Log)
			state.CannotStart = false
			state.awaitsLeader = false
			state.Stalled = trend == evidence.NotCompared && lagging != nil
			state.leaderCatchingUp = false
		}
	}
}

// judgeProgress derives the availability of a partition from two observations: whether its leader
// advances, and how the test reads of the partition ended. ingresses is the number of ingresses
// that may be running.
func judgeProgress(trend evidence.Trend, reads readSummary, ingresses int) verdict {
	onlyTimeouts := reads.responded == 0 && reads.timedOut > 0
	majorityTimedOut := onlyTimeouts && reads.timedOut+reads.leaderTimedOut >= cluster.Majority(ingresses)
	switch {
	case majorityTimedOut && trend == evidence.Advancing:
		return verdict{ruleReadsContradictProgress, Unknown}
	case majorityTimedOut:
		return verdict{ruleReadsTimeOut, No}
	case trend == evidence.Advancing:
		return verdict{ruleLeaderAdvances, Yes}
	case trend == evidence.Stalled:
		return verdict{ruleLeaderStalls, No}
	case onlyTimeouts:
		return verdict{ruleReadsTimeOut, Unknown}
	}
	return verdict{}
}

// doubtUntestedPartition handles a partition that was seen neither to advance nor to fail. It
// returns a verdict of Unknown if there is a reason to doubt that the partition is available, and
// otherwise the zero verdict. The last argument is the result of findUnreachedNodes.
func (e *ClusterEvidence) doubtUntestedPartition(
	leader cluster.NodeID, log *logState, reads readSummary, unreached map[cluster.NodeID]bool,
) verdict {
	hasNetworkFault := func(id cluster.NodeID) bool { return unreached[id] || e.hasBrokenLink(id) }
	switch tail := log.tail(); {
	case tail.Placement != nil && unreached[tail.Sequencer.ID]:
		return verdict{ruleSequencerUnreached, Unknown}
	case tail.Kind == snapshots.SealMarker && hasNetworkFault(leader):
		return verdict{ruleSealOutlastsFault, Unknown}
	case reads.responded == 0 && reads.skipped > 0:
		return verdict{ruleReadsSkipped, Unknown}
	}
	return verdict{}
}

// doubtSealedSegments marks the availability of a partition as unknown if its log may be unable to
// continue. That is so if log servers have sealed the open segment, no later segment was reported,
// and no responding member has the last committed record. The partition's leader still appears
// active in that state.
//
// A seal alone is no sign of a fault: an idle log gets its next segment with the next append,
// provided that some member still has the last committed record.
func (e *ClusterEvidence) doubtSealedSegments() {
	if !e.HasLivenessData {
		return
	}
	live := e.Capture.Live
	for _, partition := range e.EffectivePartitions {
		state := e.PartitionState(partition.ID)
		log := e.logState(partition.Log)
		if len(log.sealedOn) == 0 || state.observed.rule != nil || live.HasLogletAfter(log.tail().Loglet) {
			continue
		}
		if e.lacksLastCommittedRecord(partition.ID, log.tail()) {
			state.observed = verdict{ruleNoSegmentFollows, Unknown}
		}
	}
}

// doubtPendingAppends marks the availability of a partition as unknown if its sequencer waits to
// retry an append, unless a log server that could not be queried has stored the record.
func (e *ClusterEvidence) doubtPendingAppends() {
	if len(e.reported.loglets) == 0 {
		return
	}
	noNode := func(cluster.NodeID) bool { return false }
	for _, partition := range e.EffectivePartitions {
		state := e.PartitionState(partition.ID)
		isDecided := state.observed.rule != nil || state.recentlyApplied || e.sequencerInBackoff[partition.Log]
		if !isDecided && e.showsSequencerInBackoff(e.logState(partition.Log), noNode) {
			state.observed = verdict{ruleAppendUnconfirmed, Unknown}
		}
	}
}

// lacksLastCommittedRecord reports whether no log server that responded holds the last record of
// segment that is known to be committed, or that a replica of partition id has applied.
func (e *ClusterEvidence) lacksLastCommittedRecord(id cluster.PartitionID, segment *snapshots.Segment) bool {
	const firstOffset = 1              // that of the record at the base LSN
	var heldTail, committedTail uint64 // a tail is the offset after the last record
	for _, row := range e.Capture.Live.LogletWorkers(segment) {
		heldTail = max(heldTail, uint64(row.LocalTail))
		committedTail = max(committedTail, uint64(row.GlobalTail))
	}
	for _, processor := range e.Capture.Live.ProcessorsOf(id) {
		if processor.LastAppliedLSN >= segment.BaseLSN {
			appliedOffset := firstOffset + uint64(processor.LastAppliedLSN-segment.BaseLSN)
			committedTail = max(committedTail, appliedOffset+1)
		}
	}
	return heldTail < committedTail
}

// A readSummary counts the ingresses by the result of their read of one partition.
type readSummary struct {
	responded, timedOut, skipped int
	respondedInMajority          int // see ClusterEvidence.IsInMinority
	// leaderTimedOut counts the skipped reads whose ingress timed out on the same leader.
	leaderTimedOut int
}

// An ingressRoute is the path of a request from an ingress to a leader, which may be NoNode.
type ingressRoute struct{ ingress, leader cluster.NodeID }

// findHangingRoutes returns the routes on which a read timed out.
func (e *ClusterEvidence) findHangingRoutes() map[ingressRoute]bool {
	hanging := make(map[ingressRoute]bool)
	for _, partition := range e.EffectivePartitions {
		for _, read := range e.Capture.Progress.ReadsOf(partition.ID) {
			if read.Result == evidence.ReadTimedOut {
				hanging[ingressRoute{read.Node, e.PartitionState(partition.ID).Leader}] = true
			}
		}
	}
	return hanging
}

func (e *ClusterEvidence) summarizeReads(id cluster.PartitionID, hanging map[ingressRoute]bool) (sum readSummary) {
	for _, read := range e.IngressReads(id) {
		switch read.Result {
		case evidence.ReadResponded:
			sum.responded++
			if !e.IsInMinority(read.Node) && e.Node(read.Node).Running == Yes {
				sum.respondedInMajority++
			}
		case evidence.ReadTimedOut:
			sum.timedOut++
		case evidence.ReadSkipped:
			sum.skipped++
			if hanging[ingressRoute{read.Node, e.PartitionState(id).Leader}] {
				sum.leaderTimedOut++
			}
		}
	}
	return sum
}

// hasBrokenLink reports whether node id is registered, and its link to a running peer is broken.
func (e *ClusterEvidence) hasBrokenLink(id cluster.NodeID) bool {
	i := e.nodeIndex(id)
	for j := range e.links {
		if i >= 0 && e.isLinkBroken(i, j) == Yes {
			return true
		}
	}
	return false
}

// findUnreachedNodes returns the running nodes that exchanged data with no observer: every query
// that an observer sent to the node failed, and so did the node's own queries to its peers. A node
// that only observers in a minority asked, or none, is not included.
func (e *ClusterEvidence) findUnreachedNodes() map[cluster.NodeID]bool {
	failed := make(map[[2]cluster.NodeID]bool) // by observer and target
	for i := range e.Capture.Observations {
		if o := &e.Capture.Observations[i]; o.State == evidence.Offline && !o.FromClient {
			failed[[2]cluster.NodeID{o.Observer, o.Target.ID}] = true
		}
	}
	asked := make(map[cluster.NodeID]bool)
	reached := make(map[cluster.NodeID]bool)
	for i := range e.links {
		for j := range e.links {
			if i == j || !e.observed.nodes[i].reportedPeers || e.NodeStates[j].Running != Yes {
				continue
			}
			observer, target := e.NodeStates[i].ID, e.NodeStates[j].ID
			if !e.IsInMinority(observer) {
				asked[observer], asked[target] = true, true
			}
			if !failed[[2]cluster.NodeID{observer, target}] {
				reached[observer], reached[target] = true, true
			}
		}
	}
	for id := range reached {
		delete(asked, id)
	}
	return asked
}

// doubtAboutLog checks whether an observation of the log's partition, such as a stalled leader,
// forbids the conclusion that log is writable. It returns the rule for that observation, or nil if
// there is none.
func (e *ClusterEvidence) doubtAboutLog(log *logState) *ModelRule {
	if e.Capture.Progress == nil && len(e.reported.loglets) == 0 {
		return nil
	}
	switch rule := e.PartitionState(log.partitionID).observed.rule; rule {
	case ruleLeaderStalls, ruleSequencerUnreached, ruleSealOutlastsFault, ruleNoSegmentFollows, ruleAppendUnconfirmed:
		return rule
	}
	return nil
}

// overrideByObservation returns the availability of partition in the scenario: what the capture
// observed, or else the result of the model.
//
// An observed outage is assumed to continue if more nodes fail, unless the partition's leader is
// among them. Observed progress counts only for the cluster as captured, and is ignored in a
// modified scenario.
func (s *Scenario) overrideByObservation(partition *snapshots.Partition) Tristate {
	state := s.evidence.PartitionState(partition.ID)
	observed := state.observed
	isOutdated := observed.available == Yes && !s.unmodified
	if observed.rule == nil || isOutdated {
		return s.inferAvailability(partition)
	}
	switch leader := s.evidence.nodeIndex(state.Leader); {
	case observed.available == Yes: // a leader with a disabled scheduler applies records too
		return s.decide(observed.rule, s.bestComponentResult(func(c *component) Tristate {
			leadsElsewhere := leader >= 0 && s.isRunning(leader) && !c.contains(leader)
			if leadsElsewhere {
				return No
			}
			return min(tristateOf(c.hasIngress), s.runsInvocationsIn(c, partition.ID))
		}))
	case observed.available == Unknown:
		return min(s.inferAvailability(partition), s.decide(observed.rule, Unknown))
	case leader >= 0 && s.hasFailedSinceCapture(leader):
		return min(s.inferAvailability(partition), s.decide(ruleStallMayEnd, Unknown))
	}
	return s.decide(observed.rule, No)
}

// hasFailedSinceCapture reports whether the node at index i ran during the capture, and is down in
// this modified scenario.
func (s *Scenario) hasFailedSinceCapture(i int) bool {
	return !s.unmodified && s.evidence.NodeStates[i].Running == Yes && !s.isRunning(i)
}
