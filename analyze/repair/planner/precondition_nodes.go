package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// otherCopiesAreReadable guards an empty start of Args.Nodes. If they may hold records, it requires
// that no other log server that may hold records is starting or impaired in the capture. Once
// Args.Nodes count as empty, a record that no working node has is permanently lost, so a repair
// that is only planned does not count.
//
// Log servers that are down are not checked here. For them, the plan forks on whether their disks
// still exist.
var otherCopiesAreReadable = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		if !model.mayHoldRecords(args.Nodes...) {
			return sim.Yes
		}
		return yesIf(!model.mayHoldRecords(model.unsteadyLogServers(args.Nodes)...))
	},
	refusal: says("Do not start {nodes} with an empty disk yet: the other log servers must work first. " +
		"See `" + lostDiskGuideCommand + "`."),
	mayPass: true,
}

// unsteadyLogServers returns the log servers, other than those in except, that are starting or
// impaired.
func (m *model) unsteadyLogServers(except []cluster.NodeID) []cluster.NodeID {
	ids := lists.SortedUnion(m.status.Impaired, m.status.NodesWith(health.NodesStarting))
	ids = lists.Without(ids, slices.Concat(except, m.lostDisks, m.status.NodesWith(health.FaultMetadataStandby)))
	return lists.Filter(ids, func(id cluster.NodeID) bool { return !m.hasTakenID(id) })
}

// volumesAreIdentified requires confirmation that Args.Nodes exit because they use the volumes of
// removed nodes, which the metadata only suggests. It holds if the captured server logs contain an
// exit error for each node, or after a step in which the operator checks the cause.
var volumesAreIdentified = establishedBy("The capture does not show why {nodes} {is|are} down.",
	func(model *model, args message.Args) actions.List {
		isLogged := func(id cluster.NodeID) bool { return model.capture().ExitError(id) != nil }
		if lists.All(args.Nodes, isLogged) || model.hasDone(actions.IdentifyVolume) {
			return nil
		}
		return actions.IdentifyVolume.UnlessEmpty(message.Nodes(args.Nodes...))
	})

// votesAreRemoved requires that Args.Nodes are not members of the metadata store. A member that
// starts with an empty disk stays on standby, and still counts towards the quorum.
var votesAreRemoved = establishedBy("{nodes} cannot leave the metadata store.",
	func(model *model, args message.Args) actions.List {
		return actions.RemoveMetadataMember.UnlessEmpty(message.Nodes(model.voters(args.Nodes)...))
	})

// voters returns those of ids that are members of the metadata store.
func (m *model) voters(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		node := m.nodes().Get(id)
		return node != nil && node.IsMetadataMember() && !lists.HasSorted(m.leftMetadata, id)
	})
}

// mayRejoinEmpty requires that Args.Nodes are no longer expected to have log data. Otherwise their
// log servers exit.
var mayRejoinEmpty = establishedBy("{nodes} cannot start with an empty disk.",
	func(model *model, args message.Args) actions.List {
		expectedToHaveData := lists.Filter(args.Nodes, func(id cluster.NodeID) bool {
			node := model.nodes().Get(id)
			return node != nil && !node.StorageState.IsProvisioning() && !lists.HasSorted(model.mayStartEmpty, id)
		})
		return actions.AllowEmptyDisk.UnlessEmpty(message.Nodes(expectedToHaveData...))
	})

// nodesAreRunning requires that Args.Nodes are not down.
var nodesAreRunning = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(!slices.ContainsFunc(args.Nodes, model.isDown))
	},
	establish: func(model *model, args message.Args) actions.List {
		return model.restoreActions(lists.Filter(args.Nodes, model.isDown))
	},
	refusal: says("No step starts {any}."),
}

func (m *model) isDown(id cluster.NodeID) bool {
	return m.status.IsUnresponsive(id) && !lists.HasSorted(m.repaired, id)
}

