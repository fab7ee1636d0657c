package stores

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"

	"restate-lint/snapshots/documents"
)

// A Value is one version of one metadata key, in its stored encoding.
type Value struct {
	// Key is the metadata key, such as "nodes_config".
	Key string
	// File is the name of the source file if the key could not be derived from that name. It is
	// empty otherwise.
	File string
	// Version is the version that the store keeps alongside the payload; 0 if it is absent or
	// unreadable.
	Version uint32
	// Payload is the value in Restate's storage encoding: a codec byte followed by the encoded
	// data. It is nil for a deletion.
	Payload []byte
	// Revision orders the writes within one store: it is the etcd revision or the Raft log index.
	// It is 0 for stores without such an order.
	Revision uint64
	// Size is the original size of a Payload that was cut for a redacted capture, in bytes. It is 0
	// if Payload is whole.
	Size int `json:",omitempty"`
}

// PayloadSize returns the size of the value in the store, in bytes.
func (v Value) PayloadSize() int { return max(v.Size, len(v.Payload)) }

// A Store is the readable content of one metadata store or log server store.
//
// Package load writes stores as JSON into redacted captures, so the JSON keys of Store and of the
// types that it contains are part of that file format.
type Store struct {
	// Kind is the storage backend.
	Kind Kind
	// Name is the slash-separated path of the source file or directory, relative to the capture.
	Name string
	// Format describes the on-disk format for reports, such as "bbolt, page size 4096" or "RocksDB,
	// format version 6".
	Format string
	// Size is the total size of the store's files, in bytes.
	Size int64
	// Values are the current values, sorted by key. Deleted keys are omitted.
	Values []Value
	// SupersededCount is the number of overwritten or deleted values that the store still contains.
	SupersededCount int
	// History holds the most recently superseded values, oldest first, up to 16 MiB of payloads.
	History []Value
	// Deleted are the deletions that the store still has a record of.
	Deleted []Value
	// UnrelatedKeyCount is the number of keys that are not Restate metadata keys.
	UnrelatedKeyCount int
	// MaybeStale is set if newer writes may exist elsewhere, so that a key missing here may exist.
	// It is set for an etcd member's database file, but not for the output of `etcdctl snapshot
	// save`.
	MaybeStale bool
	// NoSpace is set if etcd has raised the alarm NOSPACE, and so rejects all writes. Only a
	// database file records alarms.
	NoSpace bool `json:",omitempty"`
	// SkippedPrefixes are the key prefixes under which etcd has the metadata of other clusters.
	SkippedPrefixes []string `json:"-"`
	// Raft is the consensus state of the replicated metadata servers; nil for other kinds of store.
	Raft *RaftState
	// LogServer is the loglet state of a log server; nil for other kinds of store.
	LogServer *LogServerState
	// ReadErrors are the parts of the store that are unreadable or that Restate would not have
	// written.
	// Redacted captures store it under its JSON name.
	ReadErrors []ReadError `json:"Problems"`

	historySize int // total payload size of History, in bytes
}

// IsEtcd reports whether s was read from etcd, in any format.
func (s *Store) IsEtcd() bool { return s.Kind == EtcdSnapshot || s.Kind == EtcdRange }

// IsComplete reports whether a key missing from s is known not to exist. A copy of a bucket may be
// partial, and is never complete. Other stores, including etcdctl output, are assumed complete if
// they have no read errors, are not stale, and hold the nodes configuration, the logs configuration
// and the partition table.
func (s *Store) IsComplete() bool {
	has := func(key documents.Kind) bool {
		return slices.ContainsFunc(s.Values, func(v Value) bool { return v.Key == string(key) })
	}
	return s.Kind != ObjectStore && len(s.ReadErrors) == 0 && !s.MaybeStale && has(documents.NodesConfig) &&
		has(documents.BifrostConfig) && has(documents.PartitionTable)
}

// maxHistoryBytes limits the total payload size of Store.History.
const maxHistoryBytes = 16 << 20

