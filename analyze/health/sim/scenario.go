package sim

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Scenario is one state of the cluster that fits the evidence, in which every node is either up
// or down and every link either works or is broken.
type Scenario struct {
	evidence        *ClusterEvidence
	running, voting []bool
	// reachable[i][j] is whether node i can connect to node j. It is nil if all links work.
	reachable [][]bool
	// brokenLinks are the pairs of node indexes that are not reachable in both directions.
	brokenLinks []nodePair
	// gossipOnly[i][j] is true if nodes i and j consider each other alive although neither can
	// connect to the other, because only small messages get through. It is nil if there is no such
	// pair.
	gossipOnly [][]bool
	components []component
	// unmodified is true if no simulated failure or repair has changed nodes or leaders, so that
	// the reported partition states still apply.
	unmodified bool
	// the metadata store did not respond although a quorum of its members runs
	metadataUnresponsive bool
	// inferredVoters counts the metadata servers that peers consider dead but that must be running,
	// because the metadata store responded.
	inferredVoters int
	// failoverRace is set when several nodes fail together and the outcome depends on the order of
	// detection. All failures together leave too few workers for a new replica set, but the cluster
	// controller may reassign replicas after detecting only the first. Observed on Restate 1.8.1:
	// two runs of the same failure left different partitions unavailable.
	failoverRace bool
	repair       lint.Repair
	// skipsProofs lets nextSegmentWritable return Unknown in place of Yes, which takes longer to
	// prove. See IsLogUnwritable.
	skipsProofs bool
	// decisions collects the decisions of a traced query. It is nil otherwise.
	decisions *[]decision
	// probe is nil outside a Simulator. Queries must test nodes with isRunning or
	// component.contains, which report to it.
	probe *probe
}

// A component is a set of running nodes that consider each other alive, directly or through others.
// Without a network partition there is one component.
type component struct {
	members []bool
	voters  int // most votes that one metadata server can collect
	capabilities
	quorumDoubt      *ModelRule     // why metadataQuorum is Unknown, or nil
	probe            *probe         // that of the scenario
	withoutEndpoints []component    // cached result of withoutEachBrokenEndpoint
	logRedundancy    *logRedundancy // created on first use
	classResults     *classResults  // created on first use
}

// capabilities summarizes what a component as a whole can do. A query can read these fields without
// accessing individual nodes.
type capabilities struct {
	metadataQuorum   Tristate // whether the component can commit metadata changes
	hasController    bool     // an admin node can elect leaders and assign replicas
	hasIngress       bool     // some node accepts client requests
	canPlaceSegment  Tristate // there are enough log servers for a new segment
	canPlaceReplicas bool     // there are enough workers for a new replica set
}

// findBrokenLinks returns the value of Scenario.brokenLinks for the matrix reachable.
func findBrokenLinks(reachable [][]bool) (pairs []nodePair) {
	for a := range reachable {
		for b := range a {
			if !reachable[a][b] || !reachable[b][a] {
				pairs = append(pairs, nodePair{a, b})
			}
		}
	}
	return pairs
}

// markGossipOnlyLinks marks the pairs of nodes that consider each other alive although they are in
// different components, as happens if the network drops only large messages. It reports whether
// there is such a pair.
func (s *Scenario) markGossipOnlyLinks() (found bool) {
	s.gossipOnly = make([][]bool, len(s.reachable))
	for i := range s.reachable {
		s.gossipOnly[i] = make([]bool, len(s.reachable))
		for j := range s.reachable {
			if s.isGossipOnly(i, j) {
				s.gossipOnly[i][j] = true
				found = true
			}
		}
	}
	if !found {
		s.gossipOnly = nil
	}
	return found
}

// isGossipOnly reports whether the nodes at indexes i and j run in different components, are not
// flaky, and one considers the other alive while neither considers the other dead.
func (s *Scenario) isGossipOnly(i, j int) bool {
	bothStable := s.running[i] && s.running[j] && !s.evidence.NodeStates[i].Flaky && !s.evidence.NodeStates[j].Flaky
	forward := s.evidence.links[i][j].considersAlive
	reverse := s.evidence.links[j][i].considersAlive
	alive := max(forward, reverse) == Yes && min(forward, reverse) != No
	hasBoth := func(c component) bool { return c.members[i] && c.members[j] }
	return bothStable && alive && !slices.ContainsFunc(s.components, hasBoth)
}

