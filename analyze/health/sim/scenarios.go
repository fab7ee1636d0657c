package sim

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Scenarios is a non-empty list of scenarios that fit the same evidence, the pessimistic one first.
type Scenarios []*Scenario

// Scenarios returns the pessimistic scenario, in which unresponsive nodes are down and uncertain
// links are broken, and the optimistic one, in which all of them work. If nothing is uncertain, it
// returns one scenario. A result that holds in both is assumed to hold in all scenarios between
// them, which a test checks for the captures of real clusters.
func (e *ClusterEvidence) Scenarios() Scenarios {
	isInDoubt := func(n Node) bool { return n.Running == Unknown || n.Voting == Unknown }
	hasUnknownLink := func(outgoing []Tristate) bool { return slices.Contains(outgoing, Unknown) }
	uncertain := slices.ContainsFunc(e.NodeStates, isInDoubt) || slices.ContainsFunc(e.connectivity, hasUnknownLink)
	pessimistic := e.newScenario(Yes)
	if !uncertain {
		return Scenarios{pessimistic}
	}
	return Scenarios{pessimistic, e.newScenario(Unknown)}
}

// newScenario builds the scenario in which a node runs, and a link works, if its Tristate is at
// least threshold: Yes gives the pessimistic scenario and Unknown the optimistic one.
func (e *ClusterEvidence) newScenario(threshold Tristate) *Scenario {
	scenario := &Scenario{
		evidence:   e,
		running:    make([]bool, len(e.NodeStates)),
		voting:     make([]bool, len(e.NodeStates)),
		unmodified: true,
	}
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		scenario.running[i] = node.Running >= threshold
		scenario.voting[i] = node.Voting >= threshold
	}
	scenario.reachable = e.reachabilityAt(threshold)
	scenario.brokenLinks = findBrokenLinks(scenario.reachable)
	scenario.computeComponents()
	if scenario.reachable != nil && scenario.markGossipOnlyLinks() {
		scenario.computeComponents()
	}
	scenario.reconcileWithMetadataStore()
	return scenario
}

// reachabilityAt returns the value for Scenario.reachable, in which a link works if its
// connectivity is at least threshold. It returns nil if all links work and no node considers
// another dead.
func (e *ClusterEvidence) reachabilityAt(threshold Tristate) [][]bool {
	fullyConnected := true
	reachable := make([][]bool, len(e.connectivity))
	for i := range e.connectivity {
		reachable[i] = make([]bool, len(e.connectivity))
		for j := range e.connectivity {
			reachable[i][j] = e.connectivity[i][j] >= threshold
			fullyConnected = fullyConnected && reachable[i][j] && e.links[i][j].considersAlive != No
		}
	}
	if fullyConnected {
		return nil
	}
	return reachable
}

// reconcileWithMetadataStore adjusts the scenario to match how the metadata store behaved during
// the capture. If the store responded, it has a quorum even if gossip shows too few members. If it
// did not respond although a quorum of its members is running, it is marked unresponsive, unless
// the reads may have come from the minority side of a network partition.
func (s *Scenario) reconcileWithMetadataStore() {
	mayHaveQuorum := func(c component) bool { return c.metadataQuorum != No }
	shouldRespond := !s.evidence.mayHaveReadInMinority() && slices.ContainsFunc(s.components, mayHaveQuorum)
	s.metadataUnresponsive = shouldRespond && s.evidence.Capture.Record.MetadataStoreUnresponsive()
	if s.evidence.Capture.Record.MetadataStoreResponded() && s.HasMetadataQuorum() != Yes {
		votes, members := s.MetadataVoters()
		s.inferredVoters = max(cluster.Majority(members)-votes, 0)
	}
	if s.metadataUnresponsive || s.inferredVoters > 0 {
		s.computeComponents()
	}
}

// mayHaveReadInMinority reports whether the capture's reads of the metadata store may have failed
// only because of a network partition. That is possible if the running nodes form several groups,
// or if their only group is a minority. In contrast, a dead node, a lost machine or a broken link
// within a majority would not make all reads fail.
func (e *ClusterEvidence) mayHaveReadInMinority() bool {
	groups := e.ConnectedGroups()
	return len(groups) > 1 || len(groups) == 1 && e.IsInMinority(groups[0][0])
}

// Unanimous returns the result of query if it is the same in all scenarios, and otherwise Unknown.
func (ss Scenarios) Unanimous(query func(*Scenario) Tristate) Tristate {
	first := query(ss[0])
	for _, s := range ss[1:] {
		if query(s) != first {
			return Unknown
		}
	}
	return first
}

