package planner

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestIDsAreNoSequencers_Decisions(t *testing.T) {
	checkPrecondition(t, idsAreNoSequencers, message.Nodes(5), actions.MoveLogWrites, []preconditionRow{
		{"another sequencer", nil, nil, sim.Yes},
		{"sequencer", given.Sequencer(5), nil, sim.No},
		{"sequencer, log moved", given.Sequencer(5), afterMove, sim.Yes},
	})
}

func TestEmptyStartIsSafe_Decisions(t *testing.T) {
	deadMachine := given.Down(3)
	onlyInSealedSegment := given.Nodesets([]int{1, 3}, []int{1, 2})
	afterMark := afterStep(actions.MarkDataLoss, 3)
	checkPrecondition(t, emptyStartIsSafe, message.Nodes(3), "", []preconditionRow{
		{"data-loss, moved", lostVolume, afterMove, sim.Yes},
		{"data-loss, moved before another drain", lostVolume, both(afterMove, afterStep(actions.DrainLogServer, 5)), sim.Yes},
		{"data-loss, not moved", lostVolume, nil, sim.No},
		{"data-loss, only trimmed", lostVolume, afterTrim, sim.No},
		{"data-loss, only in a sealed segment", given.All(lostVolume, onlyInSealedSegment), nil, sim.Yes},
		{"data-loss, a second disk is gone", given.All(lostVolume, given.Down(2)), diskGone(2), sim.No},
		{"data-loss, one copy", given.All(lostVolume, given.OpenSegment(cluster.Replication{Node: 1}, 1, 3)), nil, sim.No},
		{"read-write, marked and then moved", deadMachine, both(afterMark, afterMove), sim.Yes},
		{"read-write, drained and then moved", deadMachine, both(afterStep(actions.DrainLogServer, 3), afterMove), sim.Yes},
		{"read-write, moved and then marked", deadMachine, both(afterMove, afterMark), sim.No},
		{"read-write, only moved", deadMachine, afterMove, sim.No},
		{"read-write, marked, in no open segment of the capture", given.All(deadMachine, onlyInSealedSegment), afterMark, sim.No},
		{"read-write, too few servers for the move", given.Down(2, 3, 4, 5), both(afterMark, afterMove), sim.No},
	})
}

func TestMoveLogsOff_Decisions(t *testing.T) {
	tests := []struct {
		name   string
		fact   given.Fact
		change change
		want   []actions.Kind
	}{
		{"data-loss", lostVolume, diskGone(3), []actions.Kind{actions.MoveLogWrites}},
		{"read-write", given.Down(3), diskGone(3), []actions.Kind{actions.MarkDataLoss, actions.MoveLogWrites}},
		{"read-write, the disk may exist", given.Down(3), nil, nil},
		{"read-write, too few members for a seal", given.Down(2, 3), diskGone(3), nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := kindsOf(modelOf(t, test.fact, test.change).moveLogsOff(nodeList{3}))
			if !slices.Equal(got, test.want) {
				t.Errorf("moveLogsOff(N3) = %v, want %v", got, test.want)
			}
		})
	}
}

func TestNoLogIsStuck_Decisions(t *testing.T) {
	oneCopy := given.All(lostVolume, given.OpenSegment(cluster.Replication{Node: 1}, 1, 3))
	checkPrecondition(t, noLogIsStuck, message.Args{}, "", []preconditionRow{
		{"two copies, so the others find the tail", lostVolume, diskGone(3), sim.Yes},
		{"one copy", oneCopy, diskGone(3), sim.No},
		{"one copy, the disk may exist", oneCopy, nil, sim.Yes},
		{"one copy, the log has moved", oneCopy, both(diskGone(3), afterMove), sim.Yes},
	})
}

var threeNodes = given.Removed(4, 5)

// lostVolumeWith is lostVolume in a cluster whose running nodes report setting.
func lostVolumeWith(setting given.Fact) given.Fact {
	return given.All(lostVolume, setting, given.Capture(func(c *evidence.Capture) {
		c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool { return s.Node == 3 })
	}))
}

