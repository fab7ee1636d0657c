package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// This file contains the steps and the checks that get all workers to use one snapshot repository.

// SnapshotTimeoutOption is the option that every printed `restatectl snapshots create` includes. It
// allows an hour for each partition. Measured with Restate 1.8.1: after restatectl's default
// timeout of 13 seconds, the upload continued, but the log was not trimmed.
const SnapshotTimeoutOption = "--request-timeout 3600000"

// seeSnapshotGuide refers to the section of the guide that explains snapshots and trims in detail.
const seeSnapshotGuide = "See `" + guideCommand + "/taking-snapshots`."

const wrongSnapshotWarning = "Do not restart single workers or add one before this step is done: " +
	"a new replica would start from the wrong snapshot, and lose acknowledged writes."

const unusedPrefixInstruction = "Use a prefix that no other cluster uses or has used."

// correctionNeedsRestart is a sentence of the check that follows a round of restarts (see
// describeRoundCheck). Measured with Restate 1.7.12 and 1.8.1: the table config showed a corrected
// file within 3 s, but the worker kept writing to the mistyped prefix, and partitions could not be
// rebuilt after the trim.
const correctionNeedsRestart = "After any correction, restart that worker as above: " +
	"an edited file looks right, but has no effect."

// repositoryIsInUse requires that each worker has been started since its snapshot destination was
// set. It never fails, but becomes a check unless the capture or an earlier step proves it. If
// repositoryIsShared does not hold, that precondition covers this question too. Measured with
// Restate 1.7.12: with only the leaders restarted, a trim broke the followers of 6 of 7 partitions.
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

// roundIsVerified makes the operator check a new capture for mistyped snapshot destinations. It is
// unknown after a step in which the operator enters a destination, and holds otherwise. Measured
// with Restate 1.7.12 and 1.8.1: with a mistyped prefix on one worker, every restart and the trim
// succeeded. Followers then failed to start, and one partition could not be rebuilt.
var roundIsVerified = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		if model.hasSetDestination {
			return sim.Unknown
		}
		return sim.Yes
	},
	check: actions.RoundIsVerified,
}

// describeRoundCheck returns the check actions.RoundIsVerified. The operator goes on with the same
// plan afterwards, because a later report may not show that snapshots or a trim are still needed.
func (m *model) describeRoundCheck() actions.Instruction {
	if !m.capture().Release().MayHave(cluster.NodeTables) { // no capture has the settings
		return actions.Instruction{
			Text: message.New("Check that all workers have started with exactly the same " +
				"worker.snapshots.destination."),
			Outcome: message.New("If not, correct that first. " + correctionNeedsRestart),
		}
	}
	return actions.Instruction{
		Text: message.New("Check that a new {}capture does not report no-snapshot-repository.",
			wording.If(!m.status.IsFullCapture(), "full ")),
		Command: message.New(checkCaptureCommand),
		Outcome: message.New("If it does, correct that first. " +
			"Do the same if settings-differ shows a mistyped endpoint. " + correctionNeedsRestart +
			" Then continue with this plan, even if that report looks healthy."),
	}
}

// hasRestartedAllWorkers reports whether a step has restarted every worker with a snapshot
// destination.
func (m *model) hasRestartedAllWorkers() bool {
	configuredAll := m.hasDone(actions.ConfigureSnapshots) && !m.keepsRepository()
	return configuredAll || m.hasDone(actions.AbandonSnapshots, actions.ChangeSnapshotDestination)
}

// keepsRepository reports whether some workers already have the repository that all are to share,
// and so need no restart.
func (m *model) keepsRepository() bool {
	return len(m.status.Evidence().Durability.WorkersLackingDestination()) > 0
}

