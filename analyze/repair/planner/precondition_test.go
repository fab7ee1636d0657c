package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Only a node that is marked as empty is excused from the check that all nodes are up.
func TestIsMarkedEmpty_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact   given.Fact
		change change
		want   bool
	}{
		"disabled":                {given.Storage("disabled", 3), nil, true},
		"disabled, disk restored": {given.Storage("disabled", 3), afterStep(actions.EnableLogServerReads, 3), false},
		"read-only":               {given.Storage("read-only", 3), nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := modelOf(t, row.fact, row.change).isMarkedEmpty(3); got != row.want {
				t.Errorf("isMarkedEmpty(N3) = %t, want %t", got, row.want)
			}
		})
	}
}

// N5 is down, and by default in no nodeset. Once it has dropped the log-server role, it makes no difference
// whether it was left read-only or disabled.
func TestLeftoverStorageState_Decisions(t *testing.T) {
	type treatment struct {
		remedy                                     nodeRemedy
		isRepairable, mayReturnUnaided, isExpected bool
	}
	startable, retired := treatment{startNode, true, true, true}, treatment{remedy: emptyNode}
	lacks := func(roles ...cluster.Role) given.Fact {
		return given.All(lists.Map(roles, func(role cluster.Role) given.Fact { return given.LacksRole(role, 5) })...)
	}
	voter := lacks("log-server", "worker", "admin", "http-ingress")
	for name, row := range map[string]struct {
		fact given.Fact
		want treatment
	}{
		"voter, left read-only":   {given.All(voter, given.Storage("read-only", 5)), startable},
		"voter, left disabled":    {given.All(voter, given.Storage("disabled", 5)), startable},
		"standby, left disabled":  {given.All(voter, given.Storage("disabled", 5), given.Metadata("standby", 5)), startable},
		"worker, left disabled":   {given.All(lacks("log-server"), given.Storage("disabled", 5)), startable},
		"disabled, with the role": {given.Storage("disabled", 5), retired},
		"disabled, and in a nodeset": {
			given.All(voter, given.Storage("disabled", 5), given.SealedOn(1, 2, 5)), treatment{emptyNode, true, true, true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := modelOf(t, given.All(row.fact, given.Down(5)), nil)
			got := treatment{
				m.remedyFor(5), slices.Contains(m.repairableNodes(m.progress, actions.Downtime{}), 5),
				MayReturnUnaided(m.status, nil, 5), !m.isMarkedEmpty(5),
			}
			if got != row.want {
				t.Errorf("the planner treats N5 as %+v, want %+v", got, row.want)
			}
		})
	}
}

// The plan says that no repair is known only if no other step can remove the cause.
func TestUnrepaired_Decisions(t *testing.T) {
	spent := func(m *model) { m.budget.Reserve(m.status.Evidence(), 1<<30) }
	for name, row := range map[string]struct {
		failed *precondition
		change change
		want   actions.Kind
	}{
		"no quorum":                     {metadataIsWritable, nil, actions.NoKnownRepair},
		"no quorum, a node is starting": {metadataIsWritable, afterStep(actions.AwaitStartup, 2), actions.CaptureAgain},
		"no quorum, not simulated":      {metadataIsWritable, spent, actions.CaptureAgain},
		"not serving":                   {clusterServes, nil, actions.CaptureAgain},
		"members unsteady":              {otherCopiesAreReadable, nil, actions.CaptureAgain},
		"too few voters are up":         {quorumSurvivesRemoval, nil, actions.CaptureAgain},
	} {
		t.Run(name, func(t *testing.T) {
			if got := row.failed.unrepaired(modelOf(t, nil, row.change), message.Nodes(5)).Kind; got != row.want {
				t.Errorf("unrepaired(N5) = %s, want %s", got, row.want)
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

func TestHasDrainCommands_Decisions(t *testing.T) {
	checkPrecondition(t, hasDrainCommands, message.Args{}, "", []preconditionRow{
		{"Restate 1.4", given.Release("1.4.4"), nil, sim.Yes},
		{"Restate 1.3", given.Release("1.3.2"), nil, sim.No},
	})
}

func TestMetadataIsIntact_Decisions(t *testing.T) {
	checkPrecondition(t, metadataIsIntact, message.Args{}, "", []preconditionRow{
		{"both documents are intact", nil, nil, sim.Yes},
		{"the log metadata was not captured", given.Without(given.LogsFile), nil, sim.Yes},
		{"a location is malformed", given.Location(".zone", 2), nil, sim.No},
		{"a storage state is not understood", given.Storage("paused", 2), nil, sim.No},
	})
}

func TestCatalog_EveryChangeNeedsIntactMetadata(t *testing.T) {
	for i := range catalog {
		entry := &catalog[i]
		if IsMaintenance(entry.kind) && !entry.onlyPreserves && !entry.needsIntactMetadata() {
			t.Errorf("%s changes the cluster, but does not need intact metadata", entry.kind)
		}
	}
}

func TestClusterMayChange_Decisions(t *testing.T) {
	lacksLog := func(m *model) {
		found := FindRestartBans(m.status, actions.List{remedies.MissingLogAction})
		m.bans = func() health.RestartBans { return found }
	}
	checkPrecondition(t, clusterMayChange, message.Args{}, "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"a node has foreign data", nil, withCondition(health.ForeignDisks, 2), sim.No},
		{"an unknown node may have foreign data", nil, withCondition(health.MixedDisks), sim.No},
		{"all members contradict the metadata", nil, withCondition(health.SequencerDisputed, 1, 2), sim.No},
		{"a partition lacks its log", nil, lacksLog, sim.No},
	})
}

func TestNoReplicaIsAhead_Decisions(t *testing.T) {
	checkPrecondition(t, noReplicaIsAhead, message.Args{}, "", []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"the log is trimmed", given.TrimPoint(100), nil, sim.Yes},
		{"a replica is ahead of the log", given.FollowerAheadOfLog, nil, sim.No},
	})
}

func TestCatalog_NoWorkerIsActivatedBesideParkedReplica(t *testing.T) {
	m := modelOf(t, given.FollowerAheadOfLog, nil)
	for _, kind := range []actions.Kind{actions.RecallDrainedWorker, actions.ReactivateWorker} {
		if definitionOf(kind).firstFailed(m, message.Nodes(3)) != noReplicaIsAhead {
			t.Errorf("%s does not fail on the parked replica", kind)
		}
	}
}
