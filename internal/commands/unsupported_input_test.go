package commands_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/text"
)

// survivorFiles returns the files of the surviving node of a real cluster, by path. It is N1 of two
// nodes of Restate 1.7.12 with log-server.rocksdb-enable-blob-separation, and has all records.
func survivorFiles(t *testing.T) map[string][]byte {
	t.Helper()
	packed, err := os.ReadFile(testpath.Captures("data-directories/blob-files-survivor.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	files := make(map[string][]byte)
	for members := tar.NewReader(unpacked); ; {
		header, err := members.Next()
		if err != nil {
			return files
		} else if header.Typeflag == tar.TypeReg {
			files[filepath.Clean(header.Name)], _ = io.ReadAll(members)
		}
	}
}

// withUnknownRecord returns a copy of a short RocksDB log that ends with an intact record of a type
// that RocksDB does not have yet.
func withUnknownRecord(log []byte) []byte {
	const unknownType = 77
	sum := crc32.Checksum([]byte{unknownType}, crc32.MakeTable(crc32.Castagnoli))
	return append(binary.LittleEndian.AppendUint32(slices.Clone(log), (sum>>15|sum<<17)+0xa282ead8), 0, 0, unknownType)
}

// Input that restate-lint cannot read, but that may be intact, exits with 3. It is not called
// damage, no plan discards it, and what precedes it is not exported as the current metadata.
func TestUnsupportedStore_IsNeitherDamagedNorDiscarded(t *testing.T) {
	zeros := testrocksdb.Log{Compressed: true}.Encode(testrocksdb.EncodeBatch(1000,
		testrocksdb.Write{Family: 1, Op: testrocksdb.Put, Value: string(make([]byte, 12<<20))}))
	survivor := survivorFiles(t)
	for name, test := range map[string]struct {
		file                string
		edit                func([]byte) []byte
		checkCode, exported int
	}{
		"Raft manifest":    {"replicated-metadata-server/MANIFEST-000005", withUnknownRecord, 3, 0},
		"Raft log":         {"replicated-metadata-server/000008.log", withUnknownRecord, 3, 0},
		"Raft log's size":  {"replicated-metadata-server/000008.log", func([]byte) []byte { return zeros }, 3, 0},
		"log store":        {"log-store/000008.log", withUnknownRecord, 3, 1},
		"partition stores": {"db/MANIFEST-000005", withUnknownRecord, 0, 1}, // they hold no metadata
	} {
		t.Run(name, func(t *testing.T) {
			dir, out := t.TempDir(), t.TempDir()
			for file, content := range survivor {
				if filepath.ToSlash(file) == "n1/"+test.file {
					content = test.edit(content)
				}
				addFile(t, filepath.Join(dir, file), content)
			}
			expectRun(t, []string{"check", "--format", "json", dir}, test.checkCode, `not "capture-damaged@|"damaged"`)
			expectRun(t, []string{"export", "-o", out, dir}, test.checkCode)
			if written, _ := filepath.Glob(filepath.Join(out, "nodes_config.json")); len(written) != test.exported {
				t.Errorf("export wrote %d nodes configurations, want %d", len(written), test.exported)
			}
		})
	}
}

// The archive reaches its extraction limit before the newest writes of the Raft log.
func TestArchiveBeyondLimit_YieldsNoOutdatedDocuments(t *testing.T) {
	server := new(testrocksdb.MetadataServer).Bootstrap(1, 1, 1, 1, 1)
	var packed bytes.Buffer
	compressor, _ := zstd.NewWriter(&packed) // only options can be invalid
	archive := tar.NewWriter(compressor)
	add := func(name string, content []byte) {
		_ = archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(content))}) // a buffer cannot fail
		_, _ = archive.Write(content)
	}
	for name, file := range server.Files("n1/replicated-metadata-server") {
		add(name, file.Data)
	}
	add("n1/replicated-metadata-server/000005.log", make([]byte, 128<<20))
	_, _ = archive.Close(), compressor.Close()
	name := filepath.Join(t.TempDir(), "copy.tar.zst")
	addFile(t, name, packed.Bytes())
	for _, command := range [][]string{{"check"}, {"export", "-o", t.TempDir()}} {
		expectRun(t, append(command, name), 3, "restate-lint's limit", "not nodes_config.json: v|raft log|whole store")
	}
}

func TestDocumentBeyondLimit_IsNotDamaged(t *testing.T) {
	const nodes = `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[]}`
	logs := make([]string, text.MaxElements+1)
	for id := range logs {
		logs[id] = fmt.Sprintf(`[%d,{"chain":[[1,{"index":0,"kind":"local","params":"1"}]]}]`, id)
	}
	var packed bytes.Buffer
	// gzip cannot pack tightly enough to reach the limit.
	compressor, _ := zstd.NewWriter(&packed)
	_, _ = io.WriteString(compressor, `{"version":1,"logs":[`+strings.Repeat(" ", 128<<20)+`]}`) // a buffer cannot fail
	_ = compressor.Close()
	for name, content := range map[string][]byte{
		"bifrost_config.json.zst": packed.Bytes(), // beyond the extraction limit
		"bifrost_config.json":     []byte(`{"version":1,"logs":[` + strings.Join(logs, ",") + `]}`),
	} {
		dir := t.TempDir()
		addFile(t, filepath.Join(dir, "nodes_config.json"), []byte(nodes))
		addFile(t, filepath.Join(dir, name), content)
		expectRun(t, []string{"check", "--format", "json", "--rule", "capture-damaged", dir}, 3, `"cause": ?"unsupported"`, `not "damaged"`)
	}
}
