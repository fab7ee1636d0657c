package blackbox_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// repairActions bring nodes back or remove their faults.
var repairActions = []actions.Kind{
	actions.StartNodes, actions.StartAnyNode, actions.StartIfExited,
	actions.FixNodeReachability, actions.FreeDiskSpace, actions.AddLogServerRole,
	actions.DiagnoseUnreadyReplicas, actions.RestartNodes,
}

// openEndedActions have an outcome that cannot be simulated: the operator has to investigate and
// capture again.
var openEndedActions = []actions.Kind{
	actions.ProbeNodes, actions.RestoreNetwork, actions.DiagnosePartitionStart,
	actions.NoKnownRepair, actions.AddLogServer, actions.CaptureSeparately, actions.CollectDataDirs, actions.StartPossiblePeers,
	actions.StartRemovedNode, actions.ReadGuide,
	actions.UndoDowngrade, actions.StartNewerRelease, actions.RestoreNodeName, actions.StartAtFreeAddress,
	actions.RestoreMetadataStore, actions.CreateMissingSnapshots, actions.RestoreOldDisk, actions.LowerLogReplication,
	actions.UnfreezeLeadership, actions.EnableLogServerReads, actions.KillInvocation,
	actions.AwaitStartup, actions.SaveCachedMetadata, actions.RepairStoredDocument,
}

// repairsWithRestart are the repairs that restart a running node.
var repairsWithRestart = []actions.Kind{actions.FreeDiskSpace, actions.AddLogServerRole, actions.RestoreNodeName}

// reconfigureActions give logs a new segment.
var reconfigureActions = []actions.Kind{actions.ReopenLogs, actions.EndSequencerBackoff, actions.MoveLogWrites}

var nodeIDPattern = regexp.MustCompile(`\bN(\d+)\b`)

func parseNodeIDs(t rapid.TB, text string) (ids []cluster.NodeID) {
	t.Helper()
	for _, name := range nodeIDPattern.FindAllString(text, -1) {
		id, err := cluster.ParseNodeID(name)
		if err != nil {
			t.Fatal(err)
		}
		ids = append(ids, id)
	}
	return ids
}

// Following the plan results in a working cluster, unless the plan asks the operator to
// investigate.
func TestPlan_RestoresService(t *testing.T) {
	t.Parallel()
	for _, s := range findSamples(t, "captures", "trials", "gray") {
		t.Run(s.name, func(t *testing.T) {
			snapshot := s.read(t)
			simulatePlan(t, snapshot)
			for _, node := range snapshot.EffectiveMetadata().Nodes.Registered(func(*snapshots.Node) bool { return true }) {
				simulatePlan(t, snapshot, node.ID)
			}
		})
	}
}

// Plans also restore service if several nodes fail at once in clusters with other faults: full
// disks, broken links, unready replicas, or lost data.
func TestPlan_RestoresServiceAfterMultipleFailures(t *testing.T) {
	var all []*evidence.Capture
	for _, s := range findSamples(t, "captures", "trials", "gray") {
		all = append(all, s.read(t))
	}
	property.Check(t, func(t *rapid.T) {
		snapshot := all[rapid.IntRange(0, len(all)-1).Draw(t, "capture")]
		t.Log(snapshot.Name)
		var assumedDown []cluster.NodeID
		for _, node := range snapshot.EffectiveMetadata().Nodes.Registered(func(*snapshots.Node) bool { return true }) {
			if rapid.Bool().Draw(t, node.ID.String()) {
				assumedDown = append(assumedDown, node.ID)
			}
		}
		simulatePlan(t, snapshot, assumedDown...)
	})
}