// provenGossipOnlyLinks returns a copy of s.gossipOnly without the links that are only assumed to
// be broken. A prediction must not rely on those: if other links work, gossip may take another
// path. The links of a node with clock skew are kept, because a fault of that node is what makes
// them uncertain.
func (s *Scenario) provenGossipOnlyLinks() (links [][]bool) {
	e := s.evidence
	for i, row := range s.gossipOnly {
		links = append(links, slices.Clone(row))
		for j := range row {
			proven := min(e.connectivity[i][j], e.connectivity[j][i]) == No
			stays := proven || e.NodeStates[i].ClockSkewed || e.NodeStates[j].ClockSkewed
			links[i][j] = row[j] && stays
		}
	}
	return links
}

// without returns a copy of the scenario in which the given nodes have failed.
func (s *Scenario) without(ids ...cluster.NodeID) *Scenario {
	next := *s
	next.running = slices.Clone(s.running)
	var stopped []cluster.NodeID // those of ids that were running
	for _, id := range ids {
		i := s.evidence.nodeIndex(id)
		if i < 0 {
			continue
		}
		if s.running[i] {
			stopped = append(stopped, id)
		}
		next.running[i] = false
		next.unmodified = false
		// The failed node may be one of the inferred voters. A member votes while it is still
		// starting.
		node := &s.evidence.NodeStates[i]
		isStartingMember := node.Starting && node.IsMetadataMember()
		if s.voting[i] || isStartingMember {
			next.inferredVoters = max(next.inferredVoters-1, 0)
		}
	}
	next.gossipOnly = s.provenGossipOnlyLinks()
	next.computeComponents()
	if len(stopped) > 1 && !next.anyComponentCanPlaceReplicas() && s.anyComponentCanPlaceReplicas() {
		leavesEnoughWorkers := func(id cluster.NodeID) bool { return s.without(id).anyComponentCanPlaceReplicas() }
		next.failoverRace = len(stopped) > maxFailureOrderings || slices.ContainsFunc(stopped, leavesEnoughWorkers)
	}
	return &next
}

// maxFailureOrderings is the largest number of simultaneous failures for which each node is tried
// as the first one detected. Beyond it, a failover race is assumed.
const maxFailureOrderings = 8

func (s *Scenario) anyComponentCanPlaceReplicas() bool {
	return slices.ContainsFunc(s.components, func(c component) bool { return c.canPlaceReplicas })
}

// canConnect reports whether the node at index from can connect to the node at index to.
// It returns true if from is anyNode.
func (s *Scenario) canConnect(from, to int) bool {
	return from < 0 || s.reachable == nil || s.reachable[from][to]
}

// anyNode is the index for the source of a connection if that source is not known or does not
// matter.
const anyNode = -1

// mutuallyAlive reports whether the nodes at indexes a and b consider each other alive without
// relying on gossip through a third node.
func (s *Scenario) mutuallyAlive(a, b int) bool {
	switch {
	case s.reachable == nil:
		return true
	case s.evidence.links[a][b].considersAlive == No, s.evidence.links[b][a].considersAlive == No:
		return false
	case s.reachable[a][b], s.reachable[b][a]:
		return true
	}
	return s.gossipOnly != nil && s.gossipOnly[a][b]
}

// computeComponents divides the running nodes into components.
func (s *Scenario) computeComponents() {
	s.components = nil
	if s.reachable == nil {
		s.components = []component{s.newComponent(s.running)}
		return
	}
	for _, nodeMask := range connectedComponents(s.running, s.mutuallyAlive) {
		s.components = append(s.components, s.newComponent(nodeMask))
	}
}

