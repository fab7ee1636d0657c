package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// restartOf returns the Downtime of restarting the given nodes, or any node if none is given.
func restartOf(ids ...cluster.NodeID) actions.Downtime {
	return actions.Downtime{Nodes: ids, AnyNode: len(ids) == 0}
}

// interrupts reports whether clients or the metadata store are certain to be affected by a loss.
func interrupts(loss sim.Loss) bool { return loss.Metadata || len(loss.Partitions) > 0 }

// addLoss records in total what is lost while the given nodes are down.
func addLoss(total *actions.Interruption, lost sim.Loss, nodes ...cluster.NodeID) {
	if interrupts(lost) || lost.Uncertain {
		total.Nodes = append(total.Nodes, nodes...)
		total.Partitions = lists.SortedUnion(total.Partitions, lost.Partitions)
		total.Quorum = total.Quorum || lost.Metadata
		total.Uncertain = total.Uncertain || lost.Uncertain
	}
}

// A simulator predicts the effect of steps on one assessed cluster.
type simulator struct {
	status *health.Status
	budget sim.Budget // beyond it, the effect of a restart is reported as unknown
	// states caches the results of stateAfter, because many findings have the same steps.
	states []*clusterState
	// unsealable caches the result of unsealableSegments. It is nil before the first call.
	unsealable []health.LogPlacement
	// missing caches the result of missingMembers in the same way.
	missing []cluster.NodeID
}

// A clusterState is the cluster at one point of a list of steps.
type clusterState struct {
	progress
	scenarios sim.Scenarios
	// failures simulates node failures in scenarios. It is nil before the first call of simulate.
	failures *sim.Simulator
}

// progress is the effect of the steps that are done. Its lists are in ascending order.
type progress struct {
	repaired       []cluster.NodeID // nodes that were started or repaired
	leftMetadata   []cluster.NodeID // nodes that were removed from the metadata store
	joinedMetadata []cluster.NodeID // nodes that were added to the metadata store
	drained        []cluster.NodeID // log servers that were made read-only, or marked as data-loss
	movedLogs      []cluster.LogID  // logs that got a new segment since the last change of the log servers
	widenedLogs    []cluster.LogID  // logs that were spread over all log servers
}

func (p progress) equal(other progress) bool {
	return slices.Equal(p.repaired, other.repaired) && slices.Equal(p.leftMetadata, other.leftMetadata) &&
		slices.Equal(p.drained, other.drained) && slices.Equal(p.movedLogs, other.movedLogs) &&
		slices.Equal(p.joinedMetadata, other.joinedMetadata) && slices.Equal(p.widenedLogs, other.widenedLogs)
}

// stateAfter returns the state of the cluster once the steps have made the given progress. If the
// budget is spent, a new state has the captured scenarios, and is not cached.
func (s *simulator) stateAfter(done progress) *clusterState {
	if len(s.status.Unresponsive) == 0 { // where new segments go matters only while a node is down
		done.drained, done.movedLogs = nil, nil
	}
	for _, state := range s.states {
		if state.progress.equal(done) {
			return state
		}
	}
	state := &clusterState{progress: done, scenarios: s.status.ResponsiveView()}
	if s.budget.ReserveRepair(s.status.Evidence()) {
		if len(done.repaired)+len(done.leftMetadata) > 0 {
			repaired := state.scenarios.AfterRepair(&lint.Repair{Nodes: done.repaired})
			state.scenarios = s.withoutFormerMembers(repaired, done)
		}
		if len(done.joinedMetadata) > 0 {
			state.scenarios = state.scenarios.WithVoters(done.joinedMetadata...)
		}
		if len(done.widenedLogs) > 0 {
			state.scenarios = state.scenarios.WithWideNodesets(done.widenedLogs...)
		}
		s.states = append(s.states, state)
	}
	return state
}

// withoutFormerMembers returns scenarios without the nodes that are down and have left the metadata
// store.
func (s *simulator) withoutFormerMembers(scenarios sim.Scenarios, done progress) sim.Scenarios {
	isDown := func(id cluster.NodeID) bool { return !s.status.IsUp(id) && !lists.HasSorted(done.repaired, id) }
	if gone := lists.Filter(done.leftMetadata, isDown); len(gone) > 0 {
		return scenarios.AfterRemoval(gone...)
	}
	return scenarios
}

func (s *simulator) isRunning(state *clusterState, id cluster.NodeID) bool {
	return s.status.IsUp(id) || slices.Contains(state.repaired, id)
}