// nodesAreUnused requires that no segment and no partition needs Args.Nodes.
var nodesAreUnused = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		index := model.status.References().ForNodes(args.Nodes...)
		return yesIf(index.IsComplete() &&
			!slices.ContainsFunc(args.Nodes, func(id cluster.NodeID) bool { return index.Lookup(id).IsNeeded() }))
	},
	refusal: says("{nodes} cannot be removed, because the capture does not show that no log or partition " +
		"needs {it|them}."),
}

// A nodeRemedy is the way in which a missing member of a quorum can be brought back. The values are
// in order of preference.
type nodeRemedy int

const (
	repairNode   nodeRemedy = iota + 1 // it runs, and has a fault
	startNode                          // it has its data
	emptyNode                          // it has lost its data, or was taken out of service
	recreateNode                       // its disk is gone, or its server runs under another name
	noRemedy
)

func (m *model) remedyFor(id cluster.NodeID) nodeRemedy {
	node := m.nodes().Get(id)
	switch {
	case m.isRestoredLogServer(id) || m.nodes().Class(id) != cluster.Registered || m.hasTakenID(id):
		return noRemedy
	case node.StorageState.IsOutOfService() && (!node.HasLeftoverStorageState() || len(m.segmentsOn([]cluster.NodeID{id})) > 0),
		node.IsUnprovisionedLogServer() && m.status.IsUnresponsive(id):
		return emptyNode
	case lists.HasSorted(m.lostDisks, id):
		return recreateNode
	case m.status.IsImpaired(id):
		return repairNode
	case m.status.IsUnresponsive(id) && m.status.NodeAtAddressOf(node) == nil:
		return startNode
	case m.status.IsUnresponsive(id):
		return recreateNode
	}
	return noRemedy
}

// maxRestored limits the missing nodes that restoreEnough considers.
const maxRestored = 16

// restoreEnough chooses which of the candidates to bring back, and returns the actions that do so.
// The function suffices reports whether a set of nodes is enough. A candidate that needs only a
// repair or a start is chosen even if it is not needed. One that needs a more drastic remedy is
// chosen only if it is. At most maxRestored nodes are chosen, and the result is nil if they are not
// enough.
func (m *model) restoreEnough(candidates []cluster.NodeID, suffices func(restored []cluster.NodeID) bool) actions.List {
	chosen := lists.Filter(candidates, func(id cluster.NodeID) bool { return m.remedyFor(id) != noRemedy })
	slices.SortStableFunc(chosen, func(a, b cluster.NodeID) int { return cmp.Compare(m.remedyFor(a), m.remedyFor(b)) })
	chosen = chosen[:min(len(chosen), maxRestored)]
	if len(chosen) == 0 || !suffices(chosen) {
		return nil
	}
	// Spare the nodes that are not needed, those with the most drastic remedy first.
	for i := len(chosen) - 1; i >= 0; i-- {
		if m.remedyFor(chosen[i]) <= startNode {
			continue // starting a node does no harm, so that is never spared
		}
		if fewer := slices.Delete(slices.Clone(chosen), i, i+1); suffices(fewer) {
			chosen = fewer
		}
	}
	return m.restoreActions(lists.SortedUnion(chosen))
}

// restoreActions returns the actions that bring back the nodes ids, which must be in ascending
// order.
func (m *model) restoreActions(ids []cluster.NodeID) (list actions.List) {
	with := func(remedy nodeRemedy) []cluster.NodeID {
		return lists.Filter(ids, func(id cluster.NodeID) bool { return m.remedyFor(id) == remedy })
	}
	namesImpairedNode := func(action actions.Action) bool { return lists.Overlap(action.Args.Nodes, with(repairNode)) }
	for _, goal := range m.faults() {
		for _, action := range goal.Actions {
			if isNodeRepair(goal.Fault, action) && namesImpairedNode(action) {
				list = append(list, action)
			}
		}
	}
	down := with(startNode)
	// A node that is down gets both remedies: the fork puts each into its own branch.
	return slices.Concat(list,
		remedies.StartActions(m.status, down...),
		actions.RecreateLostNode.UnlessEmpty(message.Nodes(lists.SortedUnion(down, with(recreateNode))...)),
		actions.StartEmpty.UnlessEmpty(message.Nodes(with(emptyNode)...)))
}

