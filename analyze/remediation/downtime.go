package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
)

// restartOf returns the Downtime of restarting the given nodes, or any node if none is given.
func restartOf(ids ...cluster.NodeID) actions.Downtime {
	return actions.Downtime{Nodes: ids, AnyNode: len(ids) == 0}
}

// addLoss records in i what is lost while the given nodes are down.
func addLoss(i *actions.Interruption, lost loss, nodes ...cluster.NodeID) {
	if lost.isCertain() || lost.uncertain {
		i.Nodes, i.Partitions = append(i.Nodes, nodes...), sortedUnique(append(i.Partitions, lost.partitions...))
		i.Quorum, i.Uncertain = i.Quorum || lost.quorum, i.Uncertain || lost.uncertain
	}
}

// maxSimulationWork limits the work of one simulator, measured as the simulated node failures times
// the size of the cluster. Beyond it, the effect of a restart is reported as unknown.
const maxSimulationWork = 1 << 22

// A simulator predicts the effect of steps on one assessed cluster.
type simulator struct {
	status *health.Status
	work   int
	// states caches the results of stateAfter, because many findings have the same steps.
	states []*clusterState
}

// A clusterState is the cluster at one point of a list of steps.
type clusterState struct {
	progress
	scenarios sim.Scenarios
	// losses caches the results of lossWithout.
	losses map[cluster.NodeID]loss
	// fragileLogs caches the result of logsToSimulate. It is nil before the first call.
	fragileLogs []cluster.LogID
}

// progress is the effect of the steps that are done. Its lists are in ascending order.
type progress struct {
	repaired     []cluster.NodeID // nodes that were started or repaired
	leftMetadata []cluster.NodeID // nodes that were removed from the metadata store
	drained      []cluster.NodeID // log servers that were made read-only
	movedLogs    []cluster.LogID  // logs that got a new segment
}

// A loss is what becomes unavailable while a node is down.
type loss struct {
	quorum     bool
	partitions []cluster.PartitionID
	// uncertain is true if more may become unavailable, or if the loss could not be simulated.
	uncertain bool
	// shortfall measures all that is not available meanwhile, even if it was not before either: 2
	// for each unavailable part of the cluster, and 1 for each unknown one.
	shortfall int
}