// lossWithout returns what becomes unavailable in state while the nodes ids are down.
func (s *simulator) lossWithout(state *clusterState, ids ...cluster.NodeID) sim.Loss {
	var loss sim.Loss
	if former := state.formerVoters(ids); len(former) > 0 {
		loss = sim.NewSimulator(state.scenarios.WithoutVoters(former...)).LossWithout(&s.budget, ids...)
	} else {
		loss = s.simulate(state, ids)
	}
	loss = s.afterMove(state, loss, ids)
	// in metadata alone, what is unknown with all nodes up is no effect of the restart
	if !loss.Uncertain && s.status.Basis != health.MetadataOnly {
		loss.Uncertain = loss.LeavesUnknown()
	}
	return loss
}

// simulate returns what becomes unavailable in the scenarios of state if the given nodes go down.
// If it needs a new sim.Simulator, it caches that in state.
func (s *simulator) simulate(state *clusterState, ids []cluster.NodeID) sim.Loss {
	hasCapturedScenarios := len(state.repaired)+len(state.joinedMetadata)+len(state.widenedLogs) == 0 &&
		lists.All(state.leftMetadata, s.status.IsUp)
	if hasCapturedScenarios {
		return s.status.LossWithout(&s.budget, ids...)
	}
	if state.failures == nil {
		state.failures = sim.NewSimulator(state.scenarios)
	}
	return state.failures.LossWithout(&s.budget, ids...)
}

// afterMove adjusts loss, which lists what becomes unavailable while the nodes in ids are down. The
// simulation uses the captured nodesets, so it can be too pessimistic about the logs that got a new
// segment in state, and about their partitions.
//
// The adjustment applies only if Restate cannot select a node that is down. A new nodeset then
// counts as the old one with all members running, provided that enough log servers and a metadata
// quorum remain.
func (s *simulator) afterMove(state *clusterState, loss sim.Loss, ids []cluster.NodeID) sim.Loss {
	down := lists.Filter(s.status.Unresponsive, func(other cluster.NodeID) bool { return !s.isRunning(state, other) })
	maySelectDownNode := slices.ContainsFunc(down, func(other cluster.NodeID) bool {
		return s.status.Evidence().Node(other).IsNodesetCandidate() && !slices.Contains(state.drained, other)
	})
	if len(state.movedLogs) == 0 || len(down) == 0 || maySelectDownNode || loss.Incomplete {
		return loss
	}
	meanwhile := state.scenarios.WithoutVoters(state.formerVoters(ids)...).Without(ids...)
	capacity := min(
		meanwhile.Unanimous((*sim.Scenario).CanPlaceSegment),
		meanwhile.Unanimous((*sim.Scenario).HasMetadataQuorum))
	allRunning := s.stateAfter(progress{repaired: lists.SortedUnion(state.repaired, down)})
	withFullNodesets := allRunning.scenarios.Without(ids...)
	return loss.Mitigated(func(part sim.Part) sim.Tristate {
		if part.Kind == sim.MetadataPart || !lists.HasSorted(state.movedLogs, part.Log) {
			return sim.No
		}
		if part.Kind == sim.PartitionPart && s.losesLastUsableReplica(state, part.Partition, ids) {
			return sim.No
		}
		return min(capacity, withFullNodesets.Availability(part).Unanimous)
	})
}

// losesLastUsableReplica reports whether the stop of the given nodes leaves a partition without a
// replica that is ready to lead, while no other replica can catch up because old records are only on
// nodes that are down. A new segment does not change that, because it holds only new records.
func (s *simulator) losesLastUsableReplica(
	state *clusterState, id cluster.PartitionID, stopped []cluster.NodeID,
) bool {
	facts := s.status.Evidence()
	partition := facts.PartitionState(id)
	isUp := func(node cluster.NodeID) bool { return s.isRunning(state, node) && !slices.Contains(stopped, node) }
	isWaiting := func(replica evidence.ProcessorStatus) bool { return facts.AwaitsMissingRecords(&replica) }
	ready := lists.Without(partition.Replicas, partition.StartingReplicas)
	if !partition.ReplicasKnown || slices.ContainsFunc(ready, isUp) {
		return false
	}
	return slices.ContainsFunc(facts.Capture.Live.ProcessorsOf(id), isWaiting) ||
		facts.Durability.Partition(id).CanReadLog(isUp) == sim.No
}

// lossDuring returns what becomes unavailable in state while id is down, as one of the nodes that a
// step takes down in turn.
func (s *simulator) lossDuring(state *clusterState, nodes []cluster.NodeID, id cluster.NodeID) sim.Loss {
	if len(nodes) > 1 {
		return s.lossWithout(state, id).InRollingRestart()
	}
	return s.lossWithout(state, id)
}

