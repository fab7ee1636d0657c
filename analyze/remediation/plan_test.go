package remediation_test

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

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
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
	for _, step := range remediation.Steps(diagnosis) {
		if step.Branch == actions.DiskLost {
			continue
		}
		nodes := slices.Concat(step.Args.Nodes, step.Args.OtherNodes)
		if step.Action == actions.StartAnyNode {
			for _, id := range step.Args.Nodes {
				if repairedState := applyRepair(lint.Repair{Nodes: []cluster.NodeID{id}}, s, assumedDown...); !isFullyAvailable(s, repairedState) {
					t.Errorf("without %v, %s is not enough", diagnosis.Unresponsive, id)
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
			t.Errorf("without %v, log %d is still unwritable after the last step: %+v", assumedDown, id, remediation.Steps(diagnosis))
		}
	}
	for _, id := range diagnosis.Partitions.Unavailable {
		if !repairedState.isPartitionAvailable(id) {
			t.Errorf("without %v, partition %d is still unavailable after the last step: %+v", assumedDown, id, remediation.Steps(diagnosis))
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
	steps := remediation.Steps(health.Assess(snapshot))
	if len(steps) != 2 || steps[0].Action != actions.CreateMissingSnapshots || steps[1].Action != actions.FreeDiskSpace {
		t.Fatalf("the steps are %q", actions.FormatSteps(steps, ""))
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
		steps := remediation.Steps(health.Assess(testcapture.ReadArchive(t, path, txtar.Parse([]byte(text)))))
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
	if len(emptied) != 1 || health.Assess(lost).Data != health.AtRisk {
		t.Fatalf("wiped log servers are %v, data is %s", emptied, health.Assess(lost).Data)
	}
	for id := range emptied {
		others := regexp.MustCompile(`(sequencer[\\]*": ?[\\]*")`+id.String()+`:`).ReplaceAll(data, []byte("${1}N99:"))
		// With the rows of all members, too few copies of these two segments would be proved.
		others = regexp.MustCompile(`(?m)^.*"N1:3","loglet_id":"(2_1|0_0)".*\n`).ReplaceAll(others, nil)
		c := health.Assess(testcapture.ReadArchive(t, path, txtar.Parse(others)))
		asks := slices.ContainsFunc(remediation.Steps(c), func(s actions.Step) bool {
			return slices.Equal(s.Args.Nodes, []cluster.NodeID{id}) &&
				strings.HasPrefix(s.Command.String(), "restatectl replicated-loglet digest ")
		})
		if c.Data != health.DataUnknown || !asks {
			t.Errorf("data is %s: %+v", c.Data, remediation.Steps(c))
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
	if len(diagnosis.NodesWith(health.PossiblyWiped)) == 0 || len(critical) == 0 {
		t.Fatalf("want a possibly wiped log server and critical nodes: %s", facts.ConditionTexts(diagnosis))
	}
	if step := findStep(remediation.Steps(diagnosis), actions.ConfigureSnapshots); step.Downtime.IsZero() || step.Warning != nil {
		t.Errorf("the plan starts N1 first, so want a restart without a warning: %+v", step)
	}
	alone := findStep(stepsFor(diagnosis, actions.Action{Kind: actions.ConfigureSnapshots}), actions.ConfigureSnapshots)
	if !slices.Equal(alone.Interruption.Nodes, critical) {
		t.Errorf("%v are critical while N1 is down, but the warning is %q", critical, alone.Warning)
	}
}

// An unknown member in a nodeset calls for trimming all logs. The steps for a possibly wiped log
// server must not narrow that to its own logs.
func TestPlan_PossiblyWipedNodeKeepsTrimOfAllLogs(t *testing.T) {
	status := health.Assess(testcapture.ReadFile(t, testpath.Captures("health/network/log-store-emptied.txtar")))
	for _, hasUnknownMembers := range []bool{false, true} {
		if hasUnknownMembers {
			status.Conditions = append(status.Conditions, health.Condition{Kind: health.UnderReplicated, Nodes: []cluster.NodeID{9}})
		}
		trim := findStep(remediation.Steps(status), actions.TrimLogs)
		if trim.Command == nil || (len(trim.Args.Partitions) == 0) != hasUnknownMembers {
			t.Errorf("unknown members: %t, command: %q", hasUnknownMembers, trim.Command)
		}
	}
}

// N1 and N3 cannot connect to each other. The test puts placeholders into their addresses.
func TestPlan_CoversEveryUnreachableNode(t *testing.T) {
	for _, test := range []struct{ unexpanded, others []cluster.NodeID }{
		{nil, []cluster.NodeID{1, 3}},
		{[]cluster.NodeID{1}, []cluster.NodeID{3}},
		{[]cluster.NodeID{3}, []cluster.NodeID{1}},
		{[]cluster.NodeID{1, 3}, nil},
	} {
		s := testcapture.ReadFile(t, testpath.Captures("health/network/link-cut-1-from-outside.txtar"))
		status := health.Assess(s)
		for _, id := range test.unexpanded {
			s.EffectiveMetadata().Nodes.Get(id).Address = text.Untrusted("http://$HOST_" + string(rune('A'+id)) + ":5122/")
		}
		diagnosis := status
		fix, general := findStep(remediation.Steps(diagnosis), actions.FixAddressPlaceholder), findStep(remediation.Steps(diagnosis), actions.FixNodeReachability)
		if !slices.Equal(fix.Args.Nodes, test.unexpanded) || strings.Count(fix.Do.String(), "$HOST_") != len(test.unexpanded) {
			t.Errorf("with placeholders on %v, the step for them is %q", test.unexpanded, fix.Do)
		}
		if !slices.Equal(general.Args.Nodes, test.others) {
			t.Errorf("with placeholders on %v, the general step is for %v, want %v", test.unexpanded, general.Args.Nodes, test.others)
		}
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
	stop := stepsFor(health.Assess(s), actions.StopWorkers.Described("Stop."))[0]
	if restart.Do == nil || restart.Warning != nil || !slices.Contains(stop.Interruption.Partitions, 0) {
		t.Errorf("the warning is %q for one node at a time, and %q for all workers together", restart.Warning, stop.Warning)
	}
}

func TestQuoteServerLog_NamesTheWriterIfKnown(t *testing.T) {
	for writer, want := range map[cluster.NodeID]string{0: `A server log reports "full".`, 2: `The server log of N2 reports "full".`} {
		m := &serverlog.Message{Process: new(serverlog.Process), Quote: "full"}
		m.Process.Node.ID = writer
		if got := remediation.QuoteServerLog(evidence.FromMetadata(new(snapshots.Snapshot)), m).String(); got != want {
			t.Errorf("got %q, want %q", got, want)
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
		s := testcapture.ReadFile(t, testpath.Captures("health/progress/healthy.txtar"))
		status := health.Assess(s)
		m := serverlog.Message{Kind: test.kind, ID: 3, Quote: test.quote, Process: new(serverlog.Process)}
		m.Process.Node.ID = 1
		s.UnresolvedErrors, status.Conditions = []serverlog.Message{m}, []health.Condition{{Kind: health.ReplicasUnready, Nodes: test.unready}}
		d := status
		if !slices.Equal(findStep(remediation.Steps(d), actions.FixReplicaError).Args.Partitions, test.explained) ||
			!slices.Equal(findStep(remediation.Steps(d), actions.DiagnoseUnreadyReplicas).Args.Nodes, test.unexplained) {
			t.Errorf("%s: the steps are %+v", name, remediation.Steps(d))
		}
	}
}

// Some nodes respond, but no metadata server and no admin node does.
func TestPlan_StartsServersIfNoControlPlaneResponds(t *testing.T) {
	status := health.Assess(evidence.FromMetadata(new(snapshots.Snapshot)))
	status.Conditions = []health.Condition{{Kind: health.NoResponse, Cause: health.Cause(evidence.NoControlPlane)}}
	if got := actionsOf(remediation.Steps(status)); !slices.Equal(got, []actions.Kind{"start-all-servers", "capture-at-other-address"}) {
		t.Errorf("the plan is %v", got)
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
		"in a nodeset": {func(_ *snapshots.Node, st *health.Status) { st.Evidence().TailSegment(0).Placement.Nodeset[0] = 5 }, false},
	} {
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
		d := status
		if got := remediation.Steps(d)[0].Action == actions.StartEmpty; got != test.want {
			t.Errorf("%s: the plan for %q (%s, %s) is %v", name, facts.ConditionTexts(d), d.Service, d.Data, actionsOf(remediation.Steps(d)))
		}
	}
}

// If not every failure was simulated, any node may be critical.
func TestPlan_KeepsAllNodesRunningIfRedundancyIsIncomplete(t *testing.T) {
	c := testcluster.Cluster{Nodes: 9, NodesetSize: 5}
	for _, isIncomplete := range []bool{false, true} {
		s, err := load.ReadFS("generated", c.FS(), c.MetadataFiles()...)
		if err != nil {
			t.Fatal(err)
		}
		status := health.Assess(s, 9)
		status.RedundancyIncomplete = isIncomplete
		got := findStep(remediation.Steps(status), actions.StartNodes).KeepRunning
		if slices.Equal(got, []cluster.NodeID{1, 2, 3, 4, 5, 6, 7, 8}) != isIncomplete {
			t.Errorf("incomplete: %t. The nodes to keep running are %v", isIncomplete, got)
		}
	}
}

// Each string has the results of the reads through one ingress, with a letter for each partition.
// No ingress reaches all leaders.
func TestPlan_ListsAtMostFiveRoutesThatResponded(t *testing.T) {
	results := map[rune]string{'r': "responded", 't': "timed-out", 'f': "failed"}
	for want, reads := range map[string][3]string{
		"; partition 4 through N2; others through other nodes": {"trrffr", "rtrfrf", "rrtrff"},
		"; partitions 4-5 through N2":                          {"trrfff", "rtrfrr", "rrtrff"},
		"":                                                     {"tfffff", "rfffff", "ffffff"},
	} {
		archive, err := txtar.ParseFile(testpath.Captures("health/progress/healthy.txtar"))
		if err != nil {
			t.Fatal(err)
		}
		var rows []string
		for i, letters := range reads {
			for partition, letter := range letters {
				rows = append(rows, fmt.Sprintf(`{"plain_node_id":"N%d","partition_id":%d,"ingress_read":%q}`, i+1, partition, results[letter]))
			}
		}
		i := slices.IndexFunc(archive.Files, func(f txtar.File) bool { return f.Name == "restatectl/ingress-reads.json" })
		archive.Files[i].Data = []byte("[" + strings.Join(rows, ",") + "]")
		status := health.Assess(testcapture.ReadArchive(t, "reads", archive))
		if want == "" { // the only partition that responded has no route if it is unavailable
			status.Partitions.Unavailable = []cluster.PartitionID{0}
		}
		d := status
		step := findStep(remediation.Steps(d), actions.ExpectTimeouts)
		if len(d.HangingIngresses()) == 0 || (step.Do == nil) != (want == "") || !strings.HasSuffix(step.Args.Text, want) {
			t.Errorf("%v: requests hang at %v, and the step is %q", reads, d.HangingIngresses(), step.Do)
		}
	}
}

func TestPlan_ExpectsNothingOfStoppedWorkers(t *testing.T) {
	status := health.Assess(testcapture.ReadFile(t, testpath.Captures("health/network/log-store-emptied.txtar")))
	steps := stepsFor(status, actions.Action{Kind: actions.AwaitNewLeaders}, actions.Action{Kind: actions.TrimLogs},
		actions.StopWorkers.Described("Stop."), actions.NoKnownRepair.Described("A log is missing."))
	if got := actionsOf(steps); !slices.Equal(got, []actions.Kind{actions.StopWorkers, actions.NoKnownRepair}) {
		t.Errorf("the plan is %v", got)
	}
}
