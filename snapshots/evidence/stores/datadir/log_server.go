package datadir

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"

	"restate-lint/snapshots/evidence/stores"
)

// The prefix bytes of a log server's keys. The 8-byte loglet id follows and, in record keys, the
// 8-byte offset.
const (
	recordPrefix     = 'd'
	sealPrefix       = 'Z'
	trimPointPrefix  = 't'
	sequencerPrefix  = 's'
	globalTailPrefix = 'g'
	localTailPrefix  = 'l' // not written by Restate 1.7 and earlier
)

const logletKeySize = 9

func isLogletKey(key []byte) bool {
	return len(key) == logletKeySize &&
		slices.Contains([]byte{sealPrefix, trimPointPrefix, sequencerPrefix, globalTailPrefix, localTailPrefix}, key[0])
}

// readLogServer reads the state of each loglet from a log server's database, without scanning all
// records.
func readLogServer(dir dbDir) *stores.Store {
	state := &stores.LogServerState{}
	store := &stores.Store{Kind: stores.LogServer, Name: dir.name, LogServer: state}
	loglets := make(map[uint64]*stores.Loglet)
	ensureLoglet := func(id uint64) *stores.Loglet {
		if loglets[id] == nil {
			loglets[id] = &stores.Loglet{ID: id, LocalTail: 1}
		}
		return loglets[id]
	}
	reportMalformed := func(id uint64, key byte) {
		if len(store.ReadErrors) < maxReadErrors {
			store.ReadErrors = append(store.ReadErrors, stores.ReadError{
				Source: dir.name,
				Reason: fmt.Sprintf("loglet %d_%d: the value of %q is malformed", id>>32, uint32(id), key),
			})
		}
	}
	for entry := range dir.db.Scan("metadata") {
		if string(entry.Key) == storageMarkerKey {
			_, node, err := parseStorageMarker(entry.Value)
			if err != nil {
				store.ReadErrors = append(store.ReadErrors, stores.ReadError{
					Source: dir.name,
					Reason: storageMarkerKey + ": " + err.Error(),
				})
			}
			state.NodeID = node
			continue
		}
		if !isLogletKey(entry.Key) {
			continue
		}
		id := binary.BigEndian.Uint64(entry.Key[1:])
		loglet := ensureLoglet(id)
		values := entry.Operands // trim points are merge operands, and the highest one applies
		if entry.Value != nil {
			values = append(values, entry.Value)
		}
		for _, value := range values {
			if !applyLogletValue(loglet, entry.Key[0], value) {
				reportMalformed(id, entry.Key[0])
			}
		}
	}
	for key := range dir.db.MaxKeyPerPrefix("data", logletKeySize) {
		if len(key) != logletKeySize+8 || key[0] != recordPrefix {
			continue
		}
		id := binary.BigEndian.Uint64(key[1:])
		offset := binary.BigEndian.Uint64(key[logletKeySize:])
		if offset > math.MaxUint32 {
			reportMalformed(id, recordPrefix)
			continue
		}
		ensureLoglet(id).LocalTail = offset + 1
	}
	for _, id := range slices.Sorted(maps.Keys(loglets)) {
		loglet := loglets[id]
		loglet.LocalTail = max(loglet.LocalTail, uint64(loglet.TrimPoint)+1)
		state.Loglets = append(state.Loglets, *loglet)
	}
	if state.NodeID == 0 && len(state.Loglets) > 0 {
		store.ReadErrors = append(store.ReadErrors, stores.ReadError{Reason: "records no node id"})
	}
	store.ReadErrors = slices.Concat(dir.db.ReadErrors(), store.ReadErrors)
	store.Size = dir.db.Size()
	store.Format = dir.describeFormat()
	return store
}

// applyLogletValue updates loglet with the value of its key that has the given prefix byte. It
// returns false if the value is malformed.
func applyLogletValue(loglet *stores.Loglet, prefix byte, value []byte) bool {
	switch {
	case prefix == sealPrefix:
		loglet.Sealed = true
	case prefix == sequencerPrefix && len(value) == 8:
		loglet.Sequencer.Node = binary.BigEndian.Uint32(value)
		loglet.Sequencer.Generation = binary.BigEndian.Uint32(value[4:])
	case prefix == globalTailPrefix && len(value) == 4:
		loglet.KnownGlobalTail = binary.BigEndian.Uint32(value)
	case prefix == trimPointPrefix && len(value) == 4:
		loglet.TrimPoint = max(loglet.TrimPoint, binary.BigEndian.Uint32(value))
	case prefix != localTailPrefix:
		return false
	}
	return true
}
