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

// Any chain, any copies: a partition reads one segment after the other, until a record is missing. What is gone is the rest.
func TestLogsAreReadUpToAMissingRecord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const log = cluster.LogID(2)
		var chain []snapshots.Segment
		l := &leftover{has: []cluster.NodeID{1}, current: []cluster.NodeID{1}, tails: make(map[cluster.LogletID]uint64), records: make(map[cluster.LogletID][]datadir.Record)}
		start := cluster.LSN(rapid.IntRange(0, 30).Draw(t, "start"))
		next, until, broken, sizes := cluster.OldestLSN, start, false, rapid.SliceOfN(rapid.IntRange(0, 12), 1, 4).Draw(t, "sizes")
		for i, size := range sizes {
			id := cluster.NewLogletID(log, cluster.SegmentIndex(i))
			chain = append(chain, snapshots.Segment{BaseLSN: next, Index: cluster.SegmentIndex(i), Loglet: id, Kind: snapshots.Replicated, Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1}}})
			for offset := 1; offset <= size; offset, next = offset+1, next+1 {
				if last := offset == size && i == len(sizes)-1; last || rapid.IntRange(0, 19).Draw(t, "kept") > 0 { // nobody knows of more
					l.records[id] = append(l.records[id], datadir.Record{Offset: uint64(offset), Written: uint64(next)})
					l.tails[id] = uint64(offset) + 1
					if !broken && next == until+1 {
						until = next
					}
				} else if next > until {
					broken = true
				}
			}
		}
		p := l.follow(seed.Partition{Partition: snapshots.Partition{Log: log}, Known: datadir.Partition{Applied: start}}, &snapshots.Log{ID: log, Segments: chain})
		if p.Until != until || p.Gone != uint64(max(next-1, until)-until) || p.Cut != (until != next-1) {
			t.Fatalf("up to %d with %d gone (cut: %v), and it is up to %d of %d", p.Until, p.Gone, p.Cut, until, next-1)
		}
		if p.Last != nil && p.Last.UnixNano() != int64(until) {
			t.Fatalf("the last record is of %d, and not %d", p.Last.UnixNano(), until)
		}
		read := until > start // it has to find all records in between
		if read != (len(p.begin.Older) > 0) || read && p.begin.Older[0].BaseLSN > start+1 || int(p.begin.Index) != len(sizes) {
			t.Fatalf("from %d to %d with %+v", start, until, p.begin)
		}
	})
}

// A partition begins with its store or a snapshot. What is trimmed behind them is nowhere, and a log cannot end before a snapshot.
func TestPartitionsGoOnWithWhatTheyHave(t *testing.T) {
	r := snapshots.NewReader("")
	made := testcluster.Cluster{Logs: 1, Segments: 1}
	r.File(text.FromBytes("bifrost_config.json", made.LogsConfig()), "", false)
	r.File(text.FromBytes("partition_table.json", made.PartitionTable()), "", false)
	s := r.Snapshot()
	segment := s.Logs.Get(0).Tail()
	for _, test := range []struct {
		kept, missing, trimmed, until cluster.LSN
		anew                          bool
	}{
		{kept: 30, missing: 10, until: 100},
		{kept: 30, missing: 40, until: 39, anew: true},
		{kept: 30, trimmed: 30, until: 100},
		{kept: 30, trimmed: 31, until: 30, anew: true},
		{kept: 99, until: 100},
		{kept: 100, trimmed: 100, until: 100},
		{kept: 101, until: 101, anew: true},
		{missing: 1, anew: true},
	} {
		id := segment.Loglet
		l := &leftover{
			has: segment.Placement.Nodeset[:1], current: segment.Placement.Nodeset[:1],
			tails: map[cluster.LogletID]uint64{id: 101}, trims: map[cluster.LogletID]uint64{id: uint64(test.trimmed)}, records: make(map[cluster.LogletID][]datadir.Record),
		}
		for offset := uint64(test.trimmed) + 1; offset <= 100; offset++ {
			if offset != uint64(test.missing) {
				l.records[id] = append(l.records[id], datadir.Record{Offset: offset})
			}
		}
		begin := seed.Partition{Partition: *s.Partitions.Get(0), Known: datadir.Partition{Applied: test.kept}}
		if p := l.follow(begin, s.Logs.Get(0)); p.Until != test.until || p.Gone != uint64(max(test.until, 100)-test.until) || p.Cut != test.anew {
			t.Errorf("%+v: got %+v", test, p)
		}
	}
}

