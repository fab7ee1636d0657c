package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/repository"
)

// QuorumSurvivesRemoval reports whether the metadata store, as captured, is certain to keep its
// quorum once the given nodes are removed from it. The planner applies the same test before such a
// removal. The result is true if the cluster was not assessed.
func QuorumSurvivesRemoval(status *health.Status, leaving ...cluster.NodeID) bool {
	model := capturedModel(status)
	return quorumSurvivesRemoval.holds(&model, message.Nodes(leaving...)) == sim.Yes
}

// logServerShortage returns why logServersSuffice does not hold, or nil if it does.
func (m *model) logServerShortage(args message.Args) *remedies.Shortage {
	if m.hasLogServers {
		return nil
	}
	return remedies.LogServerShortage(m.status, args.Replication, func(n *snapshots.Node) bool {
		if lists.HasSorted(m.drained, n.ID) || slices.Contains(args.Nodes, n.ID) {
			return false
		}
		isRestored := m.isRestoredLogServer(n.ID) && n.HasRole(cluster.RoleLogServer)
		return n.IsNodesetCandidate() || isRestored
	})
}

// newSegmentsAreWritable requires that a change of the replication leaves Args.Logs with a write
// quorum in their new segments. The new replication is Args.Replication, or else the cluster's
// default. Restate selects members whether or not they are up: on 1.7.12 and 1.8.1, a change to
// three copies stopped all logs while one of three nodes was down.
var newSegmentsAreWritable = newSegmentsPrecondition((*sim.Scenario).MayStopLogsWith,
	"A change of the log replication could now stop writes, "+
		"because Restate also selects log servers that do not respond.")

// newSegmentsCanBeSealed requires that the next leader can seal the new segments that Args.Logs get
// with a change of the replication. Logs that already take no writes are exempt. On Restate 1.7.12,
// a change to one copy with one of three nodes down stopped two of four partitions until that node
// returned.
var newSegmentsCanBeSealed = newSegmentsPrecondition((*sim.Scenario).MayBlockSealsWith,
	"If the log replication changed now, the next change of a leader could stop its partition: "+
		"Restate also selects log servers that do not respond, and could not seal the new segments without them.")

// newSegmentsPrecondition returns a precondition for a step that changes the replication of logs.
// It holds if the replication does not change, or if the cluster was not assessed. Otherwise it
// fails if mayFail is true in some scenario of the model. It is unknown if the capture has no
// liveness data.
func newSegmentsPrecondition(
	mayFail func(s *sim.Scenario, replication cluster.Replication, logs []cluster.LogID, drained []cluster.NodeID) bool,
	refusal message.Template,
) *precondition {
	holds := func(model *model, args message.Args) sim.Tristate {
		replication := cmp.Or(args.Replication, model.newReplicationOf(args.Logs))
		if replication.Copies() == 0 || !model.isAssessed() {
			return sim.Yes
		}
		logs := lists.Filter(allLogs(model.capture()), func(id cluster.LogID) bool { return selects(args.Logs, id) })
		failsIn := func(s *sim.Scenario) bool { return mayFail(s, replication, logs, model.drained) }
		switch {
		case slices.ContainsFunc(model.logScenarios().Without(model.status.NodesWith(health.NodesDeadAtEnd)...), failsIn):
			return sim.No
		case model.status.Basis == health.MetadataOnly:
			return sim.Unknown // no capture has shown the members running
		}
		return sim.Yes
	}
	return &precondition{
		holds: holds, check: actions.NodesAreUp, refusal: says(refusal),
		mayPass: true, awaited: "all log servers are up and reachable",
	}
}

// clusterIsIntended requires that the capture does not look like an accidental cluster, which a
// node with an empty disk has provisioned for itself. It fails for one node and no log, unless the
// capture is a full one. A command that lowers the replication would put the accidental cluster
// into service.
var clusterIsIntended = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		nodes, logs := model.nodes(), model.capture().Logs
		looksStray := nodes != nil && nodes.Len() == 1 && logs != nil && logs.Len() == 0
		return yesIf(!looksStray || model.status.IsFullCapture())
	},
	instead: func(*model, message.Args) actions.Action {
		return actions.CheckFullCapture.Described("Find out whether this is the intended cluster, before you change it. " +
			"It has one node and no log, as if that node had started with an empty disk and provisioned its own. " +
			"If you expected more nodes, export again through another one. Otherwise check a full capture.")
	},
}

