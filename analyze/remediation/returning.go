package remediation

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// This file has the cold start: the fixed procedure that brings back an absent node whose disk an
// open segment needs. Plain starts lose acknowledged writes in two ways (Restate 1.7.12 and 1.8.1).
// A member that missed records can seal the segment short, because removed members do not count for
// a seal. And an absent id returns at generation 1, so it can become the sequencer of its old
// segment again, and begin it anew. Workers set off both, so none runs until all disks are back.
// Disabled members do not count for a seal either, so the first danger applies to their disks too.

// coldStart returns the procedure. returning are the nodes that it is for, down the others that do
// not run, and sequencers the generations that must be passed.
func coldStart(returning, down []cluster.NodeID, sequencers []cluster.GenerationalNodeID) actions.List {
	toPass := message.Args{Generations: sequencers}
	for _, sequencer := range sequencers {
		toPass.Nodes = append(toPass.Nodes, sequencer.ID)
	}
	return slices.Concat(
		actions.List{
			{Kind: actions.StopCluster},
			actions.BackUpCluster.For(message.Nodes(returning...)),
			actions.StartWithoutWorkers.For(message.Args{Nodes: returning, OtherNodes: down}),
		},
		actions.PassGeneration.UnlessEmpty(toPass),
		actionsOf(actions.RestoreWorkerRole),
	)
}

// planColdStart adds the cold start, as the only way in which the branch brings back the disks of
// owners. If it is not safe, the branch gets one step that says why.
func (r *run) planColdStart(owners []cluster.NodeID, goals []int) {
	absent, down := split(owners, r.model.isAbsent)
	returning := absent
	if len(absent) == 0 {
		returning = lists.Filter(owners, r.model.isDisabled)
	}
	attempt := r.clone()
	if obstacle := attempt.prepareColdStart(down, goals); obstacle != nil {
		refusal := message.Nodes(returning...).Format("No safe way is known to bring back {nodes}.").Append(obstacle)
		warning := message.New("Start no node and reconfigure no log: either can lose acknowledged writes.")
		r.applyProcedure(actions.List{{Kind: actions.NoKnownRepair, Do: refusal, Warning: warning}}, goals, noStep)
		return
	}
	*r = *attempt
	procedure := coldStart(returning, excluding(down, returning), r.model.sequencersToPass(absent))
	r.applyProcedure(procedure, goals, noStep)
}

// prepareColdStart adds the changes of the nodes configuration without which a node could not start
// from its old disk. down lists the registered nodes that are to start, and goals the indexes of the
// goals that the steps serve. It returns nil, or a sentence that rules out the cold start; the run
// must then be discarded.
func (r *run) prepareColdStart(down []cluster.NodeID, goals []int) (obstacle message.Message) {
	model := &r.model
	outOfService := lists.Filter(down, func(id cluster.NodeID) bool {
		return model.nodes().Member(id).State.IsOutOfService()
	})
	changes := slices.Concat(
		actions.ReleaseNodeName.UnlessEmpty(message.Nodes(model.nodesOnRetainedVolumes()...)),
		actions.EnableOldDisks.UnlessEmpty(message.Nodes(outOfService...)))
	// A restart hazard is an action that must precede a restart, and has no step yet. The cold start
	// replaces most of them, but not those that would have kept their place before it.
	isStillNeeded := func(hazard actions.Action) bool { return mayPrecedeColdStart(&hazard) }
	switch {
	case len(model.deadEnds) > 0, slices.ContainsFunc(model.restartHazards(nil), isStillNeeded):
		return message.New("All nodes would have to restart, which is not safe until the metadata is repaired.")
	case snapshotsMatchLogs.holds(model, message.Args{}) == sim.No:
		return snapshotsMatchLogs.obstacle(model, message.Args{})
	case len(changes) > 0 && metadataIsWritable.holds(model, message.Args{}) == sim.No:
		return message.New("The nodes configuration would have to change first, and the metadata store has no quorum.")
	}
	const depth = 0 // no step waits for these changes as its precondition
	for _, change := range changes {
		if unrepaired := r.place(queuedAction{Action: change, goals: goals, follows: noStep}, depth); unrepaired != nil {
			return unrepaired.Do
		}
	}
	return nil
}

