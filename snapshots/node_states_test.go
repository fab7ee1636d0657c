package snapshots

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

var (
	workerRole   = []cluster.Role{cluster.RoleWorker}
	metadataRole = []cluster.Role{cluster.RoleMetadataServer}
)

func nodesOf(entries ...*Node) *NodesConfiguration {
	return new(NodesConfiguration).WithNodes(entries...)
}

func TestNodeLifecycle(t *testing.T) {
	for i, test := range []struct {
		node Node
		want Lifecycle
	}{
		{Node{StorageState: "read-write", WorkerState: "active"}, InService},
		{Node{StorageState: "data-loss"}, InService},
		{Node{StorageState: "read-write", WorkerState: "draining"}, Draining},
		{Node{StorageState: "read-write", WorkerState: "disabled"}, Draining},
		{Node{StorageState: "read-only"}, Draining},
		{Node{StorageState: "read-only", WorkerState: "draining"}, Drained},
		{Node{StorageState: "read-only", Roles: metadataRole, MetadataServerState: "standby"}, Drained},
		{Node{StorageState: "read-only", Roles: metadataRole, MetadataServerState: "member"}, Draining},
		{Node{StorageState: "disabled", WorkerState: "active"}, Draining},
		{Node{StorageState: "disabled", MetadataServerState: "member"}, Draining},
		{Node{StorageState: "disabled"}, Decommissioned},
		{Node{StorageState: "gone", WorkerState: "draining"}, Decommissioned},
		{Node{Roles: metadataRole}, InService},
		{Node{Roles: metadataRole, UsesExternalStore: true}, Decommissioned},
		{Node{Roles: cluster.Roles, UsesExternalStore: true}, InService},
	} {
		if got := test.node.Lifecycle(); got != test.want {
			t.Errorf("case %d: got %d, want %d", i, got, test.want)
		}
	}
}

func TestNode_Predicates(t *testing.T) {
	recent := cluster.RecordsRelease.Since()
	longName := text.Untrusted(strings.Repeat("a", 64))
	for name, test := range map[string]struct {
		predicate func(*Node) bool
		yes, no   []*Node
	}{
		"IsMetadataMember": {
			predicate: (*Node).IsMetadataMember,
			yes:       []*Node{{MetadataServerState: "member", Release: recent}, {Roles: metadataRole}},
			no: []*Node{
				{Roles: workerRole},
				{Roles: metadataRole, Release: recent},
				{Roles: metadataRole, MetadataServerState: "standby"},
				{MetadataServerState: "member", UsesExternalStore: true},
				{MetadataServerState: "member", IsKnownNonMember: true},
			},
		},
		"CanJoinMetadataStore": {
			predicate: (*Node).CanJoinMetadataStore,
			yes:       []*Node{{Roles: cluster.Roles, MetadataServerState: "standby"}},
			no: []*Node{
				{Roles: workerRole, MetadataServerState: "standby"},
				{Roles: cluster.Roles, MetadataServerState: "member"},
				{Roles: cluster.Roles, MetadataServerState: "standby", UsesExternalStore: true},
				{Roles: cluster.Roles, MetadataServerState: "standby", WorkerState: "draining"},
			},
		},
		"IsNodesetCandidate": {
			predicate: (*Node).IsNodesetCandidate,
			yes:       []*Node{{StorageState: "read-write"}, {StorageState: "paused"}},
			no:        []*Node{{StorageState: "read-only"}, {StorageState: "provisioning"}, {Removed: true}},
		},
		"IsWorkerLeaving": {
			predicate: (*Node).IsWorkerLeaving,
			yes:       []*Node{{Roles: workerRole, WorkerState: "draining"}},
			no:        []*Node{{Roles: workerRole, WorkerState: "active"}, {WorkerState: "draining"}, nil},
		},
		"HasLoopbackAddress": {
			predicate: (*Node).HasLoopbackAddress,
			yes:       []*Node{{Address: "http://127.0.0.1:5122/"}},
			no:        []*Node{{Address: "http://n1:5122/"}, {}, nil},
		},
		"HasDistinctName": {
			predicate: (*Node).HasDistinctName,
			yes:       []*Node{{ID: 3, Name: "n2"}, {Name: longName[1:]}},
			no:        []*Node{{ID: 3, Name: "n3"}, {Name: longName}, {}},
		},
	} {
		if i := slices.Index(lists.Map(test.yes, test.predicate), false); i >= 0 {
			t.Errorf("%s is false for yes[%d]", name, i)
		}
		if i := slices.IndexFunc(test.no, test.predicate); i >= 0 {
			t.Errorf("%s is true for no[%d]", name, i)
		}
	}
}