func TestPlan_RestoresServiceInGeneratedClusters(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		number := func(limit int, name string) int { return rapid.IntRange(0, limit).Draw(t, name) }
		generated := testcluster.Cluster{
			Seed: uint64(number(1000, "seed")), Nodes: 1 + number(7, "nodes"), RemovedNodes: number(2, "removed"),
			Zones:       number(3, "zones"),
			NodesetSize: 1 + number(6, "members"), SealedEvery: number(3, "sealed"), UnknownNodeSegments: number(2, "unknown"),
		}
		snapshot, err := load.ReadFS("generated", generated.FS(), slices.Sorted(maps.Keys(generated.FS().(fstest.MapFS)))...)
		if err != nil {
			t.Fatal(err)
		}
		var assumedDown []cluster.NodeID
		for _, i := range rapid.Permutation([]int{1, 2, 3, 4, 5, 6, 7, 8}).Draw(t, "silent")[:number(8, "dead")] {
			assumedDown = append(assumedDown, cluster.NodeID(i))
		}
		simulatePlan(t, snapshot, assumedDown...)
	})
}

// simulatePlan simulates the plan for a cluster in which the nodes assumedDown failed. It checks
// the warnings of the steps, and that service is restored at the end.
func simulatePlan(t rapid.TB, s *evidence.Capture, assumedDown ...cluster.NodeID) {
	t.Helper()
	diagnosis := health.Assess(s, assumedDown...)
	checkStepsConsistent(t, s, diagnosis)
	repair, isConclusive := lint.Repair{}, true
	for _, step := range planner.Steps(diagnosis) {
		if step.Branch == actions.DiskLost {
			continue
		}
		nodes := slices.Concat(step.Args.Nodes, step.Args.OtherNodes)
		if step.Action == actions.StartAnyNode {
			for _, id := range step.Args.Nodes {
				repairedState := applyRepair(lint.Repair{Nodes: []cluster.NodeID{id}}, s, assumedDown...)
				if !isFullyAvailable(s, repairedState) {
					t.Errorf("without %v, the plan offers to start only %s, which does not restore service",
						diagnosis.Unresponsive, id)
				}
			}
		}
		if step.Action == actions.StartNodes && len(step.KeepRunning) > 0 {
			for _, id := range responsiveNodes(s, diagnosis) {
				if !slices.Contains(step.KeepRunning, id) &&
					health.Assess(s, append(slices.Clone(assumedDown), id)...).Service == health.Outage {
					t.Errorf("without %v, no warning states that %v must keep running: %s", assumedDown, id, step.Warning)
				}
			}
		}
		if slices.Contains(repairsWithRestart, step.Action) {
			before := applyRepair(repair, s, assumedDown...)
			for _, id := range nodes {
				meanwhile := applyRepair(repair, s, append(slices.Clone(assumedDown), id)...)
				for partition := range s.EffectiveMetadata().Partitions.All() {
					if before.isPartitionAvailable(partition.ID) && !meanwhile.isPartitionAvailable(partition.ID) &&
						!step.Interruption.Uncertain && !slices.Contains(step.Interruption.Partitions, partition.ID) {
						t.Errorf("without %v, no warning states that partition %d stops while %v restarts", assumedDown, partition.ID, id)
					}
				}
			}
		}
		switch {
		case slices.Contains(openEndedActions, step.Action):
			isConclusive = false
		case step.Action == actions.CheckAgain: // the next report repairs what the assumed failures did not cause
			before := health.Assess(s)
			hasOtherFaults := before.Service == health.Outage || before.Has(health.UnderReplicated)
			if len(assumedDown) > 0 && hasOtherFaults {
				isConclusive = false
			}
		case slices.Contains(repairActions, step.Action):
			repair.Nodes = append(repair.Nodes, nodes...)
		case slices.Contains(reconfigureActions, step.Action):
			repair.Logs = diagnosis.Logs.Unavailable
		}
	}
	repairedState := applyRepair(repair, s, assumedDown...)
	if repairedState == nil || !isConclusive {
		return
	}
	for _, id := range diagnosis.Logs.Unavailable {
		if !repairedState.isLogWritable(id) {
			t.Errorf("without %v, log %d is still unwritable after the last step: %+v", assumedDown, id, planner.Steps(diagnosis))
		}
	}
	for _, id := range diagnosis.Partitions.Unavailable {
		if !repairedState.isPartitionAvailable(id) {
			t.Errorf("without %v, partition %d is still unavailable after the last step: %+v", assumedDown, id, planner.Steps(diagnosis))
		}
	}
}

