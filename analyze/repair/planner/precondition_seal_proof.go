package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// This file keeps the steps of a plan from causing a seal that drops acknowledged records. No step
// may make a log exposed (see health.Status.ExposedLogs), or take down the sequencer of a log that
// is exposed already. If the captured cluster has an exposed log whose sequencer is not running,
// preservingPart limits the whole plan instead. Starts with an empty disk have a stricter rule,
// emptyStartIsSafe.

// nodesetsAreKnown requires that the nodesets of all segments were read, because an unread segment
// may need the disks of Args.Nodes. Otherwise the plan asks for a complete capture instead of the
// step.
var nodesetsAreKnown = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate { return yesIf(model.status.ShowsAllNodesets()) },
	instead: func(_ *model, args message.Args) actions.Action {
		return actions.CaptureNodesets.For(message.Nodes(args.Nodes...))
	},
}

// proofIsPossible requires enough evidence to prove that a seal would lose no acknowledged record.
// It fails if some nodesets were not read, and a known nodeset has a member whose records a seal
// may miss, such as an absent or disabled one (see health.Status.ExcludedMembers). The unread
// segments probably have that member too. Sealing one of them may then lose records, or the member
// may be its sequencer.
var proofIsPossible = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(model.status.ShowsAllNodesets() || len(model.status.ExcludedMembers()) == 0)
	},
	instead: func(model *model, _ message.Args) actions.Action {
		return actions.CaptureNodesets.For(message.Nodes(model.status.ExcludedMembers()...))
	},
}

// varyCaptureNodesets adapts the step CaptureNodesets to the reason why other steps are withheld:
// missing nodesets, damaged metadata, a truncated archive, or several captures in the input. It asks
// for a full capture only if the input is not already one.
func varyCaptureNodesets(entry *definition, model *model, args *message.Args) message.Message {
	if lists.IsSubset(args.Nodes, model.disksAtStake().owners) { // the safeguards protect these nodes
		entry.do = "A part of the metadata is missing or not understood, so any log segment may need {nodes}."
		entry.warning = ""
	}
	if model.capture().HasDamagedTopology() {
		entry.do = "The steps that change the cluster are left out, because a part of the metadata is damaged or " +
			"not understood."
		entry.warning = "" // Safeguards already returns the warnings for damaged metadata
	}
	if model.isTruncated() {
		entry.do = "The steps that change the cluster are left out, because the lost part may show that they are unsafe."
		return message.New("The report on a whole archive has them.")
	}
	if model.hasSeveralCaptures() {
		entry.do = "The steps depend on which capture is current."
		if entry.warning != "" {
			entry.do += " Keep the old {disk|disks} of {nodes}."
		}
		return message.New("Name only one: pass its archive or its files as the arguments.")
	}
	if model.status.IsFullCapture() {
		return message.New("Find out why the metadata could not be read completely, and check a new capture.")
	}
	return message.New("Check complete exports of nodes_config and bifrost_config together, or a full capture.")
}

// hasSeveralCaptures reports whether the input is ambiguous, rather than incomplete. That is the
// case if an export has an intact nodes_config and bifrost_config, but the input also contains a
// differing copy of one of them, or a file that may be another capture. It is false for a full
// capture.
func (m *model) hasSeveralCaptures() bool {
	s := m.capture()
	if m.status.IsFullCapture() || s.HasDamagedTopology() ||
		!s.IsFullyCaptured(documents.NodesConfig) || !s.IsFullyCaptured(documents.BifrostConfig) {
		return false
	}
	hasOtherCopy := func(d *documents.Document) bool {
		return d.Kind.HasNodesOrNodesets() && len(s.DifferingCopies(d)) > 0
	}
	return slices.ContainsFunc(s.Documents, hasOtherCopy) ||
		slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.MayBeCapture })
}

// removalIsSafe guards the removal of Args.Nodes. It fails if one of them is a member of an open
// segment that would be exposed without them, which means that a seal could miss acknowledged
// records. It is established by giving those logs new segments. It fails even while the sequencer
// runs and could supply the tail, because the logs can get new segments first.
var removalIsSafe = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.logsExposedByRemoval(args.Nodes)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List {
		return model.moveNow(model.logsExposedByRemoval(args.Nodes))
	},
	instead: func(model *model, args message.Args) actions.Action {
		return forbidShortSeal(args.Format("Do not remove {any}."), model.logsExposedByRemoval(args.Nodes))
	},
}

