package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// This file keeps plans from a trim that would make a node panic (see cluster.TrimsLongLogs).

// releaseCanTrim requires that the running releases can trim Args.Logs. Otherwise the plan asks for
// an upgrade, unless data is at risk, which forbids the upgrade too.
var releaseCanTrim = func() *precondition {
	p := logsPrecondition("{Log names} cannot be trimmed before all nodes run Restate 1.8.1 or newer. "+
		"Beyond 4,294,967,296 records, a trim makes an older node panic.", (*model).logsTooLongToTrim)
	p.harm = health.FailedPrecondition
	p.instead = func(model *model, args message.Args) actions.Action {
		action := actions.Action{
			Kind: actions.NoKnownRepair, Args: message.Logs(p.blockedLogs(model, args)...), Do: p.refusal(model, args),
		}
		if !model.status.IsDataAtRisk() {
			action.Kind = actions.ChooseRelease
			action.Do = action.Do.Append(message.New("Upgrade first, after a GO from `restate-lint upgrade`."))
		}
		return action
	}
	return p
}()

// trimsAreOff guards every step that gives logs a new segment. It requires that no leader trims a
// log by itself that its release cannot trim, because the first trim of that segment would panic.
var trimsAreOff = establishedBy("No step may give a log a new segment while its leader would panic in the next trim.",
	func(model *model, _ message.Args) actions.List {
		if !model.mayPanicInTrim() || model.hasDone(actions.TurnOffTrims) {
			return nil
		}
		edit := actions.TurnOffTrims.Described(`Set worker.durability-mode = "none" in restate.toml on all workers. ` +
			"Remove it once all nodes run Restate 1.8.1 or newer.")
		edit.Verification = message.New("The report on a new full capture no longer asks for this edit. " +
			"A worker that has not reloaded its file needs a restart, which no gate can approve: " +
			"a new leader may panic until all workers have the setting.")
		return actions.List{edit}
	})

// mayPanicInTrim reports whether a worker may trim one of logsTooLongToTrim by itself.
func (m *model) mayPanicInTrim() bool {
	return len(m.logsTooLongToTrim()) > 0 && !m.status.Evidence().Durability.IsAutomaticTrimOff()
}

// logsTooLongToTrim returns, in ascending order, the logs that have passed 2^32 records, if a node
// that could trim them may run a release that cannot. Admin nodes trim on request, and workers by
// themselves. A node that stays down does not count, so that it can still be removed.
func (m *model) logsTooLongToTrim() []cluster.LogID {
	long := m.status.Evidence().Durability.LongLogs()
	if len(long) == 0 {
		return nil
	}
	trimming := m.nodes().Registered(func(n *snapshots.Node) bool {
		return (n.HasRole(cluster.RoleAdmin) || n.HasRole(cluster.RoleWorker)) && !m.isDown(n.ID)
	})
	hasFix := func(n *snapshots.Node) bool { return n.Release.Has(cluster.TrimsLongLogs) }
	if len(trimming) > 0 && lists.All(trimming, hasFix) {
		return nil
	}
	return long
}

// TrimPanicAfterStop returns the condition health.TrimMayPanic if stopping the given nodes could
// make a worker panic when it next trims a log, and otherwise nil. That requires a log that is too
// long for the release, a running worker whose worker.durability-mode is not "none", and a stopped
// node that may lead a partition, because the next leader opens a new segment.
func TrimPanicAfterStop(status *health.Status, stopped ...cluster.NodeID) []health.Condition {
	captured := capturedModel(status)
	if !status.IsAssessed() || !captured.mayPanicInTrim() {
		return nil
	}
	data := status.Evidence().Durability
	trimming := lists.Filter(data.Workers, func(id cluster.NodeID) bool { return !captured.isDown(id) && !data.HasTrimsOff(id) })
	mayLead := func(id cluster.NodeID) bool {
		node := captured.nodes().Get(id)
		return node != nil && node.HasRole(cluster.RoleWorker) && !captured.isDown(id) &&
			(!node.WorkerState.IsLeaving() || len(status.References().ForNodes(id).Lookup(id).CurrentReplicaOf) > 0)
	}
	if len(trimming) == 0 || !slices.ContainsFunc(stopped, mayLead) {
		return nil
	}
	return []health.Condition{{Kind: health.TrimMayPanic, Logs: captured.logsTooLongToTrim(), Nodes: trimming}}
}

// AwaitsNewerRelease reports whether list contains a trim that no plan prints until the cluster of
// status has been upgraded.
func AwaitsNewerRelease(status *health.Status, list actions.List) bool {
	captured := capturedModel(status)
	return !lists.All(list, func(action actions.Action) bool {
		return action.Kind != actions.TrimLogs || len(releaseCanTrim.blockedLogs(&captured, action.Args)) == 0
	})
}