// isFullyAvailable reports whether the metadata store and all logs and partitions are available.
func isFullyAvailable(s *evidence.Capture, c *repairedCluster) bool {
	for log := range s.EffectiveMetadata().Logs.All() {
		if !c.isLogWritable(log.ID) {
			return false
		}
	}
	for partition := range s.EffectiveMetadata().Partitions.All() {
		if !c.isPartitionAvailable(partition.ID) {
			return false
		}
	}
	return c.hasMetadataQuorum()
}

func responsiveNodes(s *evidence.Capture, diagnosis *health.Status) (ids []cluster.NodeID) {
	for _, node := range s.EffectiveMetadata().Nodes.Registered(func(n *snapshots.Node) bool { return !diagnosis.IsUnresponsive(n.ID) }) {
		ids = append(ids, node.ID)
	}
	return ids
}

// N1 has the only ready replicas of two partitions. The test also makes its disk full.
func TestPlan_SnapshotPrecedesRestart(t *testing.T) {
	path := testpath.Captures("health/gray/last-ready-copy.txtar")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	full := regexp.MustCompile(`("plain_node_id":"N1".*"accepting_writes":)true`).ReplaceAll(data, []byte("${1}false"))
	snapshot := testcapture.ReadArchive(t, path, txtar.Parse(full))
	simulatePlan(t, snapshot)
	steps := planner.Steps(health.Assess(snapshot))
	want := []actions.Kind{actions.CreateMissingSnapshots, actions.FreeDiskSpace}
	if got := actionsOf(steps); !slices.Equal(got, want) {
		t.Fatalf("the plan is %v, want %v", got, want)
	}
	if got := steps[1].Interruption.Partitions; !slices.Equal(got, []cluster.PartitionID{1, 3}) {
		t.Errorf("the restart of N1 interrupts the partitions %v, want %v", got, []cluster.PartitionID{1, 3})
	}
}

// N2 lacks records that it acknowledged before its restart.
func TestPlan_ReplacesNodeRestoredFromBackup(t *testing.T) {
	path := testpath.Captures("health/gray/no-log-server-role-1-running.txtar")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	older := regexp.MustCompile(`("gen_node_id":"N2:3".*"local_tail":)4(\d\d,.*"sequencer":"N2:2")`).ReplaceAll(data, []byte("${1}1${2}"))
	for text, want := range map[string]bool{string(data): false, string(older): true} {
		steps := planner.Steps(health.Assess(testcapture.ReadArchive(t, path, txtar.Parse([]byte(text)))))
		if got := findStep(steps, actions.ReplaceRestoredNode).Do != nil; got != want {
			t.Errorf("a step to replace N2: %t, want %t: %+v", got, want, steps)
		}
	}
}

// A node without the records of older segments either was down while they were written, or lost its
// disk. If it was the sequencer of one of these segments, it cannot have been down.
func TestPlan_LocatesRecordsOfPossiblyWipedNode(t *testing.T) {
	path := testpath.Module("rules/nodes/testdata/log-server-data-loss/emptied.txtar")
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	lost := testcapture.ReadArchive(t, path, txtar.Parse(data))
	emptied := sim.NewEvidence(lost).Durability.LogStores.Damaged
	if len(emptied) != 1 {
		t.Fatalf("the wiped log servers are %v, want one", emptied)
	}
	if got := health.Assess(lost).Data; got != health.AtRisk {
		t.Fatalf("with a wiped sequencer, the data is %s, want %s", got, health.AtRisk)
	}
	for id := range emptied {
		others := regexp.MustCompile(`(sequencer[\\]*": ?[\\]*")`+id.String()+`:`).ReplaceAll(data, []byte("${1}N99:"))
		// With the rows of all members, too few copies of these two segments would be proved.
		others = regexp.MustCompile(`(?m)^.*"N1:3","loglet_id":"(2_1|0_0)".*\n`).ReplaceAll(others, nil)
		status := health.Assess(testcapture.ReadArchive(t, path, txtar.Parse(others)))
		if status.Data != health.DataUnknown {
			t.Errorf("with another sequencer, the data is %s, want %s", status.Data, health.DataUnknown)
		}
		locatesRecords := func(s actions.Step) bool {
			return slices.Equal(s.Args.Nodes, []cluster.NodeID{id}) &&
				strings.HasPrefix(s.Command.String(), "restatectl replicated-loglet digest ")
		}
		if steps := planner.Steps(status); !slices.ContainsFunc(steps, locatesRecords) {
			t.Errorf("the plan is %q, want a loglet digest for %v", actions.FormatSteps(steps, ""), id)
		}
	}
}

