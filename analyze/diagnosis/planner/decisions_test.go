package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/diagnosis/remedies"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

type actionKinds = []actions.Kind

// kindsOf returns the kind of each action in list.
func kindsOf(list actions.List) actionKinds {
	return lists.Map(list, func(a actions.Action) actions.Kind { return a.Kind })
}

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

// No step gives up records before the plan has asked for every disk that may have them.
func TestMustForkAt_Decisions(t *testing.T) {
	on := func(kind actions.Kind, id cluster.NodeID) actions.Action { return kind.For(message.Nodes(id)) }
	down, removed := given.Down(3), given.Removed(3)
	for _, row := range []struct {
		name   string
		action actions.Action
		fact   given.Fact
		run    run
		want   bool
	}{
		{"start a dead member", on(actions.StartNodes, 3), down, run{}, false},
		{"empty a dead member", on(actions.AllowEmptyDisk, 3), down, run{}, true},
		{"empty it after the fork", on(actions.AllowEmptyDisk, 3), down, run{branch: actions.DiskLost}, false},
		{"empty a member, all disks in use", on(actions.AllowEmptyDisk, 2), nil, run{}, false},
		{"empty a member, another is removed", on(actions.AllowEmptyDisk, 2), removed, run{}, true},
		{"empty a bystander", on(actions.AllowEmptyDisk, 5), down, run{}, false},
		{"empty a bystander, a disk is asked for", on(actions.AllowEmptyDisk, 5), down, run{asksForOldDisk: true},
			true},
		{"recreate a dead bystander", on(actions.RecreateLostNode, 5), given.Down(5), run{}, true},
		{"replace a dead member", on(actions.ReplaceLostNode, 3), down, run{}, false},
		{"replace a member, another is removed", on(actions.ReplaceLostNode, 2), removed, run{}, true},
		{"replace a bystander, a member is removed", on(actions.ReplaceLostNode, 5), removed, run{}, false},
		{"start a removed member", on(actions.StartRemovedNode, 3), removed, run{}, true},
		{"use a stand-in", on(actions.SnapshotForStandIn, 3), removed, run{}, true},
		{"drop the segments", on(actions.DropSegments, 3), removed, run{}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			row.run.model = *modelOf(t, row.fact, nil)
			if got := row.run.mustForkAt(&row.action); got != row.want {
				t.Errorf("mustForkAt(%s) = %t, want %t", row.action.Kind, got, row.want)
			}
		})
	}
}

// N5 is in the nodeset of a sealed segment.
func TestOldDisks_Decisions(t *testing.T) {
	down, removed, trimmed := given.Down(5), given.Removed(5), given.All(given.TrimPoint(100), given.Snapshot(100))
	for _, row := range []struct {
		name     string
		fact     given.Fact   // about N5, which is a member of a sealed segment
		remedy   nodeRemedy   // how a quorum that needs N5 gets it back
		canStart bool         // a plain start brings the disk back
		oldDisk  actions.Kind // the action that brings the disk back, if a start does not
	}{
		{name: "healthy", remedy: noRemedy},
		{name: "provisioning", fact: given.Storage("provisioning", 5), remedy: noRemedy},
		{name: "disabled", fact: given.Storage("disabled", 5), remedy: emptyNode, oldDisk: actions.EnableLogServerReads},
		{name: "down", fact: down, remedy: startNode, canStart: true},
		{name: "down, provisioning", fact: given.All(down, given.Storage("provisioning", 5)),
			remedy: emptyNode, canStart: true},
		{name: "down, data lost", fact: given.All(down, given.Storage("data-loss", 5)),
			remedy: emptyNode, oldDisk: actions.RestoreOldDisk},
		{name: "down, another node has its address", fact: given.All(down, given.SameAddress(4, 5)),
			remedy: recreateNode, oldDisk: actions.RestoreNodeName},
		{name: "down, id taken", fact: given.All(down, idTaken(5)), remedy: noRemedy},
		{name: "down, on the volume of another node", fact: given.All(onRetainedVolume, given.SealedOn(1, 2)),
			remedy: emptyNode},
		{name: "removed", fact: removed, remedy: noRemedy, oldDisk: actions.StartRemovedNode},
		{name: "removed, trimmed", fact: given.All(removed, trimmed), remedy: noRemedy},
		{name: "removed, needed to drop the segment", fact: given.All(removed, trimmed, given.SealedOn(1, 5)),
			remedy: noRemedy, oldDisk: actions.StartRemovedNode},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, given.All(given.SealedOn(1, 2, 5), row.fact), nil)
			var oldDisk actions.Kind
			if list := m.oldDiskActions(); len(list) > 0 {
				oldDisk = list[len(list)-1].Kind
				if owners := diskOwners(list); !slices.Equal(owners, nodeList{5}) {
					t.Errorf("oldDiskActions() asks for the disks of %v, want N5", owners)
				}
			}
			if oldDisk != row.oldDisk {
				t.Errorf("oldDiskActions() ends with %q, want %q", oldDisk, row.oldDisk)
			}
			if got := lists.HasSorted(m.deadLogServers(), 5); got != row.canStart {
				t.Errorf("deadLogServers() has N5: %t, want %t", got, row.canStart)
			}
			if got := m.remedyFor(5); got != row.remedy {
				t.Errorf("remedyFor(N5) = %d, want %d", got, row.remedy)
			}
		})
	}
}

