package datadir

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/tidwall/gjson"
	"github.com/zeebo/xxh3"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
	"restate-lint/snapshots/internal/flexbuffers"
	"restate-lint/snapshots/internal/wire"
	"restate-lint/snapshots/text"
)

// The keys in a metadata server's "metadata" column family.
const (
	raftSnapshotKey    = "snapshot"
	raftHardStateKey   = "hard-state"
	raftConfStateKey   = "conf-state"
	raftServerStateKey = "raft-server-state"
	storageMarkerKey   = "storage-marker"
)

// The key of a Raft log entry in the "data" column family is raftLogPrefix followed by the 8-byte
// index.
const (
	raftLogPrefix  = 'l'
	raftLogKeySize = 9
)

func isRaftLogKey(key []byte) bool { return len(key) == raftLogKeySize && key[0] == raftLogPrefix }

// Field numbers of the protobuf messages for Raft's state, and for a metadata version.
const (
	hardStateCommitField = 3
	confStateVotersField = 1
	versionNumberField   = 1
)

// A replica is the state of one metadata server after replaying its Raft snapshot and log.
type replica struct {
	stores.Member
	store     stores.Store // collects read errors and superseded values
	values    map[string]stores.Value
	stateHash uint64        // hash of all current keys and their versions
	digests   []entryDigest // one per log index, starting at the snapshot's index
}

// An entryDigest summarizes one Raft log index for comparison between members: the term, a hash of
// the entry, and a hash of all keys and versions after applying the entry.
type entryDigest struct {
	term                 uint64
	entryHash, stateHash uint64
	compacted            bool // the entry was compacted into the snapshot, so entryHash is unknown
}

func (r *replica) digestAt(index uint64) (entryDigest, bool) {
	i := index - r.Snapshot.Index
	if index < r.Snapshot.Index || i >= uint64(len(r.digests)) {
		return entryDigest{}, false
	}
	return r.digests[i], true
}

func (r *replica) addReadError(key string, err error) {
	if len(r.store.ReadErrors) < maxReadErrors {
		r.store.ReadErrors = append(r.store.ReadErrors,
			stores.ReadError{Key: key, Source: r.Directory, Cause: documents.CauseOf(err), Reason: err.Error()})
	}
}

// readReplica loads a metadata server's Raft snapshot and replays its log, including uncommitted
// entries, up to the first missing or unreadable entry.
func readReplica(dir dbDir) *replica {
	member := &replica{
		Member: stores.Member{Directory: dir.name, Size: dir.db.Size()},
		values: make(map[string]stores.Value),
	}
	for entry := range dir.db.Scan("metadata") {
		member.loadRaftMetadata(string(entry.Key), entry.Value)
	}
	member.LastEntry = member.Snapshot
	member.digests = []entryDigest{{term: member.Snapshot.Term, stateHash: member.stateHash, compacted: true}}
	member.replayLog(dir)
	member.ClusterName, member.Fingerprint = parseClusterIdentity(member.values["nodes_config"].Payload)
	member.store.ReadErrors = slices.Concat(dir.db.ReadErrors(), member.store.ReadErrors)
	if i := slices.IndexFunc(member.store.ReadErrors, func(p stores.ReadError) bool { return p.TornWrite }); i >= 0 {
		member.TornWrite = new(member.store.ReadErrors[i])
	}
	return member
}

// replayLog applies the Raft log entries that follow the snapshot.
func (r *replica) replayLog(dir dbDir) {
	unapplied := 0
	for entry := range dir.db.Scan("data") {
		if !isRaftLogKey(entry.Key) {
			continue
		}
		index := binary.BigEndian.Uint64(entry.Key[1:])
		if index <= r.Snapshot.Index { // included in the snapshot
			continue
		}
		if unapplied > 0 || index != r.LastEntry.Index+1 {
			unapplied++
		} else if err := r.applyEntry(index, entry.Value); err != nil {
			r.addReadError("", err)
			unapplied++
		}
	}
	if unapplied > 0 {
		r.addReadError("", fmt.Errorf(
			"entry %d of the raft log is missing or cannot be read: the %d entries from there on are not applied",
			r.LastEntry.Index+1, unapplied))
	}
}

