package planner

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/durability"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A sealed segment has two copies on N1 and the removed N5.
func TestIfTrimFails_Decisions(t *testing.T) {
	standIn, drop := actionKinds{actions.SnapshotForStandIn}, actionKinds{actions.DropSegments}
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		want   actionKinds
	}{
		{"the survivor has records", given.Records(100, 1), nil, standIn},
		{"the survivor did not report", nil, nil, standIn},
		{"a bystander has no record", given.Records(0, 2), nil, standIn},
		{"the survivor has no record", given.Records(0, 1), nil, drop},
		{"a step emptied the survivor", nil, afterStep(actions.AllowEmptyDisk, 1), drop},
		{"no member survives", given.All(given.SealedOn(4, 5), given.Removed(4)), nil, drop},
		{"two members survive", given.SealedOn(1, 2, 5), nil, nil},
		{"outage", nil, withService(health.Outage), nil},
		{"only metadata", given.OnlyMetadata, nil, actionKinds{actions.CheckFullCapture}},
		{"another node has the id", given.All(given.SealedOn(1, 4), idTaken(4)), nil,
			actionKinds{actions.NoKnownRepair}},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, given.All(given.Removed(5), given.SealedOn(1, 5), row.fact), row.change)
			if got := kindsOf(ifTrimFails(m, message.Logs(0))); !slices.Equal(got, row.want) {
				t.Errorf("ifTrimFails(log 0) = %v, want %v", got, row.want)
			}
			if got := kindsOf(ifTrimFails(m, message.Logs(1))); len(got) > 0 {
				t.Errorf("ifTrimFails(log 1) = %v, want no action for another log", got)
			}
		})
	}
}

// Any log may select the stand-in for a new segment, so all logs must leave it before its removal.
func TestStandInProcedure_KeepsTheMeasuredOrder(t *testing.T) {
	list := standInProcedure(modelOf(t, nil, nil), message.Nodes(5))
	want := actionKinds{
		actions.StartStandIn, actions.TrimWithStandIn, actions.DrainStandIn,
		actions.MoveOffStandIn, actions.TrimAfterStandIn, actions.RemoveStandIn,
	}
	if got := kindsOf(list); !slices.Equal(got, want) {
		t.Fatalf("standInProcedure(N5) = %v, want %v", got, want)
	}
	if moved := list[3].Args.Logs; !slices.Equal(moved, []cluster.LogID{0}) {
		t.Errorf("standInProcedure(N5) moves the logs %v, want log 0", moved)
	}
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

// In these tables, N5 is the only member of the sealed segment.
var (
	onlyMemberDown = given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Down(5), given.Flushed(0, 0))
	dropOfN5       = message.Args{Nodes: nodeList{5}, Logs: []cluster.LogID{0}}
)

func withDestinations(destinations durability.Destinations) change {
	return func(m *model) { m.status.Evidence().Durability.Destinations = destinations }
}

func runsEmpty(m *model) { m.status.Evidence().Durability.LogStores.Damaged[5] = []cluster.LogletID{0} }

var hasRepository = withDestinations(durability.SharedDestination)

func TestSaveReplicas_Decisions(t *testing.T) {
	snapshot, flush := []actions.Kind{actions.SnapshotReplicas}, []actions.Kind{actions.FlushReplicas}
	oneOfThree := given.All(given.SealedOn(3, 4, 5), given.Down(4))
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		want   []actions.Kind
	}{
		{"a shared repository", nil, hasRepository, snapshot},
		{"no repository", nil, withDestinations(durability.NoDestination), flush},
		{"different repositories", nil, withDestinations(durability.DifferentDestinations), flush},
		{"a snapshot is ahead of its log", nil, both(hasRepository, withCondition(health.SnapshotsAhead)), flush},
		{"a release that cannot flush", given.Release("1.6.2"), nil, snapshot},
		{"a start is unsafe", nil, both(hasRepository, withCondition(health.StartUnsafe)), snapshot},
		{"data may be foreign", nil, both(hasRepository, withCondition(health.MixedDisks)), nil},
		{"the leader has flushed", given.Flushed(100, 0), hasRepository, nil},
		{"a member remains", oneOfThree, hasRepository, snapshot},
		{"a member remains, no repository", oneOfThree, withDestinations(durability.NoDestination), flush},
		{"a member remains, a start is unsafe", oneOfThree, both(hasRepository, withCondition(health.StartUnsafe)),
			[]actions.Kind{actions.CreateMissingSnapshots}},
		{"a member remains, a start is unsafe, a snapshot is ahead", oneOfThree,
			both(withCondition(health.SnapshotsAhead), withCondition(health.StartUnsafe)), nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, given.All(onlyMemberDown, row.fact), row.change).status
			if got := kindsOf(remedies.SaveReplicasActions(status)); !slices.Equal(got, row.want) {
				t.Errorf("SaveReplicasActions() = %v, want %v", got, row.want)
			}
		})
	}
}