// Worst returns the lowest result of query over all scenarios.
func (ss Scenarios) Worst(query func(*Scenario) Tristate) Tristate {
	worst := Yes
	for _, s := range ss {
		worst = min(worst, query(s))
	}
	return worst
}

// Without returns the scenarios that result if the given nodes fail at the same time. The receiver
// is not modified.
func (ss Scenarios) Without(ids ...cluster.NodeID) Scenarios {
	if len(ids) == 0 {
		return ss
	}
	return lists.Map(ss, func(s *Scenario) *Scenario { return s.without(ids...) })
}

// AfterRemoval returns the scenarios that result if the given nodes are removed from the cluster
// and from the membership of its metadata store.
func (ss Scenarios) AfterRemoval(ids ...cluster.NodeID) Scenarios {
	return ss.WithoutVoters(ids...).Without(ids...)
}

// WithoutVoters returns copies of the scenarios in which the given nodes are no longer members of
// the metadata store, so that the size of the quorum depends only on the other members. The votes
// of the given nodes still count for as long as these nodes run.
func (ss Scenarios) WithoutVoters(ids ...cluster.NodeID) Scenarios {
	return lists.Map(ss, func(s *Scenario) *Scenario {
		evidence := *s.evidence
		rest := *s
		evidence.voters.members = lists.Without(s.evidence.voters.members, ids)
		rest.evidence = &evidence
		return rest.without() // recomputes the components
	})
}

// HasNetworkPartition reports whether the running nodes form more than one component in some
// scenario.
func (ss Scenarios) HasNetworkPartition() bool {
	return slices.ContainsFunc(ss, func(s *Scenario) bool { return len(s.components) > 1 })
}

// bestComponentResult returns the highest result of query over all components, because leaders and
// sequencers move to the component in which they can work.
func (s *Scenario) bestComponentResult(query func(*component) Tristate) Tristate {
	best := No
	for i := range s.components {
		best = max(best, query(&s.components[i]))
	}
	return best
}

// HasMetadataQuorum reports whether some component can commit metadata changes.
func (s *Scenario) HasMetadataQuorum() Tristate {
	return s.bestComponentResult(func(c *component) Tristate { return s.metadataQuorumOf(c) })
}

// metadataQuorumOf reports whether component c can commit metadata changes.
func (s *Scenario) metadataQuorumOf(c *component) Tristate {
	if c.quorumDoubt != nil {
		return s.decide(c.quorumDoubt, Unknown)
	}
	return c.metadataQuorum
}

// CanPlaceSegment reports whether some component has enough log servers for a new log segment.
func (s *Scenario) CanPlaceSegment() Tristate {
	return s.bestComponentResult(func(c *component) Tristate { return s.decide(ruleNextSegment, c.canPlaceSegment) })
}

// CanPlaceReplicas reports whether some component has enough workers for a new replica set.
func (s *Scenario) CanPlaceReplicas() Tristate { return tristateOf(s.anyComponentCanPlaceReplicas()) }

// HasIngress reports whether some node accepts client requests.
func (s *Scenario) HasIngress() Tristate {
	return s.bestComponentResult(func(c *component) Tristate { return tristateOf(c.hasIngress) })
}

// LogWritable returns LogOutlook.Write alone, which is faster.
func (s *Scenario) LogWritable(id cluster.LogID) Tristate {
	if s.evidence.IsCreatingLogs() {
		return s.decide(ruleLogNotCreated, Unknown)
	}
	log, known := s.evidence.logState(id), s.classResults()
	class, ok := classOf(log, known.classifier)
	return known.writable.Get(class, ok, func() Tristate { return s.inferWritable(log) })
}

func (s *Scenario) inferWritable(log *logState) Tristate {
	// Counting spare log servers decides most logs, but makes no decisions that could be traced.
	// It first has to index all nodes, which pays only if there are more logs than nodes.
	if !s.isTraced() && s.evidence.logCount > len(s.running) && s.toleratedFailures(log) >= 0 {
		return Yes
	}
	if s.unmodified && s.evidence.ObservedAvailability(log.partitionID) == Yes {
		return s.decide(ruleLeaderAdvances, Yes)
	}
	inferred := s.bestComponentResult(func(c *component) Tristate { return s.logWritableIn(c, log) })
	if doubt := s.evidence.doubtAboutLog(log); doubt != nil {
		return min(inferred, s.decide(doubt, Unknown))
	}
	return inferred
}

