package etcd

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/internal/wire"
)

// SniffSize is the number of leading bytes of a file that IsDatabase needs.
const SniffSize = 16<<10 + pageHeaderSize + metaSize

// IsDatabase reports whether head, the start of a file, contains a bbolt meta page. The database
// may still be corrupt.
func IsDatabase(head []byte) bool {
	isMeta := func(at int64) bool {
		return int64(len(head)) >= at+pageHeaderSize+metaSize && parseMeta(head[at+pageHeaderSize:]).hasMagic &&
			binary.LittleEndian.Uint16(head[at+8:]) == metaPageFlag
	}
	return isMeta(0) || slices.ContainsFunc(candidatePageSizes, isMeta)
}

// maxReadErrors is the maximum number of parse read errors recorded for one file.
const maxReadErrors = 100

// alarmNoSpace is the value of NOSPACE in etcdserverpb.AlarmType.
const alarmNoSpace = 1

// ReadDatabase reads the metadata from an etcd database file of size bytes. name identifies the
// file in the result. Partial corruption is reported in Store.ReadErrors; an error means that
// nothing could be read.
func ReadDatabase(name string, source io.ReaderAt, size int64) (*stores.Store, error) {
	store := &stores.Store{Kind: stores.EtcdSnapshot, Name: name, Size: size}
	replay := newReplayer(store)
	file, err := openBoltFile(source, size, replay.addReadError)
	if err != nil {
		return nil, err
	}
	// Every page size is a multiple of 512, and only a saved snapshot has a hash after its pages.
	isSnapshot := size%512 == sha256.Size
	store.MaybeStale = !isSnapshot
	if isSnapshot {
		if err := verifySnapshotHash(source, size-sha256.Size); err != nil {
			replay.addReadError(size-sha256.Size, err)
		}
	}
	buckets := findBuckets(file, "key", "meta", "alarm")
	if buckets["key"] == nil {
		if n := len(store.ReadErrors); n > 0 {
			return nil, &stores.ReadError{Cause: store.ReadErrors[n-1].Cause, Reason: store.ReadErrors[n-1].Reason}
		}
		return nil, errors.New("a bbolt database, but not from etcd: it has no bucket named key")
	}
	storage := describeStorageVersion(file, buckets["meta"])
	file.walkBucket(buckets["key"], replay.applyBucketEntry)
	store.NoSpace = hasNoSpaceAlarm(file, buckets["alarm"])
	if err := replay.finalize(); err != nil {
		return nil, err
	}
	store.Format = fmt.Sprintf("bbolt, page size %d, revision %d%s%s",
		file.pageSize, replay.revision, storage, replay.prefixNote)
	if store.MaybeStale { // a killed member may have its last writes only in its WAL
		store.Format += ", may lack the last writes"
	}
	return store, nil
}

// findBuckets returns the top-level buckets of file that have one of names, for walkBucket.
func findBuckets(file *boltFile, names ...string) map[string][]byte {
	buckets := make(map[string][]byte)
	file.walkTree(file.rootPage, 0, func(key, value []byte, flags uint32) {
		if name := string(key); flags&bucketLeafFlag != 0 && slices.Contains(names, name) {
			buckets[name] = value
		}
	})
	return buckets
}

// describeStorageVersion returns the clause of Store.Format for the storage version in the bucket
// meta. It returns "" if meta is nil or has no version.
func describeStorageVersion(file *boltFile, meta []byte) (clause string) {
	if meta == nil {
		return ""
	}
	file.walkBucket(meta, func(key, value []byte, _ uint32) {
		if string(key) == "storageVersion" && len(value) < 32 {
			clause = fmt.Sprintf(", etcd storage version %s", value)
		}
	})
	return clause
}

// hasNoSpaceAlarm reports whether the bucket alarms, which may be nil, has the alarm NOSPACE.
func hasNoSpaceAlarm(file *boltFile, alarms []byte) (found bool) {
	if alarms == nil {
		return false
	}
	const alarmTypeField = 2 // each key is an etcdserverpb.AlarmMember
	file.walkBucket(alarms, func(key, _ []byte, _ uint32) {
		found = found || wire.Protobuf(key).Number(alarmTypeField) == alarmNoSpace
	})
	return found
}

// verifySnapshotHash checks the first size bytes of source against the SHA-256 hash that follows
// them, which `etcdctl snapshot save` appends.
func verifySnapshotHash(source io.ReaderAt, size int64) error {
	hash := sha256.New()
	want := make([]byte, sha256.Size)
	if _, err := io.Copy(hash, io.NewSectionReader(source, 0, size)); err != nil {
		return err
	}
	if _, err := source.ReadAt(want, size); err != nil {
		return err
	}
	if string(hash.Sum(nil)) != string(want) {
		return errors.New("the trailing checksum is wrong: the file is damaged, or was modified after etcdctl saved it")
	}
	return nil
}

// A replayer applies etcd writes in revision order to compute the contents of a stores.Store.
type replayer struct {
	store         *stores.Store
	namespaces    map[string]*namespace // by key prefix
	unrelatedKeys map[string]bool
	revision      uint64
	lostPrefixes  bool // keys were dropped because of maxNamespaces
	// names the key prefix for Store.Format; set by finalize, and empty without one
	prefixNote string
}

func newReplayer(store *stores.Store) *replayer {
	return &replayer{store: store, namespaces: make(map[string]*namespace), unrelatedKeys: make(map[string]bool)}
}

