package remediation

import (
	"slices"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// This file has the steps and the checks that get all workers to use one snapshot repository.

// SnapshotTimeoutOption ends every `restatectl snapshots create`, and allows an hour for each
// partition. Measured with Restate 1.8.1: after restatectl's default of 13 seconds, the upload went
// on, but the trim was dropped.
const SnapshotTimeoutOption = "--request-timeout 3600000"

// seeSnapshotGuide names the section that has the details of the steps on snapshots and trims.
const seeSnapshotGuide = "See `" + guideCommand + "/taking-snapshots`."

// repositoryIsInUse requires that each worker has started since it got its snapshot destination.
// Measured with Restate 1.7.12: with only the leaders restarted, a trim broke the followers of 6 of
// 7 partitions.
var repositoryIsInUse = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		isPartOfOtherCheck := repositoryIsShared.holds(model, args) != sim.Yes
		if isPartOfOtherCheck || model.hasRestartedAllWorkers() || model.showsRepositoryInUse() {
			return sim.Yes
		}
		return sim.Unknown
	},
	check: actions.RepositoryIsInUse,
}

// hasRestartedAllWorkers reports whether a step has started every worker with a snapshot
// destination.
func (m *model) hasRestartedAllWorkers() bool {
	configuredAll := m.hasDone(actions.ConfigureSnapshots) && !m.keepsRepository()
	return configuredAll || m.hasDone(actions.AbandonSnapshots, actions.ChangeSnapshotDestination)
}

// keepsRepository reports whether some workers already have the repository that all are to share.
func (m *model) keepsRepository() bool {
	return len(m.status.Evidence().Durability.WorkersLackingDestination()) > 0
}

// varyConfigureSnapshots keeps a repository that workers already have, and covers the workers that
// are down or have just returned. It warns if the logs may have been trimmed beyond the snapshots
// that a worker can read.
func varyConfigureSnapshots(entry *definition, model *model, args *message.Args) message.Message {
	switch {
	case len(args.Nodes) > 0 && model.keepsRepository():
		entry.do = "Give {nodes} the worker.snapshots.destination of the other workers, with their other " +
			"worker.snapshots settings, and restart {it|them one at a time}."
	case model.destinations == durability.DifferentDestinations:
		entry.do = "Give all workers the same worker.snapshots.destination, and restart them one at a time. " +
			"Keep the repository that most of them already share, unless another cluster uses it."
	case model.destinations == durability.PartlyUnknownDestinations && len(model.lostDisks) == 0:
		entry.do += " If a worker already has a destination, use that one."
	}
	if model.destinations == durability.DifferentDestinations || len(model.status.DataRisks) > 0 {
		entry.warning = "Never use SIGKILL: a killed node may need records that were already trimmed."
	}
	addition := message.New("Change a node's configuration file only at its own restart.").
		Append(model.adviseSnapshotInterval(args.Nodes))
	if stopped := model.workersAmong(excluding(model.awaitedEmptyStarts, model.repaired)); len(stopped) > 0 {
		addition = addition.Append(message.Nodes(stopped...).Format(
			"Give {nodes} the destination too, but do not start {it|them} yet."))
	}
	if returned := model.workersAmong(model.returningFirst); len(returned) > 0 {
		addition = addition.Append(message.Nodes(returned...).Format(
			"Skip {nodes} if {it has|they have} already started with the destination."))
	}
	return addition.Append(message.New(seeSnapshotGuide))
}

// adviseSnapshotInterval says when to set a snapshot interval, in a step that gives nodes a
// destination. An empty list means all workers. Measured with Restate 1.8.1: the first worker with
// both settings trimmed its logs by itself, which broke a replica that then moved to a worker
// without the destination.
func (m *model) adviseSnapshotInterval(nodes []cluster.NodeID) message.Message {
	isOnlyWorker := len(m.status.Evidence().Durability.Workers) == 1
	switch {
	case isOnlyWorker:
		return message.New("Also set a snapshot interval.")
	case len(nodes) == 1: // no worker lacks the destination after this restart
		return nil
	case m.snapshot().Release().Has(cluster.DefaultSnapshotInterval):
		return message.New(`This release has a default snapshot interval, so set worker.durability-mode = "none" ` +
			"for now, and remove that in a second round: " +
			"an automatic trim can break replicas on a worker without the destination. This is untested.")
	}
	return message.New("Add a snapshot interval only in a second round: " +
		"its automatic trims can break replicas on a worker without the destination.")
}

