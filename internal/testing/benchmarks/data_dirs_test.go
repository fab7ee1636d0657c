//go:build bench && unix

package benchmarks

import (
	"encoding/binary"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/archives"
)

// The column families of a metadata server and of a log server.
const dataFamily, metadataFamily = 1, 2

// compressibleValue returns size bytes that compress by about the given ratio.
func compressibleValue(random *rand.ChaCha8, size, ratio int) []byte {
	value := make([]byte, 0, size)
	for noise := make([]byte, 64); len(value) < size; {
		_, _ = random.Read(noise)
		for range ratio {
			value = append(value, noise...)
		}
	}
	return value
}

// writeDatabase returns a database in dir that has the given SST files of the family "data", and
// the writes in its WAL.
func writeDatabase(dir string, tables map[uint64][]byte, writes ...testrocksdb.Write) fs.FS {
	data := testrocksdb.Family{ID: dataFamily, Name: "data"}
	for number := range tables {
		data.Tables = append(data.Tables, number)
	}
	wal := testrocksdb.Log{Compressed: true}.Encode(testrocksdb.EncodeBatch(1<<32, writes...))
	return testrocksdb.Database(dir, map[uint64][]byte{4: wal}, tables,
		testrocksdb.Family{}, data, testrocksdb.Family{ID: metadataFamily, Name: "metadata"})
}

// writeRaftLog returns a data directory whose Raft log has the given number of versions of a schema
// registry of 5 MB, each in an SST file of its own, as Restate 1.8.1 writes them.
func writeRaftLog(b *testing.B, versions uint64) string {
	b.Helper()
	server, random := new(testrocksdb.MetadataServer).Bootstrap(1, 1, 1, 1, 1), rand.NewChaCha8([32]byte{})
	server.SetSnapshot(1, 1, "nodes_config", 1, []byte("\x05"+`{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`))
	bootstrap, tables := len(server.Writes), make(map[uint64][]byte)
	for version := range versions {
		server.AppendEntry(1, testrocksdb.MetadataWrite("schema_registry", version+1, compressibleValue(random, 5<<20, 8), 0))
		entry := server.Writes[bootstrap]
		server.Writes = server.Writes[:bootstrap]
		tables[10+version] = testrocksdb.Table{Format: 6, Compression: 4, Family: dataFamily}.Encode(
			[]testrocksdb.KeyVersion{{Key: entry.Key, Sequence: version + 1, Op: entry.Op, Value: entry.Value}}, nil)
	}
	server.AppendEntry(1, testrocksdb.MetadataWrite("schema_registry", 0, nil, 0)) // the values are no registries
	return writeCapture(b, writeDatabase("n1/replicated-metadata-server", tables, server.Writes...))
}

// Memory follows the largest value of a Raft log, not the number of its entries.
func BenchmarkCheck_LargeRaftLog(b *testing.B) {
	check := func(versions uint64) command { return restateLint(b, "check", writeRaftLog(b, versions)) }
	comparison{subject: check(64), reference: check(16), maxTime: 6, maxMemory: 1.5, maxMB: 200}.run(b)
}

// writeSurvivor returns the data directory of a real node, with a generated log store of 256 MB in
// the directory n1.
func writeSurvivor(b *testing.B) string {
	b.Helper()
	const tableCount, recordsPerTable, recordSize = 4, 4 << 10, 32 << 10
	fixtures := os.DirFS("../../commands/testdata/aged")
	original, _, err := archives.NewFS(fixtures, new(archives.Cache)).OpenArchive("blob-files-recover.tar.gz")
	if err != nil {
		b.Fatal(err)
	}
	random, tables := rand.NewChaCha8([32]byte{}), make(map[uint64][]byte)
	for table := range uint64(tableCount) {
		var records []testrocksdb.KeyVersion
		for i := range uint64(recordsPerTable) {
			offset := 1 + table*recordsPerTable + i
			key := binary.BigEndian.AppendUint64([]byte("d"+strings.Repeat("\x00", 8)), offset) // of loglet 0_0
			records = append(records, testrocksdb.KeyVersion{
				Key: string(key), Sequence: offset, Op: testrocksdb.Put, Value: string(compressibleValue(random, recordSize, 2)),
			})
		}
		tables[10+table] = testrocksdb.Table{Format: 6, Compression: 4, BlockEntries: 2, Family: dataFamily}.Encode(records, nil)
	}
	marker := testrocksdb.Write{Family: metadataFamily, Op: testrocksdb.Put, Key: "storage-marker", Value: `{"id":1}`}
	dir := writeCapture(b, original)
	if err := os.RemoveAll(filepath.Join(dir, "n1", "log-store")); err != nil {
		b.Fatal(err)
	}
	if err := os.CopyFS(dir, writeDatabase("n1/log-store", tables, marker)); err != nil {
		b.Fatal(err)
	}
	return dir
}

// An archive is decompressed once. The reference is the budget: three runs on the directory, and
// two of `zstd -t`.
func BenchmarkRecover_Archive(b *testing.B) {
	if _, err := exec.LookPath("zstd"); err != nil {
		b.Skip("zstd is not installed")
	}
	dir, archive := writeSurvivor(b), filepath.Join(b.TempDir(), "copies.tar.zst")
	if output, err := exec.Command("sh", "-c", `tar -cf - -C "$0" . | zstd -1 >"$1"`, dir, archive).CombinedOutput(); err != nil {
		b.Fatalf("%v: %s", err, output)
	}
	onDirectory, onArchive := restateLint(b, "recover", "--lost", "N2", dir), restateLint(b, "recover", "--lost", "N2", archive)
	if plan, err := exec.Command(onArchive[0], onArchive[1:]...).CombinedOutput(); !strings.Contains(string(plan), "put.sh") {
		b.Fatalf("no plan: %v: %s", err, plan)
	}
	b.Run("directory", comparison{subject: onArchive, reference: onDirectory, maxMemory: 2}.run)
	budget := append(command{"sh", "-c", `zstd -qt "$0" && zstd -qt "$0" && "$@" && "$@" && "$@"`, archive}, onDirectory...)
	b.Run("budget", comparison{subject: onArchive, reference: budget, maxTime: 1}.run)
}
