package rocksdb

import "bytes"

// maxSummaryBytes limits the memory of a walSummary. It is enough for 74,000 loglets with unflushed
// records.
const maxSummaryBytes = 16 << 20

// A walSummary has all that MaxKeyPerPrefix needs of the WALs for one column family.
type walSummary struct {
	family    *familyState
	prefixLen int
	// maxKeys has the greatest key for each prefix. A key shorter than prefixLen is its own prefix.
	maxKeys map[string][]byte
	// room is how many more bytes maxKeys may take. It is negative if keys were left out.
	room int
	// isComplete is set once maxKeys covers all readable records.
	isComplete bool
	// budget is what a replay of the WALs leaves of the budget of a pass, if isComplete is set.
	budget readBudget
}

// SummarizeWALs saves MaxKeyPerPrefix the replay of the WALs, for the named column family and
// prefixes of up to prefixLen bytes. All column families share the WALs, so the next pass over
// any of them collects the greatest keys too. If these need too much memory, MaxKeyPerPrefix
// replays the WALs as usual. The caller frees the keys with release.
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

// covers reports whether s can replace a replay that seeks the greatest keys of family by their
// first prefixLen bytes. A prefixLen of 0 asks for all writes.
func (s *walSummary) covers(family *familyState, prefixLen int) bool {
	return s.isComplete && s.family == family && 0 < prefixLen && prefixLen <= s.prefixLen
}