// nodesTakenDown returns the nodes that are running in state and that downtime applies to.
func (s *simulator) nodesTakenDown(state *clusterState, downtime actions.Downtime) []cluster.NodeID {
	nodes := lists.SortedUnion(downtime.Nodes)
	if downtime.AnyNode {
		nodes = nil
		for i := range s.status.Evidence().NodeStates {
			nodes = append(nodes, s.status.Evidence().NodeStates[i].ID)
		}
	}
	return lists.Filter(nodes, func(id cluster.NodeID) bool { return s.isRunning(state, id) })
}

// harm measures all that is not available while each node of downtime is down: 2 for each
// unavailable part of the cluster, and 1 for each unknown one. It serves to compare two states.
func (s *simulator) harm(state *clusterState, downtime actions.Downtime) (sum int) {
	for _, id := range s.nodesTakenDown(state, downtime) {
		for effect := range s.lossWithout(state, id).Effects {
			if effect.Kind != sim.LogPart || s.status.Partitions.Total == 0 { // otherwise its partition counts
				sum += int(sim.Yes - effect.After.Unanimous)
			}
		}
	}
	return sum
}

// addDowntimeWarning simulates a step that takes running nodes down. It sets step.Interruption, and
// appends a warning about what becomes unavailable meanwhile. It does nothing for other steps, or
// if the cluster was not assessed.
func (m *model) addDowntimeWarning(step *actions.Step) {
	if !step.Downtime.IsZero() && m.isAssessed() {
		state := m.stateAfter(m.progress)
		step.Interruption = m.interruption(state, step.Downtime)
		step.Warning = step.Warning.Append(m.warning(state, step))
	}
}

// interruption returns the effect of downtime in state.
func (s *simulator) interruption(state *clusterState, downtime actions.Downtime) (all actions.Interruption) {
	nodes := s.nodesTakenDown(state, downtime)
	if downtime.Together && len(nodes) > 0 {
		addLoss(&all, s.lossWithout(state, nodes...), nodes...)
		return all
	}
	for _, id := range nodes {
		addLoss(&all, s.lossDuring(state, nodes, id), id)
	}
	return all
}

// warning describes the effect of the step's downtime in state, or returns nil if there is none. If
// the repair of other nodes would reduce the effect, the warning begins with that advice.
func (m *model) warning(state *clusterState, step *actions.Step) message.Message {
	downtime := step.Downtime
	nodes := m.nodesTakenDown(state, downtime)
	if len(nodes) == 0 {
		return nil
	}
	if len(m.status.Evidence().NodeStates) == 1 {
		if m.status.Service == health.Outage {
			return nil // nothing is left to become unavailable
		}
		return OnlyNodeWarning()
	}
	if downtime.Together {
		return describeJointly(step.Interruption)
	}
	advice := m.adviseRepairs(state, downtime, nodes)
	return advice.Append(m.describeLosses(state, nodes, downtime.Permanent))
}

// OnlyNodeWarning returns the warning of a step that stops the only node of a cluster.
func OnlyNodeWarning() message.Message {
	return message.New("The cluster has only one node, so this step causes downtime.")
}

// adviseRepairs returns a sentence on what to repair before downtime takes nodes down, or nil if no
// repair would reduce the effect.
func (m *model) adviseRepairs(state *clusterState, downtime actions.Downtime, nodes []cluster.NodeID) message.Message {
	restarted := lists.SortedUnion(nodes, downtime.Nodes) // including those that count as down already
	if !downtime.Permanent && state.lacksQuorum() && m.stateAfter(state.withRepaired(restarted)).lacksQuorum() {
		return message.New(
			"Restore the metadata quorum first: a node that restarts without it cannot rejoin the cluster.")
	}
	others := lists.Without(m.repairableNodes(state.progress, downtime), m.lostDisks)
	others = slices.DeleteFunc(others, m.hasTakenID) // their turn comes after a trim
	if len(others) > 0 && m.harm(m.stateAfter(state.withRepaired(others)), downtime) < m.harm(state, downtime) {
		return message.Nodes(others...).Expand("First get {nodes} healthy again.")
	}
	return nil
}

// describeJointly returns a sentence about the effect of nodes that are down together, or nil if
// there is none.
func describeJointly(total actions.Interruption) message.Message {
	lost := sim.Loss{Metadata: total.Quorum, Partitions: total.Partitions, Uncertain: total.Uncertain}
	effect := message.Template("part of the cluster may be unavailable")
	if interrupts(lost) {
		effect = describeLoss(lost, "{partition} {is|are} unavailable", "the metadata store has no quorum")
	} else if !lost.Uncertain {
		return nil
	}
	return message.Partitions(lost.Partitions...).Expand("While the nodes are stopped, " + effect + ".")
}