func TestSaveReplicas_PrecedesNewNodesAndFollowsTheEndOfAnOutage(t *testing.T) {
	for _, row := range []struct {
		name   string
		change change
		asked  actions.Kind
		want   []actions.Kind
	}{
		{"a corrupt node is replaced", hasRepository, actions.SetAsideCorruptData,
			[]actions.Kind{actions.SnapshotReplicas, actions.SetAsideCorruptData}},
		{"the node starts", hasRepository, actions.StartNodes, []actions.Kind{actions.StartNodes, actions.SnapshotReplicas}},
		{"an outage", both(hasRepository, withService(health.Outage)), actions.UnfreezeLeadership,
			[]actions.Kind{actions.UnfreezeLeadership, actions.SnapshotReplicas}},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, onlyMemberDown, row.change).status
			list := append(remedies.SaveReplicasActions(status), row.asked.For(message.Nodes(5)))
			if diff := cmp.Diff(row.want, plannedKinds(status, list)); diff != "" {
				t.Errorf("the plan differs (-want +got):\n%s", diff)
			}
		})
	}
}

// Whatever the catalog offers, no step that takes a node down may be taken on the follower N2, which
// has writes that the restored log server lacks.
func TestLastCopies_NoActionStopsTheirNode(t *testing.T) {
	for name, want := range map[string]sim.Tristate{"capture": sim.No, "before": sim.Yes} {
		captured := capturedModel(health.Assess(testcapture.Open(t, "lost-disks/follower-ahead-of-restored-log/"+name+".tar.gz")))
		for _, entry := range catalog {
			if downtime := entry.downtime(&captured, nodeList{2}); entry.onlyPreserves || !downtime.AnyNode && !slices.Contains(downtime.Nodes, 2) {
				continue
			}
			t.Run(name+"/"+string(entry.kind), func(t *testing.T) {
				if got := entry.lastCopiesKeepRunning().holds(&captured, message.Nodes(2)); got != want {
					t.Errorf("lastCopiesKeepRunning holds: %v, want %v", got, want)
				}
			})
		}
	}
}

// An export does not show what the replicas have flushed. The members are in the storage state data-loss.
func TestExport_NoEmptyStartWhileReplicasMayHaveOnlyCopies(t *testing.T) {
	for _, row := range []struct {
		name        string
		lost        []int
		startsEmpty bool
	}{
		{"one of four members is lost", []int{5}, true},
		{"two of four members are lost", []int{4, 5}, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, given.All(given.SealedOn(2, 3, 4, 5), given.Storage("data-loss", row.lost...), given.OnlyMetadata), nil).status
			kinds := lists.Map(Steps(status), func(step actions.Step) actions.Kind { return step.Action })
			if got := slices.Contains(kinds, actions.StartEmpty); got != row.startsEmpty {
				t.Errorf("the plan %v has an empty start: %t, want %t", kinds, got, row.startsEmpty)
			}
		})
	}
}

func plannedKinds(status *health.Status, list actions.List) []actions.Kind {
	steps := NewPlan(status, remedies.Goal{Actions: list}).Steps
	steps = lists.Filter(steps, func(step actions.Step) bool { return step.Branch != actions.DiskKept })
	return lists.Map(steps, func(step actions.Step) actions.Kind { return step.Action })
}

func TestLostSegmentsAreDropped_Decisions(t *testing.T) {
	alone, dropped := given.GrownFrom(5, []int{1, 2, 3}), afterAction(actions.DropLostSegments.For(dropOfN5))
	lostData := given.All(alone, given.Storage("data-loss", 5), given.Down(5))
	checkPrecondition(t, lostSegmentsAreDropped, message.Logs(0), actions.DropLostSegments, []preconditionRow{
		{"the member runs", alone, nil, sim.Yes},
		{"the member is down", onlyMemberDown, nil, sim.Yes},
		{"its disk is gone", onlyMemberDown, diskGone(5), sim.No},
		{"its disk is gone, but it is one of two", given.All(given.SealedOn(5, 1), given.Down(5)), diskGone(5), sim.Yes},
		{"the disk of another node is gone", given.All(alone, given.Down(4)), diskGone(4), sim.Yes},
		{"it is data-loss", lostData, nil, sim.No},
		{"it is data-loss, and has its disk back", lostData, afterStep(actions.RestoreOldDisk, 5), sim.Yes},
		{"it is data-loss, and the segment is dropped", lostData, dropped, sim.Yes},
		{"it is disabled", given.All(alone, given.Storage("disabled", 5), given.Down(5)), nil, sim.No},
		{"it runs empty", alone, runsEmpty, sim.No},
		{"it lacks the last records", alone, func(m *model) {
			m.status.Evidence().Durability.LogStores.Short[5] = []cluster.LogletID{0}
		}, sim.No},
		{"it starts empty", alone, afterStep(actions.AllowEmptyDisk, 5), sim.No},
		{"it is removed", given.All(alone, given.Removed(5)), nil, sim.Yes},
	})
}

