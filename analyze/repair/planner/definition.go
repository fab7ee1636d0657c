package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A phase groups the actions of the catalog by urgency. Within a stage of a plan, steps are ordered
// by phase, except that a step which establishes a precondition precedes the step that needs it.
// The phase also affects when a step may be withheld: see the methods at the end of this file.
type phase int

// The phases, in the order in which the operator works through them.
const (
	phasePreserve              phase = iota + 1 // save what a restart would destroy
	phaseReachCluster                           // get any server to respond
	phaseInvestigate                            // find out what the capture does not show
	phaseRestoreConnectivity                    // no node may restart before this phase ends
	phaseFixConfiguration                       // correct names, addresses, clocks and disks
	phaseFixReachability                        // repair the connections of individual nodes
	phaseMitigate                               // restore service without starting a node
	phaseStartNodes                             // start the nodes that are down and have their data
	phaseBackUp                                 // copy disks that may hold the only records
	phaseUseOldDisks                            // bring back the disks of removed and emptied nodes
	phaseSnapshotBeforeRestart                  // protect partitions that have no usable snapshot
	phaseRepairNodes                            // repair running nodes, which may take a restart
	phaseResumeWrites                           // end the backoff of sequencers
	phaseHandlePermanentLoss                    // deal with nodes that could not be started
	phaseReopenLogs                             // give unavailable logs a new segment
	phaseRecoverPartitions                      // start partitions, which need writable logs
	phaseSaveReplicas                           // write to disk what only running replicas have
	phasePrepareRemoval                         // add the capacity that replaces departing nodes
	phaseDrain                                  // move work off departing nodes
	phaseMoveWrites                             // open segments on the remaining log servers
	phaseTrim                                   // create snapshots and drop old segments
	phaseRejoin                                 // start wiped nodes, unless they returned before the trim
	phaseRemove                                 // stop and remove departing nodes
	phaseRecapture                              // find out what the steps have achieved
	phaseUnrepaired                             // state what no step repairs
)