// newReplicationOf returns the replication to which a reconfiguration would change the given logs.
// That is the default replication, if the open segment of one of them has a different one and no
// step has moved that log. Otherwise it returns the zero value. An empty list means all logs.
func (m *model) newReplicationOf(logs []cluster.LogID) cluster.Replication {
	wanted := cmp.Or(m.logReplication, m.capture().Logs.ReplicatedProvider().Replication)
	outdated := m.logsWithOpenSegment(func(open *snapshots.Segment) bool { return open.Placement.Replication != wanted })
	if slices.ContainsFunc(outdated, func(id cluster.LogID) bool { return selects(logs, id) }) {
		return wanted
	}
	return cluster.Replication{}
}

// moveRemainingLogs returns the action that moves the logs which Restate does not move by itself
// after the replication is raised to Args.Replication. It returns nil if there are none. before is
// the model before the raise.
func moveRemainingLogs(before *model, args message.Args) actions.List {
	after := *before
	changesLogReplication(&after, args)
	isWeaker := func(open *snapshots.Segment) bool { return open.Placement.Replication.IsWeakerThan(args.Replication) }
	return actions.MoveLogWrites.UnlessEmpty(message.Logs(after.logsWithOpenSegment(isWeaker)...))
}

// lowersPartitionReplication reports whether setting the partition replication to the given value
// would lower it in some scope (node, zone or region). A partition table without a factor has the
// former default, a replica on every worker, which any value counts as lowering. The result is
// false if the table was not captured.
func (m *model) lowersPartitionReplication(replication cluster.Replication) bool {
	table := m.capture().Partitions
	return table != nil && (table.Replication.Copies() == 0 || replication.IsWeakerThan(table.Replication))
}

// workerShortage returns why workersSuffice does not hold, or nil if it does.
func (m *model) workerShortage(args message.Args) *remedies.Shortage {
	if m.hasWorkers {
		return nil
	}
	return remedies.WorkerShortage(m.status, args.Replication, slices.Concat(m.drainedWorkers, args.Nodes))
}

// newReplicasKeepWrites requires that no new replica would start from a snapshot that does not
// belong to its log. Any change of the partition replication can give a partition new replicas.
var newReplicasKeepWrites = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(!model.newReplicaLosesWrites() || model.hasDone(actions.AbandonSnapshots, actions.ReplaceSnapshots))
	},
	establish: snapshotsMatchLogs.establish,
	refusal: says("A new replica would start from a snapshot that is newer than its log, " +
		"which can lose acknowledged writes."),
	mayPass: true,
	harm:    health.UnsafeStart,
}

// newReplicaLosesWrites reports whether a new replica of some partition would start from a snapshot
// that does not belong to its log, and so lack acknowledged writes. If the logs changed during the
// capture, the rules leave such a snapshot undecided. This function still returns true for it,
// because a gate must not allow a change while in doubt.
func (m *model) newReplicaLosesWrites() bool {
	capture := m.capture()
	isBeyondSeal := func(latest *repository.LatestSnapshot) bool {
		return integrity.LogSealedBefore(capture, latest) != nil
	}
	if capture.Repository != nil && slices.ContainsFunc(capture.Repository.Latest, isBeyondSeal) {
		return true
	}
	return m.isAssessed() && len(m.snapshotsAhead()) > 0
}

// storeIsRepaired requires that earlier steps have repaired every defect of the metadata store. It
// guards the steps that change the configuration of the whole cluster. After such a change, leaders
// and replicas start again from the contents of the store, so a defect in any document matters.
var storeIsRepaired = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(len(model.pending(remedies.StoreRepairs(model.status, model.status.StoreDefects))) == 0)
	},
	refusal: says("The replication must not be changed until the metadata store is repaired."),
	mayPass: true,
	harm:    health.StoreDefect,
}

// segmentCanBePlaced requires enough working log servers for a new segment.
var segmentCanBePlaced = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(!model.isAssessed() || model.hasLogServers || model.canPlaceSegment(nil))
	},
	establish: func(model *model, _ message.Args) actions.List {
		servers := model.nodes().Registered(func(n *snapshots.Node) bool {
			isLeaving := lists.HasSorted(model.drained, n.ID) ||
				n.StorageState.IsRetired() || n.StorageState.IsDraining()
			return n.HasRole(cluster.RoleLogServer) && !isLeaving
		})
		if list := model.restoreEnough(snapshots.NodeIDs(servers), model.canPlaceSegment); list != nil {
			return list
		}
		return actions.List{{Kind: actions.AddLogServer}}
	},
	refusal: says("No log can get a new segment, because there are too few log servers."),
}

