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
	loglet := func(id uint64) *stores.Loglet {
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
				store.ReadErrors = append(store.ReadErrors, stores.ReadError{Source: dir.name, Reason: storageMarkerKey + ": " + err.Error()})
			}
			state.NodeID = node
			continue
		}
		if !isLogletKey(entry.Key) {
			continue
		}
		id := binary.BigEndian.Uint64(entry.Key[1:])
		l := loglet(id)
		values := entry.Operands // trim points are merge operands, and the highest one applies
		if entry.Value != nil {
			values = append(values, entry.Value)
		}
		for _, value := range values {
			switch key := entry.Key[0]; {
			case key == sealPrefix:
				l.Sealed = true
			case key == sequencerPrefix && len(value) == 8:
				l.Sequencer.Node, l.Sequencer.Generation = binary.BigEndian.Uint32(value), binary.BigEndian.Uint32(value[4:])
			case key == globalTailPrefix && len(value) == 4:
				l.KnownGlobalTail = binary.BigEndian.Uint32(value)
			case key == trimPointPrefix && len(value) == 4:
				l.TrimPoint = max(l.TrimPoint, binary.BigEndian.Uint32(value))
			case key != localTailPrefix:
				reportMalformed(id, key)
			}
		}
	}
	for key := range dir.db.MaxKeyPerPrefix("data", logletKeySize) {
		if len(key) != logletKeySize+8 || key[0] != recordPrefix {
			continue
		}
		id, offset := binary.BigEndian.Uint64(key[1:]), binary.BigEndian.Uint64(key[logletKeySize:])
		if offset > math.MaxUint32 {
			reportMalformed(id, recordPrefix)
			continue
		}
		loglet(id).LocalTail = offset + 1
	}
	for _, id := range slices.Sorted(maps.Keys(loglets)) {
		l := loglets[id]
		l.LocalTail = max(l.LocalTail, uint64(l.TrimPoint)+1)
		state.Loglets = append(state.Loglets, *l)
	}
	if state.NodeID == 0 && len(state.Loglets) > 0 {
		store.ReadErrors = append(store.ReadErrors, stores.ReadError{Reason: "records no node id"})
	}
	store.ReadErrors = slices.Concat(dir.db.ReadErrors(), store.ReadErrors)
	store.Size, store.Format = dir.db.Size(), dir.describeFormat()
	return store
}
