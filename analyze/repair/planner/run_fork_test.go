package planner

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

type actionKinds = []actions.Kind

// kindsOf returns the kind of each action in list.
func kindsOf(list actions.List) actionKinds {
	return lists.Map(list, func(a actions.Action) actions.Kind { return a.Kind })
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

func TestOldNamesAreFree_Decisions(t *testing.T) {
	checkPrecondition(t, oldNamesAreFree, message.Nodes(4), actions.ReleaseNodeName, []preconditionRow{
		{"name unused", given.Removed(4), nil, sim.Yes},
		{"name taken", onRetainedVolume, nil, sim.No},
		{"name taken, released", onRetainedVolume, afterStep(actions.ReleaseNodeName, 5), sim.Yes},
		{"the new node failed otherwise",
			given.All(onRetainedVolume, given.FatalError(5, serverlog.ReasonCorruptFiles)), nil, sim.Yes},
	})
}
