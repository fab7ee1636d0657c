package snapshots

import (
	"slices"
	"strings"
	"testing"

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

// The states of a node's roles show how far its removal has come. It is Draining once its log
// server or its worker gets no new work. The later stages require that it does not vote in the
// metadata store. It is Drained if it is read-only, and also a standby or a draining worker. It is
// Decommissioned if its storage is disabled or gone, and its worker is not active.
func TestNodeLifecycle(t *testing.T) {
	dataRoles, ingressRole := []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker}, []cluster.Role{cluster.RoleHTTPIngress}
	for name, test := range map[string]struct {
		node Node
		want Lifecycle
	}{
		"active":          {Node{Roles: dataRoles, StorageState: "read-write", WorkerState: "active"}, InService},
		"lost its data":   {Node{Roles: dataRoles, StorageState: "data-loss"}, InService},
		"draining worker": {Node{Roles: dataRoles, StorageState: "read-write", WorkerState: "draining"}, Draining},
		"disabled worker": {Node{Roles: dataRoles, StorageState: "read-write", WorkerState: "disabled"}, Draining},

		"read-only":           {Node{Roles: dataRoles, StorageState: "read-only"}, Draining},
		"read-only, draining": {Node{Roles: dataRoles, StorageState: "read-only", WorkerState: "draining"}, Drained},
		"read-only, standby":  {Node{Roles: cluster.Roles, StorageState: "read-only", MetadataServerState: "standby"}, Drained},
		"read-only, voting":   {Node{Roles: cluster.Roles, StorageState: "read-only", MetadataServerState: "member"}, Draining},

		"disabled, active worker": {Node{Roles: dataRoles, StorageState: "disabled", WorkerState: "active"}, Draining},
		"disabled, voting":        {Node{Roles: cluster.Roles, StorageState: "disabled", MetadataServerState: "member"}, Draining},
		"disabled":                {Node{Roles: cluster.Roles, StorageState: "disabled", MetadataServerState: "standby"}, Decommissioned},
		"gone, draining":          {Node{Roles: dataRoles, StorageState: "gone", WorkerState: "draining"}, Decommissioned},

		// Restate keeps the state of a role that the node has dropped.
		"ingress, formerly read-only and draining": {Node{Roles: ingressRole, StorageState: "read-only", WorkerState: "draining"}, InService},
		"ingress, formerly disabled":               {Node{Roles: ingressRole, StorageState: "disabled"}, InService},
		"standby, formerly read-only":              {Node{Roles: metadataRole, StorageState: "read-only", MetadataServerState: "standby"}, InService},
		"standby, formerly disabled":               {Node{Roles: metadataRole, StorageState: "disabled", MetadataServerState: "standby"}, InService},
		"voter, formerly disabled":                 {Node{Roles: metadataRole, StorageState: "disabled", MetadataServerState: "member"}, InService},
		"active worker, formerly disabled":         {Node{Roles: workerRole, StorageState: "disabled", WorkerState: "active"}, InService},
		"read-only, formerly a draining worker":    {Node{Roles: dataRoles[:1], StorageState: "read-only", WorkerState: "draining"}, Draining},
		"draining worker, formerly gone":           {Node{Roles: dataRoles[1:], StorageState: "gone", WorkerState: "draining"}, Decommissioned},

		// With an external metadata store, a metadata server has no work left.
		"only a metadata server":                 {Node{Roles: metadataRole}, InService},
		"only a metadata server, external store": {Node{Roles: metadataRole, UsesExternalStore: true}, Decommissioned},
		"all roles, external store":              {Node{Roles: cluster.Roles, UsesExternalStore: true}, InService},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.node.Lifecycle(); got != test.want {
				t.Errorf("Lifecycle() = %d, want %d", got, test.want)
			}
		})
	}
}

