//go:build bench && unix

package benchmarks

import (
	"io/fs"
	"math/rand/v2"
	"testing"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testrocksdb"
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
	c := testcluster.Cluster{Nodes: 3, RemovedNodes: 1, Logs: 4, Segments: 2}
	const stored = 7 // the version in the documents of c, which the store repeats
	server.SetSnapshot(1, 1, "nodes_config", stored, append([]byte("\x05"), c.NodesConfig()...))
	bootstrap, tables := len(server.Writes), make(map[uint64][]byte)
	for version := range versions {
		server.AppendEntry(1, testrocksdb.MetadataWrite("schema_registry", version+1, compressibleValue(random, 5<<20, 8), 0))
		entry := server.Writes[bootstrap]
		server.Writes = server.Writes[:bootstrap]
		tables[10+version] = testrocksdb.Table{Format: 6, Compression: 4, Family: dataFamily}.Encode(
			[]testrocksdb.KeyVersion{{Key: entry.Key, Sequence: version + 1, Op: entry.Op, Value: entry.Value}}, nil)
	}
	server.AppendEntry(1, testrocksdb.MetadataWrite("schema_registry", 0, nil, 0)) // the values are no registries
	server.AppendEntry(1, testrocksdb.MetadataWrite("bifrost_config", stored, append([]byte("\x05"), c.LogsConfig()...), 0))
	return writeCapture(b, writeDatabase("n1/replicated-metadata-server", tables, server.Writes...))
}

// Memory follows the largest value of a Raft log, not the number of its entries.
func BenchmarkCheck_LargeRaftLog(b *testing.B) {
	check := func(versions uint64) command { return restateLint(b, "check", writeRaftLog(b, versions)) }
	comparison{subject: check(60), reference: check(6), timesLarger: 10, maxMemory: 1.5, maxMB: 200}.run(b)
}