// RecordWrite updates Deleted, SupersededCount and History for a write that replaced previous with
// next. A nil payload means that the key did not exist before, or does not exist after, the write.
// It does not change Values.
func (s *Store) RecordWrite(previous, next Value) {
	if next.Payload == nil {
		s.Deleted = append(s.Deleted, next)
	}
	if previous.Payload == nil {
		return
	}
	s.SupersededCount++
	s.History = append(s.History, previous)
	s.historySize += len(previous.Payload)
	for s.historySize > maxHistoryBytes {
		s.historySize -= len(s.History[0].Payload)
		s.History[0].Payload = nil // release the payload, which the backing array would retain
		s.History = s.History[1:]
	}
}

// A Kind is the storage backend or export format of a Store.
type Kind string

// The kinds of stores.
const (
	// EtcdSnapshot is a database file written by `etcdctl snapshot save` or copied from an etcd
	// member's data directory.
	EtcdSnapshot Kind = "etcd snapshot"
	// EtcdRange is the output of `etcdctl get --prefix "" -w json`.
	EtcdRange Kind = "etcdctl get"
	// ObjectStore is a directory of objects copied from a bucket.
	ObjectStore Kind = "object store"
	// MetadataServer is the replicated-metadata-server directory of one or more nodes.
	MetadataServer Kind = "replicated metadata server"
	// LogServer is the log-store directory of a node. It holds no cluster metadata.
	LogServer Kind = "log-server store"
)

// IsMetadataKey reports whether key is one under which Restate stores cluster metadata.
func IsMetadataKey(key string) bool {
	if id, isEpoch := documents.ParseEpochKey(key); isEpoch && key != fmt.Sprint("pp_epoch_", id) {
		return false // Restate does not spell the id in this way
	}
	return documents.KindOf(key) != ""
}

// A ReadError describes a part of a store that is missing, corrupt or in an unsupported format.
type ReadError struct {
	// Key is the affected metadata key; empty if the read error is not specific to a key.
	Key string
	// Source is the path of the affected file, relative to the capture; empty if the read error
	// concerns the whole store.
	Source string
	// Offset is the byte offset in Source; 0 if the read error has no position.
	Offset int64
	// TornWrite is set if the newest write-ahead log of a database ends in the middle of a record.
	// This happens if the process is killed, or the log is copied, during a write. The torn write
	// was never acknowledged.
	TornWrite bool
	// Cause is documents.Unsupported or documents.NotCopied if the store may well be intact. It is
	// empty for damage.
	Cause documents.GapCause `json:",omitempty"`
	// Reason describes the read error. It starts in lower case and does not repeat Key or Source.
	Reason string
}

// NewReadError returns the read error that err describes, at the given byte offset or 0. The caller
// sets Source and Key.
func NewReadError(offset int64, err error) *ReadError {
	return &ReadError{Offset: offset, Cause: documents.CauseOf(err), Reason: err.Error()}
}

// Obstacles returns those of readErrors that keep restate-lint from reading a store that may well
// be intact. A read error of a single key does not count.
func Obstacles(readErrors []ReadError) []ReadError {
	return slices.DeleteFunc(slices.Clone(readErrors), func(p ReadError) bool { return p.Cause == "" || p.Key != "" })
}

// Is makes a read error that is not damage match errors.ErrUnsupported.
func (e *ReadError) Is(target error) bool {
	return e.Cause != "" && errors.Is(target, errors.ErrUnsupported)
}

// Error returns Reason, prefixed with the base name of Source if there is one.
func (e *ReadError) Error() string {
	if e.Source == "" {
		return e.Reason
	}
	return path.Base(e.Source) + ": " + e.Reason
}

// A LogServerState is the state of a log server according to its log-store directory.
type LogServerState struct {
	// NodeID is the id of the node that owns the directory; 0 if unknown.
	NodeID uint32
	// Loglets are sorted by id.
	Loglets []Loglet
}

// RecordCount estimates how many records the log server has ever stored, including trimmed ones,
// from the local tails of its loglets.
func (s *LogServerState) RecordCount() (records uint64) {
	for _, loglet := range s.Loglets {
		records += loglet.LocalTail - 1
	}
	return records
}