// varyConfigureSnapshots adapts the step that sets the snapshot destination. It tells the operator
// to keep a repository that some workers already use, and how to treat the workers that await an
// empty start or have just returned. It also adds the warnings of warnOfKills and
// adviseSnapshotInterval.
func varyConfigureSnapshots(entry *definition, model *model, args *message.Args) message.Message {
	switch {
	case len(args.Nodes) > 0 && model.keepsRepository():
		entry.do = "Look up the worker.snapshots.destination of the other workers, " +
			"and their other worker.snapshots settings: {nodes} {needs|need} the same."
	case model.destinations == durability.DifferentDestinations:
		entry.do = "Choose one bucket URL for all workers. " +
			"Keep a repository that some of them already use, unless another cluster uses it."
	case model.destinations == durability.PartlyUnknownDestinations && len(model.lostDisks) == 0:
		entry.do += " If a worker already has a destination, use that one."
	}
	var addition message.Message
	if model.keepsRepository() && model.status.Evidence().Durability.HasSeveralRepositories() {
		addition = message.New("If another cluster uses that repository, give all workers a new prefix instead.")
	}
	intervalWarning, intervalAdvice := model.adviseSnapshotInterval()
	entry.warning = message.Template(wording.JoinNonEmpty(" ", model.warnOfKills(), intervalWarning))
	entry.followUp = intervalAdvice.Append(message.New(seeSnapshotGuide))
	if stopped := model.workersAmong(lists.Without(model.awaitedEmptyStarts, model.repaired)); len(stopped) > 0 {
		addition = addition.Append(message.Nodes(stopped...).Format(
			"Give {nodes} the destination too, but do not start {it|them} yet."))
		entry.followUp = message.Nodes(stopped...).Format("Go on without {nodes}.").Append(entry.followUp)
	}
	if returned := model.workersAmong(model.returningFirst); len(returned) > 0 {
		addition = addition.Append(message.Nodes(returned...).Format(
			"Skip the restart of {nodes} only if {it has|they have} already started with that same URL."))
	}
	return addition
}

// warnOfKills returns a warning against SIGKILL if a killed worker may be unable to rebuild the
// state that it has not flushed, because the logs may lack the records. Otherwise it returns "".
func (m *model) warnOfKills() string {
	mayBeTrimmed := func(p *durability.Partition) bool { return p.Trimmed != nil || p.SnapshotLSN > 0 }
	mayHaveTrims := !m.status.ShowsAllNodesets() ||
		len(m.status.Evidence().Durability.PartitionsWhere(mayBeTrimmed)) > 0
	switch isAtRisk := len(m.status.DataRisks) > 0; {
	case mayHaveTrims && (isAtRisk || m.destinations == durability.DifferentDestinations):
		return "Never use SIGKILL: a killed node may need records that were already trimmed."
	case isAtRisk:
		return "Never use SIGKILL: a killed node may need records that the logs no longer have."
	}
	return ""
}

// adviseSnapshotInterval returns the advice on automatic snapshots for the step that sets the
// snapshot destination. warning is printed before the restarts, and followUp after them. Either may
// be empty. The step never asks the operator to set a snapshot interval. The rule
// no-snapshot-interval does that later, once a capture shows that no destination was mistyped.
//
// Measured with Restate 1.7.12 and 1.8.1: the first worker with both a destination and an interval
// trimmed its logs by itself. That broke a replica which then moved to a worker without the
// destination.
func (m *model) adviseSnapshotInterval() (warning string, followUp message.Message) {
	switch {
	case len(m.status.Evidence().Durability.Workers) == 1:
		return "", nil
	case m.hasDefaultInterval():
		return `Set worker.durability-mode = "none" together with the destination. ` +
				"This release has a default snapshot interval, " +
				"and automatic trims can break replicas on other workers.",
			message.New("Once a new capture does not report no-snapshot-repository, " +
				"remove worker.durability-mode in a second round of restarts. This is untested.")
	}
	return wording.If(!m.forbidsInterval(), noIntervalYet), nil
}

// mayReturnWithoutDestination reports whether one of the given stopped nodes may lack the snapshot
// destination that the other workers have got, but have not used yet. Such a node could not start
// its replicas after a trim. The result is false once a step of this plan has set the destination.
func (m *model) mayReturnWithoutDestination(ids []cluster.NodeID) bool {
	return lists.Overlap(ids, m.status.Evidence().Durability.WorkersLackingDestination()) &&
		!m.hasDone(actions.ConfigureSnapshots) && !m.showsRepositoryInUse()
}