// describeLoss returns the clauses that apply to a certain loss, joined by "and".
func describeLoss(loss sim.Loss, partitionsLost, quorumLost message.Template) message.Template {
	switch {
	case !loss.Metadata:
		return partitionsLost
	case len(loss.Partitions) == 0:
		return quorumLost
	}
	return partitionsLost + " and " + quorumLost
}

// formerVoters returns those of ids that have left the metadata store.
func (p progress) formerVoters(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool { return lists.HasSorted(p.leftMetadata, id) })
}

// withRepaired returns the progress once the given nodes are repaired too.
func (p progress) withRepaired(ids []cluster.NodeID) progress {
	p.repaired = lists.SortedUnion(p.repaired, ids)
	return p
}

func (s *clusterState) lacksQuorum() bool {
	return s.scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No
}

// repairableNodes returns the nodes that are down or impaired in state, and that could be repaired
// before a step causes the given downtime. Such a node still has its data, no other node runs at
// its address, and it is not in downtime.Nodes.
func (s *simulator) repairableNodes(state progress, downtime actions.Downtime) []cluster.NodeID {
	nodes := append(s.status.NodesWith(health.NodesDown), s.status.Impaired...)
	excluded := slices.Concat(state.repaired, state.leftMetadata, downtime.Nodes)
	return lists.Filter(lists.SortedUnion(nodes), func(id cluster.NodeID) bool {
		node := s.status.Evidence().Node(id)
		if slices.Contains(excluded, id) {
			return false
		}
		hasData := !node.StorageState.AwaitsRepair() && !node.StorageState.HoldsNoData() || node.HasLeftoverStorageState()
		return hasData && s.status.NodeAtAddressOf(node.Node) == nil
	})
}

// maxLossSentences is the largest number of different losses that a warning lists. With more, it
// names their union.
const maxLossSentences = 3

// A lossGroup is a loss, with the nodes whose absence causes it.
type lossGroup struct {
	sim.Loss
	nodes []cluster.NodeID
}

// groupLosses groups nodes by what is certain to be lost while each one is down. It returns at most
// maxLossSentences+1 groups, the total of all certain losses, and the nodes whose loss is
// uncertain.
func (s *simulator) groupLosses(
	state *clusterState, nodes []cluster.NodeID,
) (groups []lossGroup, total lossGroup, doubtful []cluster.NodeID) {
	for _, id := range nodes {
		lost := s.lossDuring(state, nodes, id)
		if !interrupts(lost) {
			if lost.Uncertain {
				doubtful = append(doubtful, id)
			}
			continue
		}
		total.nodes = append(total.nodes, id)
		total.Metadata = total.Metadata || lost.Metadata
		total.Partitions = lists.SortedUnion(total.Partitions, lost.Partitions)
		i := slices.IndexFunc(groups, func(group lossGroup) bool {
			return group.Metadata == lost.Metadata && slices.Equal(group.Partitions, lost.Partitions)
		})
		if i >= 0 {
			groups[i].nodes = append(groups[i].nodes, id)
		} else if len(groups) <= maxLossSentences {
			groups = append(groups, lossGroup{lost, []cluster.NodeID{id}})
		}
	}
	return groups, total, doubtful
}

// describeLosses returns sentences that state what is unavailable while each of the given nodes is
// down. Nodes with the same effect share a sentence. If permanent is true, the sentences speak of a
// stop instead of a restart.
func (s *simulator) describeLosses(state *clusterState, nodes []cluster.NodeID, permanent bool) message.Message {
	groups, total, doubtful := s.groupLosses(state, nodes)
	when := message.Template("While {any} restarts, ")
	if permanent {
		when = "Once {any} is stopped, "
	}
	partitionsLost := message.Template("{partition} {is|are} unavailable")
	quorumLost := message.Template("the metadata store has no quorum")
	if len(groups) > maxLossSentences {
		groups = []lossGroup{total}
		partitionsLost = "some of {partition} are unavailable"
		quorumLost = "the metadata store may have no quorum"
	}
	var sentences message.Message
	if len(groups) > 0 && !permanent {
		sentences = message.New("This step causes downtime.")
	}
	for _, group := range groups {
		effect := describeLoss(group.Loss, partitionsLost, quorumLost)
		args := message.Args{Nodes: group.nodes, Partitions: group.Partitions}
		sentences = sentences.Append(args.Expand(when + effect + "."))
	}
	if len(doubtful) > 0 {
		doubt := message.Nodes(doubtful...).Expand(when + "part of the cluster may be unavailable.")
		sentences = sentences.Append(doubt)
	}
	return sentences
}
