package planner

import (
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

// A precondition is something that must be true of the cluster for a step to succeed, and to do no
// harm. Its functions get the model before the step, and the arguments of the step.
type precondition struct {
	holds func(model *model, args message.Args) sim.Tristate
	// establish returns the actions that make a failed precondition hold, or none if no repair is
	// known. If the precondition still fails after their effects, the planner discards these actions
	// and withholds the step. If establish is nil, the step is withheld at once.
	establish func(model *model, args message.Args) actions.List
	// check is what the step has the operator confirm if holds returns Unknown.
	check actions.Check
	// refusal returns a sentence that states what cannot be done, and why. It is nil if holds
	// never returns No, or if instead is set.
	refusal func(model *model, args message.Args) message.Message
	// instead, if not nil, returns the action that takes the place of the step if the precondition
	// cannot be established.
	instead func(model *model, args message.Args) actions.Action
	// blockedLogs, if not nil, returns the logs for which the precondition fails. The others can go
	// ahead.
	blockedLogs func(model *model, args message.Args) []cluster.LogID
	// mayPass is true if other steps may remove the cause of a failure, although the model cannot
	// predict that. The refusal then asks for a new capture, instead of stating that no repair is
	// known.
	mayPass bool
	// awaited, if not empty, is a clause that says what has to be true for that capture.
	awaited message.Template
	// harm is the Objection.Obstacle to report if the precondition fails. If it is not set, the method
	// objection chooses health.FailedPrecondition or health.MissingEvidence.
	harm health.Obstacle
	// failsOnDoubt, if not nil, reports whether the precondition fails only because the capture lacks
	// evidence. An Objection then has the obstacle health.MissingEvidence.
	failsOnDoubt func(model *model) bool
}

// preconditions returns all preconditions of the action, in the order in which they are evaluated.
// Besides d.requires, these are the general ones that follow from what the action does. They are
// added here so that no entry can forget them.
func (d *definition) preconditions() []*precondition {
	all := d.requires
	if d.beginsSeal() {
		all = slices.Concat(all, d.sealGuards(), requires(livenessIsKnown, trimsAreOff))
	}
	if d.starts != noServer || d.takesDown == stopsNodes {
		all = slices.Concat(all, requires(noOtherClusterRuns))
	}
	if guard := d.newReplicaGuard(); guard != nil {
		all = slices.Concat(all, requires(guard))
	}
	if d.returnGuard != nil {
		all = slices.Concat(all, requires(d.returnGuard))
	}
	if d.starts.isNew() || d.givesUpDisk || d.takesDown != noDowntime && !d.onlyPreserves {
		all = slices.Concat(requires(replicasAreSaved), all)
	}
	if d.givesUpDisk {
		all = slices.Concat(requires(nodesetsAreKnown), all)
	}
	if d.mayLeadToSeal() {
		all = slices.Concat(requires(proofIsPossible), all)
	}
	if d.mayPutStateIntoService() {
		all = slices.Concat(requires(clusterMayChange), all)
	}
	if d.needsIntactMetadata() {
		all = slices.Concat(requires(metadataIsIntact), all)
	}
	if d.takesDown != noDowntime && !d.onlyPreserves {
		all = slices.Concat(requires(d.lastCopiesKeepRunning()), all, requires(sequencersAreSpared))
	}
	return all
}

// firstFailed returns the first precondition of the action that fails, or nil.
func (d *definition) firstFailed(model *model, args message.Args) *precondition {
	return lists.FindFirst(d.preconditions(), func(p *precondition) bool { return p.holds(model, args) == sim.No })
}

// remedy returns the actions that make the failed precondition hold, or none if no repair is known.
func (p *precondition) remedy(model *model, args message.Args) actions.List {
	if p.establish == nil {
		return nil
	}
	return p.establish(model, args)
}

// checks returns the checks for the unknown preconditions of the action that no step has had yet.
func (d *definition) checks(model *model, args message.Args) (checks []actions.Check) {
	for _, required := range d.preconditions() {
		isUnchecked := required.check != "" && !slices.Contains(slices.Concat(model.checked, checks), required.check)
		if isUnchecked && required.holds(model, args) == sim.Unknown {
			checks = append(checks, required.check)
		}
	}
	if model.status.Basis == health.MetadataOnly && model.isFirstToRestOnSequencers(d) {
		checks = append(checks, actions.NoRestarts)
	}
	return checks
}

// nodesExpectedUp returns, in ascending order, the registered nodes that the plan assumes to run.
func (m *model) nodesExpectedUp() []cluster.NodeID {
	isUp := func(n *snapshots.Node) bool { return !m.isDown(n.ID) && !m.isMarkedEmpty(n.ID) }
	return snapshots.NodeIDs(m.nodes().Registered(isUp))
}

// isMarkedEmpty reports whether a registered node has a storage state in which it serves no
// records, and no earlier step has brought its disk back. Such a node is not expected to run.
func (m *model) isMarkedEmpty(id cluster.NodeID) bool {
	node := m.nodes().Get(id)
	return node != nil && !node.Removed && node.StorageState.IsRetired() && !node.HasLeftoverStorageState() &&
		!slices.Contains(m.restoredDisks, id)
}

// unrepaired returns the action that takes the place of a step whose precondition cannot be
// established.
func (p *precondition) unrepaired(model *model, args message.Args) *actions.Action {
	if p.instead != nil {
		return new(p.instead(model, args))
	}
	action := &actions.Action{Kind: actions.NoKnownRepair, Do: p.refusal(model, args)}
	if p.blockedLogs != nil {
		action.Args.Logs = p.blockedLogs(model, args)
	}
	// A node that is still starting may remove the cause of any failure. So may a repair that was not
	// simulated.
	if p.mayPass || model.hasDone(actions.AwaitStartup) || model.isMakingRoom() || model.budget.IsSpent() {
		action.Kind = actions.CaptureAgain
		if p.awaited != "" {
			action.Do = message.New("Capture again once " + p.awaited + ".").Append(action.Do)
		} else {
			action.Do = action.Do.Append(message.New("Capture again once that has changed."))
		}
	}
	return action
}

func requires(all ...*precondition) []*precondition { return all }

// restartPreconditions are those of every step that restarts running nodes one at a time.
var restartPreconditions = requires(
	livenessIsKnown, restartIsAllowed, snapshotsMatchLogs, peersAreStarted, logsHaveLeftExcludedNodes)

// says returns a function for precondition.refusal that fills in the given sentence with the
// arguments of the step.
func says(sentence message.Template) func(*model, message.Args) message.Message {
	return func(_ *model, args message.Args) message.Message { return args.Expand(sentence) }
}

// establishedBy builds a precondition from a function that returns the actions still needed before
// a step. The precondition holds if remaining returns no action. Otherwise it fails, and the
// returned actions establish it. It is never unknown.
func establishedBy(refusal message.Template, remaining func(*model, message.Args) actions.List) *precondition {
	return &precondition{
		holds: func(model *model, args message.Args) sim.Tristate {
			return yesIf(len(remaining(model, args)) == 0)
		},
		establish: remaining,
		refusal:   says(refusal),
	}
}

func yesIf(condition bool) sim.Tristate {
	if condition {
		return sim.Yes
	}
	return sim.No
}

// livenessIsKnown requires that the simulation of a restart or a seal rests on nodes that were seen
// running.
var livenessIsKnown = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		if model.isAssessed() && model.status.Basis == health.MetadataOnly {
			return sim.Unknown
		}
		return sim.Yes
	},
	check: actions.NodesAreUp,
}

