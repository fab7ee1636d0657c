package durability_test

import (
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze/durability"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/datadir"
	"restate-lint/snapshots/text"
)

// A logStore is the content of one log store, by loglet.
type logStore struct {
	tails, trimPoints map[cluster.LogletID]uint64
	records           map[cluster.LogletID][]datadir.Record
}

// copyOf returns LogCopies that consist of this store, taken from the given node.
func (s logStore) copyOf(node cluster.NodeID, isCurrent bool) *durability.LogCopies {
	state, copies := new(stores.LogServerState), new(durability.LogCopies)
	for id, tail := range s.tails {
		state.Loglets = append(state.Loglets, stores.Loglet{ID: uint64(id), LocalTail: tail, TrimPoint: uint32(s.trimPoints[id])})
	}
	copies.Add(node, isCurrent, state, s.records)
	return copies
}

// For a random segment chain with random lost records, Replay advances up to the first missing
// record, and counts all later records as lost.
func TestReplay_StopsAtFirstMissingRecord(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		const log = cluster.LogID(2)
		var chain []snapshots.Segment
		l := logStore{tails: make(map[cluster.LogletID]uint64), records: make(map[cluster.LogletID][]datadir.Record)}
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
		p := l.copyOf(1, true).Replay(log, &snapshots.Log{ID: log, Segments: chain}, start)
		if p.LastLSN != until || p.LostRecords != uint64(max(next-1, until)-until) || p.Truncated != (until != next-1) {
			t.Fatalf("up to %d with %d lost (truncated: %v), and it is up to %d of %d", p.LastLSN, p.LostRecords,
				p.Truncated, until, next-1)
		}
		if p.LastRecordTime != nil && p.LastRecordTime.UnixNano() != int64(until) {
			t.Fatalf("the last record is of %d, and not %d", p.LastRecordTime.UnixNano(), until)
		}
		read := until > start // the partition must read segments to get from start to until
		if read != (len(p.Segments) > 0) || read && p.Segments[0].BaseLSN > start+1 ||
			int(p.NextSegmentIndex) != len(sizes) {
			t.Fatalf("from %d to %d with %+v", start, until, p)
		}
	})
}

// Replay starts at the applied LSN of a store or snapshot. It stops at a missing or trimmed record
// after that LSN, and reports a log that ends before it as truncated.
func TestReplay_StartsAtAppliedLSN(t *testing.T) {
	r := snapshots.NewReader("")
	made := testcluster.Cluster{Logs: 1, Segments: 1}
	r.ReadFile(text.FromBytes("bifrost_config.json", made.LogsConfig()), "", false)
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
		l := logStore{
			tails:      map[cluster.LogletID]uint64{id: 101},
			trimPoints: map[cluster.LogletID]uint64{id: uint64(test.trimmed)}, records: make(map[cluster.LogletID][]datadir.Record),
		}
		for offset := uint64(test.trimmed) + 1; offset <= 100; offset++ {
			if offset != uint64(test.missing) {
				l.records[id] = append(l.records[id], datadir.Record{Offset: offset})
			}
		}
		if p := l.copyOf(segment.Placement.Nodeset[0], true).Replay(0, s.Logs.Get(0), test.applied); p.LastLSN != test.until ||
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
	records := map[cluster.LogletID][]datadir.Record{id: {{Offset: 1}}}
	oneRecord := logStore{tails: map[cluster.LogletID]uint64{id: 2}, records: records}
	withLaterLoglet := logStore{tails: map[cluster.LogletID]uint64{id: 2, id + 1: 5}, records: records}
	for name, l := range map[string]*durability.LogCopies{
		"only a backup has the open segment":  oneRecord.copyOf(1, false),
		"the metadata is older than the disk": withLaterLoglet.copyOf(1, true),
	} {
		if p := l.Replay(0, log, 0); p.LastLSN != 1 || !p.Truncated {
			t.Errorf("%s: %+v", name, p)
		}
	}
	sealed := &snapshots.Log{Segments: append(log.Segments, snapshots.Segment{
		BaseLSN:   8,
		Loglet:    id + 1,
		Placement: log.Segments[0].Placement,
	})}
	if p := new(durability.LogCopies).Replay(0, sealed, 0); p.LostRecords != 0 || !p.Truncated {
		t.Errorf("lost records are counted although no node has the open segment: %+v", p)
	}
	local := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1, Kind: snapshots.Local}}}
	if p := new(durability.LogCopies).Replay(0, local, 0); !p.Truncated {
		t.Errorf("a local segment counts as read: %+v", p)
	}
	if p := oneRecord.copyOf(2, false).Replay(0, log, 0); p.LastLSN != 0 || !p.Truncated {
		t.Errorf("a node outside of the nodeset counts: %+v", p)
	}
}
