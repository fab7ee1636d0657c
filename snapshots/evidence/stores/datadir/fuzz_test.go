package datadir

import (
	"encoding/binary"
	"io/fs"
	"runtime"
	"testing"

	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/internal/rocksdb"
)

// addSeedValues calls add three times for each entry in a column family of a fixture: with the
// value, its first half, and the value with one flipped bit.
func addSeedValues(f *testing.F, dir, family string, add func(key string, value []byte)) {
	db, err := rocksdb.Open(rocksDBFixtures, dir)
	if err != nil {
		f.Fatal(err)
	}
	for entry := range db.Scan(family) {
		add(string(entry.Key), entry.Value)
		add(string(entry.Key), entry.Value[:len(entry.Value)/2])
		if len(entry.Value) > 0 {
			entry.Value[len(entry.Value)*2/3] ^= 8
			add(string(entry.Key), entry.Value)
		}
	}
}

// checkBoundedRead runs Read on directory "m". It fails the test if Read allocates too much
// for an input of size bytes, or returns an inconsistent store.
func checkBoundedRead(t *testing.T, files fs.FS, size int) {
	t.Helper()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	found, _ := Read(files, "m")
	runtime.ReadMemStats(&after)
	if got, limit := after.TotalAlloc-before.TotalAlloc, uint64(max(size, 1<<10))<<10; got > limit {
		t.Errorf("Read() allocated %d bytes for an input of %d, want at most %d", got, size, limit)
	}
	for _, s := range found {
		for _, v := range s.Values {
			if len(v.Key) > size {
				t.Errorf("a key has %d bytes, want at most the %d of the input", len(v.Key), size)
			}
			if len(v.Payload) > size {
				t.Errorf("a payload has %d bytes, want at most the %d of the input", len(v.Payload), size)
			}
		}
		r := s.Raft
		if r == nil {
			continue
		}
		if r.SourceMember >= len(r.Members) {
			t.Fatalf("SourceMember = %d, want one of the %d members", r.SourceMember, len(r.Members))
		}
		if last := r.Members[r.SourceMember].LastEntry.Index; r.CommitIndex > last {
			t.Errorf("CommitIndex = %d, want at most the last entry, %d", r.CommitIndex, last)
		}
	}
}

func FuzzRaft(f *testing.F) {
	f.Add("snapshot", []byte(nil), []byte(nil), []byte(nil))
	var entries [][]byte
	addSeedValues(f, "raft-crash", "data", func(_ string, value []byte) { entries = append(entries, append([]byte{}, value...)) })
	i := 0
	addSeedValues(f, "raft-crash", "metadata", func(key string, value []byte) {
		f.Add(key, append([]byte{}, value...), entries[i], entries[i+1])
		i += 5
	})
	f.Add("snapshot", []byte(new(serverBuilder).Bootstrap(1, 1, 1, 1, 1).Writes[3].Value), encodeWrite("a", 1, 0), encodeWrite("a", 0, 1))
	f.Fuzz(func(t *testing.T, key string, value, first, second []byte) {
		l := new(serverBuilder).Bootstrap(1, 1, 1, 0, 1)
		l.Put(2, key, value)
		l.Put(1, entryKey(2), first)
		l.Put(1, entryKey(3), second)
		checkBoundedRead(t, l.Files("m"), 1<<10+len(key)+len(value)+len(first)+len(second))
	})
}

func entryKey(index uint64) string {
	return string(binary.BigEndian.AppendUint64([]byte{raftLogPrefix}, index))
}

func FuzzLogServer(f *testing.F) {
	addSeedValues(f, "log-server-killed", "metadata", func(key string, value []byte) { f.Add([]byte(key), append([]byte{}, value...)) })
	f.Fuzz(func(t *testing.T, key, value []byte) {
		writes := []testrocksdb.Write{
			{Family: 2, Op: testrocksdb.Put, Key: "s\x00\x00\x00\x00\x00\x00\x00\x01"},
			{Family: 2, Op: testrocksdb.Merge, Key: string(key), Value: string(value)},
			{Family: 2, Op: testrocksdb.Put, Key: string(key) + "x", Value: string(value)},
			{Family: 1, Op: testrocksdb.Put, Key: string(value), Value: string(key)},
		}
		log := testrocksdb.Log{}.Encode(testrocksdb.EncodeBatch(1, writes...))
		families := []testrocksdb.Family{{}, {ID: 1, Name: "data"}, {ID: 2, Name: "metadata"}}
		files := testrocksdb.Database("m", map[uint64][]byte{4: log}, nil, families...)
		checkBoundedRead(t, files, 1<<10+2*len(key)+3*len(value))
		if found, _ := Read(files, "m"); len(found) == 1 && found[0].Kind == stores.LogServer {
			for _, l := range found[0].LogServer.Loglets {
				if l.LocalTail <= uint64(l.TrimPoint) {
					t.Errorf("loglet %d has the tail %d, want it after the trim point %d", l.ID, l.LocalTail, l.TrimPoint)
				}
			}
		}
	})
}