// mayPrecedeColdStart reports whether the action keeps its place in a plan that needs a cold start.
// It must not start or reconnect a log server or a worker, or cause a seal.
func mayPrecedeColdStart(action *actions.Action) bool {
	entry := definitionOf(action.Kind)
	switch entry.kind {
	case actions.RecaptureNodes, actions.RestoreMetadataStore, actions.ProbeOtherServers:
		return true
	case actions.NoKnownRepair:
		return action.Risk == actions.RiskRestart
	}
	return entry.phase == phasePreserve || entry.isIndependent || entry.isExclusive
}

// needsColdStart reports whether an open segment needs the disk of an absent or disabled member.
func (m *model) needsColdStart() bool {
	if m.isColdStartNeeded == nil {
		m.isColdStartNeeded = new(m.isAssessed() && slices.ContainsFunc(allLogs(m.snapshot()), m.needsOldDisk))
	}
	return *m.isColdStartNeeded
}

// needsOldDisk reports whether the open segment of a log names an absent or disabled node, and
// cannot be sealed safely. A seal is safe if it succeeds, and the members that take no part in it
// cannot have been the write quorum of a record.
func (m *model) needsOldDisk(log cluster.LogID) bool {
	tail := m.latestSegment(log)
	placement := tail.Placement
	if placement == nil || placement.Replication.Copies() == 0 || placement.MemberCounts.Undetermined > 0 {
		return false
	}
	maySequencerReturn := m.isAbsent(tail.Sequencer.ID) && has(m.missingMembers(), tail.Sequencer.ID)
	namesAbsentNode := maySequencerReturn || len(m.absentMembers(placement)) > 0
	// Disabled members alone need no order: one command makes them all count before any of them
	// starts.
	mayMissDisabled := slices.ContainsFunc(placement.Nodeset, m.isDisabled) && m.awaitsEnabledNode()
	if !namesAbsentNode && !mayMissDisabled {
		return false
	}
	isTailKnown := m.isSequencerWriting(log, tail) // members that are down can then simply start
	missing := lists.Filter(m.status.Evidence().Durability.Members(tail), func(member cluster.Member) bool {
		isAway := !m.status.IsUp(member.Node) || m.status.IsImpaired(member.Node)
		isMissed := isAway && !isTailKnown
		return member.IsLost() || m.isAbsent(member.Node) || isMissed
	})
	if cluster.MayBeWriteQuorum(missing, placement.Replication) {
		return true
	}
	canSeal := func(s *sim.Scenario) sim.Tristate { return s.LogOutlook(log).Reconfigure }
	return namesAbsentNode && !isTailKnown && m.status.Scenarios.Worst(canSeal) != sim.Yes
}

// isSequencerWriting reports whether the sequencer of open, the last segment of log, is certain to
// take writes. Such a sequencer knows the tail.
func (m *model) isSequencerWriting(log cluster.LogID, open *snapshots.Segment) bool {
	isWritable := func(s *sim.Scenario) sim.Tristate { return s.LogWritable(log) }
	return m.status.IsUp(open.Sequencer.ID) && !m.status.Evidence().IsSequencerGone(log) &&
		m.status.Scenarios.Worst(isWritable) == sim.Yes
}

// isDisabled reports whether a node is registered with the storage state disabled.
func (m *model) isDisabled(id cluster.NodeID) bool {
	node := m.nodes().Get(id)
	return node != nil && node.StorageState.HoldsNoData()
}

// awaitsEnabledNode reports whether a node that is not disabled has to be started or repaired,
// which can set off a seal.
func (m *model) awaitsEnabledNode() bool {
	away := slices.Concat(m.status.Unresponsive, m.status.Impaired)
	return !lists.All(away, m.isDisabled)
}

// latestSegment returns the last segment of a log. If the log moved on during the capture, either
// the stored metadata or the nodes' cached copy can have it.
func (m *model) latestSegment(id cluster.LogID) *snapshots.Segment {
	inUse := m.status.Evidence().TailSegment(id)
	stored := m.snapshot().Logs.Get(id)
	if stored != nil && stored.Tail() != nil && stored.Tail().Index > inUse.Index {
		return stored.Tail()
	}
	return inUse
}