// The steps for a possibly wiped log server trim the logs, which needs a snapshot repository. To
// configure one, the operator restarts all nodes.
func TestPlan_PossiblyWipedNodeKeepsRestartWarning(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/log-store-emptied.txtar"))
	s.Live.Settings = []evidence.Setting{{Node: 2, Key: evidence.SettingSnapshotDestination, Value: "null"}}
	diagnosis := health.Assess(s, 1)
	critical := diagnosis.CriticalNodes()
	if len(diagnosis.NodesWith(health.PossiblyWiped)) == 0 {
		t.Fatalf("the conditions are %q, want a possibly wiped log server", facts.ConditionTexts(diagnosis))
	}
	if len(critical) == 0 {
		t.Fatal("CriticalNodes() is empty while N1 is down, want some nodes")
	}
	planned := findStep(planner.Steps(diagnosis), actions.ConfigureSnapshots)
	if planned.Downtime.IsZero() {
		t.Errorf("%s has no downtime, want a restart", actions.ConfigureSnapshots)
	}
	if got := planned.Interruption.Nodes; len(got) > 0 {
		t.Errorf("the restart warns of %v, want no node, because the plan starts N1 first", got)
	}
	alone := findStep(stepsFor(diagnosis, actions.Action{Kind: actions.ConfigureSnapshots}), actions.ConfigureSnapshots)
	if !slices.Equal(alone.Interruption.Nodes, critical) {
		t.Errorf("while N1 is down, the restart warns of %v, want the critical %v", alone.Interruption.Nodes, critical)
	}
}

// An unknown member in a nodeset calls for trimming all logs. The steps for a possibly wiped log
// server must not narrow that to its own logs.
func TestPlan_PossiblyWipedNodeKeepsTrimOfAllLogs(t *testing.T) {
	status := health.Assess(testcapture.ReadFile(t, testpath.Captures("health/network/log-store-emptied.txtar")))
	trimmedPartitions := func() []cluster.PartitionID {
		t.Helper()
		steps := planner.Steps(status)
		trim := findStep(steps, actions.TrimLogs)
		if trim.Command == nil {
			t.Fatalf("the plan is %v, want a command that trims logs", actionsOf(steps))
		}
		return trim.Args.Partitions
	}
	if len(trimmedPartitions()) == 0 {
		t.Error("without an unknown member, the plan trims all logs, want only those of the log server")
	}
	unknownMember := health.Condition{Kind: health.UnderReplicated, Nodes: []cluster.NodeID{9}}
	status.Conditions = append(status.Conditions, unknownMember)
	if got := trimmedPartitions(); len(got) > 0 {
		t.Errorf("with an unknown member, the plan trims the partitions %v, want all logs", got)
	}
}