// A definition is the catalog entry for one kind of action. Its fields are grouped by the question
// that they answer. Most entries set only a kind, a phase and some text. With all other fields at
// their zero values, an entry describes a step that changes the cluster, lists no preconditions of
// its own, and is merged with equal steps.
type definition struct {
	kind  actions.Kind
	phase phase
	index int // in the catalog

	// What does the step say?

	// do, command, warning and verification are the templates for the fields of actions.Step with
	// these names. warning is only for the dangers of the step itself. What the operator must avoid
	// even without taking the step belongs in safeguards.go.
	do, command, warning, verification message.Template
	// withoutNewNode replaces do in a step that starts replacements, while a log cannot be sealed.
	withoutNewNode message.Template
	// reason is the template for Step.Reason. It should fit on one line.
	reason message.Template
	risk   actions.Risk
	// listsRanges is true if command lists logs or partitions as ranges of ids. A command lists at
	// most message.MaxRanges ranges, and the step points out if some were left out.
	listsRanges bool
	// readsNewCapture is true if command reads the file newCapture. The step then explains how to take
	// that capture.
	readsNewCapture bool
	// outputFile, if not empty, is the name of the file to which the output of command is redirected.
	// The shell adds the time to the name.
	outputFile message.Template
	// followUp becomes Step.Then, the text that follows the command. Only a variant sets it.
	followUp message.Message
	// verifiesAtPeer is true if the step is verified by asking another node about Args.Nodes.
	verifiesAtPeer bool
	// warnKeepRunning appends the nodes that must keep running to the warning.
	warnKeepRunning bool
	// replacesEverywhere appends the result of EverywhereWarning to the warning.
	replacesEverywhere bool
	// omission determines whether a short report may replace the step by a summary of the plan.
	// summary, if not empty, describes the step there and in SummaryOf. The default is the title of the step.
	omission omission
	summary  message.Template
	// vary, if not nil, adapts the wording to the arguments or to the cluster. It edits a copy of the
	// entry, so its changes affect only the printed step, and never the planning. That is true even if
	// it changes takesDown, as varyMetadataRole does.
	vary variant

	// What must be true before the step?

	// requires lists the preconditions, in the order in which they are established. The method
	// definition.preconditions adds further ones, which it derives from the next group of fields.
	requires []*precondition
	// returnGuard is the result of returnIsSafe, or nil if the action does not need it. init sets it.
	returnGuard *precondition
	// ownChecks are checks that precede every step of this kind, because no capture can answer them.
	ownChecks []checkTemplate

	// What does the step do to the cluster?

	// isMaintenance is true for the steps of a maintenance operation, including its waits: a snapshot,
	// a trim, a stop, a restart, a forced state, or a change of the membership, the placement, the
	// replication or the snapshot destination. Provisioning, a plain start and a repair outside
	// Restate are not maintenance.
	//
	// A maintenance step must have preconditions, although other steps may have some too. A gate that
	// answers NO-GO may omit the step together with its warning. The methods at the end of this file
	// derive the other consequences.
	isMaintenance bool
	// effect is nil if the action changes nothing that the model has.
	effect    effect
	starts    startKind
	takesDown downtimeKind
	// changesPlacement is true if the step changes a nodeset or can move the leader of a partition.
	// Restate then has to seal logs: see beginsSeal, which also covers new nodes and restarts.
	changesPlacement bool
	// createsReplicas is true if the step makes Restate start replicas on other workers. A step that adds
	// a node need not set it: see newReplicaGuard.
	createsReplicas bool
	// isPassive is true if the operator only looks, waits, saves or edits files, or redirects clients.
	// Such a step cannot lead to a seal, and need not be tested on a real cluster (see IsUntested).
	isPassive bool
	// onlyPreserves is true if the action saves something, looks something up or limits damage. Such
	// an action stays in the plan even while a start is unsafe or the metadata is damaged. The field
	// is independent of isPassive: AwaitReplay is passive but waits for a repair, and StopForeignNodes
	// is not passive but only limits damage.
	onlyPreserves bool
	// givesUpDisk is true if the cluster continues without the records on the disks of Args.Nodes
	// after the step. If old disks may still hold records, the plan forks before such a step, and
	// tries those disks in its first branch (see run.mustForkAt).
	givesUpDisk bool
	// hidesDamage is true if, after the step, Args.Nodes look like intact members of their old
	// segments although they lack the records. The step then warns that a report may look healthy.
	hidesDamage bool
	// isExemptFromStopBan is true if the step may stop or restart Args.Nodes even while
	// health.SequencerNeeded forbids stopping nodes. It is for nodes that are returning to the cluster
	// or have foreign data. None of them may run the sequencer of a covered log.
	isExemptFromStopBan bool

	// Which restarts are forbidden until the step is done? See restart_bans.go.

	forbidsRestart restartScope
	// restartBan, if not empty, is the sentence with which the verdict forbids those restarts.
	restartBan message.Template
	// restartLosesWrites is true if the forbidden restart can lose acknowledged writes.
	restartLosesWrites bool
	// leavesRestartBan is true if restarts stay forbidden after the step, because the repair may
	// depend on Restate's developers. Only a new capture shows that the repair has succeeded.
	leavesRestartBan bool

	// Which steps must follow it?

	// then, if not nil, returns further actions that complete this one. They are placed directly after
	// the step, and their preconditions are evaluated as usual.
	then func(*model, message.Args) actions.List
	// procedure, if not nil, returns the rest of the fixed procedure that the action begins.
	procedure func(*model, message.Args) actions.List

	// How does it combine with other actions?

	// isDone, if not nil, reports whether the effect already holds, so that no step is needed.
	// Otherwise that is the case after a step of the same action that covers the arguments.
	isDone  func(*model, message.Args) bool
	planned planning

	// Can the plan end with it? See run_end.go.

	// recaptures is true if the step asks for a new capture. A plan that ends with such a step needs
	// no separate recheck.
	recaptures bool
	// endsPlan is true if no step may follow this one, because a new report or a guide replaces the
	// remaining steps.
	endsPlan bool
}