// workersAmong returns those of ids that have the worker role.
func (m *model) workersAmong(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		return lists.HasSorted(m.status.Evidence().Durability.Workers, id)
	})
}

// describeRepositoryCheck returns the text and the command for the given check, which must be
// RepositoryIsShared or RepositoryIsInUse. adviseRepositoryRestarts supplies its Outcome.
func (m *model) describeRepositoryCheck(check actions.Check) actions.Instruction {
	if check == actions.RepositoryIsInUse {
		text := message.New("Did you add or change worker.snapshots.destination while a worker was running, " +
			"and not restart that worker since? This command shows the uptimes.")
		return actions.Instruction{Text: text, Command: message.New(statusCommand)}
	}
	if m.destinations == durability.DifferentEndpoints { // the capture shows that the destinations agree
		return actions.Instruction{
			Text: message.New("Check that worker.snapshots.aws-endpoint-url leads to the same object store " +
				"on all workers: its values differ."),
			Command: message.New(endpointQuery),
		}
	}
	item := actions.Instruction{Text: message.New(
		"Check that all workers have had the same worker.snapshots.destination (not null) since their start.")}
	if m.capture().Release().MayHave(cluster.NodeTables) {
		item.Command = message.New(destinationQuery)
	}
	return item
}

// adviseRepositoryRestarts returns what the operator should do if the given check fails, which must
// be RepositoryIsShared or RepositoryIsInUse. In both cases workers have to restart, and the plan
// contains no step for that.
//
// isUngated is true if the advice asks for restarts that the gate refuses because data is at risk.
// The command whatif then prints whether it makes an exception, and how to restart each node.
func (m *model) adviseRepositoryRestarts(check actions.Check) (advice message.Message, isUngated bool) {
	if objection := m.objectToRepositoryRestarts(check); objection != "" {
		if check == actions.RepositoryIsInUse { // that check asks a question, and "yes" is the failure
			return message.New("If so, or if you are unsure, " + objection), false
		}
		return message.New("If not, " + objection), false
	}
	isUngated = m.isGateClosedByRisk()
	const doNotTrim = "If so, or if you are unsure, do not trim yet: that can break replicas. "
	switch {
	case check == actions.RepositoryIsShared:
		advice = message.New("If not, set it first, as in `" + guideCommand + "/setting-up-a-repository`. " +
			"That restarts the workers, one at a time.")
	case m.hasDone(actions.ConfigureSnapshots):
		return message.New(doNotTrim + "Restart those workers as above."), isUngated
	default:
		advice = message.New(doNotTrim + "First restart those workers cleanly, one at a time, " +
			"as in `" + guideCommand + "/if-a-worker-has-not-restarted`.")
	}
	advice = advice.Append(message.New("Before each stop, ask `restate-lint whatif --without NODE` on a new capture."))
	afterStart := message.New("After each start, wait until the node is alive.")
	if check == actions.RepositoryIsShared { // a destination may have been mistyped
		afterStart = afterStart.Append(message.New("At the end, repeat this check."))
	}
	if !isUngated {
		return advice.Append(afterStart), false
	}
	advice = advice.Append(message.New(awaitUngatedPermission)).Append(afterStart)
	if len(m.status.CriticalNodes()) > 0 || m.status.Has(health.NodesDeadAtEnd) {
		advice = advice.Append(message.New("As the cluster is now, a restart can cause an outage."))
	}
	return advice, true
}