// N1 and N3 cannot connect to each other. The test puts placeholders into their addresses.
func TestPlan_CoversEveryUnreachableNode(t *testing.T) {
	for name, test := range map[string]struct{ unexpanded, others []cluster.NodeID }{
		"no placeholder": {others: []cluster.NodeID{1, 3}},
		"on N1":          {unexpanded: []cluster.NodeID{1}, others: []cluster.NodeID{3}},
		"on N3":          {unexpanded: []cluster.NodeID{3}, others: []cluster.NodeID{1}},
		"on both":        {unexpanded: []cluster.NodeID{1, 3}},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadFile(t, testpath.Captures("health/network/link-cut-1-from-outside.txtar"))
			status := health.Assess(s)
			for _, id := range test.unexpanded {
				s.EffectiveMetadata().Nodes.Get(id).Address = text.Untrusted("http://$HOST_" + string(rune('A'+id)) + ":5122/")
			}
			steps := planner.Steps(status)
			fix := findStep(steps, actions.FixAddressPlaceholder)
			if !slices.Equal(fix.Args.Nodes, test.unexpanded) {
				t.Errorf("the step for placeholders is for %v, want %v", fix.Args.Nodes, test.unexpanded)
			}
			if got := strings.Count(fix.Do.String(), "$HOST_"); got != len(test.unexpanded) {
				t.Errorf("the step %q quotes %d placeholders, want %d", fix.Do, got, len(test.unexpanded))
			}
			if got := findStep(steps, actions.FixNodeReachability).Args.Nodes; !slices.Equal(got, test.others) {
				t.Errorf("the general step is for %v, want %v", got, test.others)
			}
		})
	}
}

// findStep returns the step of the plan with the given action, or the zero Step if there is none.
func findStep(steps []actions.Step, kind actions.Kind) actions.Step {
	for _, step := range steps {
		if step.Action == kind {
			return step
		}
	}
	return actions.Step{}
}

// Logs that survive any one failure are skipped when a restart is simulated, but not when several
// nodes stop together.
func TestPlan_JointDowntimeCoversRedundantLogs(t *testing.T) {
	c := testcluster.Cluster{Nodes: 9, NodesetSize: 5}
	s, err := load.ReadFS("generated", c.FS(), "metadata/nodes_config.json", "metadata/bifrost_config.json")
	if err != nil {
		t.Fatal(err)
	}
	restart := stepsFor(health.Assess(s), actions.RestartWithChange.Described("Restart."))[0]
	if restart.Do == nil {
		t.Error("the restart has no instruction")
	}
	if restart.Warning != nil {
		t.Errorf("a restart of one node at a time has the warning %q, want none", restart.Warning)
	}
	workers := health.Assess(s).Evidence().Durability.Workers
	stop := stepsFor(health.Assess(s), actions.StopForeignNodes.For(message.Nodes(workers...)))[0]
	if got := stop.Interruption.Partitions; !slices.Contains(got, 0) {
		t.Errorf("a stop of all workers interrupts the partitions %v, want partition 0 among them", got)
	}
}

func TestQuoteServerLog_NamesTheWriterIfKnown(t *testing.T) {
	for writer, want := range map[cluster.NodeID]string{
		0: `A server log reports "full" (n2.log:8).`,
		2: `The server log of N2 reports "full" (n2.log:8).`,
	} {
		m := &serverlog.Message{Process: new(serverlog.Process), Quote: "full", Source: &text.Source{Name: "n2.log"}, Line: 8}
		m.Process.Node.ID = writer
		if got := remedies.QuoteServerLog(evidence.FromMetadata(new(snapshots.Snapshot)), m).String(); got != want {
			t.Errorf("QuoteServerLog(a message of node %d) = %q, want %q", writer, got, want)
		}
	}
}

// The server log of N1 explains why its replica of partition 3 does not become ready.
func TestPlan_PrefersLoggedErrorOfUnreadyReplica(t *testing.T) {
	type nodes = []cluster.NodeID
	for name, test := range map[string]struct {
		kind                 serverlog.Kind
		quote                string
		unready, unexplained nodes
		explained            []cluster.PartitionID
	}{
		"explained":           {serverlog.ProcessorFailed, "failed", nodes{1, 2}, nodes{2}, []cluster.PartitionID{3}},
		"no quote":            {serverlog.ProcessorFailed, "", nodes{1, 2}, nodes{1, 2}, nil},
		"other error":         {serverlog.PeerDead, "failed", nodes{1, 2}, nodes{1, 2}, nil},
		"the writer is ready": {serverlog.ProcessorFailed, "failed", nodes{2}, nodes{2}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadFile(t, testpath.Captures("health/progress/healthy.txtar"))
			status := health.Assess(s)
			m := serverlog.Message{Kind: test.kind, ID: 3, Quote: test.quote, Process: new(serverlog.Process)}
			m.Source, m.Process.Node.ID = &text.Source{Name: "n1.log"}, 1
			s.UnresolvedErrors = []serverlog.Message{m}
			status.Conditions = []health.Condition{{Kind: health.ReplicasUnready, Nodes: test.unready}}

			steps := planner.Steps(status)
			if got := findStep(steps, actions.FixReplicaError).Args.Partitions; !slices.Equal(got, test.explained) {
				t.Errorf("the plan fixes the logged error of the partitions %v, want %v", got, test.explained)
			}
			if got := findStep(steps, actions.DiagnoseUnreadyReplicas).Args.Nodes; !slices.Equal(got, test.unexplained) {
				t.Errorf("the plan diagnoses the replicas on %v, want %v", got, test.unexplained)
			}
		})
	}
}