func (m *model) canPlaceSegment(restored []cluster.NodeID) bool {
	return m.logScenarios(restored...).Unanimous((*sim.Scenario).CanPlaceSegment) != sim.No
}

// isPlacementCertain reports whether the capture shows enough working log servers for a new segment.
func (m *model) isPlacementCertain() bool {
	return m.isAssessed() && m.logScenarios().Worst((*sim.Scenario).CanPlaceSegment) == sim.Yes
}

// logServersSuffice requires that the read-write log servers other than Args.Nodes can satisfy
// Args.Replication, or else the configured replication.
var logServersSuffice = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(model.logServerShortage(args) == nil)
	},
	establish: func(*model, message.Args) actions.List { return actions.Of(actions.AddLogServer) },
	refusal:   says("Too few log servers would remain."),
}

// workersSuffice requires that the active workers other than Args.Nodes can satisfy
// Args.Replication, or else the partition replication. Restate moves no replica until they can.
var workersSuffice = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(model.workerShortage(args) == nil)
	},
	establish: func(model *model, args message.Args) actions.List {
		if args.Replication.Copies() > 0 || len(model.drainedWorkers) > 0 {
			return actions.List{{Kind: actions.AddWorker}}
		}
		replication := model.capture().EffectiveMetadata().Partitions.Replication
		return remedies.WorkerShortageActions(model.nodes(), replication, args.Nodes...)
	},
	refusal: says("Too few workers would remain."),
}

// workersAreLeaving requires that Restate moves the partitions off Args.Nodes, because they are
// drained, down or removed.
var workersAreLeaving = establishedBy("The partitions cannot be moved off {nodes}.",
	func(model *model, args message.Args) actions.List {
		return actions.DrainWorker.UnlessEmpty(message.Nodes(model.activeWorkers(args.Nodes)...))
	})

// faultsOfOtherRoles are the impairments with which a worker keeps its partitions.
var faultsOfOtherRoles = []health.Kind{
	health.FaultNoLogServerRole, health.FaultWritesRejected, health.FaultReadOnlyOption, health.FaultMetadataStandby,
	health.FaultStalled,
}

// activeWorkers returns those of ids that run as workers, and have not been drained.
func (m *model) activeWorkers(ids []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool {
		node := m.nodes().Get(id)
		wasActive := node != nil && node.HasRole(cluster.RoleWorker) && node.WorkerState.IsActive()
		return wasActive && !lists.HasSorted(m.drainedWorkers, id) &&
			!m.isDown(id) && lists.IsSubset(m.status.ImpairmentsOf(id), faultsOfOtherRoles)
	})
}

// noPlacementIsFrozenOn requires that no partition with a replica on Args.Nodes has a frozen placement.
var noPlacementIsFrozenOn = establishedBy("The placement of some partitions is frozen on {nodes}.",
	func(model *model, args message.Args) actions.List {
		return actions.UnfreezePlacement.UnlessEmpty(message.Partitions(model.frozenOn(args.Nodes)...))
	})

// frozenOn returns the partitions whose placement is frozen with a replica on one of nodes.
func (m *model) frozenOn(nodes []cluster.NodeID) (ids []cluster.PartitionID) {
	isOnNodes := func(c *snapshots.PartitionConfiguration) bool {
		return c != nil && lists.Overlap(c.ReplicaSet, nodes)
	}
	for _, epoch := range m.capture().Epochs {
		if epoch.PlacementFreeze == nil || lists.HasSorted(m.freePlacements, epoch.Partition) {
			continue
		}
		if isOnNodes(epoch.Current) || isOnNodes(epoch.Next) {
			ids = append(ids, epoch.Partition)
		}
	}
	return lists.SortedUnion(ids)
}

