package planner

import (
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestNewReplicaLosesWrites_Decisions(t *testing.T) {
	beyondSeal := testpath.Module("rules/partitions/testdata/snapshot-unusable/ahead.txtar")
	for name, row := range map[string]struct {
		capture *evidence.Capture
		want    bool
	}{
		"snapshot within the log":      {given.Cluster(t, given.Snapshot(100)), false},
		"snapshot beyond an open log":  {given.Cluster(t, given.Snapshot(9000)), true},
		"snapshot beyond a sealed log": {testcapture.ReadFile(t, beyondSeal), true},
	} {
		t.Run(name, func(t *testing.T) {
			captured := capturedModel(health.Assess(row.capture))
			if got := captured.newReplicaLosesWrites(); got != row.want {
				t.Errorf("newReplicaLosesWrites() = %t, want %t", got, row.want)
			}
		})
	}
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

func TestPartitionsCanBeRebuilt_Decisions(t *testing.T) {
	trimmed := given.TrimPoint(100)
	checkPrecondition(t, partitionsCanBeRebuilt, message.Args{}, actions.CreateMissingSnapshots, []preconditionRow{
		{"trimmed up to a snapshot", given.All(trimmed, given.Snapshot(100)), nil, sim.Yes},
		{"no repository", given.All(trimmed, given.NoRepository), nil, sim.No},
		{"snapshot not seen", trimmed, nil, sim.No},
		{"snapshot not seen, created", trimmed, afterStep(actions.CreateMissingSnapshots), sim.Yes},
	})
}

// N1 leads the partition and N2 follows, so N2 has the spare that a drain of N1 needs.
func TestSparesAreReady_Decisions(t *testing.T) {
	const leaderLSN = 900
	var (
		spareCatchesUp = given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayCatchingUp })
		// In two samples of the applied LSNs, the spare advances only from 1 to 2.
		spareIsBehind = given.Samples([]int{leaderLSN, 1}, []int{leaderLSN, 2})
		dataIsAtRisk  = given.All(given.SealedOn(1, 2, 5), given.Removed(5))
		afterWait     = afterStep(actions.AwaitActiveReplicas)
	)
	drainLeader, drainSpare := message.Nodes(1), message.Nodes(2)

	checkPrecondition(t, sparesAreReady, drainLeader, actions.AwaitActiveReplicas, []preconditionRow{
		{"healthy", nil, nil, sim.Yes},
		{"spare waits for a repair", given.FollowerAheadOfLog, nil, sim.Yes}, // waiting would not help
		{"spare is active, but behind", spareIsBehind, nil, sim.No},
		{"spare is behind, data at risk", given.All(spareIsBehind, dataIsAtRisk), nil, sim.No},
		{"spare is catching up", spareCatchesUp, nil, sim.No},
		{"spare is catching up, awaited", spareCatchesUp, afterWait, sim.Yes},
	})
	// A replica that is itself drained need not catch up first.
	checkPrecondition(t, sparesAreReady, drainSpare, actions.AwaitActiveReplicas, []preconditionRow{
		{"own replica is catching up", spareCatchesUp, nil, sim.Yes},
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

func TestNewSegmentsAreWritable_Decisions(t *testing.T) {
	copies := func(n uint8) cluster.Replication { return cluster.Replication{Node: n} }
	twoZones := given.All(given.Location("eu.a", 1, 2, 4), given.Location("eu.b", 3, 5))
	for name, test := range map[string]struct {
		fact        given.Fact
		replication cluster.Replication
		started     []cluster.NodeID
		want        sim.Tristate
	}{
		"all five are up":                   {nil, copies(5), nil, sim.Yes},
		"an export":                         {given.OnlyMetadata, copies(5), nil, sim.Unknown},
		"a needed node is down":             {given.Down(5), copies(5), nil, sim.No},
		"a step starts that node":           {given.Down(5), copies(5), []cluster.NodeID{5}, sim.Yes},
		"a spare node is down":              {given.Down(5), copies(4), nil, sim.Yes},
		"a read-only node is down":          {given.All(given.Down(5), given.Storage(cluster.StorageReadOnly, 5)), copies(4), nil, sim.Yes},
		"two members are down":              {given.Down(2, 3), copies(2), nil, sim.No},
		"two others are down":               {given.Down(4, 5), copies(2), nil, sim.Yes},
		"both zones are up":                 {twoZones, cluster.Replication{Zone: 2}, nil, sim.Yes},
		"the lone member of a zone is down": {given.All(twoZones, given.Down(3)), cluster.Replication{Zone: 2}, nil, sim.No},
		"an outdated segment would need two dead members": {
			given.All(given.OpenSegment(copies(1), 1, 2, 3), given.Down(2, 3)), cluster.Replication{}, nil, sim.No,
		},
	} {
		t.Run(name, func(t *testing.T) {
			model := capturedModel(health.Assess(given.Cluster(t, test.fact)))
			restoresNodes(&model, message.Nodes(test.started...))
			if got := newSegmentsAreWritable.holds(&model, message.Args{Replication: test.replication}); got != test.want {
				t.Errorf("holds(%v) = %v, want %v", test.replication, got, test.want)
			}
		})
	}
}

// The open segment has two copies on N1, N2 and N3, unless a row says otherwise.
func TestNewSegmentsCanBeSealed_Decisions(t *testing.T) {
	copies := func(n uint8) cluster.Replication { return cluster.Replication{Node: n} }
	threeCopies := given.OpenSegment(copies(3), 1, 2, 3, 4, 5)
	for name, test := range map[string]struct {
		fact        given.Fact
		replication cluster.Replication
		want        sim.Tristate
	}{
		"one copy, all are up":                   {nil, copies(1), sim.Yes},
		"one copy, an export":                    {given.OnlyMetadata, copies(1), sim.Unknown},
		"one copy, a member is down":             {given.Down(3), copies(1), sim.No},
		"one copy, another node is down":         {given.Down(5), copies(1), sim.Yes},
		"one copy, the log takes no writes":      {given.Down(2, 3), copies(1), sim.Yes},
		"one copy already, a member is down":     {given.All(given.OpenSegment(copies(1), 1, 3), given.Down(3)), copies(1), sim.Yes},
		"three copies, a member is down":         {given.Down(3), copies(3), sim.Yes},
		"two of three copies, a member is down":  {given.All(threeCopies, given.Down(5)), copies(2), sim.Yes},
		"two of three copies, two members down":  {given.All(threeCopies, given.Down(4, 5)), copies(2), sim.No},
		"a reconfiguration keeps the two copies": {given.Down(3), cluster.Replication{}, sim.Yes},
	} {
		t.Run(name, func(t *testing.T) {
			model := modelOf(t, test.fact, nil)
			if got := newSegmentsCanBeSealed.holds(model, message.Args{Replication: test.replication}); got != test.want {
				t.Errorf("holds(%v) = %v, want %v", test.replication, got, test.want)
			}
		})
	}
}

func TestCatalog_WarnsOfOneCopy(t *testing.T) {
	setsReplication := regexp.MustCompile(`--(log-)?replication `)
	changes := 0
	for _, copies := range []uint8{1, 2} {
		replication := cluster.Replication{Node: copies}
		model := modelOf(t, given.OpenSegment(cluster.Replication{Node: 3}, 1, 2, 3),
			func(m *model) { m.logReplication = replication })
		for _, entry := range catalog {
			args := message.Args{Nodes: nodeList{1}, OtherNodes: nodeList{2, 3}, Replication: replication}
			step := entry.instantiate(model, new(entry.kind.For(args))).Text()
			if !setsReplication.MatchString(step.Command) || entry.kind == actions.RaiseReplication {
				continue
			}
			changes++
			if got, want := strings.Contains(step.Warning, "a lost disk loses"), copies == 1; got != want {
				t.Errorf("%s to %v warns of a lost disk: %t, want %t", entry.kind, replication, got, want)
			}
		}
	}
	if changes == 0 {
		t.Error("no action changes the log replication, want some")
	}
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
