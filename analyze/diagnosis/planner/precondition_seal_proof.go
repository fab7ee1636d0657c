package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// This file keeps the steps of a plan from leading to a seal that drops acknowledged records. No
// step may expose a log (see health.Status.ExposedLogs), or take down the sequencer that covers an
// exposed one. If the captured cluster has an exposed log without a sequencer, preservingPart
// limits the whole plan instead. Empty disks have a stricter rule, emptyStartIsSafe.

// nodesetsAreKnown requires that the capture shows every segment that may need the disks of
// Args.Nodes.
var nodesetsAreKnown = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate { return yesIf(model.status.ShowsAllNodesets()) },
	instead: func(_ *model, args message.Args) actions.Action {
		return actions.CaptureNodesets.For(message.Nodes(args.Nodes...))
	},
}

// proofIsPossible requires all nodesets once one of them is known to have an absent or disabled
// member. The unread ones probably have it too, and may be exposed, or name it as their sequencer.
var proofIsPossible = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(model.status.ShowsAllNodesets() || len(model.status.ExcludedMembers()) == 0)
	},
	instead: func(model *model, _ message.Args) actions.Action {
		return actions.CaptureNodesets.For(message.Nodes(model.status.ExcludedMembers()...))
	},
}

// varyCaptureNodesets says why steps are missing if the metadata is damaged, or if the input has
// several captures. It does not ask for a full capture if the input is one.
func varyCaptureNodesets(entry *definition, model *model, args *message.Args) message.Message {
	if lists.IsSubset(args.Nodes, model.disksAtStake().owners) { // the safeguards protect these nodes
		entry.do = "A part of the metadata is missing or not understood, so any log segment may need {nodes}."
		entry.warning = ""
	}
	if model.capture().HasDamagedTopology() {
		entry.do = "The steps that change the cluster are left out, because a part of the metadata is damaged or " +
			"not understood."
		entry.warning = "" // see Safeguards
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

// hasSeveralCaptures reports whether the nodes and the logs of an export were read completely, but the
// input has another capture, or another copy of one of these documents.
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

// removalIsSafe requires that no log is exposed by the removal of Args.Nodes. A running sequencer is
// not accepted as the proof, because the logs can move first.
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

// logsExposedByRemoval returns, in ascending order, the logs that no step has moved off the nodes
// ids, and that are exposed once these are removed.
func (m *model) logsExposedByRemoval(ids []cluster.NodeID) []cluster.LogID {
	return lists.Filter(m.status.ExposedLogs(ids...), func(log cluster.LogID) bool {
		return !m.sealed.includes(log) && lists.Overlap(m.status.LatestSegment(log).Placement.Nodeset, ids)
	})
}

// forbidShortSeal returns the action that states prohibition, in place of a step after which
// Restate could seal logs too early.
func forbidShortSeal(prohibition message.Message, logs []cluster.LogID) actions.Action {
	return actions.Action{
		Kind: actions.NoKnownRepair,
		Do:   prohibition,
		Warning: message.Logs(logs...).Format("Restate could then seal {log names} too early, " +
			"and lose acknowledged writes, even those that other nodes still have. " +
			"Keep the other nodes running, and do not remove or disable any member."),
		Risk:    actions.RiskCommand,
		Command: message.New(lostDiskGuideCommand),
	}
}

// moveNow returns the action that gives logs a new segment, or nil if that would need other steps
// first.
func (m *model) moveNow(logs []cluster.LogID) actions.List {
	if definitionOf(actions.MoveLogWrites).firstFailed(m, message.Logs(logs...)) != nil {
		return nil
	}
	return actions.MoveLogWrites.UnlessEmpty(message.Logs(logs...))
}

// sequencersAreSpared requires that no log depends on its sequencer any more, unless all of Args.Nodes
// were already down in the capture. An empty list means any node.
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

// foreignNodesMayStop requires that no log depends on a sequencer on one of Args.Nodes. The others
// are stopped all the same. While a start is unsafe, the prohibition of stops allows for any step.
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

// stopsAreAllowed requires that no log depends on its sequencer, for a step that kills a process which
// counts as down. The prohibition of stops has no exception for such a process.
var stopsAreAllowed = &precondition{
	holds:   func(model *model, _ message.Args) sim.Tristate { return yesIf(len(model.coveredLogs()) == 0) },
	refusal: says("The process on {any} may be hung, but no process may be killed before the logs have new segments."),
	mayPass: true,
}

// neededSequencers returns, in ascending order, the nodes that run the sequencers of coveredLogs.
func (m *model) neededSequencers() []cluster.NodeID { return m.status.SequencersOf(m.coveredLogs()) }

// coveredLogs returns the logs of health.SequencerNeeded that no step has moved.
func (m *model) coveredLogs() []cluster.LogID { return m.unmoved(m.status.CoveredLogs()) }

// unmoved returns those of logs whose captured open segment no step is certain to have ended.
func (m *model) unmoved(logs []cluster.LogID) []cluster.LogID {
	return lists.Filter(logs, func(id cluster.LogID) bool { return !m.sealed.includes(id) })
}

// isFirstToRestOnSequencers reports whether a step for entry is the first that is safe only while
// some sequencers keep running.
func (m *model) isFirstToRestOnSequencers(entry *definition) bool {
	mayLeadToSeal := func(kind actions.Kind) bool { return definitionOf(kind).mayLeadToSeal() }
	return entry.mayLeadToSeal() && len(m.coveredLogs()) > 0 && !slices.ContainsFunc(m.actions, mayLeadToSeal)
}

// The rest of this file limits the plan while a start can lose acknowledged writes
// (health.StartUnsafe). The right recovery then depends on which disks exist and what they hold. A
// capture does not show that, so the plan only preserves, and leaves the choice to
// docs/guides/absent-nodes.md.

// The commands that print the guide to absent nodes, and sections of it.
const (
	guideCommand            = "restate-lint explain absent-nodes"
	unsafeStartGuideCommand = guideCommand + "/when-a-start-can-lose-writes"
	lostDiskGuideCommand    = guideCommand + "/when-a-disk-is-lost"
)

func (m *model) isStartUnsafe() bool { return m.status.Has(health.StartUnsafe) }

// withoutRecovery returns goals or, while a start is unsafe, a copy in which the guide takes the
// place of every action that does more than preserve.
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

// preservingPart returns what is allowed of an action while a start is unsafe, or nil.
func (m *model) preservingPart(action actions.Action) actions.List {
	entry := definitionOf(action.Kind)
	// This warning also rules out the procedures of the guide.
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

// varyPreserveCluster makes an exception for the nodes that a step has stopped.
func varyPreserveCluster(entry *definition, model *model, _ *message.Args) message.Message {
	if model.hasRestarted {
		entry.do = "Leave the other running nodes as they are. Do not let any node start, not even automatically."
	}
	return nil
}

// varyStopForeignNodes says how the nodes may return, unless no node may start. The next report takes
// them for nodes that are merely down.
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

// varyReadGuide names the disks in question. It asks for a full capture, unless the input is one, or
// a step has asked for it.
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
			command:   checkCaptureCommand,
			isOffline: true,
		})
	}
	return nil
}

// varyProbeNodes is varyProbe, and says what to do about an isolated node. Reconnecting a member
// that has missed records is as unsafe as starting it.
func varyProbeNodes(entry *definition, model *model, args *message.Args) message.Message {
	if model.isStartUnsafe() {
		entry.do = probeInstruction + "leave it that way for now."
	}
	return varyProbe(entry, model, args)
}

// unseenNodesetsWarning is for a capture that cannot show whether a start is unsafe.
const unseenNodesetsWarning = "If a log server was removed, disabled or emptied by force, " +
	"a start can lose acknowledged writes: read `" + unsafeStartGuideCommand + "` first."

// isFirstBlindStart reports whether a step of kind would be the first to start or restart a server,
// in a plan for a capture that does not show the nodesets.
func (m *model) isFirstBlindStart(kind actions.Kind) bool {
	starts := func(kind actions.Kind) bool {
		entry := definitionOf(kind)
		restartsMember := entry.takesDown == restartsNodes && m.status.Basis == health.Observed
		return entry.starts != noServer || restartsMember
	}
	return !m.status.ShowsAllNodesets() && starts(kind) && !slices.ContainsFunc(m.actions, starts)
}