// An omitted state meant member in old releases, whose nodes do not record their release.
func TestNode_IsMetadataMember(t *testing.T) {
	recent := cluster.RecordsRelease.Since()
	for name, test := range map[string]struct {
		node *Node
		want bool
	}{
		"member":                    {&Node{MetadataServerState: "member", Release: recent}, true},
		"no state, old release":     {&Node{Roles: metadataRole}, true},
		"no state, unread location": {&Node{Roles: metadataRole, Unread: FieldLocation}, true},
		"no state, recent release":  {&Node{Roles: metadataRole, Release: recent}, false},
		"no state, other role":      {&Node{Roles: workerRole}, false},
		"standby":                   {&Node{Roles: metadataRole, MetadataServerState: "standby"}, false},
		"external store":            {&Node{MetadataServerState: "member", UsesExternalStore: true}, false},
		"not listed by the servers": {&Node{MetadataServerState: "member", IsKnownNonMember: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.node.IsMetadataMember(); got != test.want {
				t.Errorf("IsMetadataMember() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestNode_CanJoinMetadataStore(t *testing.T) {
	for name, test := range map[string]struct {
		node *Node
		want bool
	}{
		"standby":           {&Node{Roles: cluster.Roles, MetadataServerState: "standby"}, true},
		"lacks the role":    {&Node{Roles: workerRole, MetadataServerState: "standby"}, false},
		"formerly disabled": {&Node{Roles: metadataRole, MetadataServerState: "standby", StorageState: "disabled"}, true},
		"already a member":  {&Node{Roles: cluster.Roles, MetadataServerState: "member"}, false},
		"external store":    {&Node{Roles: cluster.Roles, MetadataServerState: "standby", UsesExternalStore: true}, false},
		"being removed":     {&Node{Roles: cluster.Roles, MetadataServerState: "standby", WorkerState: "draining"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.node.CanJoinMetadataStore(); got != test.want {
				t.Errorf("CanJoinMetadataStore() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestNode_IsNodesetCandidate(t *testing.T) {
	for name, test := range map[string]struct {
		node *Node
		want bool
	}{
		"read-write":                           {&Node{StorageState: "read-write"}, true},
		"unknown state, which may be writable": {&Node{StorageState: "paused"}, true},
		"read-only":                            {&Node{StorageState: "read-only"}, false},
		"provisioning":                         {&Node{StorageState: "provisioning"}, false},
		"removed":                              {&Node{Removed: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.node.IsNodesetCandidate(); got != test.want {
				t.Errorf("IsNodesetCandidate() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestNode_IsWorkerLeaving(t *testing.T) {
	for name, test := range map[string]struct {
		node *Node
		want bool
	}{
		"draining":       {&Node{Roles: workerRole, WorkerState: "draining"}, true},
		"active":         {&Node{Roles: workerRole, WorkerState: "active"}, false},
		"lacks the role": {&Node{WorkerState: "draining"}, false},
		"nil":            {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.node.IsWorkerLeaving(); got != test.want {
				t.Errorf("IsWorkerLeaving() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestNode_HasLoopbackAddress(t *testing.T) {
	for name, test := range map[string]struct {
		node *Node
		want bool
	}{
		"loopback":   {&Node{Address: "http://127.0.0.1:5122/"}, true},
		"host name":  {&Node{Address: "http://n1:5122/"}, false},
		"no address": {&Node{}, false},
		"nil":        {nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.node.HasLoopbackAddress(); got != test.want {
				t.Errorf("HasLoopbackAddress() = %t, want %t", got, test.want)
			}
		})
	}
}

// Reports print a name beside the id only if it adds something and is no longer than a DNS label.
func TestNode_HasDistinctName(t *testing.T) {
	for name, test := range map[string]struct {
		node *Node
		want bool
	}{
		"differs from the id": {&Node{ID: 3, Name: "n2"}, true},
		"repeats the id":      {&Node{ID: 3, Name: "n3"}, false},
		"63 bytes":            {&Node{Name: text.Untrusted(strings.Repeat("a", 63))}, true},
		"64 bytes":            {&Node{Name: text.Untrusted(strings.Repeat("a", 64))}, false},
		"no name":             {&Node{}, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.node.HasDistinctName(); got != test.want {
				t.Errorf("HasDistinctName() = %t, want %t", got, test.want)
			}
		})
	}
}

// A worker may get new replicas if it is active, or in an unknown state that may mean active. Up to
// Restate 1.3, workers have no state, which reads as provisioning: if all workers are provisioning,
// all are accepted. N2 is always a provisioning worker, and N3 is not a worker.
func TestReplicaCandidateFilter_AcceptsAllWorkersIfNoneHasState(t *testing.T) {
	for name, test := range map[string]struct {
		stateOfN1 cluster.WorkerState
		want      []cluster.NodeID
	}{
		"no worker has a state":   {"provisioning", []cluster.NodeID{1, 2}},
		"N1 is active":            {"active", []cluster.NodeID{1}},
		"N1 has an unknown state": {"paused", []cluster.NodeID{1}},
		"N1 is draining":          {"draining", nil},
	} {
		t.Run(name, func(t *testing.T) {
			nodes := nodesOf(
				&Node{ID: 1, Roles: workerRole, WorkerState: test.stateOfN1},
				&Node{ID: 2, Roles: workerRole, WorkerState: "provisioning"},
				&Node{ID: 3, Roles: metadataRole, WorkerState: "active"},
			)
			if got := cluster.IDs(nodes.Candidates(nodes.ReplicaCandidateFilter())); !slices.Equal(got, test.want) {
				t.Errorf("ReplicaCandidateFilter() accepts %v, want %v", got, test.want)
			}
		})
	}
}

// Members keeps the order of the nodeset, which here lists N1 twice.
func TestMembers_DescribesEachNodeOnce(t *testing.T) {
	eu := cluster.Location{Region: "eu"}
	nodes := nodesOf(
		&Node{ID: 1, Roles: cluster.Roles, StorageState: "read-only", Location: eu},
		&Node{ID: 2, Roles: workerRole},
		&Node{ID: 3, Roles: workerRole, omitted: FieldStorageState},
		&Node{ID: 4},
	)
	want := []cluster.Member{
		{Node: 9, Class: cluster.Unknown},
		{Node: 1, Class: cluster.Registered, State: "read-only", Location: eu},
		{Node: 2, Class: cluster.Registered, Role: cluster.LacksRole},
		{Node: 3, Class: cluster.Registered, Role: cluster.LacksRole, Defect: cluster.StateNotShown},
		{Node: 4, Class: cluster.Registered}, // omitted roles prove nothing
	}
	nodeset := []cluster.NodeID{9, 1, 2, 1, 3, 4}
	if got := nodes.Members(nodeset); !slices.Equal(got, want) {
		t.Errorf("Members(%v) = %+v, want %+v", nodeset, got, want)
	}
}

func TestWithNodes_ReplacesEntriesInCopyOnly(t *testing.T) {
	original := nodesOf(&Node{ID: 1}, &Node{ID: 2})
	changed := original.WithNodes(&Node{ID: 1, Removed: true})

	if original.Get(1).Removed {
		t.Error("N1 is removed in the original, want it unchanged")
	}
	if got := changed.Len(); got != 2 {
		t.Errorf("Len() of the copy = %d, want 2", got)
	}
	registered := changed.Registered(func(*Node) bool { return true })
	if want := []*Node{original.Get(2)}; !slices.Equal(registered, want) {
		t.Errorf("Registered() of the copy = %v, want %v", registered, want)
	}
}

// N2 to N12 are registered at the end of the capture, but not in its nodes configuration. At most
// maxJoinedNodes of them are assumed to have joined in between.
func TestFinish_NodesThatJoinedDuringCaptureAreUndetermined(t *testing.T) {
	builder := builderOf(`{"version":1,"nodes":[[1,"Tombstone"]]}`)
	nodes := builder.Finish(Supplement{NodesAtEnd: []cluster.NodeID{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12}}).Nodes
	for name, test := range map[string]struct {
		id   cluster.NodeID
		want cluster.Class
	}{
		"in the configuration":  {1, cluster.Removed},
		"last within the limit": {1 + maxJoinedNodes, cluster.Undetermined},
		"beyond the limit":      {2 + maxJoinedNodes, cluster.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			if got := nodes.Class(test.id); got != test.want {
				t.Errorf("Class(%v) = %v, want %v", test.id, got, test.want)
			}
		})
	}
}

// The entry of N2 is unreadable, but its id is known. allListed is true if the id of every entry is
// known, which depends on the rest of the document.
func TestUnreadableIDs_AllListedUnlessIDIsLost(t *testing.T) {
	const upToUnreadableN2 = `{"nodes":[[1,"Tombstone"],[2,7]`
	for name, test := range map[string]struct {
		rest          string
		wantAllListed bool
	}{
		"no further entry":         {`]}`, true},
		"entry without an id":      {`,7]}`, false},
		"entry with an invalid id": {`,["x",{}]]}`, false},
		"invalid JSON":             {`,x]}`, false},
		"truncated":                {``, false},
	} {
		t.Run(name, func(t *testing.T) {
			ids, allListed := snapshotOf(upToUnreadableN2 + test.rest).Nodes.UnreadableIDs()
			if !slices.Equal(ids, []cluster.NodeID{2}) {
				t.Errorf("UnreadableIDs() = %v, want [N2]", ids)
			}
			if allListed != test.wantAllListed {
				t.Errorf("UnreadableIDs() returned allListed = %t, want %t", allListed, test.wantAllListed)
			}
		})
	}
}