// isAbsent reports whether the latest copy of the nodes configuration lacks a node.
func (m *model) isAbsent(id cluster.NodeID) bool {
	stored, inUse := m.snapshot().Nodes, m.nodes()
	if stored != inUse && stored.Document.Version > inUse.Document.Version {
		return stored.Class(id).IsAbsent()
	}
	return inUse.Class(id).IsAbsent()
}

// absentMembers returns the absent nodes in the nodeset of placement, which may be nil.
func (m *model) absentMembers(placement *snapshots.Placement) []cluster.NodeID {
	if placement == nil {
		return nil
	}
	return lists.Filter(placement.Nodeset, m.isAbsent)
}

// sequencersToPass returns, by ascending node, the highest sequencer of an open segment that a
// later start of its node could repeat. That applies to the returning ids, which must be in
// ascending order, and to registered nodes whose generations an older nodes configuration has set
// back.
func (m *model) sequencersToPass(returning []cluster.NodeID) (sequencers []cluster.GenerationalNodeID) {
	highest := make(map[cluster.NodeID]uint32)
	for _, log := range allLogs(m.snapshot()) {
		sequencer := m.latestSegment(log).Sequencer
		node := m.status.Evidence().Node(sequencer.ID)
		isSetBack := node != nil && node.Generation.Generation < sequencer.Generation
		if isSetBack || has(returning, sequencer.ID) {
			highest[sequencer.ID] = max(highest[sequencer.ID], sequencer.Generation)
		}
	}
	for id, generation := range lists.SortedEntries(highest) {
		sequencers = append(sequencers, cluster.GenerationalNodeID{ID: id, Generation: generation})
	}
	return sequencers
}

// idsAreNoSequencers requires that no open segment names one of the absent Args.Nodes as its
// sequencer, so that they can return while workers run.
var idsAreNoSequencers = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.logsSequencedBy(args.Nodes)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List {
		return actions.MoveLogWrites.UnlessEmpty(message.Logs(model.logsSequencedBy(args.Nodes)...))
	},
	obstacle: says("{nodes} must not start while an open segment names {it|one of them} as its sequencer."),
}

func (m *model) logsSequencedBy(ids []cluster.NodeID) []cluster.LogID {
	return m.logsWithOpenSegment(func(open *snapshots.Segment) bool { return has(ids, open.Sequencer.ID) })
}

// logsWithOpenSegment returns, in ascending order, the logs that no step has moved, and that end
// with a replicated segment for which match is true.
func (m *model) logsWithOpenSegment(match func(*snapshots.Segment) bool) []cluster.LogID {
	return lists.Filter(allLogs(m.snapshot()), func(id cluster.LogID) bool {
		tail := m.latestSegment(id)
		return tail.Placement != nil && !has(m.movedLogs, id) && match(tail)
	})
}

// varyStartWithoutWorkers fills in the ids, and names the nodes that were down or impaired.
func varyStartWithoutWorkers(entry *definition, model *model, args *message.Args) (addition message.Message) {
	varyNodeNumbers(entry, model, args)
	if hasOtherNodes(args) {
		addition = message.Nodes(args.OtherNodes...).Format(
			"Start {nodes} last, with {its|their} own data and node-name, unless the metadata quorum needs {it|them}.")
	}
	if impaired := excluding(model.status.Impaired, model.nodesOnRetainedVolumes()); len(impaired) > 0 {
		addition = addition.Append(message.Nodes(impaired...).Format(
			"Before any node starts, repair the reported {fault|faults} of {nodes}."))
	}
	if voters := newTriage(model.status).votersWithoutRole(); len(voters) > 0 {
		addition = addition.Append(message.Nodes(voters...).Format(
			"Give the metadata-server role back to {nodes}, and to any other voter that lacks it."))
	}
	return addition
}

// varyGenerations lists all generations, because the operator must not miss one.
func varyGenerations(_ *definition, _ *model, args *message.Args) message.Message {
	args.Text = wording.Join(args.Generations, ", ")
	return nil
}
