package blackbox_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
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

// precedes reports whether planned has both actions, and first comes before second.
func precedes(planned []actions.Kind, first, second actions.Kind) bool {
	i := slices.Index(planned, first)
	return i >= 0 && i < slices.Index(planned, second)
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
		for _, kind := range append(planner.ActionKinds(), "made-up") {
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
	plan := planner.NewPlan(d,
		remedies.Goal{Actions: actions.List{retire.TrimAction(s.Snapshot, 2)}},
		remedies.Goal{Actions: actions.List{
			retire.TrimAction(s.Snapshot, 0), actions.MoveLogWrites.For(message.Logs(0)),
		}},
		remedies.Goal{Actions: actions.List{retire.TrimAction(s.Snapshot, 2)}, Stage: remedies.Later},
	)
	planned := actionsOf(plan.Steps)
	if !precedes(planned, actions.MoveLogWrites, actions.TrimLogs) {
		t.Fatalf("the plan is %v, want a move and then a trim", planned)
	}
	if got := findStep(plan.Steps, actions.TrimLogs).Args.Logs; !slices.Equal(got, []cluster.LogID{0, 2}) {
		t.Errorf("the first trim is for the logs %v, want 0 and 2 at once", got)
	}
	for i, step := range plan.Steps {
		if step.Number != i+1 {
			t.Errorf("step %d has the number %d", i+1, step.Number)
		}
	}
	if len(plan.LaterSteps) > 0 {
		t.Errorf("an action that is already done has the later steps %v, want none", actionsOf(plan.LaterSteps))
	}
	move := slices.Index(planned, actions.MoveLogWrites)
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
	if got := actionsOf(steps); !slices.Equal(got, []actions.Kind{actions.NoKnownRepair}) {
		t.Fatalf("the plan to remove a node that segments need is %v, want only %s", got, actions.NoKnownRepair)
	}
	if got := steps[0].Do.String(); !strings.Contains(got, "N1") {
		t.Errorf("the instruction is %q, want it to name N1", got)
	}
}

func TestPlan_KeepsDownANodeThatMustNotStart(t *testing.T) {
	ban := actions.NoKnownRepair.Described("The metadata is damaged.")
	ban.Args, ban.Risk, ban.Warning = message.Nodes(2), actions.RiskRestart, message.New("Do not start N2.")
	steps := stepsFor(diagnoseMetadata(t), actions.StartNodes.For(message.Nodes(1, 2)), ban)
	if got := findStep(steps, actions.StartNodes).Args.Nodes; !slices.Equal(got, []cluster.NodeID{1}) {
		t.Errorf("the plan %v starts %v, want only N1", actionsOf(steps), got)
	}
}

// Adding a worker establishes a precondition of the higher replication, and does not replace it.
func TestPlan_KeepsAStepAfterItsPrerequisite(t *testing.T) {
	raise := actions.RaisePartitionReplication.For(message.Args{Replication: cluster.Replication{Node: 9}})
	planned := actionsOf(stepsFor(diagnoseCapture(t), raise))
	if !precedes(planned, actions.AddWorker, raise.Kind) {
		t.Errorf("the plan is %v, want %s and then %s", planned, actions.AddWorker, raise.Kind)
	}
}

func TestPlan_LimitsItsLength(t *testing.T) {
	var list actions.List
	for i := range 500 {
		list = append(list, actions.Inspect.Described("Inspect part {}.", i))
	}
	steps := stepsFor(diagnoseMetadata(t), list...)
	if len(steps) > 60 {
		t.Errorf("the plan has %d steps, want at most 60", len(steps))
	}
	if got := steps[len(steps)-1].Action; got != actions.CaptureAgain {
		t.Errorf("the plan ends with %s, want %s", got, actions.CaptureAgain)
	}
}

func TestPlan_SaysWhichStepsAreUntested(t *testing.T) {
	d, untested := diagnoseCapture(t), 0
	for _, kind := range planner.ActionKinds() {
		for _, step := range stepsFor(d, kind.For(message.Nodes(1))) {
			if step.Action != kind {
				continue
			}
			if strings.Contains(step.Do.String(), "untested") != planner.IsUntested(kind) {
				t.Errorf("%s is untested: %t. Its step says: %s", kind, planner.IsUntested(kind), step.Do)
			}
			if planner.IsUntested(kind) {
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
	got := lists.Filter(planned, func(kind actions.Kind) bool { return slices.Contains(want, kind) })
	if !slices.Equal(got, want) {
		t.Errorf("the plan is %v, want it to have %v, each once and in this order", planned, want)
	}
}

// N2 cannot leave the metadata store while two other members are down, so it cannot start empty.
func TestPlan_DoesNotAwaitAStartThatItLeavesOut(t *testing.T) {
	d := diagnoseSegment(t, 2, [3]string{"read-write", "data-loss", "read-write"}, 4, 5)
	planned := actionsOf(stepsFor(d, remedies.LostDataActions(d, nil, 2)...))
	for _, kind := range []actions.Kind{actions.AllowEmptyDisk, actions.StartEmpty, actions.JoinMetadataStore} {
		if slices.Contains(planned, kind) {
			t.Errorf("the plan is %v, want no %s", planned, kind)
		}
	}
}

// A new replica may be unable to start without the snapshot of the trim.
func TestPlan_AwaitsReplicasAfterTheTrim(t *testing.T) {
	planned := actionsOf(stepsFor(diagnoseCapture(t),
		actions.AwaitActiveReplicas.For(message.Partitions(0)), actions.TrimLogs.For(message.Logs(0))))
	if !precedes(planned, actions.TrimLogs, actions.AwaitActiveReplicas) {
		t.Errorf("the plan is %v, want %s and then %s", planned, actions.TrimLogs, actions.AwaitActiveReplicas)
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
		t.Run(name, func(t *testing.T) {
			path := testpath.Module("rules/partitions/testdata/snapshot-ahead-of-log/" + name + ".txtar")
			status := health.Assess(testcapture.ReadFile(t, path))
			planned := actionsOf(stepsFor(status, actions.TrimLogs.For(message.Logs(0))))
			if !slices.Contains(planned, actions.TrimLogs) {
				t.Errorf("the plan is %v, want a trim", planned)
			}
			if got := slices.Contains(planned, actions.AbandonSnapshots); got != want {
				t.Errorf("the plan %v abandons the snapshots: %t, want %t", planned, got, want)
			}
			if precedes(planned, actions.TrimLogs, actions.AbandonSnapshots) {
				t.Errorf("the plan is %v, want no trim before the snapshots are abandoned", planned)
			}
		})
	}
}

// A step that starts new replicas, or trims up to a snapshot, must follow the new snapshots.
func TestPlan_ReplacesOutgrownSnapshotsFirst(t *testing.T) {
	status := health.Assess(testcapture.Open(t, "repositories/logs-outgrew-snapshots/with-bucket.tar.gz"))
	for _, action := range []actions.Action{
		actions.TrimLogs.For(message.Logs(0)),
		actions.RestartNodes.For(message.Nodes(2)),
		actions.DrainWorker.For(message.Nodes(2)),
		actions.RaisePartitionReplication.For(message.Args{Replication: cluster.Replication{Node: 3}}),
	} {
		t.Run(string(action.Kind), func(t *testing.T) {
			planned := actionsOf(stepsFor(status, action))
			if !precedes(planned, actions.ReplaceSnapshots, action.Kind) {
				t.Errorf("the plan is %v, want %s before %s", planned, actions.ReplaceSnapshots, action.Kind)
			}
			if slices.Contains(planned, actions.AbandonSnapshots) {
				t.Errorf("the plan is %v, want no stop of all workers", planned)
			}
		})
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

func TestCompactActions_NoneBeforeRestate17(t *testing.T) {
	for release, want := range map[string]bool{"1.6.2": false, "1.7.12": true} {
		t.Run(release, func(t *testing.T) {
			s := testcapture.ReadFile(t, testpath.Captures("health/captures/healthy-3node-"+release+".txtar"))
			list := remedies.CompactActions(s, retire.TrimAction(s.Snapshot, 0))
			if got := list.Has(actions.CompactStorage); got != want {
				t.Errorf("CompactActions() has %s: %t, want %t", actions.CompactStorage, got, want)
			}
		})
	}
}

// The server of N3 runs under a new name, so N3 cannot simply be started.
func TestPlan_RecreatesNodeAtAddressOfThatATrimNeeds(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Captures("health/network/renamed.txtar"))
	placement := s.EffectiveMetadata().Logs.Get(0).Tail().Placement
	placement.Nodeset, placement.Replication = []cluster.NodeID{1, 3}, cluster.Replication{Node: 2}
	d := health.Assess(s)
	steps := stepsFor(d, actions.TrimLogs.For(message.Logs(0)))
	if got := findStep(steps, actions.RecreateLostNode).Args.Nodes; !slices.Equal(got, []cluster.NodeID{3}) {
		t.Errorf("the plan %v recreates %v, want N3", actionsOf(steps), got)
	}
	if planned := actionsOf(steps); slices.Contains(planned, actions.StartNodes) {
		t.Errorf("the plan is %v, want no %s", planned, actions.StartNodes)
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

func TestProtectDataActions_NoRepairIfNoReplicaHasTheRecords(t *testing.T) {
	for name, test := range map[string]struct {
		applied cluster.LSN
		want    actions.Kind
	}{
		"replicas are past the lost records": {150, actions.CreateMissingSnapshots},
		"replicas need the lost records":     {50, actions.NoKnownRepair},
	} {
		t.Run(name, func(t *testing.T) {
			list := remedies.ProtectDataActions(sim.NewEvidence(withLostRecords(t, test.applied)), 0)
			kinds := lists.Map(list, func(a actions.Action) actions.Kind { return a.Kind })
			if !slices.Equal(kinds, []actions.Kind{test.want}) {
				t.Fatalf("ProtectDataActions(0) = %v, want only %s", kinds, test.want)
			}
			if got := list[0].Args.Partitions; !slices.Equal(got, []cluster.PartitionID{0}) {
				t.Errorf("ProtectDataActions(0) names the partitions %v, want partition 0", got)
			}
		})
	}
}

// The store of the worker may be the last usable copy of the partition.
func TestPlan_DoesNotDrainWorkerIfAPartitionCannotBeRebuilt(t *testing.T) {
	d := health.Assess(withLostRecords(t, 50))
	steps := stepsFor(d, actions.DrainWorker.For(message.Nodes(2)))
	if planned := actionsOf(steps); slices.Contains(planned, actions.DrainWorker) {
		t.Errorf("the plan is %v, want no %s", planned, actions.DrainWorker)
	}
	const reason = "partition 0 cannot be rebuilt on another node"
	if !slices.ContainsFunc(steps, func(step actions.Step) bool { return strings.Contains(step.Do.String(), reason) }) {
		t.Errorf("the plan is %q, want an instruction with %q", actions.FormatSteps(steps, ""), reason)
	}
}