// newComponent computes the capabilities of the component that consists of the nodes in nodeMask.
func (s *Scenario) newComponent(nodeMask []bool) component {
	c := component{members: nodeMask, voters: s.countVoters(nodeMask), probe: s.probe}
	c.metadataQuorum, c.quorumDoubt = s.hasMetadataQuorumIn(&c)
	c.hasController = s.anyHasRole(nodeMask, cluster.RoleAdmin)
	c.hasIngress = !s.evidence.roster.needsIngressRole || s.anyHasRole(nodeMask, cluster.RoleHTTPIngress)
	c.canPlaceSegment = s.canSelectNodeset(nodeMask)
	c.canPlaceReplicas = s.canSelectReplicas(nodeMask)
	return c
}

// maxBrokenLinkEndpoints limits how many nodes of a component may have a broken link. With more,
// the model does not predict where leaders move.
const maxBrokenLinkEndpoints = 8

// withoutEachBrokenEndpoint returns, for each node of c that has a broken link within c, the
// component that remains without that node. It stops after maxBrokenLinkEndpoints+1 results.
func (s *Scenario) withoutEachBrokenEndpoint(c *component) []component {
	if c.withoutEndpoints != nil {
		return c.withoutEndpoints
	}
	hasBrokenLink := make([]bool, len(c.members))
	for _, pair := range s.brokenLinks {
		if c.members[pair.from] && c.members[pair.to] {
			hasBrokenLink[pair.from], hasBrokenLink[pair.to] = true, true
		}
	}
	c.withoutEndpoints = []component{}
	for end := range c.members {
		if hasBrokenLink[end] && len(c.withoutEndpoints) <= maxBrokenLinkEndpoints {
			nodeMask := slices.Clone(c.members)
			nodeMask[end] = false
			c.withoutEndpoints = append(c.withoutEndpoints, s.newComponent(nodeMask))
		}
	}
	return c.withoutEndpoints
}

func (s *Scenario) anyHasRole(nodeMask []bool, role cluster.Role) bool {
	for i := range nodeMask {
		if nodeMask[i] && s.evidence.NodeStates[i].HasRole(role) {
			return true
		}
	}
	return false
}

// canSelectReplicas reports whether nodeMask has enough workers for a new replica set. If the
// replication is not known, one worker is enough.
func (s *Scenario) canSelectReplicas(nodeMask []bool) bool {
	if s.repair.PartitionReplication {
		return true
	}
	replication := cluster.Replication{Node: 1}
	if table := s.evidence.Capture.Partitions; table != nil && table.Replication.Copies() > 0 {
		replication = table.Replication
	}
	workers := s.evidence.roster.workers.sample(replication, func(i int) bool { return nodeMask[i] })
	return cluster.SelectReplicas(workers, replication).Possible()
}

// canSelectNodeset reports whether some node in nodeMask can reach enough log servers for a new
// segment.
func (s *Scenario) canSelectNodeset(nodeMask []bool) Tristate {
	if s.repair.LogReplication {
		return Yes
	}
	// cached metadata does not include the default provider
	if s.evidence.Capture.Logs == nil || s.evidence.Capture.Logs.DefaultProvider == nil {
		return Unknown
	}
	provider := s.evidence.Capture.Logs.DefaultProvider
	if provider.Kind != snapshots.Replicated {
		return Yes
	}
	possible := func(from int) bool {
		servers := s.evidence.roster.logServers.sample(provider.Replication, func(i int) bool {
			return nodeMask[i] && s.canConnect(from, i)
		})
		return cluster.SelectNodeset(servers, provider.Replication, int(provider.TargetNodesetSize)).Possible()
	}
	if s.reachable == nil {
		return tristateOf(possible(anyNode))
	}
	for from := range nodeMask {
		if nodeMask[from] && possible(from) {
			return Yes
		}
	}
	return No
}

// contains reports whether the node at the given index belongs to the component. It returns false
// for the index -1.
func (c *component) contains(node int) bool {
	if node < 0 {
		return false
	}
	c.probe.lookAt(node)
	return c.members[node]
}

// containsAny reports whether one of the nodes ids belongs to component c.
func (s *Scenario) containsAny(c *component, ids []cluster.NodeID) bool {
	return slices.ContainsFunc(ids, func(id cluster.NodeID) bool { return c.contains(s.evidence.nodeIndex(id)) })
}

