package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// This file decides whether a node that has lost its disk returns before or after the trim. The
// trim normally comes first, because a replica can stall on an old segment with an emptied member.
// But a trim may need restarts, for the snapshot destination, and the cluster may be unable to
// spare a second node. Measured on three nodes with Restate 1.7.12 and 1.8.1: each restart stopped
// all partitions before the return, and none once the node had its vote and was in the open
// nodesets again.

// planReturnBeforeRestarts adds the steps of a queued return ahead of the first queued action, if
// that action needs restarts whose downtime the return reduces. It reports whether it has changed
// the run. If a precondition of the return cannot be established yet, the order stays as it is.
func (r *run) planReturnBeforeRestarts() bool {
	if !r.model.needsRepositoryRestarts(r.queue[0].Kind) {
		return false
	}
	i := slices.IndexFunc(r.queue, func(action queuedAction) bool { return r.model.precedesRestarts(&action.Action) })
	if i < 0 || r.isForNextReport(&r.queue[0], fromQueue) {
		return false
	}
	attempt := r.clone()
	action := attempt.withdraw(r.queue[i].Action, nil)
	if action.Kind == actions.StartEmpty {
		attempt.model.returningFirst = action.Args.Nodes
	}
	if attempt.place(action, 0) != nil || !attempt.canTrimAfterReturn() {
		return false
	}
	*r = *attempt
	return true
}

// canTrimAfterReturn reports whether the queued trim, if there is one, will get a step. Otherwise
// an early return would hide missing copies that the plan does not repair.
func (r *run) canTrimAfterReturn() bool {
	i := slices.IndexFunc(r.queue, func(action queuedAction) bool { return action.Kind == actions.TrimLogs })
	return i < 0 || r.clone().place(r.queue[i], 0) == nil
}

// needsRepositoryRestarts reports whether an action of the given kind is known to need restarts
// that set the snapshot destination.
func (m *model) needsRepositoryRestarts(kind actions.Kind) bool {
	needsRepository := kind == actions.TrimLogs || kind == actions.CreateMissingSnapshots ||
		kind == actions.ConfigureSnapshots
	return needsRepository && repositoryIsShared.holds(m, message.Args{}) == sim.No
}

// precedesRestarts reports whether action is a part of a node's return that is worth doing before
// the workers restart. In a capture that was taken halfway, only the vote or the nodesets are left.
func (m *model) precedesRestarts(action *actions.Action) bool {
	if action.Kind == actions.StartEmpty {
		return m.returnShortensDowntime(action.Args.Nodes, remedies.ConfigureSnapshotsAction(m.status).Args.Nodes)
	}
	return action.Kind == actions.JoinMetadataStore || action.Kind == actions.UseAllLogServers
}

// returnShortensDowntime reports whether restarts of workers cause downtime, and cause less once
// the nodes ids have returned empty. An empty list of workers means all nodes. The result is false
// if some records may have no copy left on the log servers, because a snapshot has to save those
// first.
func (m *model) returnShortensDowntime(ids, workers []cluster.NodeID) bool {
	if len(ids) == 0 || !m.isAssessed() || m.mayLackRecords() {
		return false
	}
	now := m.stateAfter(m.progress)
	survivors := lists.Without(m.nodesTakenDown(now, restartOf(workers...)), ids)
	restarts := actions.Downtime{Nodes: survivors}
	if lost := m.interruption(now, restarts); !lost.Quorum && len(lost.Partitions) == 0 {
		return false
	}
	returned := m.after(new(actions.StartEmpty.For(message.Nodes(ids...))))
	for _, action := range slices.Concat(rejoinActions(m, message.Nodes(ids...)), returned.spreadOverReturnedNodes()) {
		returned = returned.after(&action)
	}
	return m.harm(m.stateAfter(returned.progress), restarts) < m.harm(now, restarts)
}

// mayLackRecords reports whether some needed records may have no copy left on the log servers.
func (m *model) mayLackRecords() bool {
	return m.status.Has(health.LastCopiesMissing) || len(m.status.DataRisks) > 0
}