// A planning is the way in which an action takes its place among the other steps of a plan. By
// default, actions share a step if they differ only in their nodes, logs and partitions.
type planning int

const (
	// perLog is like the default, for an action that is worth doing for any part of Args.Logs. A
	// precondition that fails for some logs leaves a step for the others.
	perLog planning = iota + 1
	// onlyOnce means that a plan has only the first action of this kind.
	onlyOnce
	// exclusively means that any step for another action would do harm, or apply to the wrong cluster.
	exclusively
	// independently is for a step that can be taken at any time, because it neither changes the
	// running cluster nor depends on it. It stays with its finding, outside the numbered plan.
	independently
	// asFallback is for a step that the operator takes only in case a node does not start. A plan
	// that ends early (see Plan.UpToNextCapture) still includes the step.
	asFallback
	// asOption is for a step that the operator may leave out, and for which no gate waits.
	asOption
	// inProcedure is for each step of a fixed procedure, a list of steps that the planner never
	// reorders, merges or shortens. Only the first step of the procedure has preconditions.
	inProcedure
)

// A startKind describes which servers an action starts or adds to the cluster, and with what data.
type startKind int

const (
	noServer    startKind = iota
	onOldDisks            // the nodes of the action, provided that their old disks exist
	asTheyAre             // servers whose disks are not in question
	withoutData           // the nodes of the action, on empty disks: see addJoinChecks
	newServers            // servers that are not registered yet, and so have no data either
	// replacements are new servers for nodes whose disks are lost. Unlike for newServers, the step is
	// not withheld while a new node could do harm: see withoutNewNode.
	replacements
)

func (k startKind) isNew() bool { return k == newServers || k == replacements }

// A downtimeKind identifies the running nodes that an action takes down, if any.
type downtimeKind int

const (
	noDowntime         downtimeKind = iota
	restartsNodes                   // Args.Nodes, or any node if that is empty, one at a time
	stopsNodes                      // Args.Nodes, permanently
	stopsNodesTogether              // Args.Nodes at the same time
	stopsWorkers                    // all workers at the same time
)

// A restartScope identifies the nodes that must not restart until a step is done. An action with
// RiskRestart forbids the restart of any node.
type restartScope int

const (
	ofAnyNode  restartScope = iota + 1
	ofOwnNodes              // Args.Nodes
	// ofUnresponsiveToo forbids the restart of any node, even of one that does not respond. It is for
	// a fault that makes running nodes look as if they were down.
	ofUnresponsiveToo
)

// definitions maps each kind to its entry of the catalog. It is filled by init, because the catalog
// refers to functions that look actions up.
var definitions = make(map[actions.Kind]*definition)

func init() {
	for i := range catalog {
		catalog[i].index = i
		definitions[catalog[i].kind] = &catalog[i]
		if catalog[i].mayBringBackLogServers() {
			catalog[i].returnGuard = catalog[i].returnIsSafe()
		}
	}
}

// definitionOf returns the catalog entry. A kind that a custom rule made up counts as Inspect.
func definitionOf(kind actions.Kind) *definition {
	return cmp.Or(definitions[kind], definitions[actions.Inspect])
}

// ActionKinds returns all kinds of action, in the order of the catalog.
func ActionKinds() []actions.Kind {
	return lists.Map(catalog, func(entry definition) actions.Kind { return entry.kind })
}

// IsMaintenance reports whether the action is a step of a maintenance operation, such as a trim, a
// restart or a drain. The warning of such a step concerns only an operator who takes the step.
func IsMaintenance(kind actions.Kind) bool { return definitionOf(kind).isMaintenance }

// StopsNodes reports whether a step of the given kind may stop or restart a node.
func StopsNodes(kind actions.Kind) bool { return definitionOf(kind).takesDown != noDowntime }

