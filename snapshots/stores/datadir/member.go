package datadir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/tidwall/gjson"
	"github.com/zeebo/xxh3"

	"restate-lint/snapshots/internal/flexbuffers"
	"restate-lint/snapshots/internal/wire"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/stores/valuejson"
)

// The keys in the column family metadata of a metadata server.
const (
	raftSnapshotKey    = "snapshot"
	raftHardStateKey   = "hard-state"
	raftConfStateKey   = "conf-state"
	raftServerStateKey = "raft-server-state"
	storageMarkerKey   = "storage-marker"
)

// raftLogKey is how the keys of raft entries start, in the column family data; the index follows, eight bytes.
const (
	raftLogKey     = 'l'
	raftLogKeySize = 9
)

// A replica is one member's log, replayed.
type replica struct {
	stores.Member
	store   stores.Store // its problems, and what it had before
	current map[string]stores.Value
	state   uint64  // a hash of all current keys and versions
	places  []place // by index, from the snapshot's on
}

// A place is what is known of one index: the term of the entry, and hashes of it and of all keys and versions after it.
type place struct {
	term         uint64
	entry, state uint64
	snapshot     bool // the entry itself is not there any more
}

func (m *replica) at(index uint64) (place, bool) {
	i := index - m.Snapshot.Index
	if index < m.Snapshot.Index || i >= uint64(len(m.places)) {
		return place{}, false
	}
	return m.places[i], true
}

func (m *replica) problem(key, reason string) {
	if len(m.store.Problems) < maxProblems {
		m.store.Problems = append(m.store.Problems, stores.Problem{Key: key, Source: m.Directory, Reason: reason})
	}
}

// readReplica reads and replays one member's directory.
func readReplica(dir directory) *replica {
	m := &replica{Member: stores.Member{Directory: dir.name, Size: dir.db.Size()}, current: make(map[string]stores.Value)}
	for entry := range dir.db.Scan("metadata") {
		m.fact(string(entry.Key), entry.Value)
	}
	m.Last = m.Snapshot
	m.places = append(m.places, place{term: m.Snapshot.Term, state: m.state, snapshot: true})
	behind := 0
	for entry := range dir.db.Scan("data") {
		if len(entry.Key) != raftLogKeySize || entry.Key[0] != raftLogKey {
			continue
		}
		index := binary.BigEndian.Uint64(entry.Key[1:])
		if index <= m.Snapshot.Index { // included in the snapshot
			continue
		}
		if behind > 0 || index != m.Last.Index+1 {
			behind++
		} else if err := m.apply(index, entry.Value); err != nil {
			m.problem("", err.Error())
			behind++
		}
	}
	if behind > 0 {
		m.problem("", fmt.Sprintf("entry %d of the raft log is missing or cannot be read: the %d entries from there on are not applied", m.Last.Index+1, behind))
	}
	m.Cluster, m.Fingerprint = clusterOf(m.current["nodes_config"].Payload)
	m.store.Problems = slices.Concat(dir.db.Problems(), m.store.Problems)
	if i := slices.IndexFunc(m.store.Problems, func(p stores.Problem) bool { return p.Torn }); i >= 0 {
		m.Torn = &m.store.Problems[i]
	}
	return m
}

// fact takes over one entry of the column family metadata.
func (m *replica) fact(key string, value []byte) {
	var err error
	switch key {
	case raftSnapshotKey:
		err = m.readSnapshot(value)
	case raftHardStateKey:
		state := wire.Protobuf(value)
		m.Commit, err = state.Number(3), state.Err()
	case raftConfStateKey:
		state := wire.Protobuf(value)
		m.Voters, err = state.Numbers(1), state.Err()
	case raftServerStateKey:
		m.NodeID, m.Standby, err = serverState(value)
	case storageMarkerKey:
		m.NodeName, _, err = readMarker(value)
	}
	if err != nil {
		m.problem("", key+" of the raft storage: "+err.Error())
	}
}

// readSnapshot takes over a raft snapshot: all values up to an index.
func (m *replica) readSnapshot(b []byte) error {
	snapshot := wire.Protobuf(b)
	data, metadata := snapshot.Message(1), snapshot.Message(2)
	if m.Voters == nil { // unless conf-state, which is newer, has come before
		m.Voters = metadata.Message(1).Numbers(1)
	}
	m.Snapshot = stores.Position{Index: metadata.Number(2), Term: metadata.Number(3)}
	for _, entry := range data.Messages(2) {
		v := versioned(entry.Message(2))
		v.Key, v.Revision = string(entry.Content(1)), m.Snapshot.Index
		m.put(v)
	}
	return snapshot.Err()
}