// logsExposedByRemoval returns, in ascending order, the logs that would be exposed after the
// removal of the given nodes, and whose open segments have one of them as a member. It skips the
// logs that a step is certain to have sealed.
func (m *model) logsExposedByRemoval(ids []cluster.NodeID) []cluster.LogID {
	return lists.Filter(m.status.ExposedLogs(ids...), func(log cluster.LogID) bool {
		return !m.sealed.includes(log) && lists.Overlap(m.status.LatestSegment(log).Placement.Nodeset, ids)
	})
}

// forbidShortSeal returns the action that replaces a step after which Restate could seal the given
// logs before their last acknowledged record. ban is its instruction, which tells the
// operator what not to do.
func forbidShortSeal(ban message.Message, logs []cluster.LogID) actions.Action {
	return actions.Action{
		Kind: actions.NoKnownRepair,
		Do:   ban,
		Warning: message.Logs(logs...).Format("Restate could then seal {log names} too early, " +
			"and lose acknowledged writes, even those that other nodes still have. " +
			"Keep the other nodes running, and do not remove or disable any member."),
		Risk:    actions.RiskCommand,
		Command: message.New(lostDiskGuideCommand),
	}
}

// moveNow returns the action that gives the given logs a new segment. It returns nil if a
// precondition of that action fails in the model, or if logs is empty.
func (m *model) moveNow(logs []cluster.LogID) actions.List {
	if definitionOf(actions.MoveLogWrites).firstFailed(m, message.Logs(logs...)) != nil {
		return nil
	}
	return actions.MoveLogWrites.UnlessEmpty(message.Logs(logs...))
}

// sequencersAreSpared keeps a step from taking down a node while some log can be sealed safely only
// with its running sequencer (see coveredLogs). It requires that all such logs have new segments,
// even those whose sequencers run on other nodes. It also holds if all of Args.Nodes were already
// down in the capture. An empty Args.Nodes means any node.
var sequencersAreSpared = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		wereDown := len(args.Nodes) > 0 && !slices.ContainsFunc(args.Nodes, model.status.IsUp)
		return yesIf(wereDown || len(model.coveredLogs()) == 0)
	},
	establish: func(model *model, _ message.Args) actions.List {
		return actions.MoveLogWrites.UnlessEmpty(message.Logs(model.coveredLogs()...))
	},
	refusal: func(model *model, _ message.Args) message.Message {
		return model.status.WarnOfSequencers(model.coveredLogs())
	},
}

// foreignNodesMayStop guards the step that stops Args.Nodes because they have foreign data. It
// requires that none of them runs a sequencer that a log needs for a safe seal (see coveredLogs).
// If some do, the step is replaced by one that stops only the other nodes. If all do, the plan says
// to keep them running for now.
//
// The precondition always holds while a start is unsafe, because the warning against stops then
// makes an exception for the steps of the plan.
var foreignNodesMayStop = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(model.isStartUnsafe() || !lists.Overlap(args.Nodes, model.neededSequencers()))
	},
	instead: func(model *model, args message.Args) actions.Action {
		if others := lists.Without(args.Nodes, model.neededSequencers()); len(others) > 0 {
			return actions.StopForeignNodes.For(message.Nodes(others...))
		}
		return actions.Action{Kind: actions.NoKnownRepair, Do: args.Expand("Keep {nodes} running for now: " +
			"a log needs {its sequencer|their sequencers}." + askAboutForeignRecords)}
	},
}

// stopsAreAllowed requires that no log still depends on its running sequencer for a safe seal (see
// coveredLogs). It guards the step that kills a process which counts as down but may be hung. While
// such a log exists, stops are forbidden, and that ban makes no exception for a hung
// process.
var stopsAreAllowed = &precondition{
	holds:   func(model *model, _ message.Args) sim.Tristate { return yesIf(len(model.coveredLogs()) == 0) },
	refusal: says("The process on {any} may be hung, but no process may be killed before the logs have new segments."),
	mayPass: true,
}

// neededSequencers returns, in ascending order, the nodes that run the sequencers of coveredLogs.
func (m *model) neededSequencers() []cluster.NodeID { return m.status.SequencersOf(m.coveredLogs()) }