// instantiate returns the step for an action of this kind, in the cluster that model describes.
// The receiver is a copy, because the variant may modify it.
func (d definition) instantiate(model *model, action *actions.Action) actions.Step {
	args := action.Args
	var addition message.Message
	if d.vary != nil {
		addition = d.vary(&d, model, &args)
	}
	if d.starts == replacements && !model.canSealNow() {
		d.do, d.starts = d.withoutNewNode, asTheyAre
	}
	if d.readsNewCapture && action.Command == nil {
		addition = model.describeNewCapture().Append(addition)
	}
	step := actions.Step{
		Do:           ownOrDefault(action.Do, d.do, &args).Append(addition, model.quoteUnhandledExits(d.kind)),
		Reason:       args.Expand(d.reason),
		Command:      ownOrDefault(action.Command, d.command, &args),
		Warning:      ownOrDefault(action.Warning, d.warning, &args),
		Verification: ownOrDefault(action.Verification, d.verification, &args),
		Then:         d.followUp,
		Risk:         cmp.Or(action.Risk, d.risk),
		Checks:       d.checks(model, action.Args),
		KeepRunning:  action.KeepRunning,
		Action:       d.kind,
		Args:         action.Args,
		Downtime:     d.downtime(model, args.Nodes),
	}
	step.IsExemptFromStopBan = d.isExemptFromStopBan && len(model.coveredLogs()) > 0
	d.addStartCheck(model, &step)
	d.addChecks(model, &step, &args)
	d.addJoinChecks(model, &step, action)
	step.Preconditions = append(step.Preconditions, action.Preconditions...)
	if d.verifiesAtPeer {
		step.Verification = model.peerVerification(args.Nodes)
		if d.starts != noServer {
			step.Verification = step.Verification.Append(message.New(ifNotStarted))
		}
	}
	if d.starts == onOldDisks && step.Verification == nil {
		step.Verification = message.Nodes(diskOwners(actions.List{*action})...).Expand(verifyStarted)
	}
	if d.isPassive && d.effect != nil && model.isStartUnsafe() {
		step.Verification = nil // it would verify a repair, but the plan now only diagnoses
	}
	model.addMetadataAddressNotice(&step)
	for _, notice := range d.notices(model, action, &args) {
		step.Do = step.Do.Append(notice)
	}
	if d.outputFile != "" {
		step.Command = step.Command.RedirectTo(args.Expand(d.outputFile).String())
	}
	d.addWarnings(model, &step, args.Nodes)
	step.IsOmissible = d.isOmissible(action)
	model.route().apply(&step)
	if d.needsSetup(model, &step) {
		step.Preconditions = slices.Insert(step.Preconditions, 0, model.route().setup())
	}
	return step
}

// ownOrDefault returns own, the text that an action sets for itself, unless that is nil. Otherwise
// it returns the catalog's template, filled in with args.
func ownOrDefault(own message.Message, template message.Template, args *message.Args) message.Message {
	if own != nil {
		return own
	}
	return args.Expand(template)
}

// notices returns the sentences that end the instruction for action. args are the arguments as the
// variant has adapted them.
func (d *definition) notices(model *model, action *actions.Action, args *message.Args) (notices []message.Message) {
	if notice := d.roleNotice(model, action); notice != nil {
		notices = append(notices, notice)
	}
	if bringsBackDisk(*action) && len(model.disksInQuestion) > 1 {
		notices = append(notices, message.New("Skip a node if its disk is gone."))
	}
	if d.listsRanges && args.HasTooManyRanges() {
		notices = append(notices, message.New(
			"The command has only the first {} ranges: check again for the rest.", message.MaxRanges))
	}
	if IsUntested(d.kind) {
		notices = append(notices, message.New(untestedNotice))
	}
	return notices
}

