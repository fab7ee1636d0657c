package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// restartOf returns the Downtime of restarting the given nodes, or any node if none is given.
func restartOf(ids ...cluster.NodeID) actions.Downtime {
	return actions.Downtime{Nodes: ids, AnyNode: len(ids) == 0}
}

// interrupts reports whether clients or the metadata store are certain to be affected by a loss.
func interrupts(l sim.Loss) bool { return l.Metadata || len(l.Partitions) > 0 }

// addLoss records in i what is lost while the given nodes are down.
func addLoss(i *actions.Interruption, lost sim.Loss, nodes ...cluster.NodeID) {
	if interrupts(lost) || lost.Uncertain {
		i.Nodes, i.Partitions = append(i.Nodes, nodes...), sortedUnique(append(i.Partitions, lost.Partitions...))
		i.Quorum, i.Uncertain = i.Quorum || lost.Metadata, i.Uncertain || lost.Uncertain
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
	// isColdStartNeeded caches the result of needsColdStart in the same way.
	isColdStartNeeded *bool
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
	repaired     []cluster.NodeID // nodes that were started or repaired
	leftMetadata []cluster.NodeID // nodes that were removed from the metadata store
	drained      []cluster.NodeID // log servers that were made read-only
	movedLogs    []cluster.LogID  // logs that got a new segment
}

// stateAfter returns the state of the cluster once the steps have made the given progress.
func (m *simulator) stateAfter(done progress) *clusterState {
	if len(m.status.Unresponsive) == 0 { // where new segments go matters only while a node is down
		done.drained, done.movedLogs = nil, nil
	}
	for _, state := range m.states {
		if slices.Equal(state.repaired, done.repaired) && slices.Equal(state.leftMetadata, done.leftMetadata) &&
			slices.Equal(state.drained, done.drained) && slices.Equal(state.movedLogs, done.movedLogs) {
			return state
		}
	}
	state := &clusterState{progress: done, scenarios: m.status.Scenarios}
	if m.budget.ReserveRepair(m.status.Evidence()) {
		if len(done.repaired)+len(done.leftMetadata) > 0 {
			state.scenarios = m.withoutFormerMembers(state.scenarios.AfterRepair(&lint.Repair{Nodes: done.repaired}), done)
		}
		m.states = append(m.states, state)
	}
	return state
}

// withoutFormerMembers returns scenarios without the nodes that are down and have left the metadata
// store.
func (m *simulator) withoutFormerMembers(scenarios sim.Scenarios, done progress) sim.Scenarios {
	if gone := filter(done.leftMetadata, func(id cluster.NodeID) bool { return !m.status.IsUp(id) && !has(done.repaired, id) }); len(gone) > 0 {
		return scenarios.AfterRemoval(gone...)
	}
	return scenarios
}

func (m *simulator) isRunning(state *clusterState, id cluster.NodeID) bool {
	return m.status.IsUp(id) || slices.Contains(state.repaired, id)
}

// lossWithout returns what becomes unavailable in state while the nodes ids are down.
func (m *simulator) lossWithout(state *clusterState, ids ...cluster.NodeID) sim.Loss {
	var loss sim.Loss
	if former := state.formerVoters(ids); len(former) > 0 {
		loss = sim.NewSimulator(state.scenarios.WithoutVoters(former...)).LossWithout(&m.budget, ids...)
	} else {
		loss = m.simulate(state, ids)
	}
	loss = m.afterMove(state, loss, ids)
	// in metadata alone, what is unknown with all nodes up is no effect of the restart
	loss.Uncertain = loss.Uncertain || m.status.Basis != health.MetadataOnly && loss.LeavesUnknown()
	return loss
}

// simulate returns what stops without the nodes ids in the scenarios of state.
func (m *simulator) simulate(state *clusterState, ids []cluster.NodeID) sim.Loss {
	if len(state.repaired) == 0 && len(filter(state.leftMetadata, m.status.IsUp)) == len(state.leftMetadata) {
		return m.status.LossWithout(&m.budget, ids...)
	}
	if state.failures == nil {
		state.failures = sim.NewSimulator(state.scenarios)
	}
	return state.failures.LossWithout(&m.budget, ids...)
}

// afterMove corrects the loss of the nodes ids for the logs that got a new segment in state, and for
// their partitions. If no node that is down can be selected, the new nodeset is as good as the old
// one with all members running, provided that enough log servers and a metadata quorum remain.
func (m *simulator) afterMove(state *clusterState, loss sim.Loss, ids []cluster.NodeID) sim.Loss {
	down := filter(m.status.Unresponsive, func(other cluster.NodeID) bool { return !m.isRunning(state, other) })
	maySelectDownNode := slices.ContainsFunc(down, func(other cluster.NodeID) bool {
		return m.status.Evidence().Node(other).IsNodesetCandidate() && !slices.Contains(state.drained, other)
	})
	if len(state.movedLogs) == 0 || len(down) == 0 || maySelectDownNode || loss.Incomplete {
		return loss
	}
	meanwhile := state.scenarios.WithoutVoters(state.formerVoters(ids)...).Without(ids...)
	capacity := min(meanwhile.Unanimous((*sim.Scenario).CanPlaceSegment), meanwhile.Unanimous((*sim.Scenario).HasMetadataQuorum))
	withFullNodesets := m.stateAfter(progress{repaired: union(state.repaired, down)}).scenarios.Without(ids...)
	return loss.Mitigated(func(part sim.Part) sim.Tristate {
		if part.Kind == sim.MetadataPart || !has(state.movedLogs, part.Log) {
			return sim.No
		}
		return min(capacity, withFullNodesets.Availability(part).Unanimous)
	})
}

// lossDuring returns what becomes unavailable in state while id is down, as one of the nodes that a
// step takes down in turn.
func (m *simulator) lossDuring(state *clusterState, nodes []cluster.NodeID, id cluster.NodeID) sim.Loss {
	if len(nodes) > 1 {
		return m.lossWithout(state, id).InRollingRestart()
	}
	return m.lossWithout(state, id)
}

// nodesTakenDown returns the nodes that are running in state and that downtime applies to.
func (m *simulator) nodesTakenDown(state *clusterState, downtime actions.Downtime) []cluster.NodeID {
	nodes := sortedUnique(downtime.Nodes)
	if downtime.AnyNode {
		nodes = nil
		for i := range m.status.Evidence().NodeStates {
			nodes = append(nodes, m.status.Evidence().NodeStates[i].ID)
		}
	}
	return filter(nodes, func(id cluster.NodeID) bool { return m.isRunning(state, id) })
}

// harm measures all that is not available while each node of downtime is down: 2 for each unavailable
// part of the cluster, and 1 for each unknown one. It serves to compare two states.
func (m *simulator) harm(state *clusterState, downtime actions.Downtime) (sum int) {
	for _, id := range m.nodesTakenDown(state, downtime) {
		for effect := range m.lossWithout(state, id).Effects {
			if effect.Kind != sim.LogPart || m.status.Partitions.Total == 0 { // otherwise its partition counts
				sum += int(sim.Yes - effect.After.Unanimous)
			}
		}
	}
	return sum
}

// simulateDowntime adds to a step that takes running nodes down a warning of what becomes
// unavailable meanwhile.
func (m *model) simulateDowntime(step *actions.Step) {
	if !step.Downtime.IsZero() && m.isAssessed() {
		state := m.stateAfter(m.progress)
		step.Interruption = m.interruption(state, step.Downtime)
		if !definitionOf(step.Action).isFixed { // a fixed procedure states the downtime of all its steps
			step.Warning = step.Warning.Append(m.warning(state, step))
		}
	}
}

// interruption returns the effect of downtime in state.
func (m *simulator) interruption(state *clusterState, downtime actions.Downtime) (all actions.Interruption) {
	nodes := m.nodesTakenDown(state, downtime)
	if downtime.Together && len(nodes) > 0 {
		addLoss(&all, m.lossWithout(state, nodes...), nodes...)
		return all
	}
	for _, id := range nodes {
		addLoss(&all, m.lossDuring(state, nodes, id), id)
	}
	return all
}

// warning describes the effect of the step's downtime in state, or returns nil if there is none. If
// the repair of other nodes would reduce the effect, the warning begins with that advice.
func (m *model) warning(state *clusterState, step *actions.Step) (warning message.Message) {
	downtime := step.Downtime
	e, nodes := m.status.Evidence(), m.nodesTakenDown(state, downtime)
	if len(nodes) == 0 {
		return nil
	}
	if len(e.NodeStates) == 1 {
		if m.status.Service == health.Outage {
			return nil // nothing is left to become unavailable
		}
		return message.New("The cluster has only one node, so this step causes downtime.")
	}
	if downtime.Together {
		return describeJointly(step.Interruption)
	}
	if !downtime.Permanent && m.lacksQuorum(state) && m.lacksQuorum(m.stateAfter(state.withRepaired(nodes))) {
		warning = message.New("Restore the metadata quorum first: a node that restarts without it cannot rejoin the cluster.")
	} else if others := excluding(m.repairableNodes(state.progress, downtime), m.lostDisks); len(others) > 0 &&
		m.harm(m.stateAfter(state.withRepaired(others)), downtime) < m.harm(state, downtime) {
		warning = message.Nodes(others...).Expand("First get {nodes} healthy again.")
	}
	return warning.Append(m.describeLosses(state, nodes, downtime.Permanent))
}

// describeJointly returns a sentence about the effect of nodes that are down together, or nil if
// there is none.
func describeJointly(i actions.Interruption) message.Message {
	lost := sim.Loss{Metadata: i.Quorum, Partitions: i.Partitions, Uncertain: i.Uncertain}
	effect := message.Template("part of the cluster may be unavailable")
	if interrupts(lost) {
		effect = describeLoss(lost, "{partition} {is|are} unavailable", "the metadata store has no quorum")
	} else if !lost.Uncertain {
		return nil
	}
	return message.Partitions(lost.Partitions...).Expand("While the nodes are stopped, " + effect + ".")
}

// describeLoss returns the clauses that apply to a certain loss, joined by "and".
func describeLoss(l sim.Loss, partitionsLost, quorumLost message.Template) message.Template {
	switch {
	case !l.Metadata:
		return partitionsLost
	case len(l.Partitions) == 0:
		return quorumLost
	}
	return partitionsLost + " and " + quorumLost
}

// formerVoters returns those of ids that have left the metadata store.
func (p progress) formerVoters(ids []cluster.NodeID) []cluster.NodeID {
	return filter(ids, func(id cluster.NodeID) bool { return has(p.leftMetadata, id) })
}

// withRepaired returns the progress once the given nodes are repaired too.
func (p progress) withRepaired(ids []cluster.NodeID) progress {
	p.repaired = union(p.repaired, ids)
	return p
}

func (m *simulator) lacksQuorum(state *clusterState) bool {
	return state.scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) == sim.No
}