// loadRaftMetadata parses one entry of the "metadata" column family into r. It ignores unknown
// keys.
func (r *replica) loadRaftMetadata(key string, value []byte) {
	var err error
	switch key {
	case raftSnapshotKey:
		err = r.restoreSnapshot(value)
	case raftHardStateKey:
		state := wire.Protobuf(value)
		r.CommitIndex = state.Number(hardStateCommitField)
		err = state.Err()
	case raftConfStateKey:
		state := wire.Protobuf(value)
		r.Voters = state.Numbers(confStateVotersField)
		err = state.Err()
	case raftServerStateKey:
		r.NodeID, r.Standby, err = parseServerState(value)
	case storageMarkerKey:
		r.NodeName, _, err = parseStorageMarker(value)
	}
	if err != nil {
		r.addReadError("", fmt.Errorf("%s of the raft storage: %w", key, err))
	}
}

// restoreSnapshot loads the values, position and voters from an encoded Raft snapshot.
func (r *replica) restoreSnapshot(encoded []byte) error {
	const (
		dataField, metadataField              = 1, 2    // of the snapshot
		confStateField, indexField, termField = 1, 2, 3 // of its metadata
		entriesField                          = 2       // of its data
		keyField, valueField                  = 1, 2    // of an entry
	)
	snapshot := wire.Protobuf(encoded)
	data := snapshot.Message(dataField)
	metadata := snapshot.Message(metadataField)
	if r.Voters == nil { // conf-state is newer than the snapshot, so it takes precedence
		r.Voters = metadata.Message(confStateField).Numbers(confStateVotersField)
	}
	r.Snapshot = stores.EntryID{Index: metadata.Number(indexField), Term: metadata.Number(termField)}
	for _, entry := range data.Messages(entriesField) {
		value := decodeVersionedValue(entry.Message(valueField))
		value.Key = string(entry.Bytes(keyField))
		value.Revision = r.Snapshot.Index
		r.put(value)
	}
	return snapshot.Err()
}

// decodeVersionedValue returns the version and payload in a versioned value message.
func decodeVersionedValue(m wire.Message) stores.Value {
	const versionField, payloadField = 1, 2
	return stores.Value{
		Version: uint32(m.Message(versionField).Number(versionNumberField)),
		Payload: append([]byte{}, m.Bytes(payloadField)...), // never nil, which would mean a deletion
	}
}

// The lowest and highest Raft entry type. The types above entryNormal are configuration changes.
const (
	entryNormal       = 0
	entryConfChangeV2 = 2
)

// applyEntry applies the encoded Raft log entry at index. It returns an error if the entry is
// malformed.
func (r *replica) applyEntry(index uint64, encoded []byte) error {
	const kindField, termField, indexField, dataField = 1, 2, 3, 4
	entry := wire.Protobuf(encoded)
	kind := entry.Number(kindField)
	term := entry.Number(termField)
	switch storedIndex := entry.Number(indexField); {
	case entry.Err() != nil:
		return fmt.Errorf("entry %d of the raft log: %w", index, entry.Err())
	case storedIndex != index:
		return fmt.Errorf("entry %d of the raft log has the index %d", index, storedIndex)
	case kind > entryConfChangeV2:
		return text.Unsupportedf("entry %d of the raft log is of unknown kind %d", index, kind)
	// skip a new leader's empty entry, and configuration changes, which conf-state reflects
	case kind == entryNormal && len(entry.Bytes(dataField)) > 0:
		r.applyWrite(index, entry.Bytes(dataField))
	}
	r.LastEntry = stores.EntryID{Index: index, Term: term}
	r.digests = append(r.digests, entryDigest{term: term, entryHash: xxh3.Hash(encoded), stateHash: r.stateHash})
	return nil
}

// The kinds of metadata write requests, and of their preconditions.
const (
	writePut    = 1
	writeDelete = 2

	preconditionNone           = 1
	preconditionDoesNotExist   = 2
	preconditionMatchesVersion = 3
)