const noQuorumRefusal = "No step gives the metadata store a quorum, so no metadata can be changed."

// metadataIsWritable requires a metadata quorum, without which restatectl changes nothing.
var metadataIsWritable = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		if !model.isAssessed() {
			return sim.Unknown
		}
		quorum := model.scenarios().Unanimous((*sim.Scenario).HasMetadataQuorum)
		switch {
		case quorum == sim.No && !model.isOpenEnded:
			return sim.No
		case quorum != sim.Yes || model.status.Basis == health.MetadataOnly:
			return sim.Unknown
		}
		return sim.Yes
	},
	establish: func(model *model, _ message.Args) actions.List {
		candidates := model.repairableNodes(model.progress, actions.Downtime{})
		list := model.restoreEnough(candidates, func(restored []cluster.NodeID) bool {
			return model.scenarios(restored...).Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No
		})
		// a node with an empty disk has no vote
		return lists.Filter(list, func(action actions.Action) bool { return !definitionOf(action.Kind).givesUpDisk })
	},
	check:   actions.NodesAreUp,
	refusal: says(noQuorumRefusal),
}

// downMembers returns, in ascending order, the unresponsive nodes that need only a start, and that
// are in the nodeset of a segment without a write quorum.
func (m *model) downMembers() []cluster.NodeID {
	return lists.Filter(m.status.Unresponsive, func(id cluster.NodeID) bool {
		hasMember := func(segment health.LogPlacement) bool { return slices.Contains(segment.Placement.Nodeset, id) }
		return m.remedyFor(id) == startNode && slices.ContainsFunc(m.status.SegmentsWithoutWriteQuorum(), hasMember)
	})
}