// versioned reads a value with its version.
func versioned(m wire.Message) stores.Value {
	return stores.Value{Version: uint32(m.Message(1).Number(1)), Payload: append([]byte{}, m.Content(2)...)}
}

// The types of raft entries. Those behind the first change who votes.
const (
	entryNormal   = 0
	entryChangeV2 = 2
)

// apply takes over the next entry of the log, if it can be read.
func (m *replica) apply(index uint64, b []byte) error {
	entry := wire.Protobuf(b)
	kind, term := entry.Number(1), entry.Number(2)
	switch stated := entry.Number(3); {
	case entry.Err() != nil:
		return fmt.Errorf("entry %d of the raft log: %w", index, entry.Err())
	case stated != index:
		return fmt.Errorf("entry %d of the raft log says that it is entry %d", index, stated)
	case kind > entryChangeV2:
		return fmt.Errorf("entry %d of the raft log is of unknown kind %d", index, kind)
	case kind == entryNormal && len(entry.Content(4)) > 0: // a new leader begins with an empty entry; who votes, conf-state says
		m.write(index, entry.Content(4))
	}
	m.Last = stores.Position{Index: index, Term: term}
	m.places = append(m.places, place{term: term, entry: xxh3.Hash(b), state: m.state})
	return nil
}

// The kinds of writes and of what they expect.
const (
	writePut    = 1
	writeDelete = 2

	expectNothing      = 1
	expectDoesNotExist = 2
	expectVersion      = 3
)

// write takes over a write that the metadata servers agreed on. It may still have had no effect: each of them decides when
// it comes to the entry, and all decide alike.
func (m *replica) write(index uint64, b []byte) {
	write := wire.Protobuf(b)
	kind, precondition := write.Number(2), write.Message(4)
	v := stores.Value{}
	if write.Content(7) != nil {
		v = versioned(write.Message(7))
	}
	v.Key, v.Revision = string(write.Content(3)), index
	expected, version := precondition.Number(1), precondition.Message(2).Number(1)
	if err := write.Err(); err != nil {
		m.problem(v.Key, fmt.Sprintf("the write in entry %d of the raft log: %v", index, err))
		return
	}
	switch now, exists := m.current[v.Key]; {
	case expected == expectNothing, expected == expectDoesNotExist && !exists, expected == expectVersion && exists && uint64(now.Version) == version:
	case expected == expectDoesNotExist, expected == expectVersion:
		return // it had no effect
	default:
		m.problem(v.Key, fmt.Sprintf("the write in entry %d of the raft log expects something of unknown kind %d, and is left out", index, expected))
		return
	}
	switch {
	case kind == writePut && v.Payload != nil:
		m.put(v)
	case kind == writeDelete:
		m.put(stores.Value{Key: v.Key, Revision: index})
	default:
		m.problem(v.Key, fmt.Sprintf("the write in entry %d of the raft log is of unknown kind %d, and is left out", index, kind))
	}
}

// put replaces the value of a key, or deletes it where the payload is nil.
func (m *replica) put(v stores.Value) {
	old := m.current[v.Key]
	m.store.Replace(old, v)
	m.state ^= hash(old) ^ hash(v)
	m.current[v.Key] = v
	if v.Payload == nil {
		delete(m.current, v.Key)
	}
}

// hash is one of a key and its version, so that the hashes of several values can be combined. The content is left out:
// members encode the nodes configuration anew, each with the nodes in an order of its own.
func hash(v stores.Value) uint64 {
	if v.Payload == nil {
		return 0
	}
	return xxh3.HashStringSeed(v.Key, uint64(v.Version))
}

// clusterOf reads what a nodes_config says of which cluster it is; nothing where it does not say.
func clusterOf(payload []byte) (name string, fingerprint uint64) {
	value, err := valuejson.New("nodes_config", payload)
	if err != nil {
		return "", 0
	}
	return gjson.GetBytes(value.Text, "cluster_name").String(), gjson.GetBytes(value.Text, "cluster_fingerprint").Uint()
}

// serverState reads what the server knows of itself: the text Standby, or a map with a Member.
func serverState(b []byte) (node uint32, standby bool, err error) {
	root, err := flexbuffers.Root(b)
	if err != nil {
		return 0, false, err
	}
	if root.Kind() == flexbuffers.String {
		return 0, string(root.Bytes()) == "Standby", nil
	}
	id := root.Field("Member").Field("my_member_id").Field("node_id")
	if id.Kind() == flexbuffers.Null || id.Uint() > math.MaxUint32 {
		return 0, false, errors.New("has no node_id")
	}
	return uint32(id.Uint()), false, nil
}