// Some nodes respond, but no metadata server and no admin node does.
func TestPlan_StartsServersIfNoControlPlaneResponds(t *testing.T) {
	status := health.Assess(evidence.FromMetadata(new(snapshots.Snapshot)))
	status.Conditions = []health.Condition{{Kind: health.NoResponse, Cause: health.Cause(evidence.NoControlPlane)}}
	want := []actions.Kind{"start-all-servers", "capture-at-other-address"}
	if got := actionsOf(planner.Steps(status)); !slices.Equal(got, want) {
		t.Errorf("the plan is %v, want %v", got, want)
	}
}

// N5 is down, and its storage state lets it start with an empty disk. A node that never ran has the
// same storage state.
func TestPlan_ResumesEmptyStartOfUnusedNodeThatRanBefore(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*snapshots.Node, *health.Status)
		want   bool
	}{
		"active worker": {func(n *snapshots.Node, _ *health.Status) { n.Generation.Generation = 1 }, true},
		"restarted": {func(n *snapshots.Node, _ *health.Status) {
			n.WorkerState, n.Generation.Generation = cluster.WorkerProvisioning, 2
		}, true},
		"never ran": {func(n *snapshots.Node, _ *health.Status) {
			n.WorkerState, n.Generation.Generation = cluster.WorkerProvisioning, 1
		}, false},
		"data at risk": {func(_ *snapshots.Node, st *health.Status) { st.Data = health.AtRisk }, false},
		"outage":       {func(_ *snapshots.Node, st *health.Status) { st.Service = health.Outage }, false},
		"in a nodeset": {func(_ *snapshots.Node, st *health.Status) {
			st.Evidence().TailSegment(0).Placement.Nodeset[0] = 5
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadFile(t, testpath.Captures("health/network/five-whole.txtar"))
			for log := range s.EffectiveMetadata().Logs.All() {
				for _, segment := range log.Segments {
					if segment.Placement != nil {
						segment.Placement.Nodeset = []cluster.NodeID{1, 2, 3, 4}
					}
				}
			}
			status := health.Assess(s, 5)
			node := status.Evidence().EffectiveNodes.Get(5)
			node.StorageState, node.MetadataServerState = cluster.StorageProvisioning, "standby"
			test.change(node, status)
			planned := actionsOf(planner.Steps(status))
			if got := planned[0] == actions.StartEmpty; got != test.want {
				t.Errorf("the plan %v begins with an empty start: %t, want %t", planned, got, test.want)
			}
		})
	}
}

// If not every failure was simulated, any node may be critical.
func TestPlan_KeepsAllNodesRunningIfRedundancyIsIncomplete(t *testing.T) {
	c := testcluster.Cluster{Nodes: 9, NodesetSize: 5}
	for name, isIncomplete := range map[string]bool{"complete": false, "incomplete": true} {
		t.Run(name, func(t *testing.T) {
			s, err := load.ReadFS("generated", c.FS(), c.MetadataFiles()...)
			if err != nil {
				t.Fatal(err)
			}
			status := health.Assess(s, 9)
			status.RedundancyIncomplete = isIncomplete
			got := findStep(planner.Steps(status), actions.StartNodes).KeepRunning
			if keepsAll := slices.Equal(got, []cluster.NodeID{1, 2, 3, 4, 5, 6, 7, 8}); keepsAll != isIncomplete {
				t.Errorf("the start of N9 keeps %v running, want all other nodes: %t", got, isIncomplete)
			}
		})
	}
}