// A writeRequest is a put or deletion of one metadata key, as a Raft log entry holds it.
type writeRequest struct {
	kind            uint64
	value           stores.Value // has no Payload if the request has no value
	precondition    uint64
	expectedVersion uint64 // for preconditionMatchesVersion
}

// decodeWriteRequest decodes a protobuf write request. After an error, the result is partial.
func decodeWriteRequest(encoded []byte) (writeRequest, error) {
	const kindField, keyField, preconditionField, valueField = 2, 3, 4, 7
	const preconditionKindField, preconditionVersionField = 1, 2
	message := wire.Protobuf(encoded)
	precondition := message.Message(preconditionField)
	write := writeRequest{kind: message.Number(kindField), precondition: precondition.Number(preconditionKindField)}
	if message.Bytes(valueField) != nil {
		write.value = decodeVersionedValue(message.Message(valueField))
	}
	write.value.Key = string(message.Bytes(keyField))
	write.expectedVersion = precondition.Message(preconditionVersionField).Number(versionNumberField)
	return write, message.Err()
}

// meetsPrecondition evaluates the precondition of write against the current values. isKnown is
// false for an unknown kind of precondition.
func (r *replica) meetsPrecondition(write writeRequest) (isMet, isKnown bool) {
	current, exists := r.values[write.value.Key]
	switch write.precondition {
	case preconditionNone:
		return true, true
	case preconditionDoesNotExist:
		return !exists, true
	case preconditionMatchesVersion:
		return exists && uint64(current.Version) == write.expectedVersion, true
	}
	return false, false
}

// applyWrite applies the metadata write request in the log entry at index. A write whose
// precondition fails has no effect: every server evaluates the precondition when it applies the
// entry, with the same result.
func (r *replica) applyWrite(index uint64, encoded []byte) {
	write, err := decodeWriteRequest(encoded)
	value := write.value
	value.Revision = index
	if err != nil {
		r.addReadError(value.Key, fmt.Errorf("the write in entry %d of the raft log: %w", index, err))
		return
	}
	isMet, isKnown := r.meetsPrecondition(write)
	switch kind := write.kind; {
	case !isKnown:
		r.addReadError("", text.Unsupportedf(
			"the write in entry %d of the raft log has a precondition of unknown kind %d", index, write.precondition))
	case !isMet:
	case kind == writePut && value.Payload != nil:
		r.put(value)
	case kind == writeDelete:
		r.put(stores.Value{Key: value.Key, Revision: index})
	case kind == writePut:
		r.addReadError(value.Key,
			fmt.Errorf("the write in entry %d of the raft log has no value, and was skipped", index))
	default:
		r.addReadError("",
			text.Unsupportedf("the write in entry %d of the raft log is of unknown kind %d", index, kind))
	}
}

// put sets the current value of value.Key, or deletes the key if value.Payload is nil.
func (r *replica) put(value stores.Value) {
	old := r.values[value.Key]
	r.store.RecordWrite(old, value)
	r.stateHash ^= hashKeyVersion(old) ^ hashKeyVersion(value)
	r.values[value.Key] = value
	if value.Payload == nil {
		delete(r.values, value.Key)
	}
}

// hashKeyVersion hashes the key and version of value, for combining with XOR. It returns 0 for a
// deletion. The payload is excluded because each member re-encodes the nodes configuration with its
// own order of nodes.
func hashKeyVersion(value stores.Value) uint64 {
	if value.Payload == nil {
		return 0
	}
	return xxh3.HashStringSeed(value.Key, uint64(value.Version))
}

// parseClusterIdentity returns the cluster name and fingerprint in a nodes_config payload, or zero
// values if they are absent or unreadable.
func parseClusterIdentity(payload []byte) (name string, fingerprint uint64) {
	value, err := valuejson.Render("nodes_config", payload)
	if err != nil {
		return "", 0
	}
	return gjson.GetBytes(value.Text, "cluster_name").String(), gjson.GetBytes(value.Text, "cluster_fingerprint").Uint()
}

// parseServerState parses the FlexBuffers value of raft-server-state: either the string "Standby",
// or a map whose "Member" entry holds the node id.
func parseServerState(encoded []byte) (node uint32, standby bool, err error) {
	root, err := flexbuffers.Root(encoded)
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
