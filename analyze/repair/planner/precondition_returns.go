package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file is about the steps that make a log server answer again: a start, a restart with the
// role, or the repair of a node that is cut off or rejected.
//
// Such a step is harmless for most members, because a read-write or read-only log server exits if its
// disk is empty. A member in the storage state gone does not exit. For the seal of an open segment,
// its return is therefore as dangerous as an empty start, and needs the same proof.

// returnIsSafe returns the precondition that the step brings back no log server whose disk counts
// as lost, while that server may be in the nodeset of an open segment. It is established by moving the
// logs. If that is impossible, the plan starts only the other nodes of the step, or else forbids the
// return. If the capture does not show a storage state, the plan asks for one that does.
func (d *definition) returnIsSafe() *precondition {
	return &precondition{
		holds: func(model *model, args message.Args) sim.Tristate {
			return yesIf(len(d.unprovedReturns(model, args)) == 0)
		},
		establish: func(model *model, args message.Args) actions.List {
			if unproved := d.unprovedReturns(model, args); !model.hasUnknownState(unproved) {
				return model.moveLogsOff(unproved)
			}
			return nil
		},
		instead: func(model *model, args message.Args) actions.Action {
			unproved := d.unprovedReturns(model, args)
			if model.hasUnknownState(unproved) {
				return actions.CaptureNodesets.For(message.Nodes(unproved...))
			}
			others := withoutStartOf(d.kind.For(args), unproved)
			isPerNode := d.starts != noServer || d.takesDown == restartsNodes
			if isPerNode && len(others.Args.Nodes) > 0 && len(d.unprovedReturns(model, others.Args)) == 0 {
				return others
			}
			return forbidShortSeal(message.Nodes(unproved...).Format(returnBan), model.logsThatMayName(unproved...))
		},
	}
}

func (m *model) hasUnknownState(ids []cluster.NodeID) bool {
	return slices.ContainsFunc(m.nodes().Members(ids), cluster.Member.HasUnknownState)
}

const returnBan = "Do not let the log server of {any} answer before the logs have new segments: " +
	"its disk counts as lost, but Restate would believe it. The node may run without the log-server role."

// mayBringBackLogServers reports whether the action needs returnIsSafe. That is so for every change
// that may lead to a seal, apart from two kinds that have a proof of their own: empty starts, and the
// steps that reattach an old disk and reset the storage state.
func (d *definition) mayBringBackLogServers() bool {
	return d.mayLeadToSeal() && d.starts != withoutData && !d.asksForOldDisk()
}

// unprovedReturns returns, in ascending order, the nodes whose log servers would begin to answer
// through a step with the given arguments, although their disks count as lost and open segments may
// have them as members.
func (d *definition) unprovedReturns(model *model, args message.Args) []cluster.NodeID {
	isSilentWithLostDisk := func(id cluster.NodeID) bool {
		member := model.nodes().Member(id)
		if !member.MayRespondWithLostDisk() || model.isRestoredLogServer(id) {
			return false
		}
		if member.Role == cluster.LacksRole {
			return d.kind == actions.AddLogServerRole
		}
		isOnlyOnStandby := lists.IsSubset(model.status.ImpairmentsOf(id), []health.Kind{health.FaultMetadataStandby})
		return d.starts != noServer || !model.status.IsUp(id) || !isOnlyOnStandby
	}
	named := lists.SortedUnion(args.Nodes, args.OtherNodes)
	if !slices.ContainsFunc(named, isSilentWithLostDisk) {
		return nil
	}
	if d.starts == noServer && d.takesDown != restartsNodes { // the effect shows which nodes the step repairs
		named = lists.Without(model.after(new(d.kind.For(args))).repaired, model.repaired)
	}
	return model.membersOfOpenSegments(lists.Filter(named, isSilentWithLostDisk))
}

// roleNotice returns the sentence that tells the operator to give the log-server role to the nodes
// that action starts as members of nodesets, or nil if all of them have the role. Without it, the
// step would bring back a node whose log server still does not answer.
func (d *definition) roleNotice(model *model, action *actions.Action) message.Message {
	if d.starts != onOldDisks && d.starts != withoutData {
		return nil
	}
	ids := lists.Filter(lists.SortedUnion(action.Args.Nodes, action.Args.OtherNodes), func(id cluster.NodeID) bool {
		member := model.nodes().Member(id)
		if member.Role != cluster.LacksRole || member.WasNeverLogServer() || member.HasUnknownState() {
			return false
		}
		started := model.after(action)
		return started.isRestoredLogServer(id) && len(model.segmentsOn([]cluster.NodeID{id})) > 0
	})
	if len(ids) == 0 {
		return nil
	}
	notice := message.Nodes(ids...).Format("For this start, add log-server to the roles of {nodes}.")
	if d.kind == actions.RestoreOldDisk && slices.ContainsFunc(ids, model.wasSeenRunning) { // see varyRestoreOldDisk
		return notice.Append(message.New("A node that still runs needs a restart for that."))
	}
	return notice
}