func (replay *replayer) addReadError(offset int64, err error) {
	if store := replay.store; len(store.ReadErrors) < maxReadErrors {
		readErr := stores.NewReadError(offset, err)
		readErr.Source = store.Name
		store.ReadErrors = append(store.ReadErrors, *readErr)
	}
}

// A keyState is the state of the two etcd keys of one metadata key, at the revision replayed so
// far.
type keyState struct {
	value           stores.Value // Payload is nil while the key does not exist
	versionValue    []byte       // value of <key>::version
	versionRevision uint64       // revision of <key>::version; 0 while that key does not exist
}

const versionKeySuffix = "::version"

// applyBucketEntry applies one entry of etcd's "key" bucket. The entry's key is an 8-byte main
// revision, '_', an 8-byte sub-revision and, for a tombstone, 't'. Its value is an mvccpb.KeyValue.
func (replay *replayer) applyBucketEntry(key, value []byte, _ uint32) {
	isTombstone := len(key) == 18 && key[17] == 't'
	hasValidLength := len(key) == 17 || isTombstone
	if !hasValidLength || key[8] != '_' {
		replay.addReadError(0, fmt.Errorf("%.40q is not a key revision", key))
		return
	}
	revision := binary.BigEndian.Uint64(key)
	if revision < replay.revision {
		replay.addReadError(0, fmt.Errorf("revision %d is out of order after revision %d", revision, replay.revision))
		return
	}
	const keyField, valueField = 1, 5
	keyValue := wire.Protobuf(value)
	switch {
	case len(value) == 0 && !isTombstone:
		// `etcdutl snapshot restore --bump-revision` raises the revision by adding an empty entry,
		// which survives compaction and defragmentation (observed with etcd 3.7.5).
		replay.revision = revision
	case keyValue.Err() != nil:
		replay.addReadError(0, fmt.Errorf("the value of revision %d: %w", revision, keyValue.Err()))
	case keyValue.Bytes(keyField) == nil:
		replay.addReadError(0, fmt.Errorf("the value of revision %d: it has no key", revision))
	case isTombstone:
		replay.applyWrite(revision, keyValue.Bytes(keyField), nil)
	default:
		replay.applyWrite(revision, keyValue.Bytes(keyField), append([]byte{}, keyValue.Bytes(valueField)...))
	}
}

// applyWrite applies a write of the etcd key name. Revisions must not decrease between calls. A nil
// payload is a deletion.
func (replay *replayer) applyWrite(revision uint64, name, payload []byte) {
	replay.revision = revision
	prefixed, isVersion := strings.CutSuffix(string(name), versionKeySuffix)
	space, key := replay.namespaceOf(prefixed)
	if space == nil {
		if len(replay.unrelatedKeys) < 1<<16 {
			replay.unrelatedKeys[prefixed] = true
		}
		return
	}
	state := space.keys[key]
	if state == nil {
		state = &keyState{}
		space.keys[key] = state
	}
	if isVersion {
		state.versionValue = payload
		state.versionRevision = revision
		if payload == nil {
			state.versionRevision = 0
		}
		return
	}
	next := stores.Value{Key: key, Payload: payload, Revision: revision}
	space.history.RecordWrite(state.value, next)
	state.value = next
}

// finalize adds the last state of each metadata key to the store, and reports keys whose version
// key is missing or malformed. It returns an error if the store has several clusters to choose
// from.
func (replay *replayer) finalize() error {
	store := replay.store
	space, err := replay.selectNamespace()
	if err != nil {
		return err
	}
	store.History = space.history.History
	store.Deleted = space.history.Deleted
	store.SupersededCount = space.history.SupersededCount
	hasVersionKeys := false // true for stores written by Restate 1.2 or later
	for _, state := range space.keys {
		hasVersionKeys = hasVersionKeys || state.versionRevision != 0
	}
	for key, state := range lists.SortedEntries(space.keys) {
		version, err := state.version(key, hasVersionKeys)
		if err != nil {
			readErr := stores.ReadError{Key: key, Source: store.Name, Reason: err.Error()}
			store.ReadErrors = append(store.ReadErrors, readErr)
		}
		if state.value.Payload != nil {
			state.value.Version = version
			store.Values = append(store.Values, state.value)
		}
	}
	store.UnrelatedKeyCount = len(replay.unrelatedKeys)
	for _, other := range replay.namespaces {
		if other != space {
			store.UnrelatedKeyCount += len(other.keys)
		}
	}
	return nil
}

// version returns the version of the metadata key, or 0 if it has none. It returns an error if the
// version key is orphaned or malformed, or is missing although isRequired is set.
func (s *keyState) version(key string, isRequired bool) (uint32, error) {
	hasValue := s.value.Payload != nil
	hasVersion := s.versionRevision != 0
	switch {
	case hasVersion && !hasValue:
		return 0, fmt.Errorf("%s%s exists without %s: Restate treats the key as missing", key, versionKeySuffix, key)
	case hasValue && !hasVersion && isRequired:
		return 0, fmt.Errorf("there is no %s%s: Restate 1.2 and later treat the key as missing", key, versionKeySuffix)
	case !hasVersion: // deleted, written by Restate 1.1, or exported without its version key
		return 0, nil
	case len(s.versionValue) != 4:
		return 0, fmt.Errorf("%s%s is not a 4-byte number", key, versionKeySuffix)
	}
	return binary.LittleEndian.Uint32(s.versionValue), nil
}