// isRunning reports whether the node at the given index runs, in any component.
func (s *Scenario) isRunning(node int) bool {
	s.probe.lookAt(node)
	return s.running[node]
}

func (s *Scenario) isAnyNodeDown() bool {
	for node := range s.running {
		if !s.isRunning(node) {
			return true
		}
	}
	return false
}

// isTraced reports whether the scenario currently records which rules decide its queries, or which
// nodes the queries access.
func (s *Scenario) isTraced() bool {
	recordsLooks := s.probe != nil && s.probe.isRecording
	return s.decisions != nil || recordsLooks
}

// countVoters returns the most votes that one metadata server in nodeMask can collect.
func (s *Scenario) countVoters(nodeMask []bool) (maxVotes int) {
	for candidate, isMember := range nodeMask {
		if !isMember {
			continue
		}
		if s.reachable == nil { // in a fully connected cluster, all nodes get the same count
			return s.votesFor(candidate, nodeMask) + s.inferredVoters
		}
		if s.voting[candidate] {
			maxVotes = max(maxVotes, s.votesFor(candidate, nodeMask))
		}
	}
	return maxVotes + s.inferredVoters
}

// votesFor returns the votes that the node at index candidate, in the component nodeMask, can
// collect. Raft uses direct connections and ignores the verdicts of the failure detector. Measured
// with Restate 1.8.1: a node with a reused generation votes, although its peers refuse all its
// other connections.
func (s *Scenario) votesFor(candidate int, nodeMask []bool) (votes int) {
	for voter := range nodeMask {
		if !s.running[voter] || !s.voting[voter] {
			continue
		}
		switch {
		case voter == candidate,
			s.canConnect(candidate, voter) && s.canConnect(voter, candidate),
			nodeMask[voter] && s.mutuallyAlive(candidate, voter),
			s.evidence.NodeStates[voter].GenerationReused:
			votes++
		}
	}
	return votes
}

// hasMetadataQuorumIn reports whether the nodes in component c have a metadata quorum, and so can
// commit changes to the metadata. The set of voters may be uncertain: nodes whose entry in the
// nodes configuration is unreadable may be voters too, and so may ClusterEvidence.PossibleVoters.
// The result is Unknown if it depends on those nodes. doubt is the reason for a result of Unknown,
// and nil otherwise.
func (s *Scenario) hasMetadataQuorumIn(c *component) (result Tristate, doubt *ModelRule) {
	unreadable := s.evidence.roster.unreadVoters
	living := 0
	for _, id := range unreadable {
		if c.contains(s.evidence.nodeIndex(id)) {
			living++
		}
	}
	members := len(s.evidence.voters.members)
	// At worst, all unreadable nodes are members and none votes. At best, only the living ones are
	// members, and they vote.
	quorumAtWorst := c.voters >= cluster.Majority(members+len(unreadable))
	quorumAtBest := c.voters+living >= cluster.Majority(members+living)
	switch {
	case s.repair.MetadataQuorum:
		return Yes, nil
	case s.metadataUnresponsive:
		return No, nil
	case !s.evidence.roster.allListed, s.evidence.Capture.MetadataStore.MayBeExternal, quorumAtWorst != quorumAtBest:
		return Unknown, ruleQuorumNotCaptured
	case members == 0 && !s.evidence.Capture.MetadataStore.IsExternal:
		return No, nil
	case members == 0 && s.evidence.Capture.Record.MetadataStoreUnresponsive():
		return Unknown, ruleReadInMinority // the reads failed, but prove nothing: see mayHaveReadInMinority
	case members == 0:
		return Yes, nil
	case quorumAtWorst && c.voters < cluster.Majority(s.evidence.maxVoters()):
		return Unknown, ruleVotersNotListed
	}
	return tristateOf(quorumAtWorst), nil
}

// maxVoters returns the largest number of members that the metadata store may have.
func (e *ClusterEvidence) maxVoters() int {
	return len(e.voters.members) + len(e.roster.unreadVoters) + e.voters.maxPossible
}

// Evidence returns the evidence that the scenario is based on. After a repair or the removal of
// nodes, it is a modified copy of the captured evidence.
func (s *Scenario) Evidence() *ClusterEvidence { return s.evidence }
