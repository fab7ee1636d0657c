package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// metadataIsIntact requires that nodes_config and bifrost_config have no defect. Every other
// precondition reads these documents, and an unreadable value may be the one that rules a step out.
var metadataIsIntact = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(!model.snapshot().HasDamagedTopology())
	},
	instead: func(model *model, _ message.Args) actions.Action { return model.awaitIntactMetadata() },
}

// needsIntactMetadata reports whether the action changes the nodes, the logs or the partitions of
// the cluster, other than to limit damage, or waits for the result of such a change.
func (d *definition) needsIntactMetadata() bool {
	isPartOfRemoval := phasePrepareRemoval <= d.phase && d.phase <= phaseRemove
	return !d.onlyPreserves && !d.isIndependent && (!d.isPassive || isPartOfRemoval)
}

// awaitIntactMetadata returns the action that takes the place of all steps that need intact
// metadata. It states what must not be done meanwhile, as far as the readable part shows that.
func (m *model) awaitIntactMetadata() actions.Action {
	lost := m.lostMembers()
	// An unread nodeset may need any log server that is down or has lost its data.
	others := snapshots.NodeIDs(m.nodes().Registered(func(node *snapshots.Node) bool {
		isDown := node.HasRole(cluster.RoleLogServer) && m.isAssessed() && m.status.IsUnresponsive(node.ID)
		return node.StorageState.HasLostData() || isDown && !node.StorageState.HoldsNoData()
	}))
	owners := lists.SortedUnion(lost, others)
	action := actions.Action{
		Kind:         actions.CaptureNodesets,
		Args:         message.Nodes(owners...),
		Prohibitions: slices.Concat(actions.KeepOldDisks.For(owners...), actions.NoEmptyStart.For(owners...)),
	}
	if len(owners) > 0 {
		action.Prohibitions = append(action.Prohibitions, actions.KeepLogServers.For()...)
	}
	action.Prohibitions = append(action.Prohibitions, m.prohibitionsOfWithheldRepairs()...)
	if slices.ContainsFunc(lost, func(id cluster.NodeID) bool { return m.status.IsAbsent(id) || m.isMarkedEmpty(id) }) {
		action.Warning = message.New(noSealWarning)
	}
	if stopped := m.stoppedWithoutData(); len(stopped) > 0 {
		action.Warning = action.Warning.Append(
			message.Nodes(stopped...).Format("While {nodes} {has|have} no log data, " + keepStoppedInstruction))
	}
	return action
}

// withProhibitionsOfDamage returns action, which ends the plan and has defaultWarning in the
// catalog. If the plan would thereby omit the action of awaitIntactMetadata, it returns a copy that
// also states the prohibitions of that action.
func (m *model) withProhibitionsOfDamage(action *actions.Action, defaultWarning message.Template) *actions.Action {
	if !m.snapshot().HasDamagedTopology() || slices.Contains(m.actions, actions.CaptureNodesets) {
		return action
	}
	omitted, last := m.awaitIntactMetadata(), *action
	last.Warning = ownOrDefault(last.Warning, defaultWarning, &last.Args).Append(omitted.Warning)
	last.Prohibitions = slices.Concat(last.Prohibitions, omitted.Prohibitions)
	return &last
}

// prohibitionsOfWithheldRepairs returns what the repairs of the faults forbid, as far as those
// repairs need intact metadata. The others keep their steps. Which disks and snapshots a repair
// would need is unknown, so all of them must stay.
func (m *model) prohibitionsOfWithheldRepairs() actions.Prohibitions {
	list := actions.AsWorded.Worded(message.New("Keep all disks and snapshots."))
	for _, goal := range m.faults() {
		for _, action := range goal.Actions {
			if entry := definitionOf(action.Kind); entry.needsIntactMetadata() {
				list = append(list, entry.declaredProhibitions(&action, &action.Args)...)
			}
		}
	}
	return list
}

// lostMembers returns, in ascending order, the members of untrimmed segments whose copies are out
// of reach. It needs no assessment, and includes the malformed segments.
func (m *model) lostMembers() []cluster.NodeID {
	nodes := m.nodes()
	index := noderefs.FindIncludingMalformed(m.snapshot().Snapshot, func(id cluster.NodeID) bool {
		return nodes != nil && nodes.Member(id).IsLost()
	})
	return lists.Filter(index.ReferencedNodes(), func(id cluster.NodeID) bool {
		return index.Lookup(id).Nodesets.Count(noderefs.Untrimmed) > 0
	})
}

// stoppedWithoutData returns, in ascending order, the nodes in the storage state data-loss that the
// capture does not show running.
func (m *model) stoppedWithoutData() []cluster.NodeID {
	return snapshots.NodeIDs(m.nodes().Registered(func(node *snapshots.Node) bool {
		return node.StorageState.AwaitsRepair() && !m.wasSeenRunning(node.ID)
	}))
}