func TestReplicaCandidateFilter_AcceptsAllWorkersIfNoneHasState(t *testing.T) {
	for state, want := range map[cluster.WorkerState][]cluster.NodeID{
		"provisioning": {1, 2}, "active": {1}, "paused": {1}, "draining": nil,
	} {
		nodes := nodesOf(
			&Node{ID: 1, Roles: workerRole, WorkerState: state},
			&Node{ID: 2, Roles: workerRole, WorkerState: "provisioning"},
			&Node{ID: 3, Roles: metadataRole, WorkerState: "active"},
		)
		if got := cluster.IDs(nodes.Candidates(nodes.ReplicaCandidateFilter())); !slices.Equal(got, want) {
			t.Errorf("N1 is %s: got %v, want %v", state, got, want)
		}
	}
}

func TestMembers_DescribesEachNodeOnce(t *testing.T) {
	eu := cluster.Location{Region: "eu"}
	nodes := nodesOf(
		&Node{ID: 1, Roles: cluster.Roles, StorageState: "read-only", Location: eu},
		&Node{ID: 2, Roles: workerRole},
		&Node{ID: 3, Roles: workerRole, lacksStorageState: true},
		&Node{ID: 4},
	)
	want := []cluster.Member{
		{Node: 9, Class: cluster.Unknown},
		{Node: 1, Class: cluster.Registered, State: "read-only", Location: eu},
		{Node: 2, Class: cluster.Registered, Defect: cluster.LacksRole},
		{Node: 3, Class: cluster.Registered, Defect: cluster.StateNotShown},
		{Node: 4, Class: cluster.Registered}, // omitted roles prove nothing
	}
	if got := nodes.Members([]cluster.NodeID{9, 1, 2, 1, 3, 4}); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestWithNodes_ReplacesEntriesInCopyOnly(t *testing.T) {
	original := nodesOf(&Node{ID: 1}, &Node{ID: 2})
	changed := original.WithNodes(&Node{ID: 1, Removed: true})
	registered := changed.Registered(func(*Node) bool { return true })
	if original.Get(1).Removed || changed.Len() != 2 || !slices.Equal(registered, []*Node{original.Get(2)}) {
		t.Errorf("N1 was %v and is %v; %v are registered", original.Class(1), changed.Class(1), registered)
	}
}

func TestFinish_NodesThatJoinedDuringCaptureAreUndetermined(t *testing.T) {
	builder := builderOf(`{"version":1,"nodes":[[1,"Tombstone"]]}`)
	nodes := builder.Finish(Supplement{NodesAtEnd: []cluster.NodeID{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}}).Nodes
	for id, want := range map[cluster.NodeID]cluster.Class{
		1: cluster.Removed, 1 + maxJoinedNodes: cluster.Undetermined, 2 + maxJoinedNodes: cluster.Unknown,
	} {
		if got := nodes.Class(id); got != want {
			t.Errorf("%v: got %v, want %v", id, got, want)
		}
	}
}

func TestUnreadableIDs_AllListedUnlessIDIsLost(t *testing.T) {
	for rest, want := range map[string]bool{`]}`: true, `,7]}`: false, `,["x",{}]]}`: false, `,x]}`: false, ``: false} {
		ids, allListed := snapshotOf(`{"nodes":[[1,"Tombstone"],[2,7]` + rest).Nodes.UnreadableIDs()
		if !slices.Equal(ids, []cluster.NodeID{2}) || allListed != want {
			t.Errorf("%s: got %v, %t", rest, ids, allListed)
		}
	}
}
