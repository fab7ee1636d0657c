package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// A supervisor, such as a kubelet or systemd, starts a node that has exited at any moment between
// two steps. A node therefore stays down only after a step that keeps it stopped, and the command
// that allows a start is itself that start. Measured with Restate 1.7.12 and 1.8.1: even a start
// that fails can undo the removal of the node from the metadata store.

// stepIsDone returns the precondition that a step of the given kind has covered Args.Nodes.
// covered returns the nodes that such steps have covered so far.
func stepIsDone(kind actions.Kind, covered func(*model) []cluster.NodeID) *precondition {
	return establishedBy("No step prepares {nodes} for a change of the disk.",
		func(model *model, args message.Args) actions.List {
			return kind.UnlessEmpty(message.Nodes(lists.Without(args.Nodes, covered(model))...))
		})
}

var (
	// nodesStayStopped requires that nothing starts Args.Nodes.
	nodesStayStopped = stepIsDone(actions.KeepStopped, func(m *model) []cluster.NodeID { return m.keptStopped })
	// volumesAreInspected is nodesStayStopped, except for the nodes whose volumes are wholly new.
	volumesAreInspected = stepIsDone(actions.InspectVolume, func(m *model) []cluster.NodeID { return m.inspected })
	// disksAreEmpty requires that nothing is left of the old data directories of Args.Nodes. Once a
	// node may start, its directory can have new copies and a new vote, and must stay as it is.
	disksAreEmpty = stepIsDone(actions.MoveDataAside, func(m *model) []cluster.NodeID { return m.movedAside })
)

// noOtherClusterRuns requires that none of Args.Nodes may still run a cluster of its own. Its volume
// would pass for a new one, and a start would only bring that cluster back.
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

// varyRemoveNodes has the operator keep the nodes down that no step has stopped. It sends the command
// to a node that stays, because the default address may be that of a stopped one.
func varyRemoveNodes(entry *definition, model *model, args *message.Args) message.Message {
	if !lists.IsSubset(args.Nodes, model.keptStopped) {
		entry.addOwnCheck(checkTemplate{
			text: "Make sure that nothing starts {any} again: a removed node would join under a new id.",
		})
	}
	if entry.address = model.addressForCommand(args.Nodes...); entry.address != "" {
		entry.command += " --address {}"
		args.Text = entry.address
	}
	return nil
}

// nameKubernetesGuide adds a reference to the guide for StatefulSets to the first of steps that
// starts, stops or holds back nodes. It reports whether there is such a step.
func nameKubernetesGuide(steps []*placedStep) bool {
	i := slices.IndexFunc(steps, func(step *placedStep) bool {
		entry := definitionOf(step.Action)
		return entry.starts != noServer || entry.takesDown != noDowntime || entry.kind == actions.PreserveCluster
	})
	if i >= 0 {
		steps[i].Do = steps[i].Do.Append(message.New("For pods, see `restate-lint explain kubernetes/steps`."))
	}
	return i >= 0
}