// A Loglet is the state of one loglet on one log server.
type Loglet struct {
	// ID is the loglet id: the log id in the upper 32 bits, and the segment index in the lower.
	ID uint64
	// Sealed is set if the log server accepts no more records for the loglet.
	Sealed bool
	// TrimPoint is the offset of the last trimmed record; 0 if none was trimmed.
	TrimPoint uint32
	// LocalTail is one past the highest offset that the log server has stored or trimmed; 1 if
	// there is none.
	LocalTail uint64
	// KnownGlobalTail is the offset up to which the log server knew records to be committed
	// (Restate 1.7); 0 if the server has not persisted it.
	KnownGlobalTail uint32
	// Sequencer is the node id and generation of the last sequencer that wrote to the loglet; zero
	// if unknown.
	Sequencer struct{ Node, Generation uint32 }
}

// A RaftState is the consensus state of the replicated metadata servers, reconstructed from their
// directories. Each entry of the Raft log has an index and the term of the leader that proposed it.
// An entry is considered committed once a majority of the voters has it.
type RaftState struct {
	// Members are the metadata servers whose directories were read, sorted by directory.
	Members []Member
	// SourceMember is the index in Members of the member that the store's values come from: the one
	// with the most up-to-date log. If the members belong to several clusters, the cluster with the
	// most data is chosen first.
	SourceMember int
	// CommitIndex is the highest log index known to be committed, because a member recorded it as
	// committed, a snapshot includes it, or a majority of the voters has the entry.
	CommitIndex uint64
	// CommitIndexExact is set if enough voters' directories were read to show that no later entry
	// is on a majority. Otherwise later entries may be committed too, because members persist their
	// commit index with a delay.
	CommitIndexExact bool
	// Conflicts lists the members that diverge from the source member.
	Conflicts []Conflict
}

// HasValidMemberIndexes reports whether SourceMember and the Member of every conflict are valid
// indexes into Members.
func (r *RaftState) HasValidMemberIndexes() bool {
	known := func(member int) bool { return member >= 0 && member < len(r.Members) }
	return known(r.SourceMember) && !slices.ContainsFunc(r.Conflicts, func(c Conflict) bool { return !known(c.Member) })
}

// An EntryID identifies an entry of a Raft log by its index and term.
type EntryID struct{ Index, Term uint64 }

// A Member is the state of one replicated metadata server according to its directory.
type Member struct {
	// Directory is the slash-separated path of the database, relative to the capture.
	Directory string
	// NodeName is the name of the node that owns the directory; empty if unknown.
	NodeName string
	// NodeID is the id of the node that owns the directory; 0 if unknown.
	NodeID uint32
	// ClusterName and Fingerprint identify the cluster according to the member's own nodes_config.
	// They are zero if the member has none.
	ClusterName string
	Fingerprint uint64
	// Size is the total size of the directory's files, in bytes.
	Size int64
	// Standby is set if the server has not joined the Raft group, or has left it.
	Standby bool
	// CommitIndex is the commit index in the member's persisted hard state. It lags behind the
	// actual commit index.
	CommitIndex uint64
	// Voters are the node ids of the voters in the member's Raft configuration.
	Voters []uint64
	// Snapshot is the last entry included in the member's Raft snapshot.
	Snapshot EntryID
	// LastEntry is the last entry of the member's log.
	LastEntry EntryID
	// TornWrite describes the incomplete record at the end of the member's write-ahead log; nil if
	// there is none. The torn write was never acknowledged.
	TornWrite *ReadError
}

// A Conflict describes how a member diverges from RaftState.SourceMember.
type Conflict struct {
	// Member is the index in RaftState.Members of the diverging member.
	Member int
	// Index is the first log index at which the two members differ.
	Index uint64
	// Terms are the terms of the two entries at Index, the source member's first.
	Terms [2]uint64
	// OtherCluster is set if the member's nodes_config belongs to a different cluster. The logs are
	// then not compared, and Index and Terms are zero.
	OtherCluster bool
	// SafetyViolation is set if the differing entries have the same term or are both committed.
	// Raft rules this out, so the directories come from two clusters, or one was corrupted or
	// restored from a backup.
	SafetyViolation bool
}

// Compare orders two entries by term, then by index, and returns -1, 0 or +1. Applied to the last
// entries of two logs, it determines which log is more up to date.
func (id EntryID) Compare(q EntryID) int {
	return cmp.Or(cmp.Compare(id.Term, q.Term), cmp.Compare(id.Index, q.Index))
}