// N3 has lost its volume. The rows have no snapshot repository unless they say so, and the
// workers must restart to get one. N3 returns before those restarts (returnFirst) if that avoids
// downtime and risks no record. Otherwise the logs are trimmed first (trimFirst).
func TestPlanReturnBeforeRestarts_Decisions(t *testing.T) {
	const (
		start   = actions.StartEmpty
		join    = actions.JoinMetadataStore
		spread  = actions.UseAllLogServers
		restart = actions.ConfigureSnapshots
		trim    = actions.TrimLogs
	)
	returnFirst, trimFirst := actionKinds{start, join, spread, restart, trim}, actionKinds{restart, trim, start, join}
	usual := given.All(threeNodes, lostVolumeWith(given.NoRepository))
	moved := given.Nodesets([]int{1, 2, 3}, []int{1, 2})
	noVote := given.Metadata("standby", 3)
	for _, row := range []struct {
		name        string
		fact        given.Fact
		change      change
		want        actionKinds
		hasDowntime bool
	}{
		{"three nodes", usual, nil, returnFirst, false},
		{"the open segments no longer name N3", given.All(usual, moved), nil, returnFirst, false},
		{"N3 is in no open segment, and is not a metadata voter", given.All(usual, moved, noVote), nil, returnFirst, false},
		{"N3 is back in the state provisioning, but still down",
			given.All(usual, moved, noVote, given.Storage("provisioning", 3)), nil, returnFirst, false},
		{"N3 runs again, but has not rejoined the metadata store",
			given.All(threeNodes, given.NoRepository, moved, noVote), nil, returnFirst[1:], false},
		{"five nodes", lostVolumeWith(given.NoRepository), nil, trimFirst, false},
		{"five nodes, three of them voters", given.All(lostVolumeWith(given.NoRepository), given.Metadata("standby", 4, 5)), nil,
			actionKinds{start, join, restart, trim}, false},
		{"the workers have a snapshot repository", given.All(threeNodes, lostVolumeWith(withDestination)), nil, trimFirst[1:], false},
		{"settings not captured", given.All(threeNodes, lostVolume), nil, trimFirst[1:], false},
		{"records may have no copy", usual, withCondition(health.LastCopiesMissing, 3), trimFirst, true},
		{"only replicas have the trimmed records", given.All(usual, given.TrimPoint(50)), nil, trimFirst, true},
		{"the only worker stops whether or not N3 returns first", given.All(lostVolumeWith(given.NoRepository),
			given.LacksRole(cluster.RoleWorker, 2, 3, 4, 5)), nil, trimFirst, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := modelOf(t, row.fact, row.change).status
			plan := NewPlan(status, append(Goals(status), remedies.Goal{Actions: actions.Of(trim)})...)
			steps := lists.Filter(plan.Steps, func(step actions.Step) bool { return slices.Contains(returnFirst, step.Action) })
			got := lists.Map(steps, func(step actions.Step) actions.Kind { return step.Action })
			if !slices.Equal(got, row.want) {
				t.Errorf("the plan has the order %v, want %v", got, row.want)
			}
			causesDowntime := func(step actions.Step) bool { return step.Interruption.Quorum || len(step.Interruption.Partitions) > 0 }
			if got := slices.ContainsFunc(steps, causesDowntime); got != row.hasDowntime {
				t.Errorf("the plan causes downtime: %t, want %t", got, row.hasDowntime)
			}
		})
	}
}

// An early return hides the missing copies, so it needs the trim in the same plan.
func TestPlanReturnBeforeRestarts_NeedsTheTrim(t *testing.T) {
	status := modelOf(t, given.All(threeNodes, lostVolumeWith(given.NoRepository)), nil).status
	plan := NewPlan(status, append(Goals(status), remedies.Goal{Actions: actions.List{unrepairable(1)}})...)
	for _, step := range plan.Steps {
		if step.Action == actions.AllowEmptyDisk && step.Reason != nil {
			t.Errorf("step %d has the reason %q, although N1 must not restart for a trim", step.Number, step.Reason)
		}
	}
}

// joinSettings says which of the two settings for joining a text asks for.
type joinSettings struct{ autoProvision, addresses bool }

func joinSettingsIn(text string) joinSettings {
	return joinSettings{strings.Contains(text, "auto-provision = false"), strings.Contains(text, "metadata-client.addresses")}
}

func checksOf(step actions.Step) (text string) {
	for _, check := range step.Preconditions {
		text += check.Text.String() + " "
	}
	return text
}

// startsWithoutData matches the words with which an instruction starts a server that has no data.
var startsWithoutData = regexp.MustCompile(`(?i)(empty|new) (disk|volume|nodes?)[ ,.]|empty director|directories aside|` +
	`--storage-state provisioning|\b(add|start) (a replacement|enough replacement|another|a worker|log servers|a stand-in)|replace the node|` +
	`let the supervisor`)

// The expectation follows from what each step says, and not from the field starts.
func TestCatalog_PreparesEveryStartWithoutData(t *testing.T) {
	// These only speak of such a start, or of a new place for a capture or for snapshots.
	exempt := []actions.Kind{
		actions.CaptureSeparately, actions.CaptureOneCluster, actions.InspectVolume,
		actions.AttachOwnDisks, // see TestAttachOwnDisks_Decisions
	}
	// The state provisioning lets a step offer an empty directory to a node that is merely down.
	unused := given.All(given.Storage("provisioning", 5), given.Down(5))
	prepared := 0
	for _, entry := range catalog {
		if isGeneral(entry.kind) || slices.Contains(exempt, entry.kind) {
			continue
		}
		args := message.Args{Nodes: nodeList{5}, OtherNodes: nodeList{3, 4}, Replication: cluster.Replication{Node: 2}}
		step := entry.instantiate(modelOf(t, unused, nil), new(entry.kind.For(args)))
		var want joinSettings
		if startsWithoutData.MatchString(step.Do.String() + " " + step.Command.String()) {
			want = joinSettings{true, true}
			prepared++
		}
		if got := joinSettingsIn(checksOf(step)); got != want {
			t.Errorf("before %s (%q), the checks ask for %+v, want %+v", entry.kind, step.Do, got, want)
		}
	}
	if prepared == 0 {
		t.Error("no step starts a server without data, want some")
	}
}

