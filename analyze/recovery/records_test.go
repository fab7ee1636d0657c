package recovery

import (
	"fmt"
	"math"
	"testing"

	"restate-lint/analyze/durability"
	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/datadir"
)

// The log starts at LSN 50, and a snapshot covers it up to LSN 120. The log is trimmed if a worker
// would otherwise read into a gap.
func TestPlanCatchUp_TrimsForLaggingWorkers(t *testing.T) {
	const none = math.MaxUint64 // the worker has no partition store
	for _, test := range []struct {
		stores   []cluster.LSN
		startLSN cluster.LSN
		trimmed  uint32
		want     string
	}{
		{[]cluster.LSN{100}, 122, 0, "[] map[skip-gaps:[{0 120}]]"},
		{[]cluster.LSN{100}, 122, 60, "[] map[]"},
		{[]cluster.LSN{10}, 122, 0, "[] map[]"},
		{[]cluster.LSN{none}, 122, 0, "[] map[]"},
		{[]cluster.LSN{200, 200}, 200, 0, "[N1 N2] map[]"},
		{[]cluster.LSN{200, 150}, 200, 0, "[N1] map[trim-logs:[{0 200}]]"},
		{[]cluster.LSN{none, 200}, 200, 0, "[N2] map[trim-logs:[{0 200}]]"},
	} {
		r := &Plan{trims: make(map[ActionKind][]logTrim)}
		for i, applied := range test.stores {
			node := &snapshots.Node{ID: cluster.NodeID(i + 1), Roles: []cluster.Role{cluster.RoleWorker}}
			r.usedDirs = append(r.usedDirs,
				&DataDir{node: node, partitions: map[cluster.PartitionID]datadir.PartitionState{0: {AppliedLSN: applied}}})
			if applied == none {
				clear(r.usedDirs[i].partitions)
			}
		}
		p := &seed.Partition{State: datadir.PartitionState{AppliedLSN: test.startLSN}, ReplaySegments: []snapshots.Segment{{BaseLSN: 50}}}
		latest := new(repository.LatestSnapshot)
		latest.MinAppliedLSN = 120
		logs := new(durability.LogCopies)
		logs.Add(1, true, &stores.LogServerState{Loglets: []stores.Loglet{{TrimPoint: test.trimmed}}}, nil)
		r.planCatchUp(p, latest, logs)
		if got := fmt.Sprint(p.Workers, r.trims); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

// A node that was killed before it flushed a partition has an empty store. It was observed to read
// the log from the start, without loading a snapshot, and to wait forever at a gap.
func TestPlanCatchUp_TrimsForEmptyStore(t *testing.T) {
	node := &snapshots.Node{ID: 1, Roles: []cluster.Role{cluster.RoleWorker}}
	r := &Plan{
		trims:    make(map[ActionKind][]logTrim),
		usedDirs: []*DataDir{{node: node, partitions: map[cluster.PartitionID]datadir.PartitionState{0: {}}}},
	}
	latest := new(repository.LatestSnapshot)
	latest.MinAppliedLSN = 120
	r.planCatchUp(&seed.Partition{
		State:          datadir.PartitionState{AppliedLSN: 120},
		ReplaySegments: []snapshots.Segment{{BaseLSN: 1}},
	}, latest, new(durability.LogCopies))
	if len(r.trims[SkipGaps]) != 1 {
		t.Errorf("the trims are %v", r.trims)
	}
}

// A node that has lost the worker role keeps its old partition store, but cannot start from it.
func TestPlanCatchUp_IgnoresStoreOfFormerWorker(t *testing.T) {
	r := &Plan{trims: make(map[ActionKind][]logTrim)}
	for i, role := range []cluster.Role{cluster.RoleWorker, cluster.RoleLogServer, cluster.RoleLogServer} {
		r.usedDirs = append(r.usedDirs, &DataDir{
			node:       &snapshots.Node{ID: cluster.NodeID(i + 1), Roles: []cluster.Role{role}},
			partitions: map[cluster.PartitionID]datadir.PartitionState{0: {AppliedLSN: []cluster.LSN{200, 200, 150}[i]}},
		})
	}
	p := &seed.Partition{State: datadir.PartitionState{AppliedLSN: 200}, ReplaySegments: []snapshots.Segment{{BaseLSN: 1}}}
	r.planCatchUp(p, nil, new(durability.LogCopies))
	if got := fmt.Sprint(p.Workers, r.trims); got != "[N1] map[]" {
		t.Errorf("got the workers and trims %s", got)
	}
}

// If a partition has no surviving state, a worker whose store is empty or missing does not count as
// holding that state.
func TestPlanCatchUp_SelectsOnlyWorkersThatAppliedRecords(t *testing.T) {
	for name, test := range map[string]struct {
		stores map[cluster.PartitionID]datadir.PartitionState
		want   string
	}{
		"no store":    {nil, "[]"},
		"empty store": {map[cluster.PartitionID]datadir.PartitionState{0: {}}, "[]"},
		"one record":  {map[cluster.PartitionID]datadir.PartitionState{0: {AppliedLSN: 1}}, "[N1]"},
	} {
		node := &snapshots.Node{ID: 1, Roles: []cluster.Role{cluster.RoleWorker}}
		r := &Plan{usedDirs: []*DataDir{{node: node, partitions: test.stores}}}
		p := &seed.Partition{State: test.stores[0]}
		r.planCatchUp(p, nil, new(durability.LogCopies))
		if got := fmt.Sprint(p.Workers); got != test.want {
			t.Errorf("%s: the workers are %s, want %s", name, got, test.want)
		}
	}
}