// nodesetsHaveReturnedNodes requires that the logs use the log servers that have returned empty, if
// they need them for their redundancy. Restate adds such a node by itself, but not at once: in one
// run, an immediate restart stopped 2 of 6 partitions.
var nodesetsHaveReturnedNodes = establishedBy(
	"The steps that restart nodes are left out, because the logs do not use all log servers yet.",
	func(model *model, _ message.Args) actions.List { return model.spreadOverReturnedNodes() },
).untilNextCapture()

// spreadOverReturnedNodes returns the action that establishes nodesetsHaveReturnedNodes, or nil if
// it is not needed or would need other steps first.
func (m *model) spreadOverReturnedNodes() actions.List {
	if len(m.widenedLogs) > 0 || len(m.returnedMembers()) == 0 {
		return nil
	}
	logs := message.Logs(allLogs(m.capture())...)
	if definitionOf(actions.UseAllLogServers).firstFailed(m, logs) != nil {
		return nil
	}
	return actions.UseAllLogServers.UnlessEmpty(logs)
}

// returnedMembers returns the log servers that a step has started empty, and without which a new
// nodeset would be smaller. Restate selects each of them for every new segment.
func (m *model) returnedMembers() []cluster.NodeID {
	returned := lists.Filter(m.mayStartEmpty, m.isRestoredLogServer)
	if len(returned) == 0 {
		return nil
	}
	captured := snapshots.NodeIDs(m.nodes().Registered((*snapshots.Node).IsNodesetCandidate))
	servers := lists.Without(lists.SortedUnion(captured, returned), m.drained)
	provider := m.capture().Logs.ReplicatedProvider()
	sizeWithout := func(ids ...cluster.NodeID) int {
		candidates := m.nodes().Members(lists.Without(servers, ids))
		return cluster.SelectNodeset(candidates, provider.Replication, int(provider.TargetNodesetSize)).Size
	}
	return lists.Filter(returned, func(id cluster.NodeID) bool { return sizeWithout(id) < sizeWithout() })
}

// returnIsComplete requires that the steps which gave nodes their votes and their places in the
// nodesets have taken effect. Only the operator can see that.
var returnIsComplete = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		if model.hasDone(actions.JoinMetadataStore, actions.UseAllLogServers) {
			return sim.Unknown
		}
		return sim.Yes
	},
	check: actions.NodesHaveRejoined,
}

// describeRejoinChecks returns the items for the check actions.NodesHaveRejoined.
func (m *model) describeRejoinChecks() (list actions.Instructions) {
	add := func(text, command message.Template, nodes []cluster.NodeID) {
		list = append(list, checkTemplate{text: text, command: command}.expand(message.Nodes(nodes...)))
	}
	if len(m.joinedMetadata) > 0 {
		add("Wait until {nodes} {is|are} shown as Member.", statusCommand, m.joinedMetadata)
	}
	if members := m.returnedMembers(); len(members) > 0 {
		add("Wait until every nodeset has {nodes} again.", listLogsCommand, members)
	} else if len(m.widenedLogs) > 0 {
		add("Wait until every nodeset has more members than its replication needs.", listLogsCommand, nil)
	}
	if len(list) > 0 {
		list[len(list)-1].Outcome = message.New(
			"Until then, a restart can cause an outage. If a wait takes over a minute, check a new capture.")
	}
	return list
}

// explainEarlyReturn adds the reason for the order to the step that lets nodes return before the
// trim. Under a supervisor that step is their start, so it is the last chance to save them a
// restart.
func explainEarlyReturn(entry *definition, model *model) {
	entry.reason = "The workers must restart before the trim, and without {nodes} that would cause an outage."
	if len(model.workersAmong(model.returningFirst)) > 0 {
		entry.addOwnCheck(checkTemplate{
			text: "Optional, to save a restart later: if you already have a bucket, give {nodes} its URL as " +
				"worker.snapshots.destination. " + unusedPrefixInstruction + " Do not wait for a bucket." +
				message.Template(wording.If(!model.forbidsInterval(), " "+noIntervalYet)),
		})
	}
}
