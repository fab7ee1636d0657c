package datadir

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"

	"restate-lint/snapshots/stores"
)

// The first bytes of the keys of a log server. The id of the loglet follows, eight bytes, and the offset for records.
const (
	recordKey     = 'd'
	sealKey       = 'Z'
	trimPointKey  = 't'
	sequencerKey  = 's'
	globalTailKey = 'g'
	localTailKey  = 'l' // not written up to Restate 1.7
)

const logletKeySize = 9

func isLogletKey(key []byte) bool {
	return len(key) == logletKeySize && slices.Contains([]byte{sealKey, trimPointKey, sequencerKey, globalTailKey, localTailKey}, key[0])
}

// logServer reads what a log server's directory tells of loglets. The records stay unread.
func logServer(dir directory) *stores.Store {
	state := &stores.LogServerState{}
	store := &stores.Store{Kind: stores.LogServer, Name: dir.name, LogServer: state, Problems: dir.db.Problems()}
	loglets := make(map[uint64]*stores.Loglet)
	loglet := func(id uint64) *stores.Loglet {
		if loglets[id] == nil {
			loglets[id] = &stores.Loglet{ID: id, LocalTail: 1}
		}
		return loglets[id]
	}
	odd := func(id uint64, key byte) {
		if len(store.Problems) < maxProblems {
			store.Problems = append(store.Problems, stores.Problem{Source: dir.name, Reason: fmt.Sprintf("loglet %d_%d: the value of %q is not as Restate writes it", id>>32, uint32(id), key)})
		}
	}
	for entry := range dir.db.Scan("metadata") {
		if string(entry.Key) == storageMarkerKey {
			_, node, err := readMarker(entry.Value)
			if err != nil {
				store.Problems = append(store.Problems, stores.Problem{Source: dir.name, Reason: storageMarkerKey + ": " + err.Error()})
			}
			state.NodeID = node
			continue
		}
		if !isLogletKey(entry.Key) {
			continue
		}
		id := binary.BigEndian.Uint64(entry.Key[1:])
		l := loglet(id)
		values := entry.Operands // trim points are merged: the highest one ever set counts
		if entry.Value != nil {
			values = append(values, entry.Value)
		}
		for _, value := range values {
			switch key := entry.Key[0]; {
			case key == sealKey:
				l.Sealed = true
			case key == sequencerKey && len(value) == 8:
				l.Sequencer.Node, l.Sequencer.Generation = binary.BigEndian.Uint32(value), binary.BigEndian.Uint32(value[4:])
			case key == globalTailKey && len(value) == 4:
				l.KnownGlobalTail = binary.BigEndian.Uint32(value)
			case key == trimPointKey && len(value) == 4:
				l.TrimPoint = max(l.TrimPoint, binary.BigEndian.Uint32(value))
			case key != localTailKey:
				odd(id, key)
			}
		}
	}
	for key := range dir.db.Highest("data", logletKeySize) {
		if len(key) != logletKeySize+8 || key[0] != recordKey {
			continue
		}
		id, offset := binary.BigEndian.Uint64(key[1:]), binary.BigEndian.Uint64(key[logletKeySize:])
		if offset > math.MaxUint32 {
			odd(id, recordKey)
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
		store.Problems = append(store.Problems, stores.Problem{Reason: "does not say which node it is of"})
	}
	store.Size, store.Format = dir.db.Size(), dir.format()
	return store
}
