package remediation_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/remediation/retire"
	"restate-lint/analyze/sim"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func actionsOf(steps []actions.Step) (kinds []actions.Kind) {
	for _, step := range steps {
		kinds = append(kinds, step.Action)
	}
	return kinds
}

// diagnoseMetadata returns the diagnosis for the metadata of a healthy cluster.
func diagnoseMetadata(t *testing.T) *health.Status {
	t.Helper()
	c := testcluster.Cluster{Nodes: 4, Logs: 4, Segments: 2, NodesetSize: 3}
	s, err := load.ReadFS("generated", c.FS(), "metadata/nodes_config.json", "metadata/bifrost_config.json")
	if err != nil {
		t.Fatal(err)
	}
	return health.Assess(s)
}

// diagnoseCapture returns the diagnosis for a full capture of a healthy cluster.
func diagnoseCapture(t *testing.T) *health.Status {
	t.Helper()
	return health.Assess(testcapture.ReadFile(t, testpath.Captures("health/captures/faults-1.8.1-0-healthy.txtar")))
}

// A custom rule can state any action, and the planner runs outside the guard that isolates rules.
func TestPlan_AcceptsAnyArguments(t *testing.T) {
	absent := message.Args{
		Nodes: []cluster.NodeID{77}, OtherNodes: []cluster.NodeID{78}, Logs: []cluster.LogID{79}, Partitions: []cluster.PartitionID{80},
	}
	for _, d := range []*health.Status{health.Assess(evidence.FromMetadata(new(snapshots.Snapshot))), diagnoseMetadata(t), diagnoseCapture(t)} {
		for _, kind := range append(remediation.ActionKinds(), "made-up") {
			for _, args := range []message.Args{{}, absent} {
				for _, step := range stepsFor(d, kind.For(args)) {
					step.Text()
				}
			}
		}
	}
}

// Metadata does not show which nodes run, nor where the workers store their snapshots.
func TestPlan_ChecksEachUnknownPreconditionOnce(t *testing.T) {
	steps := stepsFor(diagnoseMetadata(t), actions.CompactStorage.For(message.Logs(1)), actions.UnpinLeader.For(message.Partitions(1)))
	var got []string
	for _, step := range steps {
		got = append(got, fmt.Sprint(step.Action, step.Checks))
	}
	if want := []string{"unpin-leader[nodes-up]", "trim-logs[shared-repository]", "compact-storage[]"}; !slices.Equal(got, want) {
		t.Errorf("the plan is %v, want %v", got, want)
	}
}

func TestPlan_MergesActionsAndGivesEachGoalItsPart(t *testing.T) {
	d := diagnoseMetadata(t)
	s := d.Evidence().Capture
	plan := remediation.NewPlan(d,
		remediation.Goal{Actions: actions.List{retire.TrimAction(s.Snapshot, 2)}},
		remediation.Goal{Actions: actions.List{retire.TrimAction(s.Snapshot, 0), actions.MoveLogWrites.For(message.Logs(0))}},
		remediation.Goal{Actions: actions.List{retire.TrimAction(s.Snapshot, 2)}, Stage: remediation.Later},
	)
	planned := actionsOf(plan.Steps)
	move, trim := slices.Index(planned, actions.MoveLogWrites), slices.Index(planned, actions.TrimLogs)
	if move < 0 || trim < move || !slices.Equal(plan.Steps[trim].Args.Logs, []cluster.LogID{0, 2}) {
		t.Fatalf("the plan must move log 0, and then trim logs 0 and 2 at once: %+v", plan.Steps)
	}
	for i, step := range plan.Steps {
		if step.Number != i+1 {
			t.Errorf("step %d has the number %d", i+1, step.Number)
		}
	}
	if len(plan.LaterSteps) > 0 {
		t.Errorf("an action that is already done has the steps %v", actionsOf(plan.LaterSteps))
	}
	withoutMove := slices.Delete(slices.Clone(planned), move, move+1)
	for request, want := range [][]actions.Kind{withoutMove, planned, withoutMove} {
		if got := actionsOf(plan.Part(request)); !slices.Equal(got, want) {
			t.Errorf("request %d has the part %v, want %v", request, got, want)
		}
	}
}