// partitionsCanBeRebuilt requires that a new replica of every partition can start. A draining
// worker gives up its replica before the new one has started, and its store may be the last usable
// copy.
var partitionsCanBeRebuilt = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate { return yesIf(len(model.unprotectedPartitions()) == 0) },
	establish: func(model *model, _ message.Args) actions.List {
		return remedies.ProtectDataActions(model.status.Evidence(), model.unprotectedPartitions()...)
	},
	refusal: func(model *model, _ message.Args) message.Message {
		unprotected := message.Partitions(model.unprotectedPartitions()...)
		if model.mayRebuildAllPartitions() {
			return unprotected.Format("No replica may be moved yet, because the capture does not show " +
				"that {partition} can be rebuilt on another node.")
		}
		return unprotected.Format("No replica may be moved yet, because {partition} cannot be rebuilt on another node.")
	},
	mayPass:      true,
	failsOnDoubt: (*model).mayRebuildAllPartitions,
}

// mayRebuildAllPartitions reports whether a new replica might be built for every partition. It is
// false only if the capture proves that this is impossible for some partition.
func (m *model) mayRebuildAllPartitions() bool {
	isBeyondRebuild := func(p *durability.Partition) bool { return p.CanRebuild() == sim.No }
	return len(m.status.Evidence().Durability.PartitionsWhere(isBeyondRebuild)) == 0
}

// sparesAreReady requires that the replicas which may have to take over from Args.Nodes have caught
// up, or that a step has waited for them. A draining worker gives up its replica before the new one
// has started.
var sparesAreReady = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.partitionsAwaitingSpare(args.Nodes)) == 0 || model.hasDone(actions.AwaitActiveReplicas))
	},
	establish: func(model *model, args message.Args) actions.List {
		return actions.AwaitActiveReplicas.UnlessEmpty(message.Partitions(model.partitionsAwaitingSpare(args.Nodes)...))
	},
	refusal: says("No replica may be moved while others are catching up."),
}

// partitionsAwaitingSpare returns, in ascending order, the partitions to wait for before the given
// nodes are drained. Each has a replica that may have to take over, but is not ready yet.
//
// A replica that is not active may be waiting for a repair instead of catching up. It therefore
// counts only if the cluster is merely recovering from a restart (see health.Status.MustWait).
func (m *model) partitionsAwaitingSpare(nodes []cluster.NodeID) (ids []cluster.PartitionID) {
	isRecovering := m.status.MustWait()
	for _, spare := range m.status.AwaitedSpares(health.Drain, nodes...) {
		if spare.IsActive() || isRecovering {
			ids = append(ids, spare.Partition)
		}
	}
	return lists.SortedUnion(ids)
}

// unprotectedPartitions returns the partitions of which a new replica cannot, or may not, be built.
func (m *model) unprotectedPartitions() []cluster.PartitionID {
	return m.status.Evidence().Durability.PartitionsWhere(func(p *durability.Partition) bool {
		hole := p.LastHole()
		onlyLacksRecords := p.CanRebuild() == sim.Unknown && (hole == nil || hole.Covered == sim.Yes)
		isRepaired := m.snapshotted.includes(p.ID) || onlyLacksRecords && !m.mayLackRecordsOf(p)
		return p.CanRebuild() != sim.Yes && !isRepaired
	})
}

// quorumSurvivesRemoval requires that the metadata store keeps its quorum without Args.Nodes. It
// also holds if these are the last members, and a step has added a member to take over.
//
// Nodes that earlier steps start or repair do not count towards the quorum until a new capture
// shows them working, because no command can restore a lost quorum.
var quorumSurvivesRemoval = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		if !model.isAssessed() || model.takesOverMetadata(args.Nodes) {
			return sim.Yes
		}
		afterRemoval := model.status.Scenarios.AfterRemoval(lists.SortedUnion(model.leftMetadata, args.Nodes)...)
		return yesIf(afterRemoval.Worst((*sim.Scenario).HasMetadataQuorum) == sim.Yes)
	},
	refusal: says("{nodes} cannot leave the metadata store yet, because the remaining members may have no quorum."),
	mayPass: true,
}

// takesOverMetadata reports whether leaving are the last members of the metadata store, and a step
// has added another one.
func (m *model) takesOverMetadata(leaving []cluster.NodeID) bool {
	return m.hasDone(actions.AddMetadataServer, actions.AddMetadataMember) &&
		lists.IsSubset(snapshots.NodeIDs(m.nodes().Registered((*snapshots.Node).IsMetadataMember)), leaving)
}
