package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/durability"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/integrity"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// The first row of each table is allowed. Each other row changes one fact of it, or of the row that
// its name begins with. The comment on each precondition gives the behavior of Restate behind it.

// A change alters the model of a captured cluster. It may be nil.
type change func(*model)

type nodeList = []cluster.NodeID

func modelOf(t *testing.T, fact given.Fact, edit change) *model {
	t.Helper()
	m := capturedModel(health.Assess(given.Cluster(t, fact)))
	if edit != nil {
		edit(&m)
	}
	return &m
}

func both(first, second change) change { return func(m *model) { first(m); second(m) } }

func afterAction(action actions.Action) change { return func(m *model) { *m = m.after(&action) } }

func afterStep(kind actions.Kind, ids ...cluster.NodeID) change {
	return afterAction(kind.For(message.Nodes(ids...)))
}

func withCondition(kind health.Kind, ids ...cluster.NodeID) change {
	return func(m *model) {
		condition := health.Condition{Kind: kind, Nodes: ids, Partitions: []cluster.PartitionID{0}}
		m.status.Conditions = append(m.status.Conditions, condition)
		if kind.IsImpairment() {
			m.status.Impaired = append(m.status.Impaired, ids...)
		}
	}
}

func withService(service health.Service) change { return func(m *model) { m.status.Service = service } }

func diskGone(id cluster.NodeID) change { return func(m *model) { m.lostDisks = nodeList{id} } }

// idTaken registers a node that has never been a log server under the id of a former one.
func idTaken(id int) given.Fact {
	return given.All(given.LacksRole("log-server", id), given.Storage("provisioning", id))
}

var (
	afterTrim   = afterStep(actions.TrimLogs)
	afterMove   = afterAction(actions.MoveLogWrites.For(message.Logs(0)))
	notAssessed = given.Setting("cluster-name", "other")
	// onRetainedVolume is N5 on the volume of the removed N4, where it cannot start.
	onRetainedVolume = given.All(given.Removed(4), given.Storage("provisioning", 5), given.Down(5))
)

// A preconditionRow is a state, with the answer of a precondition in it.
type preconditionRow struct {
	name   string
	fact   given.Fact
	change change
	want   sim.Tristate
}

// checkPrecondition tests p for a step with args, in a subtest for each row. Unless remedy is
// empty, that action must be offered wherever p fails.
func checkPrecondition(t *testing.T, p *precondition, args message.Args, remedy actions.Kind, rows []preconditionRow) {
	t.Helper()
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, row.fact, row.change)
			got := p.holds(m, args)
			if got != row.want {
				t.Fatalf("holds() = %v, want %v", got, row.want)
			}
			if got == sim.No && remedy != "" {
				if offered := p.remedy(m, args); !offered.Has(remedy) {
					t.Errorf("remedy() = %v, want %s in it", kindsOf(offered), remedy)
				}
			}
			if got == sim.Unknown {
				if checks := (&definition{requires: requires(p)}).checks(m, args); len(checks) != 1 {
					t.Errorf("checks() = %v, want one check for the operator", checks)
				}
			}
		})
	}
}

func TestLivenessIsKnown_Decisions(t *testing.T) {
	checkPrecondition(t, livenessIsKnown, message.Args{}, "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"only metadata", given.OnlyMetadata, nil, sim.Unknown},
	})
}

func TestMetadataIsWritable_Decisions(t *testing.T) {
	noQuorum := given.Down(3, 4, 5)
	checkPrecondition(t, metadataIsWritable, message.Args{}, "", []preconditionRow{
		{"two of five down", given.Down(4, 5), nil, sim.Yes},
		{"three down", noQuorum, nil, sim.No},
		{"three down, one started", noQuorum, afterStep(actions.StartNodes, 3), sim.Yes},
		{"three down, outcome open", noQuorum, func(m *model) { m.isOpenEnded = true }, sim.Unknown},
		{"only metadata", given.OnlyMetadata, nil, sim.Unknown},
		{"not assessed", notAssessed, nil, sim.Unknown},
	})
	t.Run("remedy for three down", func(t *testing.T) {
		remedy := metadataIsWritable.remedy(modelOf(t, noQuorum, nil), message.Args{})
		if len(remedy) == 0 {
			t.Error("remedy() is empty, want an action")
		}
		if remedy.Has(actions.RecreateLostNode) {
			t.Errorf("remedy() = %v, want no recreated node, because only the old disks have votes", kindsOf(remedy))
		}
	})
}