// Steps that only prepare an impossible one are left out with it.
func TestPlan_StatesWhatRemains(t *testing.T) {
	steps := stepsFor(diagnoseMetadata(t), actions.RemoveNodes.For(message.Nodes(1)))
	if len(steps) != 1 || steps[0].Action != actions.NoKnownRepair || !strings.Contains(steps[0].Do.String(), "N1") {
		t.Errorf("the removal of a node that segments need has the steps %+v", steps)
	}
}

func TestPlan_KeepsDownANodeThatMustNotStart(t *testing.T) {
	ban := actions.NoKnownRepair.Described("The metadata is damaged.")
	ban.Args, ban.Risk, ban.Warning = message.Nodes(2), actions.RiskRestart, message.New("Do not start N2.")
	steps := stepsFor(diagnoseMetadata(t), actions.StartNodes.For(message.Nodes(1, 2)), ban)
	i := slices.Index(actionsOf(steps), actions.StartNodes)
	if i < 0 || !slices.Equal(steps[i].Args.Nodes, []cluster.NodeID{1}) {
		t.Errorf("the plan must start N1 alone: %+v", steps)
	}
}

// Adding a worker establishes a precondition of the higher replication, and does not replace it.
func TestPlan_KeepsAStepAfterItsPrerequisite(t *testing.T) {
	live := diagnoseCapture(t)
	planned := actionsOf(stepsFor(live, actions.RaisePartitionReplication.For(message.Args{Replication: cluster.Replication{Node: 9}})))
	if add := slices.Index(planned, actions.AddWorker); add < 0 || slices.Index(planned, actions.RaisePartitionReplication) < add {
		t.Errorf("the plan is %v", planned)
	}
}

func TestPlan_LimitsItsLength(t *testing.T) {
	var list actions.List
	for i := range 500 {
		list = append(list, actions.Inspect.Described("Inspect part {}.", i))
	}
	steps := stepsFor(diagnoseMetadata(t), list...)
	if len(steps) > 60 || steps[len(steps)-1].Action != actions.CaptureAgain {
		t.Errorf("the plan has %d steps, and ends with %s", len(steps), steps[len(steps)-1].Action)
	}
}

func TestPlan_SaysWhichStepsAreUntested(t *testing.T) {
	d, untested := diagnoseCapture(t), 0
	for _, kind := range remediation.ActionKinds() {
		for _, step := range stepsFor(d, kind.For(message.Nodes(1))) {
			if step.Action != kind {
				continue
			}
			if strings.Contains(step.Do.String(), "untested") != remediation.IsUntested(kind) {
				t.Errorf("%s is untested: %t. Its step says: %s", kind, remediation.IsUntested(kind), step.Do)
			}
			if remediation.IsUntested(kind) {
				untested++
			}
		}
	}
	if untested == 0 {
		t.Error("no untested action got a step")
	}
}

// diagnoseSegment returns the diagnosis for one log, whose open segment has the given number of
// copies on N1 to N3, and N3 as its sequencer. N4 and N5 are healthy. states are the storage states
// of N1 to N3, or "removed".
func diagnoseSegment(t *testing.T, copies int, states [3]string, assumedDown ...cluster.NodeID) *health.Status {
	t.Helper()
	var nodes []string
	for i, state := range append(states[:], "read-write", "read-write") {
		entry := fmt.Sprintf(`{"Node":{"name":"n%[1]d","current_generation":[%[1]d,2],"address":"http://n%[1]d:5122/",`+
			`"roles":["admin","worker","log-server","metadata-server"],"log_server_config":{"storage_state":%[2]q},`+
			`"metadata_server_config":{"metadata_server_state":"member"},"worker_config":{"worker_state":"active"}}}`, i+1, state)
		if state == "removed" {
			entry = `"Tombstone"`
		}
		nodes = append(nodes, fmt.Sprintf("[%d,%s]", i+1, entry))
	}
	params := fmt.Sprintf(`{"loglet_id":0,"sequencer":"N3:2","replication":{"node":%d},"nodeset":[1,2,3]}`, copies)
	return health.Assess(testcapture.ReadArchive(t, "segment", &txtar.Archive{Files: []txtar.File{
		{Name: "nodes_config.json", Data: fmt.Appendf(nil, `{"version":9,"cluster_name":"test","name_lookup":{},"nodes":[%s]}`, strings.Join(nodes, ","))},
		{Name: "bifrost_config.json", Data: fmt.Appendf(nil, `{"version":9,"config":{"default_provider":{"replicated":`+
			`{"replication_property":"{node: 2}","target_nodeset_size":0}}},"logs":[[0,{"chain":[[1,{"index":0,"kind":"replicated","params":%q}]]}]]}`, params)},
	}}), assumedDown...)
}

