package rocksdb

import "bytes"

// maxSummaryBytes limits the memory of a walSummary. It is enough for 74,000 loglets with unflushed
// records.
const maxSummaryBytes = 16 << 20

// A walSummary holds the greatest keys that the WALs contain for one column family, so that
// MaxKeyPerPrefix need not replay the WALs. See DB.SummarizeWALs.
type walSummary struct {
	family    *familyState
	prefixLen int
	// maxKeys maps each prefix to its greatest key. A key shorter than prefixLen is its own prefix.
	maxKeys map[string][]byte
	// room is how many more bytes maxKeys may take. It is negative if keys were left out.
	room int
	// isComplete is set once maxKeys covers all readable records.
	isComplete bool
	// budget is the read budget that remained after the WALs were replayed. It is valid only if
	// isComplete is set.
	budget readBudget
}

// SummarizeWALs lets later calls of MaxKeyPerPrefix skip the replay of the WALs, for the named
// column family and prefixes of up to prefixLen bytes. It reads nothing itself. All column families
// share the WALs, so the next pass over any column family collects the greatest keys as a side
// effect.
//
// If the keys need too much memory, MaxKeyPerPrefix replays the WALs as usual. Call the returned
// function to free the keys.
func (db *DB) SummarizeWALs(name string, prefixLen int) (release func()) {
	db.summary = walSummary{
		family:    db.familyByName(name),
		prefixLen: prefixLen,
		maxKeys:   make(map[string][]byte),
		room:      int(min(newReadBudget(db.size), maxSummaryBytes)),
	}
	return func() { db.summary = walSummary{} }
}

// add records an unflushed write to s.family. Adding a write again has no effect.
func (s *walSummary) add(write keyVersion) {
	prefix := write.key[:min(len(write.key), s.prefixLen)]
	before, isKnown := s.maxKeys[string(prefix)]
	if write.op == opDeleteRange || bytes.Compare(write.key, before) <= 0 {
		return
	}
	if !isKnown {
		s.room -= len(prefix) + keyVersionOverhead
	}
	if s.room -= max(len(write.key)-len(before), 0); s.room >= 0 {
		s.maxKeys[string(prefix)] = append(before[:0], write.key...)
	}
}

// covers reports whether the summary can replace a replay of the WALs that looks for the greatest
// key of each prefix of prefixLen bytes in the given column family. It returns false for a
// prefixLen of 0, which asks for all writes.
func (s *walSummary) covers(family *familyState, prefixLen int) bool {
	return s.isComplete && s.family == family && 0 < prefixLen && prefixLen <= s.prefixLen
}