func TestRestartPreconditions_Decisions(t *testing.T) {
	deadEnd := func(id cluster.NodeID) change {
		action := actions.Action{Kind: actions.NoKnownRepair, Risk: actions.RiskRestart, Args: message.Nodes(id)}
		return advised(action)
	}
	corrupt := advised(remedies.RepairDocumentActions("nodes_config")...)
	asked := both(afterStep(actions.SaveCachedMetadata), afterStep(actions.RepairStoredDocument))
	defect := func(kind integrity.StoreDefectKind, done ...actions.Kind) change {
		return func(m *model) { m.status.StoreDefects, m.actions = []integrity.StoreDefect{{Kind: kind}}, done }
	}
	willStart := func(m *model) { m.starts = actions.List{actions.StartNodes.For(message.Nodes(5))} }
	restart := &definition{requires: restartPreconditions}
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		fails  *precondition
	}{
		{"healthy", nil, nil, nil},
		{"metadata corrupt", nil, corrupt, restartIsAllowed},
		{"metadata corrupt, developers asked", nil, both(corrupt, asked), restartIsAllowed},
		{"store outdated, developers asked", nil,
			defect(integrity.StoreOutdated, actions.SaveNodeState, actions.ReconnectOriginalStore), restartIsAllowed},
		{"document too large, developers asked", nil,
			defect(integrity.StoreDocumentTooLarge, actions.ShrinkStoredDocument), restartIsAllowed},
		{"log metadata full, limit raised", nil,
			defect(integrity.StoreRejectsWrite, actions.MakeRoomForLogMetadata), restartIsAllowed},
		{"etcd full, only compacted", nil, defect(integrity.StoreFull, actions.CompactEtcd), restartIsAllowed},
		{"etcd full, alarm cleared", nil,
			defect(integrity.StoreFull, actions.CompactEtcd, actions.DefragmentEtcd, actions.DisarmEtcdAlarm), nil},
		{"the node would not start again", nil, deadEnd(3), restartIsAllowed},
		{"another node would not start again", nil, deadEnd(4), nil},
		{"snapshot ahead", given.Snapshot(9000), nil, snapshotsMatchLogs},
		{"snapshot ahead, abandoned", given.Snapshot(9000), afterStep(actions.AbandonSnapshots), nil},
		{"a spare peer is yet to start", given.Down(5), willStart, nil},
		{"a needed peer is yet to start", given.Down(4, 5), willStart, peersAreStarted},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := restart.firstFailed(modelOf(t, row.fact, row.change), message.Nodes(3)); got != row.fails {
				t.Errorf("firstFailed(N3) = precondition %d, want %d (-1 is none)",
					slices.Index(restartPreconditions, got), slices.Index(restartPreconditions, row.fails))
			}
		})
	}
	t.Run("only metadata", func(t *testing.T) {
		got := restart.checks(modelOf(t, given.OnlyMetadata, nil), message.Nodes(3))
		if !slices.Contains(got, actions.NodesAreUp) {
			t.Errorf("checks(N3) = %v, want %s among them", got, actions.NodesAreUp)
		}
	})
}

func TestRepositoryIsShared_Decisions(t *testing.T) {
	with := func(destinations durability.Destinations) change {
		return func(m *model) { m.destinations = destinations }
	}
	checkPrecondition(t, repositoryIsShared, message.Args{}, actions.ConfigureSnapshots, []preconditionRow{
		{"shared", nil, with(durability.SharedDestination), sim.Yes},
		{"settings not captured", nil, nil, sim.Unknown},
		{"different endpoints", nil, with(durability.DifferentEndpoints), sim.Unknown},
		{"different destinations", nil, with(durability.DifferentDestinations), sim.No},
		{"none on some workers", nil, with(durability.PartlyUnknownDestinations), sim.No},
		{"none", given.NoRepository, nil, sim.No},
		{"none, configured", given.NoRepository, afterStep(actions.ConfigureSnapshots), sim.Yes},
	})
}

