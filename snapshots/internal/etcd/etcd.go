// Package etcd reads Restate's metadata from etcd: from a database file, as `etcdctl snapshot save` writes it or as it
// lies in a member's data directory (member/snap/db), and from what `etcdctl get --prefix "" -w json` prints.
//
// Every metadata key has two keys in etcd, both written in one transaction: <key> with the value, and since Restate 1.2
// <key>::version with its version, a 32-bit little-endian number. Without the second one Restate takes the key for missing.
package etcd

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"restate-lint/snapshots/internal/wire"
	"restate-lint/snapshots/stores"
)

// SniffSize is how much of a file's head tells whether it is a database of etcd's.
const SniffSize = 16<<10 + pageHeader + metaSize

// IsDatabase reports whether a file with this head is a bbolt database, be it a damaged one.
func IsDatabase(head []byte) bool {
	isMeta := func(at int64) bool {
		return int64(len(head)) >= at+pageHeader+metaSize && readMeta(head[at+pageHeader:]).recognised && binary.LittleEndian.Uint16(head[at+8:]) == metaPage
	}
	return isMeta(0) || slices.ContainsFunc(pageSizes, isMeta)
}

// maxProblems bounds what is said about one file.
const maxProblems = 100

// ReadDatabase reads a database file of the given size. The error says why nothing of it could be read.
func ReadDatabase(name string, r io.ReaderAt, size int64) (*stores.Store, error) {
	s := &stores.Store{Kind: stores.EtcdSnapshot, Name: name, Size: size}
	h := newHistory(s)
	f, err := openFile(r, size, h.problem)
	if err != nil {
		return nil, err
	}
	s.Unsure = size%512 != sha256.Size
	if !s.Unsure {
		if err := checkSum(r, size-sha256.Size); err != nil {
			h.problem(size-sha256.Size, err.Error())
		}
	}
	buckets := make(map[string][]byte)
	f.each(f.root, 0, func(key, value []byte, flags uint32) {
		if name := string(key); flags&bucketLeaf != 0 && (name == "key" || name == "meta") {
			buckets[name] = value
		}
	})
	keys, meta := buckets["key"], buckets["meta"]
	if keys == nil {
		if len(s.Problems) > 0 {
			return nil, errors.New(s.Problems[len(s.Problems)-1].Reason)
		}
		return nil, errors.New("a database of bbolt's that is not etcd's: it has no bucket named key")
	}
	storage := ""
	if meta != nil {
		f.bucket(meta, func(key, value []byte, _ uint32) {
			if string(key) == "storageVersion" && len(value) < 32 {
				storage = fmt.Sprintf(", etcd storage version %s", value)
			}
		})
	}
	f.bucket(keys, h.write)
	h.settle()
	s.Format = fmt.Sprintf("bbolt, page size %d, revision %d%s", f.pageSize, h.revision, storage)
	if s.Unsure { // a killed member has them in its write-ahead log
		s.Format += ", may lack the last writes"
	}
	return s, nil
}

// checkSum compares the hash that `etcdctl snapshot save` appends.
func checkSum(r io.ReaderAt, size int64) error {
	hash, want := sha256.New(), make([]byte, sha256.Size)
	if _, err := io.Copy(hash, io.NewSectionReader(r, 0, size)); err != nil {
		return err
	}
	if _, err := r.ReadAt(want, size); err != nil {
		return err
	}
	if string(hash.Sum(nil)) != string(want) {
		return errors.New("the checksum behind the database is wrong: the file is damaged, or not as etcdctl saved it")
	}
	return nil
}

// A history follows the writes of a store in their order.
type history struct {
	store    *stores.Store
	states   map[string]*state // of the metadata keys
	others   map[string]bool
	revision uint64
}

func newHistory(s *stores.Store) *history {
	return &history{store: s, states: make(map[string]*state), others: make(map[string]bool)}
}