func (l loss) isCertain() bool { return l.quorum || len(l.partitions) > 0 }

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
	state := &clusterState{progress: done, scenarios: m.status.Scenarios, losses: make(map[cluster.NodeID]loss)}
	if m.spendWork(m.status.Logs.Total) && len(done.repaired)+len(done.leftMetadata) > 0 {
		state.scenarios = m.withoutFormerMembers(state.scenarios.AfterRepair(&sim.Repair{Nodes: done.repaired}), done)
	}
	if m.work <= maxSimulationWork {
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

// spendWork accounts for one simulation of all partitions and of the given number of logs, and
// reports whether it is within maxSimulationWork.
func (m *simulator) spendWork(logs int) bool {
	nodes := len(m.status.Evidence().NodeStates)
	m.work = min(m.work+nodes*min(nodes, 256)+logs+m.status.Partitions.Total, maxSimulationWork+1)
	return m.work <= maxSimulationWork
}

func (m *simulator) isRunning(state *clusterState, id cluster.NodeID) bool {
	return m.status.IsUp(id) || slices.Contains(state.repaired, id)
}

// lossWithout returns what becomes unavailable in state while a node is down. Without a partition
// table, the partitions are those of the logs.
func (m *simulator) lossWithout(state *clusterState, id cluster.NodeID) loss {
	if cached, known := state.losses[id]; known {
		return cached
	}
	if m.work > maxSimulationWork || !m.spendWork(len(m.logsToSimulate(state))) {
		return loss{uncertain: true}
	}
	without := state.scenarios.Without
	if slices.Contains(state.leftMetadata, id) {
		without = state.scenarios.AfterRemoval
	}
	meanwhile := without(id)
	state.losses[id] = m.lossIn(state, meanwhile, m.logsToSimulate(state), m.availabilityAfterMove(state, meanwhile, id))
	return state.losses[id]
}

// lossIn returns what is available in state and not in meanwhile, among the partitions and the
// given logs. afterMove evaluates the logs that got a new segment: see availabilityAfterMove.
func (m *simulator) lossIn(
	state *clusterState, meanwhile sim.Scenarios, logs []cluster.LogID, afterMove func(scenarioQuery) sim.Tristate,
) (lost loss) {
	e := m.status.Evidence()
	isLost := func(query scenarioQuery, moved bool) bool {
		after := meanwhile.Unanimous(query)
		if after == sim.Yes {
			return false
		}
		before := state.scenarios.Unanimous(query)
		if moved {
			after = max(after, afterMove(query))
		}
		lost.shortfall += int(sim.Yes - after)
		// in metadata alone, what is unknown with all nodes up is no effect of the restart
		lost.uncertain = lost.uncertain ||
			after == sim.Unknown && (before == sim.Yes || before == sim.Unknown && m.status.Basis != health.MetadataOnly)
		return before != sim.No && after == sim.No
	}
	lost.quorum = isLost((*sim.Scenario).HasMetadataQuorum, false)
	for i := range e.EffectivePartitions {
		partition := e.EffectivePartitions[i].ID
		_, moved := slices.BinarySearch(state.movedLogs, e.EffectivePartitions[i].Log)
		if isLost(func(s *sim.Scenario) sim.Tristate { return s.PartitionAvailable(partition) }, moved) {
			lost.partitions = append(lost.partitions, partition)
		}
	}
	for _, log := range logs {
		_, moved := slices.BinarySearch(state.movedLogs, log)
		if isLost(func(s *sim.Scenario) sim.Tristate { return s.LogWritable(log) }, moved) {
			lost.partitions = append(lost.partitions, e.PartitionOfLog(log))
		}
	}
	return lost
}

// logsToSimulate returns the logs of logsWithoutTable, except those that certainly stay writable in
// state while any one node is down.
func (m *simulator) logsToSimulate(state *clusterState) []cluster.LogID {
	if state.fragileLogs == nil {
		state.fragileLogs = m.logsWithoutTable(func(id cluster.LogID) bool {
			// stopping a node that left the metadata store also changes the size of the quorum
			return len(state.leftMetadata) > 0 || !state.scenarios.LogSurvivesAnyFailure(id)
		})
	}
	return state.fragileLogs
}

// logsWithoutTable returns the logs that satisfy want, if logs stand for their partitions because
// there is no partition table. Otherwise the result is empty. It is never nil.
func (m *simulator) logsWithoutTable(want func(cluster.LogID) bool) []cluster.LogID {
	logs := []cluster.LogID{}
	if e := m.status.Evidence(); e.EffectivePartitions == nil {
		for log := range e.Snapshot.EffectiveMetadata().Logs.All() {
			if want(log.ID) {
				logs = append(logs, log.ID)
			}
		}
	}
	return logs
}

type scenarioQuery = func(*sim.Scenario) sim.Tristate

// availabilityAfterMove returns a function that evaluates a query about a log that got a new
// segment, or about its partition, in meanwhile: state without the node id. If no node that is down
// can be selected, the new nodeset is as good as the old one with all members running, provided
// that enough log servers and a metadata quorum remain. Otherwise the function returns No.
func (m *simulator) availabilityAfterMove(
	state *clusterState, meanwhile sim.Scenarios, id cluster.NodeID,
) func(scenarioQuery) sim.Tristate {
	down := filter(m.status.Unresponsive, func(other cluster.NodeID) bool { return !m.isRunning(state, other) })
	maySelectDownNode := slices.ContainsFunc(down, func(other cluster.NodeID) bool {
		return m.status.Evidence().Node(other).IsNodesetCandidate() && !slices.Contains(state.drained, other)
	})
	if len(state.movedLogs) == 0 || len(down) == 0 || maySelectDownNode {
		return func(scenarioQuery) sim.Tristate { return sim.No }
	}
	capacity := min(meanwhile.Unanimous((*sim.Scenario).CanPlaceSegment), meanwhile.Unanimous((*sim.Scenario).HasMetadataQuorum))
	withFullNodesets := m.status.Scenarios.AfterRepair(&sim.Repair{Nodes: slices.Concat(state.repaired, down)}).Without(id)
	return func(query scenarioQuery) sim.Tristate { return min(capacity, withFullNodesets.Unanimous(query)) }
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

// harm sums the shortfalls while each node of downtime is down. It serves to compare two states.
func (m *simulator) harm(state *clusterState, downtime actions.Downtime) (sum int) {
	for _, id := range m.nodesTakenDown(state, downtime) {
		sum += m.lossWithout(state, id).shortfall
	}
	return sum
}

// simulateDowntime adds to a step that takes running nodes down a warning of what becomes
// unavailable meanwhile.
func (m *model) simulateDowntime(step *actions.Step) {
	if !step.Downtime.IsZero() && m.isAssessed() {
		state := m.stateAfter(m.progress)
		step.Interruption = m.interruption(state, step.Downtime)
		step.Warning = step.Warning.Append(m.warning(state, step))
	}
}

// interruption returns the effect of downtime in state.
func (m *simulator) interruption(state *clusterState, downtime actions.Downtime) (all actions.Interruption) {
	nodes := m.nodesTakenDown(state, downtime)
	if downtime.Together && len(nodes) > 0 {
		addLoss(&all, m.jointLoss(state, nodes), nodes...)
		return all
	}
	for _, id := range nodes {
		addLoss(&all, m.lossWithout(state, id), id)
	}
	return all
}

// jointLoss returns what becomes unavailable in state while all of nodes are down.
func (m *simulator) jointLoss(state *clusterState, nodes []cluster.NodeID) loss {
	if !m.spendWork(m.status.Logs.Total) {
		return loss{uncertain: true}
	}
	// a log that survives any one failure may not survive several
	logs := m.logsWithoutTable(func(cluster.LogID) bool { return true })
	return m.lossIn(state, state.scenarios.Without(nodes...), logs, func(scenarioQuery) sim.Tristate { return sim.No })
}

// warning describes the effect of the step's downtime in state, or returns nil if there is none. If
// the repair of other nodes would reduce the effect, the warning begins with that advice.
func (m *simulator) warning(state *clusterState, step *actions.Step) (warning message.Message) {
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
	} else if others := m.repairableNodes(state.progress, downtime); len(others) > 0 &&
		m.harm(m.stateAfter(state.withRepaired(others)), downtime) < m.harm(state, downtime) {
		warning = message.Nodes(others...).Expand("First get {nodes} healthy again.", e.EffectiveNodes)
	}
	return warning.Append(m.describeLosses(state, nodes, downtime.Permanent))
}

// describeJointly returns a sentence about the effect of nodes that are down together, or nil if
// there is none.
func describeJointly(i actions.Interruption) message.Message {
	lost := loss{quorum: i.Quorum, partitions: i.Partitions, uncertain: i.Uncertain}
	effect := message.Template("part of the cluster may be unavailable")
	if lost.isCertain() {
		effect = lost.effect("{partition} {is|are} unavailable", "the metadata store has no quorum")
	} else if !lost.uncertain {
		return nil
	}
	return message.Partitions(lost.partitions...).Expand("While the nodes are stopped, "+effect+".", nil)
}

// effect returns the clauses that apply to a certain loss, joined by "and".
func (l loss) effect(partitionsLost, quorumLost message.Template) message.Template {
	switch {
	case !l.quorum:
		return partitionsLost
	case len(l.partitions) == 0:
		return quorumLost
	}
	return partitionsLost + " and " + quorumLost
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
		loss
		nodes []cluster.NodeID
	}
	var groups []group
	var union group
	var doubtful []cluster.NodeID
	for _, id := range nodes {
		lost := m.lossWithout(state, id)
		if !lost.isCertain() {
			if lost.uncertain {
				doubtful = append(doubtful, id)
			}
			continue
		}
		union.quorum, union.nodes = union.quorum || lost.quorum, append(union.nodes, id)
		union.partitions = sortedUnique(append(union.partitions, lost.partitions...))
		i := slices.IndexFunc(groups, func(g group) bool { return g.quorum == lost.quorum && slices.Equal(g.partitions, lost.partitions) })
		if i >= 0 {
			groups[i].nodes = append(groups[i].nodes, id)
		} else if len(groups) <= maxLossSentences {
			groups = append(groups, group{lost, []cluster.NodeID{id}})
		}
	}
	when, names := message.Template("While {any} restarts, "), m.status.Evidence().EffectiveNodes
	if permanent {
		when = "Once {any} is stopped, "
	}
	partitionsLost, quorumLost := message.Template("{partition} {is|are} unavailable"), message.Template("the metadata store has no quorum")
	if len(groups) > maxLossSentences {
		groups, partitionsLost, quorumLost = []group{union}, "some of {partition} are unavailable", "the metadata store may have no quorum"
	}
	if len(groups) > 0 && !permanent {
		sentences = message.New("Even if all goes well, this step causes downtime.")
	}
	for _, g := range groups {
		effect := g.effect(partitionsLost, quorumLost)
		sentences = sentences.Append(message.Args{Nodes: g.nodes, Partitions: g.partitions}.Expand(when+effect+".", names))
	}
	if len(doubtful) > 0 {
		sentences = sentences.Append(message.Nodes(doubtful...).Expand(when+"part of the cluster may be unavailable.", names))
	}
	return sentences
}
