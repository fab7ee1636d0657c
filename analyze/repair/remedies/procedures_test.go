package remedies

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A second process must not start beside one that may still run.
func TestStartActions_Decisions(t *testing.T) {
	kill := actionKinds{actions.KillHungProcess, actions.StartNodes}
	for name, row := range map[string]struct {
		change func(*sim.Node)
		want   actionKinds
	}{
		"exited": {func(*sim.Node) {}, actionKinds{actions.StartNodes}},
		"may be running": {func(n *sim.Node) { n.Running = sim.Unknown },
			actionKinds{actions.ProbeNodes, actions.StartIfExited}},
		"timed out":         {func(n *sim.Node) { n.FailureReason = evidence.TimedOut }, kill},
		"capture timed out": {func(n *sim.Node) { n.FailureReason = evidence.CaptureTimedOut }, kill},
		"throttled":         {func(n *sim.Node) { n.FailureReason = evidence.Throttled }, kill},
		"address taken": {func(n *sim.Node) { n.AddressHeldByUnjoinedServer = true },
			actionKinds{actions.StopUnjoinedServer, actions.StartNodes}},
	} {
		t.Run(name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, given.Down(5)))
			status.Evidence().Node(5).Running = sim.No
			row.change(status.Evidence().Node(5))
			if got := kindsOf(StartActions(status, 5)); !slices.Equal(got, row.want) {
				t.Errorf("StartActions(N5) = %v, want %v", got, row.want)
			}
		})
	}
}

// N1 and N2 are the only active workers for three replicas.
func TestWorkerShortageActions_Decisions(t *testing.T) {
	noOthers := given.LacksRole("worker", 3, 4, 5)
	oneDrained := given.All(given.LacksRole("worker", 4, 5), given.Worker("draining", 3))
	for name, row := range map[string]struct {
		fact    given.Fact
		leaving []cluster.NodeID
		want    actions.Kind
	}{
		"two workers":                 {noOthers, nil, actions.LowerPartitionReplication},
		"one of them is leaving":      {noOthers, []cluster.NodeID{2}, actions.AddWorker},
		"one of them is drained":      {given.All(noOthers, given.Worker("draining", 2)), nil, actions.AddWorker},
		"a third is drained":          {oneDrained, nil, actions.ReactivateWorker},
		"a third is drained to leave": {oneDrained, []cluster.NodeID{3}, actions.LowerPartitionReplication},
		"single node":                 {given.Removed(2, 3, 4, 5), nil, actions.LowerPartitionReplication},
	} {
		t.Run(name, func(t *testing.T) {
			list := WorkerShortageActions(given.Cluster(t, row.fact).Nodes, cluster.Replication{Node: 3}, row.leaving...)
			if got := kindsOf(list); !slices.Equal(got, actionKinds{row.want}) {
				t.Errorf("WorkerShortageActions() = %v, want only %s", got, row.want)
			}
		})
	}
}

func TestReplicateLogsAction_KeepsTwoCopiesIfItCan(t *testing.T) {
	for logServers, want := range map[int]int{1: 1, 2: 2, 3: 2} {
		if got := ReplicateLogsAction(logServers).Args.Replication.Copies(); got != want {
			t.Errorf("ReplicateLogsAction(%d) asks for %d copies, want %d", logServers, got, want)
		}
	}
}

func TestRepairDocumentActions_SaveTheCachedCopyFirst(t *testing.T) {
	want := actionKinds{actions.SaveCachedMetadata, actions.RepairStoredDocument}
	if got := kindsOf(RepairDocumentActions("nodes_config")); !slices.Equal(got, want) {
		t.Errorf("RepairDocumentActions(nodes_config) = %v, want %v", got, want)
	}
}

func TestCompactActions_NeedRestate17(t *testing.T) {
	for release, want := range map[string]actionKinds{"1.7.12": {actions.CompactStorage}, "1.6.2": nil} {
		t.Run(release, func(t *testing.T) {
			capture := given.Cluster(t, given.Release(release))
			if got := kindsOf(CompactActions(capture, actions.Action{})); !slices.Equal(got, want) {
				t.Errorf("CompactActions() = %v, want %v", got, want)
			}
		})
	}
}