func (h *history) problem(offset int64, reason string) {
	if s := h.store; len(s.Problems) < maxProblems {
		s.Problems = append(s.Problems, stores.Problem{Source: s.Name, Offset: offset, Reason: reason})
	}
}

// A state is what a metadata key has at some revision.
type state struct {
	value     stores.Value // its Payload is nil while the key does not exist
	count     int64        // etcd's own count of the writes of <key>
	version   []byte       // of <key>::version
	versioned uint64       // the revision of <key>::version; 0 while it does not exist
}

const versionSuffix = "::version"

// write takes over an entry of the bucket named key: a revision of 8 bytes, '_', its part of the transaction of 8 bytes,
// and a 't' for a deletion; the value is a KeyValue of etcd's in protobuf.
func (h *history) write(key, value []byte, _ uint32) {
	if (len(key) != 17 && len(key) != 18) || key[8] != '_' || len(key) == 18 && key[17] != 't' {
		h.problem(0, fmt.Sprintf("%.40q is no revision of a key", key))
		return
	}
	revision := binary.BigEndian.Uint64(key)
	if revision < h.revision {
		h.problem(0, fmt.Sprintf("revision %d stands behind revision %d", revision, h.revision))
		return
	}
	m := wire.Protobuf(value) // field 1 is the key, 4 the count of its writes, 5 the value
	switch {
	case m.Err() != nil:
		h.problem(0, fmt.Sprintf("the value of revision %d: %v", revision, m.Err()))
	case m.Content(1) == nil:
		h.problem(0, fmt.Sprintf("the value of revision %d: it has no key", revision))
	case len(key) == 18:
		h.add(revision, m.Content(1), nil, int64(m.Number(4)))
	default:
		h.add(revision, m.Content(1), append([]byte{}, m.Content(5)...), int64(m.Number(4)))
	}
}

// add takes over a write, which must not be older than those before. The payload is nil for a deletion.
func (h *history) add(revision uint64, name, payload []byte, count int64) {
	h.revision = revision
	key, isVersion := strings.CutSuffix(string(name), versionSuffix)
	if !stores.Known(key) {
		if len(h.others) < 1<<16 {
			h.others[key] = true
		}
		return
	}
	st := h.states[key]
	if st == nil {
		st = &state{}
		h.states[key] = st
	}
	if isVersion {
		st.version, st.versioned = payload, revision
		if payload == nil {
			st.versioned = 0
		}
		return
	}
	now := stores.Value{Key: key, Payload: payload, Revision: revision}
	h.store.Replace(st.value, now)
	st.value, st.count = now, count
}

// settle makes the last state of every key a value of the store.
func (h *history) settle() {
	s := h.store
	versioned := false // as since Restate 1.2
	for _, st := range h.states {
		versioned = versioned || st.versioned != 0
	}
	for _, key := range slices.Sorted(maps.Keys(h.states)) {
		st := h.states[key]
		problem := func(format string, arguments ...any) {
			s.Problems = append(s.Problems, stores.Problem{Key: key, Source: s.Name, Reason: fmt.Sprintf(format, arguments...)})
		}
		switch {
		case st.value.Payload == nil:
			if st.versioned != 0 {
				problem("%s%s is there without %s: Restate takes the key for missing", key, versionSuffix, key)
			}
			continue
		case st.versioned == 0: // Restate 1.1 took etcd's own count for it
			st.value.Version = uint32(max(st.count, 0))
			if versioned {
				problem("there is no %s%s: Restate from 1.2 on takes the key for missing", key, versionSuffix)
			}
		case len(st.version) != 4:
			problem("%s%s is not a number of 4 bytes", key, versionSuffix)
		default:
			st.value.Version = binary.LittleEndian.Uint32(st.version)
			if st.versioned != st.value.Revision {
				problem("%s was written at revision %d and %s%s at revision %d: Restate writes both in one transaction", key, st.value.Revision, key, versionSuffix, st.versioned)
			}
		}
		s.Values = append(s.Values, st.value)
	}
	s.Others = len(h.others)
}