// reportsSettings makes all nodes report auto-provision, and the addresses of the nodes ids. An id that
// is not registered stands for a load balancer.
func reportsSettings(t *testing.T, autoProvision string, ids ...cluster.NodeID) given.Fact {
	t.Helper()
	var addresses []string
	for _, id := range ids {
		address := "http://balancer.example:5122/"
		if node := given.Cluster(t).Nodes.Get(id); node != nil {
			address = string(node.Address)
		}
		addresses = append(addresses, fmt.Sprintf("%q", address))
	}
	return given.Settings(map[string]string{
		evidence.SettingAutoProvision:     autoProvision,
		evidence.SettingMetadataAddresses: "[" + strings.Join(addresses, ",") + "]",
	})
}

func TestJoinInstruction_Decisions(t *testing.T) {
	right := reportsSettings(t, "false", 1, 5)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		nodes  nodeList
		want   joinSettings
	}{
		{"both are right", right, nil, nodeList{5}, joinSettings{}},
		{"a new node", right, nil, nil, joinSettings{true, true}},
		{"settings not captured", nil, nil, nodeList{5}, joinSettings{true, true}},
		{"auto-provision is on", reportsSettings(t, "true", 1, 5), nil, nodeList{5}, joinSettings{autoProvision: true}},
		{"only its own address", reportsSettings(t, "false", 5), nil, nodeList{5}, joinSettings{addresses: true}},
		{"a load balancer", reportsSettings(t, "false", 9), nil, nodeList{5}, joinSettings{addresses: true}},
		{"the listed server is down", right, func(m *model) { m.status.Unresponsive = nodeList{1} }, nodeList{5},
			joinSettings{addresses: true}},
		{"the listed server starts empty too", right, nil, nodeList{1, 5}, joinSettings{addresses: true}},
		{"the listed server has left the store", right, afterStep(actions.RemoveMetadataMember, 1), nodeList{5},
			joinSettings{addresses: true}},
		{"external store", given.ExternalStore, nil, nodeList{5}, joinSettings{autoProvision: true}},
	} {
		t.Run(row.name, func(t *testing.T) {
			got := joinSettingsIn(modelOf(t, row.fact, row.change).joinInstruction(row.nodes).String())
			if got != row.want {
				t.Errorf("joinInstruction(%v) asks for %+v, want %+v", row.nodes, got, row.want)
			}
		})
	}
}

// Under a supervisor, the command that allows the empty start is that start.
func TestStartEmpty_LeavesSettingsToEarlierStep(t *testing.T) {
	model := modelOf(t, nil, afterStep(actions.AllowEmptyDisk, 5))
	step := definitionOf(actions.StartEmpty).instantiate(model, new(actions.StartEmpty.For(message.Nodes(5))))
	if got := joinSettingsIn(checksOf(step)); got != (joinSettings{}) {
		t.Errorf("the checks ask for %+v, want nothing", got)
	}
}

// N3 waits to be provisioned, and is a member of the open segment.
func TestAttachOwnDisks_Decisions(t *testing.T) {
	for _, row := range []struct {
		name     string
		fact     given.Fact
		change   change
		wantJoin bool
	}{
		{"the others are healthy", nil, nil, true},
		{"the others have no quorum", given.Down(2, 4, 5), nil, false},
		{"a start is unsafe", nil, withCondition(health.StartUnsafe), false},
		{"its disk may have the last copies", nil, withCondition(health.PossiblyWiped, 3), false},
		{"it is provisioning, and in the open segment", given.Storage("provisioning", 3), nil, false},
		{"it is provisioning, and would pass for an intact member of a sealed segment",
			given.All(given.Storage("provisioning", 3), given.Nodesets([]int{1, 2, 3}, []int{1, 2, 4})), nil, false},
		{"it is provisioning, and in no segment",
			given.All(given.Storage("provisioning", 3), given.Nodesets([]int{1, 2, 4})), nil, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			action := actions.AttachOwnDisks.For(message.Nodes(3))
			step := definitionOf(action.Kind).instantiate(modelOf(t, row.fact, row.change), &action)
			if got, want := joinSettingsIn(step.Then.String()), (joinSettings{row.wantJoin, row.wantJoin}); got != want {
				t.Errorf("the step goes on with %q, which asks for %+v, want %+v", step.Then, got, want)
			}
		})
	}
}