// N4 is down. Its entry is removed only after a step has identified the server at its address.
func TestTakenAddressActions_Decisions(t *testing.T) {
	const identify, start = actions.IdentifyServer, actions.StartAtFreeAddress
	newer := given.SameAddress(4, 5)
	drained := given.All(given.Storage("read-only", 4), given.Metadata("standby", 4))
	for name, row := range map[string]struct {
		fact given.Fact
		want actionKinds
	}{
		"address is free":      {nil, nil},
		"an older node has it": {given.SameAddress(3, 4), actionKinds{identify, start, actions.RemoveLeftoverNode}},
		"a newer node has it": {newer,
			actionKinds{identify, start, actions.RestoreNodeName, actions.RemoveReplacedNode}},
		"a newer node has it, drained": {given.All(newer, drained), actionKinds{actions.ContinueRemoval}},
	} {
		t.Run(name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, given.Down(4), row.fact))
			down := status.Evidence().EffectiveNodes.Get(4)
			if got := kindsOf(TakenAddressActions(status, down)); !slices.Equal(got, row.want) {
				t.Errorf("TakenAddressActions(N4) = %v, want %v", got, row.want)
			}
		})
	}
}

type actionKinds = []actions.Kind

// kindsOf returns the kind of each action in list.
func kindsOf(list actions.List) actionKinds {
	return lists.Map(list, func(a actions.Action) actions.Kind { return a.Kind })
}

func TestConfigureSnapshotsAction_NamesTheNodesThatLackTheSetting(t *testing.T) {
	shared := given.Setting(evidence.SettingSnapshotDestination, "s3://bucket")
	differs := func(id cluster.NodeID, fact given.Fact) given.Fact {
		settings := given.Cluster(t, fact).Live.Settings
		return given.Capture(func(c *evidence.Capture) { c.Live.Settings[id-1] = settings[id-1] })
	}
	oneLacks := given.All(shared, differs(2, given.NoRepository))
	endpoints := given.Cluster(t, given.Setting(evidence.SettingSnapshotEndpoint, "http://minio:9000")).Live.Settings
	endpointOfN1 := given.Capture(func(c *evidence.Capture) { // settings are sorted by key
		c.Live.Settings = slices.Concat(endpoints[:1], c.Live.Settings)
	})
	for _, row := range []struct {
		name string
		fact given.Fact
		want []cluster.NodeID // nil means all nodes
	}{
		{"all lack it", given.NoRepository, nil},
		{"one node is no worker", given.All(given.NoRepository, given.LacksRole(cluster.RoleWorker, 5)),
			[]cluster.NodeID{1, 2, 3, 4}},
		{"one lacks it", oneLacks, []cluster.NodeID{2}},
		{"one has another", given.OtherDestination(3, "s3://other"), []cluster.NodeID{3}},
		{"one lacks it, and one has another", given.Destinations("s3://b", "null", "s3://a", "s3://a", "s3://a"),
			[]cluster.NodeID{1, 2}},
		{"most lack it", given.Destinations("null", "null", "null", "s3://a", "null"), []cluster.NodeID{1, 2, 3, 5}},
		{"two are equally common", given.Destinations("s3://a", "s3://a", "s3://b", "s3://b", "s3://c"), nil},
		{"two rare ones are equally common", given.Destinations("s3://a", "s3://b", "s3://c", "s3://c", "s3://c"),
			[]cluster.NodeID{1, 2}},
		{"the endpoints differ", given.All(oneLacks, endpointOfN1), nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, row.fact))
			if got := ConfigureSnapshotsAction(status).Args.Nodes; !slices.Equal(got, row.want) {
				t.Errorf("ConfigureSnapshotsAction names %v, want %v", got, row.want)
			}
		})
	}
}

// A log server that is marked as data-loss exits when migration mode ends. The mode must therefore
// last until the mark is cleared, unless another node can receive that command.
func TestEndMigration_Decisions(t *testing.T) {
	allMarked := given.Storage("data-loss", 1, 2, 3, 4, 5)
	for name, row := range map[string]struct {
		fact given.Fact
		want bool
	}{
		"no node is marked":               {nil, true},
		"one node is gone":                {given.Storage("gone", 5), true},
		"one node is marked":              {given.Storage("data-loss", 5), true},
		"all nodes are marked":            {allMarked, false},
		"the only unmarked node is gone":  {given.All(allMarked, given.Storage("gone", 5)), false},
		"all nodes are gone":              {given.Storage("gone", 1, 2, 3, 4, 5), true},
		"a marked log server is still up": {given.All(allMarked, given.Records(1, 1)), true},
	} {
		t.Run(name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, row.fact))
			triage := &triage{status: status, evidence: status.Evidence()}
			list := kindsOf(triage.endMigration(new(health.Condition)))
			if got := slices.Contains(list, actions.EndMetadataMigration); got != row.want {
				t.Errorf("endMigration() = %v, want %s in it: %t", list, actions.EndMetadataMigration, row.want)
			}
		})
	}
}