func TestSegmentCanBePlaced_Decisions(t *testing.T) {
	twoLeft, oneLeft := given.Storage("read-only", 3, 4, 5), given.Storage("read-only", 2, 3, 4, 5)
	checkPrecondition(t, segmentCanBePlaced, message.Args{}, actions.AddLogServer, []preconditionRow{
		{"two log servers", twoLeft, nil, sim.Yes},
		{"one", oneLeft, nil, sim.No},
		{"one, another added", oneLeft, afterStep(actions.AddLogServer), sim.Yes},
		{"one, a drained one is down", given.All(oneLeft, given.Down(5)), nil, sim.No},
		{"one, another is retired", given.All(oneLeft, given.Storage("disabled", 5)), nil, sim.No},
	})
}

func TestLogServersSuffice_Decisions(t *testing.T) {
	checkPrecondition(t, logServersSuffice, message.Nodes(5), actions.AddLogServer, []preconditionRow{
		{"two remain", given.Storage("read-only", 3, 4), nil, sim.Yes},
		{"one remains", given.Storage("read-only", 2, 3, 4), nil, sim.No},
		{"a step drained another", given.Storage("read-only", 3, 4), afterStep(actions.DrainLogServer, 2), sim.No},
	})
}

func TestWorkersSuffice_Decisions(t *testing.T) {
	checkPrecondition(t, workersSuffice, message.Nodes(5), actions.AddWorker, []preconditionRow{
		{"two remain", given.Worker("draining", 3, 4), nil, sim.Yes},
		{"one remains", given.Worker("draining", 2, 3, 4), nil, sim.No},
		{"a step drained another", given.Worker("draining", 3, 4, 5), afterStep(actions.DrainWorker, 2), sim.No},
	})
}

func TestWorkersAreLeaving_Decisions(t *testing.T) {
	checkPrecondition(t, workersAreLeaving, message.Nodes(5), actions.DrainWorker, []preconditionRow{
		{"draining", given.Worker("draining", 5), nil, sim.Yes},
		{"active", nil, nil, sim.No},
		{"active, drained by a step", nil, afterStep(actions.DrainWorker, 5), sim.Yes},
		{"active, without the role", given.LacksRole("worker", 5), nil, sim.Yes},
		{"active, dead", given.Down(5), nil, sim.Yes},
		{"active, dead, started by a step", given.Down(5), afterStep(actions.StartNodes, 5), sim.No},
		{"active, clock is wrong", nil, withCondition(health.FaultClockSkew, 5), sim.Yes},
		{"active, log server rejects writes", nil, withCondition(health.FaultWritesRejected, 5), sim.No},
		{"active, log server is read-only", nil, withCondition(health.FaultReadOnlyOption, 5), sim.No},
		{"active, log server lacks its role", nil, withCondition(health.FaultNoLogServerRole, 5), sim.No},
		{"active, metadata server on standby", nil, withCondition(health.FaultMetadataStandby, 5), sim.No},
	})
}

func TestPlacementIsFree_Decisions(t *testing.T) {
	frozen := given.Epoch(func(e *snapshots.Epoch) { e.PlacementFreeze = new(snapshots.Freeze) })
	elsewhere := given.All(frozen, given.Epoch(func(e *snapshots.Epoch) { e.Current.ReplicaSet = nodeList{1} }))
	checkPrecondition(t, noPlacementIsFrozenOn, message.Nodes(2), actions.UnfreezePlacement, []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"frozen", frozen, nil, sim.No},
		{"frozen, released", frozen, afterAction(actions.UnfreezePlacement.For(message.Partitions(0))), sim.Yes},
		{"frozen elsewhere", elsewhere, nil, sim.Yes},
		{"frozen elsewhere, pending on the node", given.All(elsewhere, given.PendingReplicas(2)), nil, sim.No},
	})
}

func TestPartitionsCanBeRebuilt_Decisions(t *testing.T) {
	trimmed := given.TrimPoint(100)
	checkPrecondition(t, partitionsCanBeRebuilt, message.Args{}, actions.CreateMissingSnapshots, []preconditionRow{
		{"trimmed up to a snapshot", given.All(trimmed, given.Snapshot(100)), nil, sim.Yes},
		{"no repository", given.All(trimmed, given.NoRepository), nil, sim.No},
		{"snapshot not seen", trimmed, nil, sim.No},
		{"snapshot not seen, created", trimmed, afterStep(actions.CreateMissingSnapshots), sim.Yes},
	})
}

