package rocksdb

import (
	"bytes"
	"errors"
	"iter"
	"maps"
	"slices"
)

// An Entry is what a key has come to. Its bytes belong to whoever gets it.
type Entry struct {
	Key []byte
	// Value is what was put last; nil where nothing was, or where it was deleted.
	Value []byte
	// Operands were merged into the value since, oldest first. What that means is known to who wrote them.
	Operands [][]byte
	// Sequence is that of the newest write of the key; 0 where RocksDB did not keep it.
	Sequence uint64
}

// Scan yields the keys of a column family in ascending order, but for those that were deleted. For a family that the
// database does not have it yields nothing.
func (db *DB) Scan(name string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		versions, deletions := db.versions(name)
		for len(versions) > 0 {
			key, n := versions[0].key, 1
			for n < len(versions) && bytes.Equal(versions[n].key, key) {
				n++
			}
			entry, ok := db.entry(versions[:n], deletions.at(key))
			versions = versions[n:]
			if ok && !yield(entry) {
				return
			}
		}
	}
}

const (
	// maxMemory bounds what is held of a family, in bytes.
	maxMemory = 1 << 30
	// versionSize is about what a version takes besides its bytes.
	versionSize = 160
)

// room returns what takes some bytes of the memory that there is for an answer, and reports whether they were left.
func (db *DB) room() func(bytes int) bool {
	room := min(maxExpanded(int(min(db.size, maxMemory))), maxMemory)
	return func(bytes int) bool {
		room -= bytes + versionSize
		if room < 0 {
			db.problem("", errors.New("the database holds more than is read"))
		}
		return room >= 0
	}
}

// each calls tell for what write-ahead logs and tables hold of a family, until it returns false. Of the tables it reads the blocks that table.versions does.
func (db *DB) each(name string, prefix int, wanted func(after, last []byte) bool, tell func(version) bool) {
	f, more := db.find(name), true
	if f == nil {
		return
	}
	visit := func(v version) { more = more && tell(v) }
	db.eachWrite(f, func(v version) bool { visit(v); return more })
	db.eachStored(f, prefix, func(after, last []byte) bool { return more && (wanted == nil || wanted(after, last)) }, visit)
}

// versions returns all that tables and write-ahead logs hold of a family, in order.
func (db *DB) versions(name string) (versions []version, deletions rangeTombstones) {
	room := db.room()
	db.each(name, 0, nil, func(v version) bool {
		if !room(len(v.key) + len(v.value)) {
			return false
		}
		v.key, v.value = bytes.Clone(v.key), append([]byte{}, v.value...)
		if v.op == opDeleteRange {
			deletions.ahead = append(deletions.ahead, v)
		} else {
			versions = append(versions, v)
		}
		return true
	})
	slices.SortFunc(versions, compareVersions)
	slices.SortFunc(deletions.ahead, compareVersions)
	return versions, deletions
}

// entry is what the versions of a key, newest first, come to. Those before a sequence number were deleted.
func (db *DB) entry(versions []version, deleted uint64) (e Entry, ok bool) {
	e = Entry{Key: versions[0].key, Sequence: versions[0].sequence}
	for _, v := range versions {
		if v.op == opMerge && v.sequence >= deleted {
			e.Operands = append(e.Operands, v.value)
			continue
		}
		switch {
		case v.sequence < deleted, v.op == opDelete, v.op == opSingleDelete:
		case v.op == opPut:
			e.Value = v.value
		default:
			db.problem("", errors.New("some values are of a kind that is not supported, and were left out"))
		}
		break
	}
	slices.Reverse(e.Operands)
	return e, e.Value != nil || len(e.Operands) > 0
}

// A rangeTombstones answers which range deletions cover a key, for ascending keys.
type rangeTombstones struct{ ahead, active []version }

// at returns the highest sequence number of the deletions that cover a key; 0 where there is none.
func (c *rangeTombstones) at(key []byte) (sequence uint64) {
	for len(c.ahead) > 0 && bytes.Compare(c.ahead[0].key, key) <= 0 {
		c.active = append(c.active, c.ahead[0])
		c.ahead = c.ahead[1:]
	}
	c.active = slices.DeleteFunc(c.active, func(v version) bool { return bytes.Compare(v.value, key) <= 0 })
	for _, v := range c.active {
		sequence = max(sequence, v.sequence)
	}
	return sequence
}

// Highest yields the highest key of each prefix of the given length, in bytes, among the keys of a column family, in
// ascending order. Keys that were deleted count, and shorter ones do not. It reads little more than the indexes of tables.
func (db *DB) Highest(name string, prefix int) iter.Seq[[]byte] {
	room, highest := db.room(), make(map[string][]byte)
	db.each(name, prefix, nil, func(v version) bool {
		if len(v.key) < prefix || v.op == opDeleteRange {
			return true
		}
		before, ok := highest[string(v.key[:prefix])]
		if !ok && !room(len(v.key)+prefix) {
			return false
		}
		if bytes.Compare(v.key, before) > 0 {
			highest[string(v.key[:prefix])] = append(before[:0], v.key...)
		}
		return true
	})
	return slices.Values(slices.SortedFunc(maps.Values(highest), bytes.Compare))
}

// Writes yields what tables and write-ahead logs hold of a column family, in no order: each write for itself, and those that were replaced or deleted since as
// well. Of the tables it reads only the blocks that are wanted: they have keys behind the first of the two, up to the last. An entry is valid until the next one.
func (db *DB) Writes(name string, wanted func(after, last []byte) bool) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		db.each(name, 0, wanted, func(v version) bool {
			return v.op != opPut || yield(Entry{Key: v.key, Value: v.value, Sequence: v.sequence})
		})
	}
}
