package oversized

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"os"
	"path/filepath"

	"restate-lint/internal/testing/testrocksdb"
)

// This file writes copies of metadata stores, and input that consists of several files.

// etcdOutput is what etcdctl prints for the keys, each of which has the given value.
func etcdOutput(value string, keys ...string) content {
	return func(w io.Writer) {
		var pairs []map[string]any
		for _, key := range keys {
			pairs = append(pairs, map[string]any{"key": []byte(key), "mod_revision": 1, "value": []byte(value)})
		}
		encoded, _ := json.Marshal(pairs) // all types can be encoded
		text(fmt.Sprintf(`{"header":{"cluster_id":1,"revision":1},"kvs":%s,"count":%d}`, encoded, len(keys)))(w)
	}
}

func stored(key, value string) content { return etcdOutput(value, key) }

func manyPrefixes(w io.Writer) {
	keys := make([]string, 1025)
	for i := range keys {
		keys[i] = fmt.Sprint(i, "/nodes_config")
	}
	etcdOutput("x", keys...)(w)
}

// hugePage is a bbolt database whose root page has 256 MiB and one page more.
func hugePage(w io.Writer) {
	const pageSize, overflow, root, metaFlag, leafFlag = 4096, 256 * mib / 4096, 2, 4, 2
	encode := func(words ...uint64) []byte {
		encoded, _ := binary.Append(nil, binary.LittleEndian, words) // their size is fixed
		return encoded
	}
	// magic and version, page size, root bucket, its sequence, free list, page count, transaction
	meta, sum := encode(2<<32|0xED0CDAED, pageSize, root, 0, 0, root+1+overflow, 1), fnv.New64a()
	_, _ = sum.Write(meta)
	start := make([]byte, 3*pageSize)
	for id := range uint64(root) {
		copy(start[id*pageSize:], append(append(encode(id, metaFlag), meta...), encode(sum.Sum64())...))
	}
	copy(start[root*pageSize:], encode(root, overflow<<32|leafFlag))
	padded(string(start), (root+1+overflow)*pageSize-1)(w)
}

// expandingDatabase is the database of a metadata server whose log holds 16 MiB of zeros. It replaces
// the file CURRENT.
func expandingDatabase(w io.Writer) {
	server := new(testrocksdb.MetadataServer).Bootstrap(1, 1, 1, 1, 1).AppendEntry(1, make([]byte, 16*mib))
	for name, file := range server.Files("db") {
		_ = os.WriteFile(filepath.Join(folderOf(w), filepath.Base(name)), file.Data, 0o600)
	}
}

func folderOf(w io.Writer) string { return filepath.Dir(w.(*os.File).Name()) }

func addEmptyFiles(dir string, count int) {
	for i := range count {
		_ = os.WriteFile(filepath.Join(dir, fmt.Sprint(i, ".txt")), nil, 0o600)
	}
}

// siblings adds empty files beside the file.
func siblings(count int) content { return func(w io.Writer) { addEmptyFiles(folderOf(w), count) } }

// linked adds empty files beside the folder of the file, and links to them from "prod".
func linked(count int) content {
	return func(w io.Writer) {
		parent := filepath.Dir(folderOf(w))
		addEmptyFiles(parent, count)
		prod := filepath.Join(parent, "..", "prod")
		_ = os.MkdirAll(prod, 0o700)
		_ = os.Symlink(parent, filepath.Join(prod, "link"))
	}
}