func TestReplicasShowTheirData_Decisions(t *testing.T) {
	restarted := given.Capture(func(c *evidence.Capture) {
		for i := range c.Live.Processors {
			p := &c.Live.Processors[i]
			p.Node.Generation++
			p.EffectiveMode, p.ReplayStatus = cluster.Follower, cluster.ReplayStarting
			p.LastAppliedLSN, p.DurableLSN, p.ArchivedLSN = 0, 0, 0
		}
	})
	checkPrecondition(t, replicasShowTheirData, message.Args{}, "", []preconditionRow{
		{"trimmed", given.TrimPoint(50), nil, sim.Yes},
		{"trimmed, log awaits its seal", given.All(given.TrimPoint(50), restarted), nil, sim.No},
		{"complete log awaits its seal", restarted, nil, sim.Yes},
	})
}

func TestSparesAreReady_Decisions(t *testing.T) {
	catchingUp := given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayCatchingUp })
	checkPrecondition(t, sparesAreReady, message.Nodes(2), actions.AwaitActiveReplicas, []preconditionRow{
		{"own replica is catching up", catchingUp, nil, sim.Yes},
	})
	checkPrecondition(t, sparesAreReady, message.Nodes(1), actions.AwaitActiveReplicas, []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"spare waits for a repair", given.FollowerAheadOfLog, nil, sim.Yes},
		{"spare is active, but behind", given.Samples([]int{900, 1}, []int{900, 2}), nil, sim.No},
		{"spare is behind, data at risk",
			given.All(given.Samples([]int{900, 1}, []int{900, 2}), given.SealedOn(1, 2, 5), given.Removed(5)), nil, sim.No},
		{"spare is catching up", catchingUp, nil, sim.No},
		{"spare is catching up, awaited", catchingUp, afterStep(actions.AwaitActiveReplicas), sim.Yes},
	})
}

func TestLocalSegmentsAreTrimmed_Decisions(t *testing.T) {
	checkPrecondition(t, localSegmentsAreTrimmed, message.Args{}, actions.MoveLogWrites, []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"local segment", given.LocalSegment, nil, sim.No},
		{"local segment, trimmed", given.LocalSegment, afterTrim, sim.Yes},
	})
}

func TestQuorumSurvivesRemoval_Decisions(t *testing.T) {
	onlyMember, added := given.Metadata("standby", 2, 3, 4, 5), afterStep(actions.AddMetadataMember, 2)
	checkPrecondition(t, quorumSurvivesRemoval, message.Nodes(1), "", []preconditionRow{
		{"one of five down", given.Down(5), nil, sim.Yes},
		{"a step removed two others", given.Down(5), afterStep(actions.RemoveMetadataMember, 2, 3), sim.No},
		{"two down", given.Down(4, 5), nil, sim.No},
		{"two down, start only assumed", given.Down(4, 5), afterStep(actions.StartNodes, 4, 5), sim.No},
		{"two down, a member added", given.Down(4, 5), added, sim.No},
		{"only member", onlyMember, nil, sim.No},
		{"only member, another added", onlyMember, added, sim.Yes},
	})
}

func TestOtherCopiesAreReadable_Decisions(t *testing.T) {
	flaky := withCondition(health.FaultFlaky, 2)
	checkPrecondition(t, otherCopiesAreReadable, message.Nodes(3), "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"the node is flaky", nil, withCondition(health.FaultFlaky, 3), sim.Yes},
		{"a bystander is flaky", nil, withCondition(health.FaultFlaky, 5), sim.Yes},
		{"member is starting", nil, withCondition(health.NodesStarting, 2), sim.No},
		{"member has only lost its vote", nil, withCondition(health.FaultMetadataStandby, 2), sim.Yes},
		{"member is flaky", nil, flaky, sim.No},
		{"member is flaky, repair only assumed", nil, both(flaky, afterStep(actions.StartNodes, 2)), sim.No},
		{"member is flaky, its disk is gone", nil, both(flaky, diskGone(2)), sim.Yes},
		{"member is flaky, never had records", idTaken(2), flaky, sim.Yes},
		{"member is flaky, the node has no records", given.Nodesets([]int{1, 2}), flaky, sim.Yes},
	})
}

func TestVotesAreRemoved_Decisions(t *testing.T) {
	checkPrecondition(t, votesAreRemoved, message.Nodes(5), actions.RemoveMetadataMember, []preconditionRow{
		{"standby", given.Metadata("standby", 5), nil, sim.Yes},
		{"member", nil, nil, sim.No},
		{"member, removed by a step", nil, afterStep(actions.RemoveMetadataMember, 5), sim.Yes},
	})
}