// All records may be there, and still nobody knows whether the log ends with them.
func TestLogsThatMayGoOn(t *testing.T) {
	id := cluster.NewLogletID(0, 0)
	log := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1, Loglet: id, Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1}}}}}
	one, records := []cluster.NodeID{1}, map[cluster.LogletID][]datadir.Record{id: {{Offset: 1}}}
	for name, l := range map[string]*leftover{
		"only a backup has the open segment":  {has: one, tails: map[cluster.LogletID]uint64{id: 2}, records: records},
		"the metadata is older than the disk": {has: one, current: one, tails: map[cluster.LogletID]uint64{id: 2, id + 1: 5}, records: records},
	} {
		if p := l.follow(seed.Partition{}, log); p.Until != 1 || !p.Cut {
			t.Errorf("%s: %+v", name, p)
		}
	}
	sealed := &snapshots.Log{Segments: append(log.Segments, snapshots.Segment{BaseLSN: 8, Loglet: id + 1, Placement: log.Segments[0].Placement})}
	if p := new(leftover).follow(seed.Partition{}, sealed); p.Gone != 0 || !p.Cut {
		t.Errorf("nobody has the open segment, and the lost records are counted: %+v", p)
	}
	local := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1, Kind: snapshots.Local}}}
	if p := new(leftover).follow(seed.Partition{}, local); !p.Cut {
		t.Errorf("a local segment counts as read: %+v", p)
	}
	stray := &leftover{has: []cluster.NodeID{2}, tails: map[cluster.LogletID]uint64{id: 2}, records: records}
	if p := stray.follow(seed.Partition{}, log); p.Until != 0 || !p.Cut {
		t.Errorf("a node outside of the nodeset counts: %+v", p)
	}
}

// A log has the records from 50 on, and a snapshot those up to 120. Workers that would read towards a gap get a trimmed log.
func TestWorkersThatAreBehind(t *testing.T) {
	const none = math.MaxUint64 // the worker has no store
	for _, test := range []struct {
		stores  []cluster.LSN
		begins  cluster.LSN
		trimmed uint64
		want    string
	}{
		{[]cluster.LSN{100}, 122, 0, "[] map[skip-gaps:[{0 120}]]"},
		{[]cluster.LSN{100}, 122, 60, "[] map[]"},
		{[]cluster.LSN{10}, 122, 0, "[] map[]"},
		{[]cluster.LSN{none}, 122, 0, "[] map[]"},
		{[]cluster.LSN{200, 200}, 200, 0, "[N1 N2] map[]"},
		{[]cluster.LSN{200, 150}, 200, 0, "[N1] map[trim-logs:[{0 200}]]"},
		{[]cluster.LSN{none, 200}, 200, 0, "[N2] map[trim-logs:[{0 200}]]"},
	} {
		r := &Plan{trims: make(map[Kind][]trim)}
		for i, applied := range test.stores {
			node := &snapshots.Node{ID: cluster.NodeID(i + 1), Roles: []cluster.Role{cluster.RoleWorker}}
			r.left = append(r.left, &DataDir{node: node, partitions: map[cluster.PartitionID]datadir.Partition{0: {Applied: applied}}})
			if applied == none {
				clear(r.left[i].partitions)
			}
		}
		p := &seed.Partition{Known: datadir.Partition{Applied: test.begins}, Older: []snapshots.Segment{{BaseLSN: 50}}}
		latest := new(repository.LatestSnapshot)
		latest.MinAppliedLSN = 120
		r.catchUp(p, latest, &leftover{trims: map[cluster.LogletID]uint64{0: test.trimmed}})
		if got := fmt.Sprint(p.Workers, r.trims); got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
}

// The node was killed before it had written anything of the partition. It read the log from its first record on, and waited at a gap for ever.
func TestAnEmptyStoreLoadsNoSnapshot(t *testing.T) {
	node := &snapshots.Node{ID: 1, Roles: []cluster.Role{cluster.RoleWorker}}
	r := &Plan{trims: make(map[Kind][]trim), left: []*DataDir{{node: node, partitions: map[cluster.PartitionID]datadir.Partition{0: {}}}}}
	latest := new(repository.LatestSnapshot)
	latest.MinAppliedLSN = 120
	r.catchUp(&seed.Partition{Known: datadir.Partition{Applied: 120}, Older: []snapshots.Segment{{BaseLSN: 1}}}, latest, new(leftover))
	if len(r.trims[SkipGaps]) != 1 {
		t.Errorf("the trims are %v", r.trims)
	}
}