// A node that was declared gone takes no writes after a start. Without its old disk, it has to rejoin
// with an empty one, and get its vote back.
func TestPlan_GoneNodeRejoinsBeforeTrimThatNeedsIt(t *testing.T) {
	d := diagnoseSegment(t, 3, [3]string{"read-write", "gone", "read-write"}, 2)
	planned := actionsOf(stepsFor(d, actions.StartNodes.For(message.Nodes(2)), actions.TrimLogs.For(message.Logs(0))))
	want := []actions.Kind{actions.RestoreOldDisk, actions.RemoveMetadataMember, actions.AllowEmptyDisk,
		actions.StartEmpty, actions.JoinMetadataStore, actions.TrimLogs}
	if got := slices.DeleteFunc(slices.Clone(planned), func(kind actions.Kind) bool { return !slices.Contains(want, kind) }); !slices.Equal(got, want) {
		t.Errorf("the plan is %v", planned)
	}
}

// N2 cannot leave the metadata store while two other members are down, so it cannot start empty.
func TestPlan_DoesNotAwaitAStartThatItLeavesOut(t *testing.T) {
	d := diagnoseSegment(t, 2, [3]string{"read-write", "data-loss", "read-write"}, 4, 5)
	planned := actionsOf(stepsFor(d, remediation.LostDataActions(d, nil, 2)...))
	for _, kind := range []actions.Kind{actions.AllowEmptyDisk, actions.StartEmpty, actions.JoinMetadataStore} {
		if slices.Contains(planned, kind) {
			t.Errorf("the plan has %s: %v", kind, planned)
		}
	}
}

// A new replica may be unable to start without the snapshot of the trim.
func TestPlan_AwaitsReplicasAfterTheTrim(t *testing.T) {
	planned := actionsOf(stepsFor(diagnoseCapture(t),
		actions.AwaitActiveReplicas.For(message.Partitions(0)), actions.TrimLogs.For(message.Logs(0))))
	if trim := slices.Index(planned, actions.TrimLogs); trim < 0 || slices.Index(planned, actions.AwaitActiveReplicas) < trim {
		t.Errorf("the plan is %v", planned)
	}
}

func TestPlan_LeavesOutAStartOfOnlyForbiddenNodes(t *testing.T) {
	ban := actions.NoKnownRepair.Described("The metadata is damaged.")
	ban.Args, ban.Risk, ban.Warning = message.Nodes(2), actions.RiskRestart, message.New("Do not start N2.")
	planned := actionsOf(stepsFor(diagnoseMetadata(t), actions.StartNodes.For(message.Nodes(2)), ban))
	if !slices.Equal(planned, []actions.Kind{actions.NoKnownRepair}) {
		t.Errorf("the plan is %v, want %v", planned, []actions.Kind{actions.NoKnownRepair})
	}
}

// Restate discards a new snapshot while the repository has one with a higher LSN.
func TestPlan_AbandonsSnapshotsAheadOfLogBeforeTrim(t *testing.T) {
	for name, want := range map[string]bool{"restored": true, "at-the-tail": false} {
		d := health.Assess(testcapture.ReadFile(t, testpath.Module("rules/partitions/testdata/snapshot-ahead-of-log/"+name+".txtar")))
		planned := actionsOf(stepsFor(d, actions.TrimLogs.For(message.Logs(0))))
		abandon, trim := slices.Index(planned, actions.AbandonSnapshots), slices.Index(planned, actions.TrimLogs)
		if (abandon >= 0) != want || trim <= abandon {
			t.Errorf("%s: the plan is %v", name, planned)
		}
	}
}