// repairableNodes returns the nodes that are down or impaired in state, and can be repaired before
// downtime: they have their data, no other server took their place, and downtime does not name
// them.
func (m *simulator) repairableNodes(state progress, downtime actions.Downtime) []cluster.NodeID {
	nodes := append(m.status.NodesWith(health.NodesDown), m.status.Impaired...)
	return filter(sortedUnique(nodes), func(id cluster.NodeID) bool {
		node := m.status.Evidence().Node(id)
		return !slices.Contains(slices.Concat(state.repaired, state.leftMetadata, downtime.Nodes), id) &&
			!node.StorageState.AwaitsRepair() && !node.StorageState.HoldsNoData() &&
			m.status.RenamedNode(node.Node) == nil
	})
}

// maxLossSentences is the largest number of different losses that a warning lists. With more, it
// names their union.
const maxLossSentences = 3

// describeLosses returns one sentence for each group of nodes whose absence loses the same.
func (m *simulator) describeLosses(state *clusterState, nodes []cluster.NodeID, permanent bool) (sentences message.Message) {
	type group struct {
		sim.Loss
		nodes []cluster.NodeID
	}
	var groups []group
	var union group
	var doubtful []cluster.NodeID
	for _, id := range nodes {
		lost := m.lossDuring(state, nodes, id)
		if !interrupts(lost) {
			if lost.Uncertain {
				doubtful = append(doubtful, id)
			}
			continue
		}
		union.Metadata, union.nodes = union.Metadata || lost.Metadata, append(union.nodes, id)
		union.Partitions = sortedUnique(append(union.Partitions, lost.Partitions...))
		i := slices.IndexFunc(groups, func(g group) bool { return g.Metadata == lost.Metadata && slices.Equal(g.Partitions, lost.Partitions) })
		if i >= 0 {
			groups[i].nodes = append(groups[i].nodes, id)
		} else if len(groups) <= maxLossSentences {
			groups = append(groups, group{lost, []cluster.NodeID{id}})
		}
	}
	when := message.Template("While {any} restarts, ")
	if permanent {
		when = "Once {any} is stopped, "
	}
	partitionsLost, quorumLost := message.Template("{partition} {is|are} unavailable"), message.Template("the metadata store has no quorum")
	if len(groups) > maxLossSentences {
		groups, partitionsLost, quorumLost = []group{union}, "some of {partition} are unavailable", "the metadata store may have no quorum"
	}
	if len(groups) > 0 && !permanent {
		sentences = message.New("This step causes downtime.")
	}
	for _, g := range groups {
		effect := describeLoss(g.Loss, partitionsLost, quorumLost)
		sentences = sentences.Append(message.Args{Nodes: g.nodes, Partitions: g.Partitions}.Expand(when + effect + "."))
	}
	if len(doubtful) > 0 {
		sentences = sentences.Append(message.Nodes(doubtful...).Expand(when + "part of the cluster may be unavailable."))
	}
	return sentences
}