// IsLogUnwritable reports whether LogWritable is No in all scenarios. It is faster than asking each
// scenario, because it need not tell Yes from Unknown.
func (ss Scenarios) IsLogUnwritable(id cluster.LogID) bool {
	return !slices.ContainsFunc(ss, func(s *Scenario) bool {
		quick := *s
		quick.skipsProofs = true
		return quick.LogWritable(id) != No
	})
}

// PartitionAvailable reports whether the partition serves requests in some component. For a
// partition that is not in the partition table, it returns No if no worker or no ingress is
// running, and otherwise Unknown.
func (s *Scenario) PartitionAvailable(id cluster.PartitionID) Tristate {
	partition := s.evidence.partition(id)
	if partition == nil {
		return min(s.HasServingRoles(), s.decide(rulePartitionNotCaptured, Unknown))
	}
	if s.evidence.IsCreatingLogs() {
		return s.decide(ruleLogNotCreated, Unknown)
	}
	return s.overrideByObservation(partition)
}

// inferAvailability is PartitionAvailable without the progress samples and the ingress reads.
func (s *Scenario) inferAvailability(partition *snapshots.Partition) Tristate {
	return s.bestComponentResult(func(c *component) Tristate {
		found := s.partitionAvailableIn(c, partition)
		if !s.unmodified && s.reachable != nil && !s.isPlacementIndependent(c, partition, found) {
			found = s.decide(ruleLeaderPlacement, Unknown)
		}
		return min(found, s.runsInvocationsIn(c, partition.ID))
	})
}

// isPlacementIndependent reports whether the availability result found holds wherever leaders and
// sequencers move within component c. If c has broken links, the result must be the same with all
// links working, and without each endpoint of a broken link.
func (s *Scenario) isPlacementIndependent(c *component, partition *snapshots.Partition, found Tristate) bool {
	rest := s.withoutEachBrokenEndpoint(c)
	if len(rest) == 0 {
		return true
	}
	untraced := *s
	untraced.decisions = nil
	fullyConnected := untraced
	fullyConnected.reachable = nil
	if len(rest) > maxBrokenLinkEndpoints || fullyConnected.partitionAvailableIn(c, partition) != found {
		return false
	}
	return lists.All(rest, func(c component) bool { return untraced.partitionAvailableIn(&c, partition) == found })
}

// HasWriteQuorum reports whether, in some component, the writable members of placement's nodeset
// satisfy its replication property. It returns Unknown if placement is nil or incomplete.
func (s *Scenario) HasWriteQuorum(placement *snapshots.Placement) Tristate {
	known := s.classResults()
	composition, ok := compositionOf(placement, known.classifier)
	return known.hasWriteQuorum.Get(composition, ok, func() Tristate {
		if s.countsWriteQuorum(placement) {
			return Yes
		}
		return s.checkQuorum(placement, s.hasWriteQuorumIn)
	})
}

// HasFMajority reports whether, in some component, the responsive members of placement's nodeset
// form an f-majority. It returns Unknown if placement is nil or incomplete. For an open segment,
// see [Scenario.LogOutlook].
func (s *Scenario) HasFMajority(placement *snapshots.Placement) Tristate {
	return s.checkQuorum(placement, s.hasFMajorityIn)
}

// MayLackTail reports whether a log is not known to be writable, and too few members of its open
// segment may be left to determine where that segment ends (its tail). Measured with Restate 1.8.1:
// the partition of such a log can stay without a leader, and a restart of its replicas does not
// help.
func (s *Scenario) MayLackTail(log cluster.LogID) bool {
	outlook := s.LogOutlook(log)
	return outlook.Write != Yes && outlook.LacksMembers()
}

func (s *Scenario) checkQuorum(
	placement *snapshots.Placement, holds func(c *component, from int, quorum *nodesetQuorum) bool,
) Tristate {
	quorum := s.evidence.quorumOf(placement)
	if quorum == nil {
		return s.decide(ruleNodesetNotCaptured, Unknown)
	}
	return s.bestComponentResult(func(c *component) Tristate { return tristateOf(holds(c, anyNode, quorum)) })
}

// CanReplayLog reports whether a new replica of partition could read all records that no snapshot
// covers.
func (s *Scenario) CanReplayLog(partition *snapshots.Partition) Tristate {
	applied := s.evidence.Durability.Partition(partition.ID).StartOn(NoNode).ReplayAfter
	return s.bestComponentResult(func(c *component) Tristate { return s.logReadableIn(c, partition, applied) })
}

// MetadataVoters returns the largest number of metadata servers that can work together, and the
// total number of members.
func (s *Scenario) MetadataVoters() (alive, members int) {
	for i := range s.components {
		alive = max(alive, s.components[i].voters)
	}
	return alive, len(s.evidence.voters.members)
}