// N4 and N5 are down, and one of them is needed. The plan gives up as few disks as it can.
func TestRestoreEnough_Decisions(t *testing.T) {
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		needed int
		want   nodeList
	}{
		{"both can start", nil, nil, 1, nodeList{4, 5}},
		{"one has started", nil, afterStep(actions.StartNodes, 4), 1, nodeList{5}},
		{"one lost its data", given.Storage("data-loss", 4), nil, 1, nodeList{5}},
		{"one lost its data, both are needed", given.Storage("data-loss", 4), nil, 2, nodeList{4, 5}},
		{"one disk is gone", nil, diskGone(4), 1, nodeList{5}},
		{"one disk is gone, the other is empty already", given.Storage("data-loss", 5), diskGone(4), 1, nodeList{5}},
		{"one is removed, both are needed", given.Removed(4), nil, 2, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			m := modelOf(t, given.All(given.Down(4, 5), row.fact), row.change)
			var got nodeList
			suffices := func(ids nodeList) bool { return len(ids) >= row.needed }
			for _, action := range m.restoreEnough(nodeList{4, 5}, suffices) {
				got = lists.SortedUnion(got, action.Args.Nodes)
			}
			if !slices.Equal(got, row.want) {
				t.Errorf("restoreEnough(N4, N5) restores %v, want %v", got, row.want)
			}
		})
	}
}

// N5 has lost its data. It votes again once it has rejoined, if it runs a metadata server.
func TestLostDataActions_Decisions(t *testing.T) {
	const empty = actions.StartEmpty
	standby, join := given.Metadata("standby", 5), actionKinds{actions.JoinMetadataStore}
	for name, row := range map[string]struct {
		fact       given.Fact
		want, then actionKinds
	}{
		"voter":        {nil, actionKinds{empty}, join},
		"in a nodeset": {given.SealedOn(1, 2, 5), actionKinds{empty, actions.RestoreOldDisk}, join},
		"in a nodeset, gone": {given.All(given.SealedOn(1, 2, 5), given.Storage("gone", 5)),
			actionKinds{empty}, join},
		"standby":             {standby, actionKinds{empty}, join},
		"standby, lacks role": {given.All(standby, given.LacksRole("metadata-server", 5)), actionKinds{empty}, nil},
		"external store":      {given.ExternalStore, actionKinds{empty}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			m := modelOf(t, given.All(given.Storage("data-loss", 5), row.fact), nil)
			if got := kindsOf(remedies.LostDataActions(m.status, nil, 5)); !slices.Equal(got, row.want) {
				t.Errorf("LostDataActions(N5) = %v, want %v", got, row.want)
			}
			if got := kindsOf(rejoinActions(m, message.Nodes(5))); !slices.Equal(got, row.then) {
				t.Errorf("rejoinActions(N5) = %v, want %v", got, row.then)
			}
		})
	}
}

func TestRemedyFor_RepairsImpairedNodeAndRecreatesNoAbsentOne(t *testing.T) {
	m := modelOf(t, given.Removed(5), both(diskGone(5), withCondition(health.FaultFlaky, 4)))
	if got := m.remedyFor(4); got != repairNode {
		t.Errorf("remedyFor(the flaky N4) = %d, want repairNode (%d)", got, repairNode)
	}
	if got := m.remedyFor(5); got != noRemedy {
		t.Errorf("remedyFor(the removed N5) = %d, want noRemedy (%d)", got, noRemedy)
	}
}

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

// The plan says that no repair is known only if no other step can remove the obstacle.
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

func TestRepositoryActions_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want actionKinds
	}{
		"settings not captured": {nil, nil},
		"no repository":         {given.NoRepository, actionKinds{actions.ConfigureSnapshots}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := kindsOf(RepositoryActions(modelOf(t, row.fact, nil).status)); !slices.Equal(got, row.want) {
				t.Errorf("RepositoryActions() = %v, want %v", got, row.want)
			}
		})
	}
}

func TestPlan_TrimsOnceForErrorsAndWarnings(t *testing.T) {
	trim := func(logs ...cluster.LogID) actions.List {
		return actions.List{actions.TrimLogs.For(message.Logs(logs...))}
	}
	plan := NewPlan(modelOf(t, nil, nil).status,
		remedies.Goal{Actions: trim(0, 2)}, remedies.Goal{Actions: trim(0, 1), Stage: remedies.Later})
	steps := slices.Concat(plan.Steps, plan.LaterSteps)
	if len(steps) != 1 {
		t.Fatalf("the plan is %q, want one trim", actions.FormatSteps(steps, ""))
	}
	if got, want := steps[0].Args.Logs, []cluster.LogID{0, 1, 2}; !slices.Equal(got, want) {
		t.Errorf("the plan trims the logs %v, want %v", got, want)
	}
}

func TestSplitQueueAtFork_Decisions(t *testing.T) {
	for kind, want := range map[actions.Kind]bool{
		actions.StartNodes:           true,
		actions.AddMetadataAddresses: true, // it completes a start
		actions.StartEmpty:           false,
		actions.TrimLogs:             false,
	} {
		r := run{model: *modelOf(t, nil, nil), queue: []queuedAction{{Action: kind.For(message.Nodes(3))}}}
		if usingDisks, _ := r.splitQueueAtFork(); usingDisks.Has(kind) != want {
			t.Errorf("%s is in the branch for the old disks: %t, want %t", kind, !want, want)
		}
	}
}