// coveredLogs returns the logs that can be sealed safely only while their sequencers run. These are
// the logs of health.Status.CoveredLogs, except those that an earlier step is certain to have
// sealed.
func (m *model) coveredLogs() []cluster.LogID { return m.unmoved(m.status.CoveredLogs()) }

// unmoved returns the given logs, without those whose captured open segment a step is certain to
// have sealed.
func (m *model) unmoved(logs []cluster.LogID) []cluster.LogID {
	return lists.Filter(logs, func(id cluster.LogID) bool { return !m.sealed.includes(id) })
}

// isFirstToRestOnSequencers reports whether a step for entry would be the first in the plan that
// may lead to a seal, while some logs still depend on their sequencers for a safe seal (see
// coveredLogs). That step is safe only if these sequencers are still running.
func (m *model) isFirstToRestOnSequencers(entry *definition) bool {
	mayLeadToSeal := func(kind actions.Kind) bool { return definitionOf(kind).mayLeadToSeal() }
	return entry.mayLeadToSeal() && len(m.coveredLogs()) > 0 && !slices.ContainsFunc(m.actions, mayLeadToSeal)
}

// The rest of this file limits the plan while a start can lose acknowledged writes
// (health.StartUnsafe). The right recovery then depends on which disks exist and what they hold. A
// capture does not show that, so the plan only preserves, and leaves the choice to
// docs/guides/last-resorts.md.

// The commands that print the guide to absent nodes, and sections of it or of its last resorts.
const (
	guideCommand            = "restate-lint explain absent-nodes"
	unsafeStartGuideCommand = guideCommand + "/when-a-start-can-lose-writes"
	lostDiskGuideCommand    = guideCommand + "/when-a-disk-is-lost"
)

func (m *model) isStartUnsafe() bool { return m.status.Has(health.StartUnsafe) }

// withoutRecovery restricts the given goals to preserving data while starting a node can lose
// writes (health.StartUnsafe). At any other time it returns them unchanged.
//
// In the copy that it returns, each goal keeps only the actions that preservingPart allows, and
// ends with ReadGuide. Goals of the stage Repair also get the action PreserveCluster. A goal stays
// as it is if all its actions are allowed, and AreIndependent is true of them.
func (m *model) withoutRecovery(goals []remedies.Goal) []remedies.Goal {
	if !m.isStartUnsafe() {
		return goals
	}
	preserve := remedies.PreserveAction(m.status)
	return lists.Map(goals, func(goal remedies.Goal) remedies.Goal {
		var kept actions.List
		for _, action := range goal.Actions {
			kept = append(kept, m.preservingPart(action)...)
		}
		if len(kept) == len(goal.Actions) && AreIndependent(kept) {
			return goal
		}
		if goal.Stage == remedies.Repair {
			kept = append(kept, preserve)
		}
		goal.Actions = slices.Concat(kept, actions.List{{Kind: actions.ReadGuide}})
		return goal
	})
}

// preservingPart returns the part of action that is allowed while a start is unsafe, or nil.
// Actions that only preserve, and a NoKnownRepair that forbids restarts, are allowed in full.
// CreateMissingSnapshots is allowed for the partitions with a running leader, provided that none of
// its preconditions fails.
func (m *model) preservingPart(action actions.Action) actions.List {
	entry := definitionOf(action.Kind)
	// Keep this warning, because it also applies to the procedures of the guide.
	forbidsRestarts := entry.kind == actions.NoKnownRepair && action.Risk == actions.RiskRestart
	switch {
	case forbidsRestarts, entry.onlyPreserves:
		return actions.List{action}
	// Establishing the preconditions of a snapshot would restart nodes.
	case entry.kind == actions.CreateMissingSnapshots && entry.firstFailed(m, action.Args) == nil:
		hasLeader := func(id cluster.PartitionID) bool {
			leader := m.status.Evidence().LeaderStatus(id)
			return leader != nil && m.status.IsUp(leader.Node.ID)
		}
		return entry.kind.UnlessEmpty(message.Partitions(lists.Filter(action.Args.Partitions, hasLeader)...))
	}
	return nil
}