// Each string has the results of the reads through one ingress, with a letter for each partition.
// No ingress reaches all leaders.
func TestPlan_ListsAtMostFiveRoutesThatResponded(t *testing.T) {
	results := map[rune]string{'r': "responded", 't': "timed-out", 'f': "failed"}
	for name, test := range map[string]struct {
		reads      [3]string
		wantSuffix string // of the list of routes; empty if the plan must not have the step
	}{
		"more than five routes": {
			reads:      [3]string{"trrffr", "rtrfrf", "rrtrff"},
			wantSuffix: "; partition 4 through N2; others through other nodes",
		},
		"five routes": {reads: [3]string{"trrfff", "rtrfrr", "rrtrff"}, wantSuffix: "; partitions 4-5 through N2"},
		"no route":    {reads: [3]string{"tfffff", "rfffff", "ffffff"}},
	} {
		t.Run(name, func(t *testing.T) {
			archive, err := txtar.ParseFile(testpath.Captures("health/progress/healthy.txtar"))
			if err != nil {
				t.Fatal(err)
			}
			var rows []string
			for i, letters := range test.reads {
				for partition, letter := range letters {
					const row = `{"plain_node_id":"N%d","partition_id":%d,"ingress_read":%q}`
					rows = append(rows, fmt.Sprintf(row, i+1, partition, results[letter]))
				}
			}
			i := slices.IndexFunc(archive.Files, func(f txtar.File) bool { return f.Name == "restatectl/ingress-reads.json" })
			archive.Files[i].Data = []byte("[" + strings.Join(rows, ",") + "]")
			status := health.Assess(testcapture.ReadArchive(t, "reads", archive))
			wantStep := test.wantSuffix != ""
			if !wantStep { // the only partition that responded has no route if it is unavailable
				status.Partitions.Unavailable = []cluster.PartitionID{0}
			}
			if len(status.HangingIngresses()) == 0 {
				t.Fatal("HangingIngresses() is empty, want an ingress at which requests hang")
			}

			step := findStep(planner.Steps(status), actions.ExpectTimeouts)
			if got := step.Do != nil; got != wantStep {
				t.Errorf("the plan has %s: %t, want %t", actions.ExpectTimeouts, got, wantStep)
			}
			if !strings.HasSuffix(step.Args.Text, test.wantSuffix) {
				t.Errorf("the routes are %q, want them to end with %q", step.Args.Text, test.wantSuffix)
			}
		})
	}
}

func TestPlan_ChangesNothingWhileALogIsMissing(t *testing.T) {
	status := health.Assess(testcapture.ReadFile(t, testpath.Captures("health/network/log-store-emptied.txtar")))
	steps := stepsFor(status, actions.StartNodes.For(message.Nodes(1)), actions.Action{Kind: actions.TrimLogs},
		actions.RestartNodes.For(message.Nodes(2)), remedies.MissingLogAction)
	want := []actions.Kind{actions.NoKnownRepair}
	if got := actionsOf(steps); !slices.Equal(got, want) {
		t.Errorf("the plan is %v, want %v", got, want)
	}
}

// N1 runs a cluster of its own. Its volume would pass for a new one, and a start would bring that
// cluster back.
func TestNewPlan_SetsOtherClusterAsideFirst(t *testing.T) {
	status := health.Assess(testcapture.FindAll(t, testpath.Captures("foreign-data/own-cluster.tar.gz"))[0])
	for _, kind := range []actions.Kind{actions.InspectVolume, actions.StartOnOriginalDisk, actions.ReplaceLostNode} {
		t.Run(string(kind), func(t *testing.T) {
			steps := stepsFor(status, kind.For(message.Nodes(1)))
			if got, want := steps[0].Action, actions.SetAsideOtherCluster; got != want {
				t.Errorf("the first step is %s, want %s", got, want)
			}
		})
	}
}
