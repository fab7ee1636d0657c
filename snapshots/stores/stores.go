// Package stores reads cluster metadata where it lies: in an etcd database, in the objects of a bucket, in the RocksDB
// directory of a metadata server. A cluster that is down cannot export anything; a copy of its store still can be read.
//
// It only ever reads, through an fs.FS, and trusts nothing that it reads. It knows keys and bytes, not what the values
// mean.
package stores

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"restate-lint/snapshots/documents"
)

// A Value is one version of one metadata key, as a store holds it.
type Value struct {
	// Key is the metadata key, such as "nodes_config".
	Key string
	// File is that of an object whose name is no key; empty for all others.
	File string
	// Version is the one that the store keeps beside the value; 0 where it keeps none, or none could be read.
	Version uint32
	// Payload is the value in Restate's storage codec: one byte that names the codec, and what it encoded. It is nil where
	// the key was deleted.
	Payload []byte
	// Revision orders the writes of one store: etcd's revision, or the index in a raft log. It is 0 where the store has
	// no such order.
	Revision uint64
}

// A Store is what could be read of one store.
type Store struct {
	// Kind says what the store is.
	Kind Kind
	// Name is that of the file or directory it was read from, relative to the capture, with forward slashes.
	Name string
	// Format says how it is stored, for people: "bbolt, page size 4096", "RocksDB, format version 6".
	Format string
	// Size is in bytes, all files taken together.
	Size int64
	// Values are the current ones, sorted by key; a key that was deleted is not among them.
	Values []Value
	// Older counts the values that were replaced or deleted, and are still there. History has the newest of them, in their order.
	Older   int
	History []Value
	// Deleted are the deletions that are still there.
	Deleted []Value
	// Others counts the keys that are not Restate's.
	Others int
	// Unsure says that newer writes may be somewhere else, so that a key that is not here may exist. What `etcdctl snapshot save` wrote lacks
	// nothing.
	Unsure bool
	// Raft is what metadata servers tell about how they agree; nil for other kinds.
	Raft *Raft
	// LogServer is what a log server tells of loglets; nil for other kinds.
	LogServer *LogServerState
	// Problems are what could not be read, or is not as Restate writes it.
	Problems []Problem

	historySize int // of the payloads
}

// Whole reports whether a key that the store lacks does not exist. Of a bucket, and of what etcdctl printed, there may be a part only. Whoever has
// these three keys has them all.
func (s *Store) Whole() bool {
	has := func(key documents.Kind) bool {
		return slices.ContainsFunc(s.Values, func(v Value) bool { return v.Key == string(key) })
	}
	return s.Kind != ObjectStore && len(s.Problems) == 0 && !s.Unsure && has(documents.NodesConfig) && has(documents.BifrostConfig) && has(documents.PartitionTable)
}

// mostHistory bounds the payloads of a history, in bytes.
const mostHistory = 16 << 20

// Replace notes that one value of a key followed another. Where a payload is nil, the key did not exist.
func (s *Store) Replace(old, now Value) {
	if now.Payload == nil {
		s.Deleted = append(s.Deleted, now)
	}
	if old.Payload == nil {
		return
	}
	s.Older++
	s.History, s.historySize = append(s.History, old), s.historySize+len(old.Payload)
	for s.historySize > mostHistory {
		s.historySize -= len(s.History[0].Payload)
		s.History[0].Payload = nil // or its memory stays
		s.History = s.History[1:]
	}
}

// A Kind is what a store is.
type Kind string

// The kinds of stores.
const (
	// EtcdSnapshot is a database file as `etcdctl snapshot save` writes it, or as it lies in a member's data directory.
	EtcdSnapshot Kind = "etcd snapshot"
	// EtcdRange is what `etcdctl get --prefix "" -w json` prints.
	EtcdRange Kind = "etcdctl get"
	// ObjectStore is a copy of the objects of a bucket, as files.
	ObjectStore Kind = "object store"
	// MetadataServer is the directory replicated-metadata-server of a node.
	MetadataServer Kind = "replicated metadata server"
	// LogServer is the directory log-store of a node. It holds no metadata.
	LogServer Kind = "log-server store"
)

// Known reports whether Restate keeps metadata under a key.
func Known(key string) bool {
	id, isEpoch := documents.EpochKey(key)
	return documents.KindOf(key) != "" && (!isEpoch || key == fmt.Sprint("pp_epoch_", id))
}