// addWarnings appends the warnings that depend on the cluster to step: for example, that it hides
// missing copies, which nodes must keep running, and which downtime it causes. For a step that
// restarts nodes, it also adds the instructions for the round. nodes are the nodes that the step
// applies to.
func (d *definition) addWarnings(model *model, step *actions.Step, nodes []cluster.NodeID) {
	// The model counts earlier trims as successful. A fixed procedure applies only if they have
	// failed, so it always needs the warning.
	if d.hidesDamage && (d.planned == inProcedure || len(model.segmentsOn(nodes)) > 0) {
		step.Warning = step.Warning.Append(message.New(
			"Afterwards a report may look healthy, although copies are missing until the logs are trimmed."))
	}
	if d.starts == onOldDisks && len(model.disksInQuestion) > 0 {
		step.Warning = step.Warning.Append(message.New(remedies.OldDiskWarning))
	}
	if d.replacesEverywhere {
		step.Warning = step.Warning.Append(EverywhereWarning(model.capture().Partitions))
	}
	if model.isFirstBlindStart(d.kind) {
		step.Warning = step.Warning.Append(message.New(unseenNodesetsWarning))
	}
	if d.warnKeepRunning && !model.isStartUnsafe() { // otherwise all nodes must keep running
		step.KeepRunning = model.status.NodesToKeepRunning()
	}
	if len(step.KeepRunning) > 0 {
		step.Warning = step.Warning.Append(message.Nodes(step.KeepRunning...).Expand(keepRunningWarning))
	}
	model.addDowntimeWarning(step)
	if d.takesDown == restartsNodes {
		model.addRestartInstructions(step)
	}
}

// EverywhereWarning returns the warning that `restatectl config set` replaces a partition
// replication of "everywhere". It returns nil if the partition table shows a replication other than
// "everywhere". table is nil if it was not captured.
//
// Measured with Restate 1.8.1 and restatectl 1.7.12: the command replaces that value, whatever else
// it changes.
func EverywhereWarning(table *snapshots.Partitions) message.Message {
	if table != nil && table.Replication.Copies() > 0 {
		return nil
	}
	return message.New("Without --partition-replication, this command turns a partition replication of " +
		"`everywhere` (*) into the current number of workers.")
}

// downtime returns the nodes that the action takes down if it applies to nodes.
func (d *definition) downtime(model *model, nodes []cluster.NodeID) actions.Downtime {
	switch d.takesDown {
	case restartsNodes:
		return restartOf(nodes...)
	case stopsNodes:
		return actions.Downtime{Nodes: nodes, Permanent: true}
	case stopsNodesTogether:
		return actions.Downtime{Nodes: nodes, Permanent: true, Together: true}
	case stopsWorkers:
		workers := model.nodes().Registered(func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleWorker) })
		return actions.Downtime{Nodes: snapshots.NodeIDs(workers), Permanent: true, Together: true}
	}
	return actions.Downtime{}
}

// The methods below are the traits of a catalog entry: properties that are derived from its phase
// and its flags. The planner uses the phase only through these traits, and for the order and the
// title of a step. No trait depends on the preconditions. testdata/golden/traits.txt lists the
// traits of each action, so the diff of that file shows the consequences of editing an entry.

// concernsCluster reports whether the step changes the running cluster, or depends on it.
func (d *definition) concernsCluster() bool { return d.planned != independently }

// mayLeadToSeal reports whether the action may cause Restate to seal a log. That is assumed of
// every change to the running cluster, because almost any change can move a leader, which then
// seals its log. The exceptions are independent actions, those that only preserve, and those that
// only create snapshots.
func (d *definition) mayLeadToSeal() bool {
	onlySnapshots := d.kind == actions.CreateMissingSnapshots || d.kind == actions.ReplaceSnapshots
	return !d.isPassive && !d.onlyPreserves && d.concernsCluster() && !onlySnapshots
}

// beginsSeal reports whether the step makes Restate seal logs that may be serving, so that it needs
// sealCanFinish. Unlike mayLeadToSeal, it is false for the starts and repairs that bring a member
// back. A new node counts, because it has the worker role by default, and takes over partitions.
//
// Measured with Restate 1.8.1, while a log could not be sealed: a drain, a new node, a change of
// either replication, an unpin, an unfreeze and the restart of a leader each stopped partitions. A
// snapshot, a trim, a change of the metadata members and the removal of an unused node did not.
func (d *definition) beginsSeal() bool {
	return d.changesPlacement || d.starts == newServers || d.takesDown == restartsNodes || d.takesDown == stopsWorkers
}