// mayReturnWithoutDestination reports whether one of the stopped nodes ids may have been left out
// when the other workers got a repository that they have not used yet. It could not start its
// replicas after a trim.
func (m *model) mayReturnWithoutDestination(ids []cluster.NodeID) bool {
	return intersect(ids, m.status.Evidence().Durability.WorkersLackingDestination()) &&
		!m.hasDone(actions.ConfigureSnapshots) && !m.showsRepositoryInUse()
}

// workersAmong returns those of ids that have the worker role.
func (m *model) workersAmong(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool { return has(m.status.Evidence().Durability.Workers, id) })
}

// adviseRepositoryRestarts says what to do if check, which is RepositoryIsShared or
// RepositoryIsInUse, fails. Either way, workers have to restart, and the plan has no step for that.
func (m *model) adviseRepositoryRestarts(check actions.Check) message.Template {
	advice := message.Template("If not, set it first. That takes restarts: " + surveyHint)
	if check == actions.RepositoryIsInUse {
		advice = "If not, restart those workers first, or the trim can break their replicas. " +
			"To find out, see `" + guideCommand + "/if-a-worker-has-not-restarted`."
	}
	switch {
	case m.isStartUnsafe():
		return "If not, skip this step."
	case m.status.Basis == health.MetadataOnly: // a full capture may show the setting
		return checkFullCaptureOtherwise
	case len(m.coveredLogs())+len(m.pendingRepairs(nil)) > 0:
		return "If not, stop here: correcting that takes restarts, which are not safe now."
	case m.returnShortensDowntime(excluding(m.awaitedEmptyStarts, m.repaired), m.status.Evidence().Durability.Workers):
		return "If not, do not trim or restart yet: a restart would cause an outage. Bring the lost node back " +
			"first, as in `" + guideCommand + "/moving-the-logs-first`."
	case !m.isGateClosedByRisk() && check == actions.RepositoryIsInUse:
		return advice + " Ask `restate-lint whatif` before each restart."
	case !m.isGateClosedByRisk():
		return advice
	}
	return m.adviseUngatedRestarts(check, advice)
}

// adviseUngatedRestarts is adviseRepositoryRestarts for an assessed cluster whose data is at risk.
// advice is the sentence that asks for the restarts.
func (m *model) adviseUngatedRestarts(check actions.Check, advice message.Template) message.Template {
	switch openOnExcluded, _ := m.status.OpenOnExcludedNodes(); {
	case len(openOnExcluded) > 0 || !m.mayRestartUngated(nil):
		return "If not, stop here and check a new capture: correcting that takes restarts."
	case len(m.status.DataRisks) > 0 && check == actions.RepositoryIsShared:
		// Running replicas have the only copies, so a restart needs the warnings of a step of its
		// own.
		return "If not, stop here and check a capture that has the workers' settings (before Restate 1.7, add " +
			"their configuration files): changing them takes restarts."
	case len(m.status.CriticalNodes()) > 0 || m.status.Has(health.NodesDeadAtEnd):
		advice += " As the cluster is now, a restart can cause an outage."
	}
	return advice + " " + ungatedRestartWarning
}

// adviseRequestsIfIdle returns a sentence for a step that may have to replace a lost snapshot of
// one of the partitions ids, and otherwise nil. Measured with Restate 1.8.1: for an idle partition,
// the command printed the id of the lost snapshot, and repaired nothing.
func (m *model) adviseRequestsIfIdle(ids []cluster.PartitionID) message.Message {
	captured := m.status.Evidence().Durability
	lost := captured.PartitionsWhere((*durability.Partition).MayHaveLostSnapshot)
	isSelected := func(id cluster.PartitionID) bool { return selects(ids, id) }
	if captured.Destinations == durability.NoDestination || !slices.ContainsFunc(lost, isSelected) {
		return nil
	}
	return message.New("An idle partition needs client requests first, " +
		"or the command only reports its previous snapshot again.")
}