// A Problem is a part of a store that is missing, damaged or of an unknown form.
type Problem struct {
	// Key is the metadata key that it is about; empty where it is about the store.
	Key string
	// Source is the name of the file, relative to the capture; empty where it is about the store.
	Source string
	// Offset is the place in the file, in bytes; 0 where it is not about a place.
	Offset int64
	// Torn says that the newest write-ahead log of a database ends within a record, as it does when the process is killed or
	// the log was copied while it was written. What was being written there was never acknowledged.
	Torn bool
	// Reason starts in lower case and names neither key nor source.
	Reason string
}

// Error names the file without its directory.
func (p *Problem) Error() string {
	if p.Source == "" {
		return p.Reason
	}
	return path.Base(p.Source) + ": " + p.Reason
}

// A LogServerState is what the directory of a log server tells.
type LogServerState struct {
	// NodeID is the id of the node that the directory belongs to; 0 where it does not say.
	NodeID uint32
	// Loglets are in ascending order of ids.
	Loglets []Loglet
}

// Records is how many the log server ever got.
func (s *LogServerState) Records() (records uint64) {
	for _, loglet := range s.Loglets {
		records += loglet.LocalTail - 1
	}
	return records
}

// A Loglet is what a log server stores of one loglet.
type Loglet struct {
	// ID is the loglet's id: the log in the upper 32 bits, the segment in the lower.
	ID uint64
	// Sealed says that the server takes no more records.
	Sealed bool
	// TrimPoint is the offset of the last record that was trimmed; 0 where none was.
	TrimPoint uint32
	// LocalTail is the offset behind the last record that the server has, or had before it was trimmed: 1 where it never
	// had one.
	LocalTail uint64
	// KnownGlobalTail is the offset up to which the server had heard that records are committed (Restate 1.7); 0 where it
	// has not written that down.
	KnownGlobalTail uint32
	// Sequencer is the node and its generation that last wrote to the loglet; zeros where it is not known.
	Sequencer struct{ Node, Generation uint32 }
}

// A Raft is what the directories of metadata servers tell about how these agree on the writes. Its log is a list of
// entries, each with an index and the term of the leader that proposed it; an entry counts once a majority of the voters
// has it.
type Raft struct {
	// Members are the servers whose directories were read, sorted by directory.
	Members []Member
	// Used is which of them the values come from: the one with the highest term and index, of the cluster that has most.
	Used int
	// Committed is the highest index that is known to be agreed upon: by what a member says, because a snapshot holds it,
	// or because a majority of the voters has it.
	Committed uint64
	// Settled says that it is known of every later entry that no majority has it, as the directories of enough voters were
	// read. Without it, later entries may well be agreed upon: members write down late that they are.
	Settled bool
	// Conflicts are the members that contradict the one that is used.
	Conflicts []Conflict
}

// Sound reports whether all members that are referred to are there.
func (r *Raft) Sound() bool {
	known := func(member int) bool { return member >= 0 && member < len(r.Members) }
	return known(r.Used) && !slices.ContainsFunc(r.Conflicts, func(c Conflict) bool { return !known(c.Member) })
}

// A Position is a place in a raft log.
type Position struct{ Index, Term uint64 }

// A Member is one metadata server, as its directory tells.
type Member struct {
	// Directory is relative to the capture, with forward slashes.
	Directory string
	// NodeName is that of the node which the directory belongs to; empty where it does not say.
	NodeName string
	// NodeID is the node's own id, where the directory says so; 0 otherwise.
	NodeID uint32
	// Cluster and Fingerprint are those of the cluster by the member's own nodes_config; empty and 0 where it has none.
	Cluster     string
	Fingerprint uint64
	// Size is that of the directory, in bytes.
	Size int64
	// Standby says that the server has not joined the others, or not any more.
	Standby bool
	// Commit is the index up to which the member had written down that entries are agreed upon. It lags behind.
	Commit uint64
	// Voters are the node ids of those who decide, as the member knew them.
	Voters []uint64
	// Snapshot is the last entry that the member's snapshot includes, and Last the last one that the member has.
	Snapshot, Last Position
	// Torn is where the member's write-ahead log ends within a record; nil where it does not. What was being written there
	// was never acknowledged.
	Torn *Problem
}

// A Conflict is a place at which a member contradicts the used one.
type Conflict struct {
	// Member is which one.
	Member int
	// Index is the first place at which they differ; Terms are those of the two entries, of the used member first.
	Index uint64
	Terms [2]uint64
	// Foreign says that the member is of another cluster, by its nodes_config. Nothing else is compared then.
	Foreign bool
	// Agreed says that both places were known to be agreed upon, which Raft rules out: the directories are of two clusters,
	// or one of them was damaged or restored.
	Agreed bool
}

// Compare says which of two logs is more advanced, by their last entries.
func (p Position) Compare(q Position) int {
	return cmp.Or(cmp.Compare(p.Term, q.Term), cmp.Compare(p.Index, q.Index))
}