// Restate 1.7.3 renamed the subcommand.
func TestPlan_NamesLeadershipCommandOfTheRelease(t *testing.T) {
	for release, want := range map[string]string{"1.6.2": "partitions leader unfreeze", "1.7.12": "partitions leadership unfreeze"} {
		d := health.Assess(testcapture.ReadFile(t, testpath.Captures("health/captures/healthy-3node-"+release+".txtar")))
		steps := stepsFor(d, actions.UnfreezeLeadership.For(message.Partitions(0)))
		if got := findStep(steps, actions.UnfreezeLeadership).Command.String(); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in %q", release, want, got)
		}
	}
}

func TestCompactNeeds_NoneBeforeRestate17(t *testing.T) {
	for release, want := range map[string]bool{"1.6.2": false, "1.7.12": true} {
		s := testcapture.ReadFile(t, testpath.Captures("health/captures/healthy-3node-"+release+".txtar"))
		if list := remediation.CompactActions(s, retire.TrimAction(s.Snapshot, 0)); list.Has(actions.CompactStorage) != want {
			t.Errorf("%s: got %+v", release, list)
		}
	}
}

// The server of N3 runs under a new name, so N3 cannot simply be started.
func TestPlan_RecreatesNodeAtAddressOfThatATrimNeeds(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/renamed.txtar"))
	placement := s.EffectiveMetadata().Logs.Get(0).Tail().Placement
	placement.Nodeset, placement.Replication = []cluster.NodeID{1, 3}, cluster.Replication{Node: 2}
	d := health.Assess(s)
	steps := stepsFor(d, actions.TrimLogs.For(message.Logs(0)))
	if !slices.Equal(findStep(steps, actions.RecreateLostNode).Args.Nodes, []cluster.NodeID{3}) || findStep(steps, actions.StartNodes).Do != nil {
		t.Errorf("the plan is %v", actionsOf(steps))
	}
}

// withLostRecords returns a capture in which no log server has the LSNs 1 to 100 of partition 0,
// and no snapshot repository is configured. Both replicas have applied the LSN applied.
func withLostRecords(t *testing.T, applied cluster.LSN) *evidence.Capture {
	t.Helper()
	s := testcapture.ReadFile(t, testpath.Module("rules/partitions/testdata/log-records-lost/all-members-emptied.txtar"))
	for i := range s.Live.Processors {
		p := &s.Live.Processors[i]
		p.LastAppliedLSN, p.DurableLSN = applied, applied
		s.Live.Settings = append(s.Live.Settings, evidence.Setting{Node: p.Node.ID, Key: evidence.SettingSnapshotDestination, Value: "null"})
	}
	return s
}

func TestProtectDataNeeds_NoRepairIfNoReplicaHasTheRecords(t *testing.T) {
	for applied, want := range map[cluster.LSN]actions.Kind{150: actions.CreateMissingSnapshots, 50: actions.NoKnownRepair} {
		list := remediation.ProtectDataActions(sim.NewEvidence(withLostRecords(t, applied)), 0)
		if len(list) != 1 || list[0].Kind != want || !slices.Equal(list[0].Args.Partitions, []cluster.PartitionID{0}) {
			t.Errorf("with LSN %d applied: got %+v, want %s", applied, list, want)
		}
	}
}

// The store of the worker may be the last usable copy of the partition.
func TestPlan_DoesNotDrainWorkerIfAPartitionCannotBeRebuilt(t *testing.T) {
	d := health.Assess(withLostRecords(t, 50))
	steps := stepsFor(d, actions.DrainWorker.For(message.Nodes(2)))
	explains := func(step actions.Step) bool {
		return strings.Contains(step.Do.String(), "partition 0 cannot be rebuilt on another node")
	}
	if slices.Contains(actionsOf(steps), actions.DrainWorker) || !slices.ContainsFunc(steps, explains) {
		t.Errorf("the plan is %+v", steps)
	}
}
