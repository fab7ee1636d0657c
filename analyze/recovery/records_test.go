package recovery

import (
	"fmt"
	"math"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/stores/datadir"
	"restate-lint/snapshots/text"
)

// For a random segment chain with random lost records, replay advances up to the first missing
// record, and counts all later records as lost.
func TestReplay_StopsAtFirstMissingRecord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const log = cluster.LogID(2)
		var chain []snapshots.Segment
		l := &survivingLogs{
			nodes:         []cluster.NodeID{1},
			upToDateNodes: []cluster.NodeID{1},
			tails:         make(map[cluster.LogletID]uint64),
			records:       make(map[cluster.LogletID][]datadir.Record),
		}
		start := cluster.LSN(rapid.IntRange(0, 30).Draw(t, "start"))
		next, until, broken, sizes := cluster.OldestLSN, start, false, rapid.SliceOfN(rapid.IntRange(0, 12), 1, 4).Draw(t, "sizes")
		for i, size := range sizes {
			id := cluster.NewLogletID(log, cluster.SegmentIndex(i))
			chain = append(chain, snapshots.Segment{
				BaseLSN:   next,
				Index:     cluster.SegmentIndex(i),
				Loglet:    id,
				Kind:      snapshots.Replicated,
				Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1}},
			})
			for offset := 1; offset <= size; offset, next = offset+1, next+1 {
				// always keep the last record, which marks the end of the log
				if last := offset == size && i == len(sizes)-1; last || rapid.IntRange(0, 19).Draw(t, "kept") > 0 {
					l.records[id] = append(l.records[id], datadir.Record{Offset: uint64(offset), CreatedAtNanos: uint64(next)})
					l.tails[id] = uint64(offset) + 1
					if !broken && next == until+1 {
						until = next
					}
				} else if next > until {
					broken = true
				}
			}
		}
		p := l.replay(seed.Partition{Partition: snapshots.Partition{Log: log}, State: datadir.PartitionState{AppliedLSN: start}}, &snapshots.Log{
			ID:       log,
			Segments: chain,
		})
		if p.RecoveredLSN != until || p.LostRecords != uint64(max(next-1, until)-until) || p.Truncated != (until != next-1) {
			t.Fatalf("up to %d with %d gone (cut: %v), and it is up to %d of %d", p.RecoveredLSN, p.LostRecords, p.Truncated, until, next-1)
		}
		if p.LastRecordTime != nil && p.LastRecordTime.UnixNano() != int64(until) {
			t.Fatalf("the last record is of %d, and not %d", p.LastRecordTime.UnixNano(), until)
		}
		read := until > start // the partition must read segments to get from start to until
		if read != (len(p.initial.ReplaySegments) > 0) || read && p.initial.ReplaySegments[0].BaseLSN > start+1 ||
			int(p.initial.NewSegmentIndex) != len(sizes) {
			t.Fatalf("from %d to %d with %+v", start, until, p.initial)
		}
	})
}