func TestEmptyStartFollowsDrop_Decisions(t *testing.T) {
	outage := both(diskGone(5), withService(health.Outage))
	checkPrecondition(t, emptyStartFollowsDrop, message.Nodes(5), actions.DropLostSegments, []preconditionRow{
		{"the segment is dropped", onlyMemberDown, both(diskGone(5), afterAction(actions.DropLostSegments.For(dropOfN5))), sim.Yes},
		{"the segment is left", onlyMemberDown, diskGone(5), sim.No},
		{"the segment is that of another node", given.All(given.GrownFrom(4, []int{1, 2, 3}), given.Down(4, 5)), diskGone(4), sim.Yes},
		{"an outage beside active replicas", onlyMemberDown, outage, sim.Yes},
		{"an outage without an active replica", given.All(onlyMemberDown, given.ReplicasBehind), outage, sim.No},
	})
}

// A replica that waits in the lost segment can take over only after the drop.
func TestDrainWorker_FollowsTheDrop(t *testing.T) {
	status := modelOf(t, given.GrownFrom(5, []int{1, 2, 3}), runsEmpty).status
	kinds := plannedKinds(status, actions.List{actions.DrainWorker.For(message.Nodes(1))})
	if drop := slices.Index(kinds, actions.DropLostSegments); drop < 0 || drop > slices.Index(kinds, actions.DrainWorker) {
		t.Errorf("the plan is %v, want the drop before the drain", kinds)
	}
}

func TestReplicasHaveLostRecords_Decisions(t *testing.T) {
	checkPrecondition(t, replicasHaveLostRecords, dropOfN5, "", []preconditionRow{
		{"active replicas", onlyMemberDown, nil, sim.Yes},
		{"no replica is active", given.All(onlyMemberDown, given.ReplicasBehind), withService(health.Degraded), sim.No},
		{"an outage", onlyMemberDown, withService(health.Outage), sim.No},
		{"only metadata", given.All(given.GrownFrom(5, []int{1, 2, 3}), given.OnlyMetadata), nil, sim.No},
	})
}

// The order is the one that lost no write on Restate 1.8.1. N5 is a member of the open segment too.
func TestDropLostSegments_Order(t *testing.T) {
	grown := given.All(given.GrownFrom(5, []int{1, 2, 5}), given.Flushed(900, 900))
	const snapshot, move, drop = actions.CreateMissingSnapshots, actions.MoveLogWrites, actions.DropLostSegments
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		asked  actions.List
		want   []actions.Kind
	}{
		{"data-loss", given.All(given.Storage("data-loss", 5), given.Down(5)), nil, nil,
			[]actions.Kind{snapshot, move, drop, actions.CheckAgain}},
		{"disabled", given.All(given.Storage("disabled", 5), given.Down(5), given.GrownFrom(5, []int{1, 2, 3})), nil, nil,
			[]actions.Kind{snapshot, drop, actions.CheckAgain}},
		{"running empty", nil, runsEmpty, nil,
			[]actions.Kind{snapshot, actions.DrainLogServer, move, drop, actions.UndoDrainForDrop}},
		{"running empty, and leaving", nil, runsEmpty, actions.List{actions.RecheckRemovable.For(message.Nodes(5))},
			[]actions.Kind{snapshot, actions.DrainLogServer, move, drop, actions.RecheckRemovable}},
		{"running empty, without a repository", given.NoRepository, runsEmpty, nil, []actions.Kind{
			actions.ConfigureSnapshots, snapshot, actions.DrainLogServer, move, drop, actions.UndoDrainForDrop,
		}},
		{"a later segment has another lost member",
			given.All(given.GrownFrom(5, []int{1, 2, 4}, []int{1, 2, 3}), given.Storage("data-loss", 4, 5), given.Down(4, 5)),
			nil, nil, []actions.Kind{snapshot, drop, actions.TrimLogs, actions.CheckAgain}},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, given.All(grown, row.fact), row.change).status
			got := plannedKinds(status, append(actions.Of(actions.TrimLogs), row.asked...))
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("the plan differs (-want +got):\n%s", diff)
			}
		})
	}
}