// varyPreserveCluster says "the other running nodes" if an earlier step has taken nodes down, so
// that the two steps do not contradict each other.
func varyPreserveCluster(entry *definition, model *model, _ *message.Args) message.Message {
	if model.hasRestarted {
		entry.do = "Leave the other running nodes as they are. Do not let any node start, not even automatically."
	}
	return nil
}

// varyStopForeignNodes warns never to start the nodes on their foreign data again, because the next
// report cannot distinguish them from nodes that are merely down. If they are down already, the
// step only asks to keep them stopped. Unless a start is unsafe, it adds that a node may return
// with its own data directory.
func varyStopForeignNodes(entry *definition, model *model, args *message.Args) message.Message {
	entry.warning = "Never start {any} with that data directory again, even if a later report says so: " +
		"a capture does not show the log store of a stopped node."
	isDown := func(id cluster.NodeID) bool {
		return model.status.IsUnresponsive(id) && !slices.Contains(model.status.PossiblyRunning, id)
	}
	if model.status.Has(health.OnlyDataDirs) || lists.All(args.Nodes, isDown) {
		entry.do = "Make sure that {nodes} {stays|stay} stopped, and that no supervisor restarts {it|them}." +
			askAboutForeignRecords
		entry.takesDown, entry.requires = noDowntime, nil // no check may ask for these nodes to be up
		entry.isExemptFromStopBan = false
	}
	quotes := quoteExitErrors(entry, model, args)
	if model.isStartUnsafe() {
		return quotes
	}
	return quotes.Append(message.New("Start a node again only with its own data directory."))
}

// varyReadGuide begins the step with the question whether the original disks of the affected nodes
// still exist, or are still in use. It also asks for a full capture, unless the input is one, or an
// earlier step has asked for one.
func varyReadGuide(entry *definition, model *model, args *message.Args) message.Message {
	running, others := lists.Split(remedies.PreserveAction(model.status).Args.Nodes, func(id cluster.NodeID) bool {
		return model.wasSeenRunning(id) && !slices.Contains(model.status.NodesWith(health.ForeignDisks), id)
	})
	args.Nodes, args.OtherNodes = others, running
	const whetherDisksExist = "Find out whether the original {disk|disks} of {nodes} still {exists|exist}"
	switch {
	case len(running) == 0:
		entry.do = whetherDisksExist + ". " + entry.do
	case len(others) == 0:
		args.Nodes = running
		entry.do = "Find out whether {nodes} {runs on its original disk|run on their original disks}. " + entry.do
	default:
		entry.do = whetherDisksExist + ", and whether the original data is still on {other nodes}. " + entry.do
	}
	if !model.status.IsFullCapture() && !model.hasDone(actions.RecaptureNodes) {
		entry.addOwnCheck(checkTemplate{
			text: "If any node runs, check a full capture: it shows which nodes are down. " +
				"Take " + newCapture + " with `restate-lint capture`.",
			command: checkCaptureCommand,
		})
	}
	return nil
}

// varyProbeNodes fills in the command as varyProbe does. While a start is unsafe, it also tells the
// operator to leave an isolated node disconnected: reconnecting a member that has missed records is
// as unsafe as starting it.
func varyProbeNodes(entry *definition, model *model, args *message.Args) message.Message {
	if model.isStartUnsafe() {
		entry.do = probeInstruction + "leave it that way for now."
	}
	return varyProbe(entry, model, args)
}

// unseenNodesetsWarning is added to the first start in a plan if some nodesets were not read, so
// that the capture cannot show whether a start is unsafe.
const unseenNodesetsWarning = "If a log server was removed, disabled or emptied by force, " +
	"a start can lose acknowledged writes: read `" + unsafeStartGuideCommand + "` first."

// isFirstBlindStart reports whether a step of the given kind would be the first to start a server,
// in a plan for a capture that does not show all nodesets. A restart counts as a start only if the
// basis of the status is health.Observed.
func (m *model) isFirstBlindStart(kind actions.Kind) bool {
	starts := func(kind actions.Kind) bool {
		entry := definitionOf(kind)
		restartsMember := entry.takesDown == restartsNodes && m.status.Basis == health.Observed
		return entry.starts != noServer || restartsMember
	}
	return !m.status.ShowsAllNodesets() && starts(kind) && !slices.ContainsFunc(m.actions, starts)
}