// The next preconditions take supervisors into account. A supervisor, such as a kubelet or systemd,
// may start a node that has exited at any moment between two steps. A node therefore stays down
// only after a step that keeps it stopped, and a command that allows a node to start must be
// treated as its start. Measured with Restate 1.7.12 and 1.8.1: even a start that fails can undo
// the removal of the node from the metadata store.

// stepIsDone returns the precondition that a step of the given kind was taken for each of
// Args.Nodes. It is established by such a step for the remaining nodes. covered returns the nodes
// for which the model has recorded the step.
func stepIsDone(kind actions.Kind, covered func(*model) []cluster.NodeID) *precondition {
	return establishedBy("No step prepares {nodes} for a change of the disk.",
		func(model *model, args message.Args) actions.List {
			return kind.UnlessEmpty(message.Nodes(lists.Without(args.Nodes, covered(model))...))
		})
}

var (
	// nodesStayStopped requires that a step has told the operator to keep Args.Nodes stopped, so that
	// no supervisor starts them.
	nodesStayStopped = stepIsDone(actions.KeepStopped, func(m *model) []cluster.NodeID { return m.keptStopped })
	// volumesAreInspected requires that a step has told the operator to inspect the volumes of
	// Args.Nodes, and to keep each node stopped unless its volume is wholly new.
	volumesAreInspected = stepIsDone(actions.InspectVolume, func(m *model) []cluster.NodeID { return m.inspected })
	// disksAreEmpty requires that a step has moved the old data directories of Args.Nodes aside. That
	// must happen before a node is allowed to start. Afterwards its directory can contain new copies
	// and a new metadata vote, and must stay as it is.
	disksAreEmpty = stepIsDone(actions.MoveDataAside, func(m *model) []cluster.NodeID { return m.movedAside })
)

// noOtherClusterRuns requires a step SetAsideOtherCluster for each of Args.Nodes at whose address a
// server of another cluster responds. That server may be the node itself, running a cluster of its
// own. Its volume would be mistaken for a new one, and a start would only bring that cluster back.
var noOtherClusterRuns = establishedBy("No step separates {nodes} from the other cluster.",
	func(model *model, args message.Args) actions.List {
		pending := lists.Without(model.status.HeldByOtherCluster(args.Nodes), model.leftOtherCluster)
		return actions.SetAsideOtherCluster.UnlessEmpty(message.Nodes(pending...))
	})

func setsOtherClusterAside(model *model, args message.Args) {
	model.leftOtherCluster = lists.SortedUnion(model.leftOtherCluster, args.Nodes)
}

func keepsNodesStopped(model *model, args message.Args) {
	model.keptStopped = lists.SortedUnion(model.keptStopped, args.Nodes)
}

func inspectsVolumes(model *model, args message.Args) {
	model.inspected = lists.SortedUnion(model.inspected, args.Nodes)
}

func movesDataAside(model *model, args message.Args) {
	model.movedAside = lists.SortedUnion(model.movedAside, args.Nodes)
}

// varyRemoveNodes adds a check that nothing starts the nodes again, unless earlier steps keep all
// of them stopped.
func varyRemoveNodes(entry *definition, model *model, args *message.Args) message.Message {
	if !lists.IsSubset(args.Nodes, model.keptStopped) {
		entry.addOwnCheck(checkTemplate{
			text: "Make sure that nothing starts {any} again: a removed node would join under a new id.",
		})
	}
	return nil
}

// addKubernetesGuide appends a reference to the guide to Kubernetes to the first of the given steps
// that starts or stops nodes, or keeps them from starting. It reports whether there is such a step.
func addKubernetesGuide(steps []*placedStep) bool {
	i := slices.IndexFunc(steps, func(step *placedStep) bool {
		entry := definitionOf(step.Action)
		return entry.starts != noServer || entry.takesDown != noDowntime || entry.kind == actions.PreserveCluster
	})
	if i >= 0 {
		steps[i].Do = steps[i].Do.Append(message.New("For pods, see `restate-lint explain kubernetes/steps`."))
	}
	return i >= 0
}