// objectToRepositoryRestarts returns the advice for a failed check of the repository if the workers
// must not simply be restarted. The text completes a sentence that begins with "If not, ", for
// example. The result is "" if the workers may restart.
func (m *model) objectToRepositoryRestarts(check actions.Check) message.Template {
	switch {
	case m.isStartUnsafe():
		return "skip this step."
	case m.status.Basis == health.MetadataOnly: // a full capture may show the setting
		return "stop here and check a full capture."
	case len(m.coveredLogs())+len(m.pendingRepairs(nil)) > 0:
		return "stop here: correcting that takes restarts, which are not safe now."
	case m.returnShortensDowntime(lists.Without(m.awaitedEmptyStarts, m.repaired),
		m.status.Evidence().Durability.Workers):
		return "do not trim or restart yet: a restart would cause an outage. Bring the lost node back " +
			"first, as in `" + guideCommand + "/moving-the-logs-first`."
	case !m.isGateClosedByRisk():
		return ""
	}
	switch openOnExcluded, _ := m.status.OpenOnExcludedNodes(); {
	case len(openOnExcluded) > 0 || !m.mayRestartUngated(nil):
		return "stop here and check a new capture: correcting that takes restarts."
	case len(m.status.DataRisks) > 0 && check == actions.RepositoryIsShared:
		// Running replicas have the only copies of some records. A restart therefore needs a step of its
		// own, with the proper warnings.
		return "stop here and check a capture that has the workers' settings (before Restate 1.7, add " +
			"their configuration files): changing them takes restarts."
	}
	return ""
}

// adviseRequestsIfIdle returns the advice to send client requests before creating a snapshot, if
// one of the given partitions may have lost its snapshot. Otherwise, and if no worker has a
// snapshot destination, it returns nil. An empty list means all partitions. Measured with Restate
// 1.8.1: for an idle partition, `restatectl snapshots create` printed the id of the lost snapshot,
// and repaired nothing.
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

// explainUnlistedSnapshots returns advice if a replica of one of the given partitions reports a
// snapshot that the captured listing of the repository lacks, and otherwise nil. Either the wrong
// location was listed, or a worker still writes to an old destination. In both cases, new snapshots
// would succeed without changing the next report, so the operator must not simply repeat the step.
func (m *model) explainUnlistedSnapshots(ids []cluster.PartitionID) message.Message {
	var writers []cluster.NodeID
	for _, id := range m.status.Evidence().Durability.PartitionsWhere((*durability.Partition).HasUnlistedSnapshot) {
		if selects(ids, id) {
			writers = append(writers, m.capture().Live.LatestArchived(id).Node.ID)
		}
	}
	if len(writers) == 0 {
		return nil
	}
	return message.Nodes(lists.SortedUnion(writers)...).Format("The listing lacks snapshots that {nodes} " +
		"{reports|report}. If a new listing does too, do not repeat this step. Either you listed another location " +
		"than worker.snapshots.destination, or a worker still writes to its old destination, because a " +
		"correction needs a restart. See `" + guideCommand + "/if-the-listing-lacks-a-snapshot`.")
}

// RepositoryActions returns the action to give all workers one snapshot repository, or no action
// unless the capture shows that they lack one. A trim gets that step anyway. A caller asks for it
// only to have the restarts done earlier.
func RepositoryActions(status *health.Status) actions.List {
	if model := capturedModel(status); repositoryIsShared.holds(&model, message.Args{}) == sim.No {
		return repositoryIsShared.establish(&model, message.Args{})
	}
	return nil
}

// snapshotsMatchLogs requires that no snapshot is newer than its log. A replica that moves while a
// node restarts would import that snapshot, and Restate discards new snapshots meanwhile.
var snapshotsMatchLogs = establishedBy("Some snapshots are newer than their logs.",
	func(model *model, _ message.Args) actions.List {
		if model.hasDone(actions.AbandonSnapshots, actions.ReplaceSnapshots) {
			return nil
		}
		return remedies.WrongSnapshotActions(model.status.Evidence(), model.snapshotsAhead())
	})

func (m *model) snapshotsAhead() []cluster.PartitionID {
	return m.status.Evidence().Durability.PartitionsWhere(func(p *durability.Partition) bool {
		return p.SnapshotAheadOfLog
	})
}

// repositoryIsShared requires that every worker can read every snapshot. After a trim, a worker
// that cannot is unable to start a replica.
var repositoryIsShared = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		if model.destinations == durability.UnknownDestinations || model.destinations == durability.DifferentEndpoints {
			return sim.Unknown
		}
		return yesIf(model.destinations == durability.SharedDestination)
	},
	establish: func(model *model, _ message.Args) actions.List {
		return actions.List{remedies.ConfigureSnapshotsAction(model.status)}
	},
	check:   actions.RepositoryIsShared,
	refusal: says("The workers do not share a snapshot repository."),
}