// peersAreStarted requires that the plan has started the nodes that are down, if that makes the
// restart less harmful.
var peersAreStarted = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		if !model.isAssessed() || len(model.starts) == 0 {
			return sim.Yes
		}
		started := *model
		for i := range model.starts {
			started = started.after(&model.starts[i])
		}
		restart := restartOf(args.Nodes...)
		harmAfterStarts := model.harm(model.stateAfter(started.progress), restart)
		harmNow := model.harm(model.stateAfter(model.progress), restart)
		return yesIf(harmAfterStarts >= harmNow)
	},
	establish: func(model *model, _ message.Args) actions.List { return model.starts },
	refusal:   says("The steps that restart nodes are left out, because other nodes are down."),
	mayPass:   true,
}

// hasDrainCommands requires a release on which restatectl can set the state of a worker, and change
// the members of the metadata store.
var hasDrainCommands = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(model.capture().Release().MayHave(cluster.DrainCommands))
	},
	refusal: says("The repair needs commands that work only with Restate 1.4 and newer."),
}

// metadataIsIntact requires that nodes_config and bifrost_config have no mistake. Every other
// precondition reads these documents, and an unreadable value could hide the reason why a step is
// unsafe. So could the lost part of a truncated archive.
var metadataIsIntact = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(!model.capture().HasDamagedTopology() && !model.isTruncated())
	},
	instead: func(*model, message.Args) actions.Action { return actions.Action{Kind: actions.CaptureNodesets} },
}

func (m *model) isTruncated() bool { return len(m.capture().TruncatedArchives()) > 0 }

// lostMembers returns, in ascending order, the members of untrimmed segments whose copies are gone,
// or are no longer read by Restate. It also works if the cluster was not assessed, and includes the
// members of malformed segments.
func (m *model) lostMembers() []cluster.NodeID {
	nodes := m.nodes()
	index := m.status.References().FindIncludingMalformed(func(id cluster.NodeID) bool {
		return nodes != nil && nodes.Member(id).IsLost()
	})
	return remedies.RecordHolders(index)
}

// nodesWithoutData returns, in ascending order, the nodes in the storage state data-loss. That
// includes those that run, because a capture may have caught one start of a crash loop.
func (m *model) nodesWithoutData() []cluster.NodeID {
	return snapshots.NodeIDs(m.nodes().Registered(func(node *snapshots.Node) bool { return node.StorageState.AwaitsRepair() }))
}

// The remaining preconditions keep a step from putting foreign or old state into service.

// clusterMayChange requires that no node may have foreign data, and that no finding forbids all
// changes, as one does if a partition lacks its log. Almost any change can start a replica or seal
// a log, which would make either fault permanent.
var clusterMayChange = &precondition{
	holds:   func(model *model, _ message.Args) sim.Tristate { return yesIf(len(model.blockingRepairs()) == 0) },
	instead: func(model *model, _ message.Args) actions.Action { return model.blockingRepairs()[0] },
	harm:    health.FailedPrecondition,
}

// blockingRepairs returns the actions for the first fault that makes clusterMayChange fail: foreign
// data, a ban of all changes, or nodes that disagree with the log metadata about a
// sequencer. It returns nil if there is no such fault.
func (m *model) blockingRepairs() actions.List {
	if list := remedies.ForeignDataActions(m.status); len(list) > 0 {
		return list
	}
	for _, p := range m.bans() {
		if len(p.Repairs) > 0 && p.Repairs[0].ForbidsChanges {
			return p.Repairs
		}
	}
	// The members that dispute the sequencer may all have foreign data.
	return actions.CompareLogMetadata.UnlessEmpty(message.Nodes(m.status.NodesWith(health.SequencerDisputed)...))
}

// noReplicaIsAhead requires that no replica, of any partition, has applied records that its log
// lacks. It guards the reactivation of a worker, to which Restate can move any partition. Measured
// with Restate 1.8.1: a reactivated worker led two such partitions, and served them without 7 of 56
// acknowledged writes.
var noReplicaIsAhead = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(!model.status.Evidence().Durability.HasParkedReplica)
	},
	refusal: says(remedies.OldStateObstacle),
}