func TestVaryTrimmingNode_Decisions(t *testing.T) {
	for _, row := range []struct {
		name string
		fact given.Fact
		want cluster.NodeID // 0 if the command selects no node
	}{
		{"healthy", nil, 1},
		{"the first admin node is down", given.All(given.LacksRole(cluster.RoleAdmin, 1, 2), given.Down(3)), 4},
		{"N1 is no admin node", given.LacksRole(cluster.RoleAdmin, 1), 2},
		{"N1 is the only admin node", given.LacksRole(cluster.RoleAdmin, 2, 3, 4, 5), 0},
		{"restatectl lacks the option", given.Release("1.4.3"), 0},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, row.fact, nil)
			step := definitionOf(actions.TrimLogs).instantiate(m, &actions.Action{Kind: actions.TrimLogs})
			_, got, _ := strings.Cut(step.Command.String(), " --single-address ")
			if want := safeAddress(m.nodes(), row.want); got != want {
				t.Errorf("the trim goes through %q, want %q", got, want)
			}
		})
	}
}

// Whatever became of the only member of the first segment, and whichever action would disturb the
// replicas, the plan saves them first, and outside its branches.
func TestSaveReplicas_PrecedesEveryDisturbanceInEveryState(t *testing.T) {
	grown := given.All(given.GrownFrom(5, []int{1, 2, 3}), given.Flushed(0, 0))
	planned := 0
	for name, state := range map[string]struct {
		fact   given.Fact
		change change
	}{
		"down":                      {given.Down(5), nil},
		"its host is off":           {given.HostOff(5), nil},
		"removed":                   {given.Removed(5), nil},
		"disabled":                  {given.All(given.Down(5), given.Storage("disabled", 5)), nil},
		"marked as data-loss":       {given.All(given.Down(5), given.Storage("data-loss", 5)), nil},
		"its id was taken":          {idTaken(5), nil},
		"removed, beside an outage": {given.Removed(5), withService(health.Outage)},
	} {
		for _, entry := range catalog {
			disturbs := entry.starts.isNew() || entry.givesUpDisk || entry.takesDown != noDowntime
			if !disturbs || entry.onlyPreserves || entry.planned == inProcedure || entry.planned == exclusively {
				continue
			}
			t.Run(name+"/"+string(entry.kind), func(t *testing.T) {
				status := modelOf(t, given.All(grown, state.fact), state.change).status
				action := entry.kind.For(message.Args{Nodes: nodeList{4}, OtherNodes: nodeList{3}, Text: "text"})
				steps := NewPlan(status, remedies.Goal{Actions: actions.List{action}}).Steps
				taken := slices.IndexFunc(steps, func(step actions.Step) bool { return step.Action == entry.kind })
				if taken < 0 {
					return // the plan withholds the action
				}
				planned++
				save := slices.IndexFunc(steps, func(step actions.Step) bool {
					return step.Branch == "" && (step.Action == actions.FlushReplicas || step.Action == actions.SnapshotReplicas)
				})
				if save < 0 {
					t.Fatal("the plan does not save the replicas outside its branches")
				}
				if save > taken {
					t.Errorf("the plan saves the replicas only in step %d", save+1)
				}
			})
		}
	}
	if planned < 150 {
		t.Errorf("%d plans have their action, want at least 150", planned)
	}
}

func TestSaveReplicas_IsNeedlessOnlyIfTheMemberMayReturn(t *testing.T) {
	for name, test := range map[string]struct {
		fact   given.Fact
		change change
		want   bool
	}{
		"the member is down":           {nil, nil, true},
		"the member has lost its data": {given.Storage("data-loss", 5), nil, false},
		"its start is unsafe":          {nil, withCondition(health.StartUnsafe), false},
	} {
		for _, kind := range []actions.Kind{actions.FlushReplicas, actions.SnapshotReplicas} {
			t.Run(name+"/"+string(kind), func(t *testing.T) {
				step := FirstStep(modelOf(t, given.All(onlyMemberDown, test.fact), test.change).status, kind.For(message.Nodes(5)))
				if got := strings.Contains(step.Do.String(), "needless"); got != test.want {
					t.Errorf("the step says %q; it may be skipped: %t, want %t", step.Do, got, test.want)
				}
			})
		}
	}
}