func TestMayRejoinEmpty_Decisions(t *testing.T) {
	checkPrecondition(t, mayRejoinEmpty, message.Nodes(5), actions.AllowEmptyDisk, []preconditionRow{
		{"provisioning", given.Storage("provisioning", 5), nil, sim.Yes},
		{"data-loss", given.Storage("data-loss", 5), nil, sim.No},
		{"data-loss, reset", given.Storage("data-loss", 5), afterStep(actions.AllowEmptyDisk, 5), sim.Yes},
	})
}

func TestNodesAreRunning_Decisions(t *testing.T) {
	checkPrecondition(t, nodesAreRunning, message.Nodes(4, 5), "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"one down", given.Down(5), nil, sim.No},
		{"one down, started", given.Down(5), afterStep(actions.StartNodes, 5), sim.Yes},
	})
}

func TestNodesAreUnused_Decisions(t *testing.T) {
	checkPrecondition(t, nodesAreUnused, message.Nodes(4, 5), "", []preconditionRow{
		{"unused", nil, nil, sim.Yes},
		{"logs not captured", given.Without(given.LogsFile), nil, sim.No},
		{"one is in a nodeset", given.SealedOn(1, 5), nil, sim.No},
		{"one is a pending replica", given.PendingReplicas(5), nil, sim.No},
		{"a nodeset is unknown", given.Capture(func(c *evidence.Capture) { c.Logs.Get(0).Head().Placement = nil }),
			nil, sim.No},
	})
}

func TestLogsAreTrimmed_Decisions(t *testing.T) {
	checkPrecondition(t, logsAreTrimmed, message.Logs(0), actions.TrimLogs, []preconditionRow{
		{"trimmed", nil, afterTrim, sim.Yes},
		{"not trimmed", nil, nil, sim.No},
		{"sealed again", nil, both(afterTrim, afterMove), sim.No},
	})
}

func TestHasDrainCommands_Decisions(t *testing.T) {
	checkPrecondition(t, hasDrainCommands, message.Args{}, "", []preconditionRow{
		{"Restate 1.4", given.Release("1.4.4"), nil, sim.Yes},
		{"Restate 1.3", given.Release("1.3.2"), nil, sim.No},
	})
}

func TestIDsAreNoSequencers_Decisions(t *testing.T) {
	checkPrecondition(t, idsAreNoSequencers, message.Nodes(5), actions.MoveLogWrites, []preconditionRow{
		{"another sequencer", nil, nil, sim.Yes},
		{"sequencer", given.Sequencer(5), nil, sim.No},
		{"sequencer, log moved", given.Sequencer(5), afterMove, sim.Yes},
	})
}

func TestOldNamesAreFree_Decisions(t *testing.T) {
	checkPrecondition(t, oldNamesAreFree, message.Nodes(4), actions.ReleaseNodeName, []preconditionRow{
		{"name unused", given.Removed(4), nil, sim.Yes},
		{"name taken", onRetainedVolume, nil, sim.No},
		{"name taken, released", onRetainedVolume, afterStep(actions.ReleaseNodeName, 5), sim.Yes},
		{"the new node failed otherwise",
			given.All(onRetainedVolume, given.FatalError(5, serverlog.ReasonCorruptFiles)), nil, sim.Yes},
	})
}

func TestClusterServes_Decisions(t *testing.T) {
	checkPrecondition(t, clusterServes, message.Nodes(5), "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"degraded", given.Down(4), nil, sim.Yes},
		{"degraded, start only assumed", given.Down(4), afterStep(actions.StartNodes, 4), sim.No},
		{"outage", nil, withService(health.Outage), sim.No},
		{"availability unknown", nil, withService(health.ServiceUnknown), sim.No},
		{"a log server is flaky", nil, withCondition(health.FaultFlaky, 2), sim.No},
		{"a log server is starting", nil, withCondition(health.NodesStarting, 2), sim.No},
	})
}

