package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// FindRestartBans decides which restarts are forbidden in a captured cluster. The verdict, every
// gate and the planner use its result, in which the bans that prevent lost writes come
// first. advice must contain the actions of all findings, including the suppressed ones, because a
// suppression does not make a restart safe.
func FindRestartBans(status *health.Status, advice actions.List) health.RestartBans {
	captured := capturedModel(status)
	// The precondition of a step may add the start of these members, even if no goal asks for it.
	repairs := remedies.StartActions(status, captured.downMembers()...)
	for _, goal := range Goals(status) {
		repairs = append(repairs, goal.Actions...)
	}
	var stated, unstated health.RestartBans
	for _, action := range slices.Concat(repairs, advice) {
		p, forbids := RestartBanOf(action)
		if action.Kind == actions.ProbeNodes && lists.All(action.Args.Nodes, captured.isDrained) {
			// Only the other workers may restart: see isDrained.
			isNoWorker := func(n *snapshots.Node) bool { return !n.HasRole(cluster.RoleWorker) }
			nonWorkers := snapshots.NodeIDs(captured.nodes().Registered(isNoWorker))
			p.Nodes = lists.SortedUnion(action.Args.Nodes, nonWorkers)
		}
		if forbids && p.IsUnstated {
			unstated = append(unstated, p)
		} else if forbids {
			stated = append(stated, p)
		}
	}
	slices.SortStableFunc(stated, func(a, b health.RestartBan) int {
		return cmp.Or(cmp.Compare(len(a.Nodes), len(b.Nodes)),
			cmp.Compare(rankOf(&a.Repairs[0]), rankOf(&b.Repairs[0])))
	})
	setBanTexts(stated)
	all := slices.Concat(status.RestartBans(), stated, unstated)
	for i := range all {
		if all[i].Obstacle == health.StoreDefect {
			all[i].Repairs = remedies.StoreRepairs(status, status.StoreDefects)
		}
	}
	losesWrites := func(p health.RestartBan) bool { return p.Obstacle == health.UnsafeStart }
	worst := lists.Filter(all, losesWrites)
	return slices.Concat(worst, slices.DeleteFunc(all, losesWrites))
}

// isDrained reports whether the node id is a log server that is draining or retired, and has no
// vote in the metadata store.
//
// Normally, no other node may restart while a node may be running behind a network partition. If
// that node is drained, the other workers may restart anyway. Removing a drained node can require
// these restarts, and if its host is switched off, no capture will ever prove that it has stopped.
// The simulation still decides whether each restart is harmless without the drained node.
//
// Measured with Restate 1.8.1: in four runs, restarting the workers lost no write while a drained
// node was running but cut off.
func (m *model) isDrained(id cluster.NodeID) bool {
	node := m.nodes().Get(id)
	return node != nil && node.HasRole(cluster.RoleLogServer) && !node.IsMetadataMember() &&
		(node.StorageState.IsDraining() || node.StorageState.IsRetired())
}

// RestartBanOf returns the restart ban that applies until action is done. It leaves
// p.Text empty. forbids is false if the action forbids no restart, and p is then meaningless.
func RestartBanOf(action actions.Action) (p health.RestartBan, forbids bool) {
	entry := definitionOf(action.Kind)
	risksRestart := cmp.Or(action.Risk, entry.risk) == actions.RiskRestart
	p = health.RestartBan{
		Obstacle:           health.RestartForbidden,
		SparesUnresponsive: !risksRestart && entry.forbidsRestart != ofUnresponsiveToo,
		IsUnstated:         !risksRestart && entry.restartBan == "",
		Repairs:            actions.List{action},
	}
	if action.Kind == actions.SaveCachedMetadata { // saving a document does not repair it
		p.Repairs = remedies.RepairDocumentActions(action.Args.Document)
	}
	if entry.restartLosesWrites {
		p.Obstacle = health.UnsafeStart
	}
	if entry.forbidsRestart == ofOwnNodes || action.Risk == actions.RiskRestart {
		p.Nodes = action.Args.Nodes
	}
	return p, risksRestart || entry.forbidsRestart != 0
}

// setBanTexts sets the Text of each ban in list. All bans that concern
// particular nodes get the same sentence, which lists all these nodes.
func setBanTexts(list health.RestartBans) {
	var named []cluster.NodeID
	for i := range list {
		named = append(named, list[i].Nodes...)
	}
	shared := message.Nodes(lists.SortedUnion(named)...).Format("Do not restart {any} for now.")
	for i := range list {
		if p := &list[i]; len(p.Nodes) > 0 {
			p.Text = shared
		} else {
			own := definitionOf(p.Repairs[0].Kind).restartBan
			p.Text = message.New(cmp.Or(own, "Do not restart any node for now."))
		}
	}
}

// restartIsAllowed requires that earlier steps have ended every ban against restarting
// Args.Nodes. It is established by the repairs of those bans, unless restarts would stay
// forbidden after one of them (see definition.leavesRestartBan).
var restartIsAllowed = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.pendingRepairs(args.Nodes)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List {
		if pending := model.pendingRepairs(args.Nodes); !slices.ContainsFunc(pending, leavesRestartBan) {
			return pending
		}
		return nil
	},
	refusal: says("The steps that restart nodes are left out, because a restart is not safe until the metadata " +
		"is repaired."),
}

// pendingRepairs returns the actions that are still needed to end the bans against
// restarting the given nodes. An empty list means any node.
func (m *model) pendingRepairs(nodes []cluster.NodeID) actions.List {
	return m.pending(m.bans().Against(nodes...).Repairs())
}

// pending returns those of the given repairs that still stand in the way of a restart at this point
// of the plan. Either no step has carried out the repair, or restarts stay forbidden after it. It
// omits MoveLogWrites and AbandonSnapshots, which other preconditions ask for.
func (m *model) pending(repairs actions.List) actions.List {
	return lists.Filter(repairs, func(repair actions.Action) bool {
		if repair.Kind == actions.MoveLogWrites || repair.Kind == actions.AbandonSnapshots {
			return false // sequencersAreSpared and snapshotsMatchLogs ask for these, and not only before restarts
		}
		return leavesRestartBan(repair) || !m.hasCovered(&repair)
	})
}

func leavesRestartBan(action actions.Action) bool {
	return definitionOf(action.Kind).leavesRestartBan
}