// needsIntactMetadata reports whether the action must be withheld while nodes_config or
// bifrost_config is damaged. That is true if it changes the nodes, the logs or the partitions,
// other than to limit damage. It is also true of the passive steps of a removal, such as a wait.
func (d *definition) needsIntactMetadata() bool {
	isPartOfRemoval := phasePrepareRemoval <= d.phase && d.phase <= phaseRemove
	return !d.onlyPreserves && d.concernsCluster() && (!d.isPassive || isPartOfRemoval)
}

// isUrgent reports whether the action protects data or restores service, and needs no old disk to
// do so. The planner is less willing to leave an urgent action to the next report.
func (d *definition) isUrgent() bool {
	return d.phase < phasePrepareRemoval && d.phase != phaseUseOldDisks
}

// mayRestoreService reports whether the step may end an outage, even if the model does not predict
// that. After such a step, the plan asks for a new capture instead of stating that no repair is
// known.
func (d *definition) mayRestoreService() bool {
	onlyProtectsData := d.phase == phasePreserve || d.phase == phaseSnapshotBeforeRestart
	return d.isMaintenance && d.phase <= phaseRecoverPartitions && !onlyProtectsData
}

// waitsForQuorum reports whether the step is left to the next report if the model has no metadata
// quorum, and only a new capture can show whether earlier steps have restored the quorum.
func (d *definition) waitsForQuorum() bool { return d.isMaintenance && d.phase >= phaseUseOldDisks }

// mayPutStateIntoService reports whether the action could make the cluster use foreign or outdated
// data, and so requires clusterMayChange. That is assumed of every change to the cluster, except
// for those that limit damage or repair the metadata store.
func (d *definition) mayPutStateIntoService() bool {
	return d.needsIntactMetadata() && d.phase != phasePreserve
}

// leavesNoTrace reports whether a later capture cannot show that the step was done. The command
// whatif therefore cannot make a restart wait for the step.
func (d *definition) leavesNoTrace() bool {
	isAboutClients := d.onlyMitigates() && !d.isMaintenance
	// Every capture probes the nodes and their ingresses, so a step about a failed probe leaves
	// the plan once the fault is repaired.
	isShownByCapture := d.phase == phaseFixReachability || d.recaptures
	return (d.isPassive || d.planned == independently || isAboutClients) && !isShownByCapture
}

// startsRegisteredNodes reports whether the action starts nodes on their own disks, or waits for
// nodes that are starting. Plan.UpToNextCapture may end a plan after such a step.
func (d *definition) startsRegisteredNodes() bool {
	startsOnOwnDisks := d.isPartOfStart() && d.starts == onOldDisks
	return startsOnOwnDisks || d.kind == actions.AwaitStartup
}

// isPartOfStart reports whether the action belongs to the phase that starts the nodes that are
// down. If a node must stay down, the planner removes it from the arguments of such an action. The
// nodes that the action does start must be up before other nodes restart.
func (d *definition) isPartOfStart() bool { return d.phase == phaseStartNodes }

// asksForOldDisk reports whether the action needs a disk that may no longer exist. Such an action
// makes the plan fork.
func (d *definition) asksForOldDisk() bool { return d.phase == phaseUseOldDisks }

// onlyMitigates reports whether the action works around a fault instead of repairing it. The
// removal of a node need not wait for such a step.
func (d *definition) onlyMitigates() bool { return d.phase == phaseMitigate }

// savesReplicas reports whether the action writes to disk what only running replicas have.
func (d *definition) savesReplicas() bool { return d.phase == phaseSaveReplicas }

// displacesNodes reports whether Args.Nodes of the action are stopped, replaced or removed by it, or
// have yet to be started. The commands of a plan must not depend on such a node.
func (d *definition) displacesNodes() bool {
	stops := d.takesDown == stopsNodes || d.takesDown == stopsNodesTogether
	return stops || d.givesUpDisk || d.starts != noServer || d.isLastPartOfRemoval()
}

// isLastPartOfRemoval reports whether the action belongs to the phase that stops and removes
// departing nodes. If such a node is already down, restarts of other nodes need not wait for it.
func (d *definition) isLastPartOfRemoval() bool { return d.phase == phaseRemove }