// replay starts at the applied LSN of a store or snapshot. It stops at a missing or trimmed record
// after that LSN, and reports a log that ends before it as truncated.
func TestReplay_StartsAtAppliedLSN(t *testing.T) {
	r := snapshots.NewReader("")
	made := testcluster.Cluster{Logs: 1, Segments: 1}
	r.ReadFile(text.FromBytes("bifrost_config.json", made.LogsConfig()), "", false)
	r.ReadFile(text.FromBytes("partition_table.json", made.PartitionTable()), "", false)
	s := r.Snapshot()
	segment := s.Logs.Get(0).Tail()
	for _, test := range []struct {
		applied, missing, trimmed, until cluster.LSN
		truncated                        bool
	}{
		{applied: 30, missing: 10, until: 100},
		{applied: 30, missing: 40, until: 39, truncated: true},
		{applied: 30, trimmed: 30, until: 100},
		{applied: 30, trimmed: 31, until: 30, truncated: true},
		{applied: 99, until: 100},
		{applied: 100, trimmed: 100, until: 100},
		{applied: 101, until: 101, truncated: true},
		{missing: 1, truncated: true},
	} {
		id := segment.Loglet
		l := &survivingLogs{
			nodes: segment.Placement.Nodeset[:1], upToDateNodes: segment.Placement.Nodeset[:1],
			tails:      map[cluster.LogletID]uint64{id: 101},
			trimPoints: map[cluster.LogletID]uint64{id: uint64(test.trimmed)}, records: make(map[cluster.LogletID][]datadir.Record),
		}
		for offset := uint64(test.trimmed) + 1; offset <= 100; offset++ {
			if offset != uint64(test.missing) {
				l.records[id] = append(l.records[id], datadir.Record{Offset: offset})
			}
		}
		begin := seed.Partition{Partition: *s.Partitions.Get(0), State: datadir.PartitionState{AppliedLSN: test.applied}}
		if p := l.replay(begin, s.Logs.Get(0)); p.RecoveredLSN != test.until ||
			p.LostRecords != uint64(max(test.until, 100)-test.until) || p.Truncated != test.truncated {
			t.Errorf("%+v: got %+v", test, p)
		}
	}
}

// A partition is reported as truncated if the end of its log is unknown, even if no record is known
// to be missing.
func TestReplay_UnknownTail(t *testing.T) {
	id := cluster.NewLogletID(0, 0)
	log := &snapshots.Log{Segments: []snapshots.Segment{{
		BaseLSN:   1,
		Loglet:    id,
		Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1}},
	}}}
	one, records := []cluster.NodeID{1}, map[cluster.LogletID][]datadir.Record{id: {{Offset: 1}}}
	for name, l := range map[string]*survivingLogs{
		"only a backup has the open segment": {nodes: one, tails: map[cluster.LogletID]uint64{id: 2}, records: records},
		"the metadata is older than the disk": {
			nodes:         one,
			upToDateNodes: one,
			tails:         map[cluster.LogletID]uint64{id: 2, id + 1: 5},
			records:       records,
		},
	} {
		if p := l.replay(seed.Partition{}, log); p.RecoveredLSN != 1 || !p.Truncated {
			t.Errorf("%s: %+v", name, p)
		}
	}
	sealed := &snapshots.Log{Segments: append(log.Segments, snapshots.Segment{
		BaseLSN:   8,
		Loglet:    id + 1,
		Placement: log.Segments[0].Placement,
	})}
	if p := new(survivingLogs).replay(seed.Partition{}, sealed); p.LostRecords != 0 || !p.Truncated {
		t.Errorf("lost records are counted although no node has the open segment: %+v", p)
	}
	local := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1, Kind: snapshots.Local}}}
	if p := new(survivingLogs).replay(seed.Partition{}, local); !p.Truncated {
		t.Errorf("a local segment counts as read: %+v", p)
	}
	stray := &survivingLogs{nodes: []cluster.NodeID{2}, tails: map[cluster.LogletID]uint64{id: 2}, records: records}
	if p := stray.replay(seed.Partition{}, log); p.RecoveredLSN != 0 || !p.Truncated {
		t.Errorf("a node outside of the nodeset counts: %+v", p)
	}
}

// The log starts at LSN 50, and a snapshot covers it up to LSN 120. The log is trimmed if a worker
// would otherwise read into a gap.
func TestPlanCatchUp_TrimsForLaggingWorkers(t *testing.T) {
	const none = math.MaxUint64 // the worker has no partition store
	for _, test := range []struct {
		stores   []cluster.LSN
		startLSN cluster.LSN
		trimmed  uint64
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
		r.planCatchUp(p, latest, &survivingLogs{trimPoints: map[cluster.LogletID]uint64{0: test.trimmed}})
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
	}, latest, new(survivingLogs))
	if len(r.trims[SkipGaps]) != 1 {
		t.Errorf("the trims are %v", r.trims)
	}
}