func TestOnlyOldSegmentsRemain_Decisions(t *testing.T) {
	old := given.All(given.Removed(5), given.SealedOn(1, 5))
	open := given.All(old, given.Nodesets([]int{1, 2, 5}))
	checkPrecondition(t, onlyOldSegmentsRemain, message.Nodes(5), "", []preconditionRow{
		{"in a sealed segment", old, afterTrim, sim.Yes},
		{"no plain trim was tried", old, nil, sim.No},
		{"sequencer of the open segment", given.All(old, given.Sequencer(5)), afterTrim, sim.No},
		{"too few log servers to move off it", given.All(old, given.Storage("read-only", 2, 3, 4)), afterTrim, sim.No},
		{"in the open segment", open, afterTrim, sim.No},
		{"in the open segment, moved", open, both(afterMove, afterTrim), sim.Yes},
	})
}

func TestSealPreconditions_Decisions(t *testing.T) {
	seal := definitionOf(actions.MoveLogWrites)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		fails  *precondition
	}{
		{"one member down", given.Down(3), nil, nil},
		{"two members down", given.Down(2, 3), nil, logsCanBeSealed},
		{"two members down, one started", given.Down(2, 3), afterStep(actions.StartNodes, 2), nil},
		{"no metadata quorum", given.Down(3, 4, 5), nil, metadataIsWritable},
		{"a local log was left", nil, withCondition(health.LocalLogsLeft), localLogsAreInPlace},
		{"a replica is ahead of the log", given.FollowerAheadOfLog, nil, logsAreComplete},
		{"one log server is left", given.Storage("read-only", 2, 3, 4, 5), nil, segmentCanBePlaced},
	} {
		t.Run(row.name, func(t *testing.T) {
			if got := seal.firstFailed(modelOf(t, row.fact, row.change), message.Logs(0)); got != row.fails {
				t.Errorf("firstFailed(log 0) = precondition %d, want %d (-1 is none)",
					slices.Index(seal.requires, got), slices.Index(seal.requires, row.fails))
			}
		})
	}
}

func TestWritableLogsCanBeSealed_Decisions(t *testing.T) {
	checkPrecondition(t, writableLogsCanBeSealed, message.Args{}, "", []preconditionRow{
		{"one of four members down", given.All(given.Nodesets([]int{1, 2, 3, 4}), given.Down(4)), nil, sim.Yes},
		{"two of four down", given.All(given.Nodesets([]int{1, 2, 3, 4}), given.Down(3, 4)), nil, sim.No},
		{"the log has stopped already", given.Down(2, 3), nil, sim.Yes},
	})
}

func TestMembersAreObserved_Decisions(t *testing.T) {
	checkPrecondition(t, membersAreObserved, message.Logs(0), "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"only metadata", given.OnlyMetadata, nil, sim.Unknown},
		{"logs not captured", given.Without(given.LogsFile), nil, sim.Unknown},
	})
}

func TestTrimHasWriteQuorums_Decisions(t *testing.T) {
	down := given.All(given.SealedOn(1, 5), given.Down(5))
	checkPrecondition(t, trimHasWriteQuorums, message.Logs(0), "", []preconditionRow{
		{"both members run", given.SealedOn(1, 5), nil, sim.Yes},
		{"one down", down, nil, sim.No},
		{"one down, started", down, afterStep(actions.StartNodes, 5), sim.Yes},
		{"one cannot return", given.All(given.SealedOn(1, 5), given.Removed(5)), nil, sim.Yes},
	})
}

func TestSnapshotsCanCoverLogs_Decisions(t *testing.T) {
	absent := given.All(given.SealedOn(4, 5), given.Removed(4, 5))
	stuck := given.All(absent, given.ReplicasBehind)
	checkPrecondition(t, snapshotsCanCoverLogs, message.Logs(0), "", []preconditionRow{
		{"replicas are past the records of absent nodes", absent, nil, sim.Yes},
		{"replicas wait", stuck, nil, sim.No},
		{"replicas wait, a member returned", stuck, afterStep(actions.StartNodes, 4), sim.Yes},
	})
}

func TestTakenIDsAreUnreferenced_Decisions(t *testing.T) {
	checkPrecondition(t, takenIDsAreUnreferenced, message.Nodes(3), actions.TrimLogs, []preconditionRow{
		{"the member lost its role", given.LacksRole("log-server", 3), nil, sim.Yes},
		{"id taken", idTaken(3), nil, sim.No},
		{"id taken, moved and trimmed", idTaken(3), both(afterMove, afterTrim), sim.Yes},
	})
	checkPrecondition(t, takenIDsAreUnreferenced, message.Nodes(3), "", []preconditionRow{
		{"id taken, trimmed, but still in the open segment", idTaken(3), afterTrim, sim.No},
	})
}
