package load_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/testing/testalloc"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// readFromStdin passes input as standard input, once as "-" and once as "-/...", and reads every
// capture that is found. It ignores errors, which hostile input is expected to cause. It also
// returns the bytes that were allocated, as the average of the two passes.
func readFromStdin(input []byte) (all []*evidence.Capture, allocated int) {
	paths := []string{"-", "-/..."}
	total := testalloc.Bytes(func() {
		for _, arg := range paths {
			captures, _ := load.Loader{Stdin: bytes.NewReader(input)}.Find(arg)
			for _, c := range captures {
				s, _ := load.Read(c)
				all = append(all, s)
			}
		}
	})
	return all, total / len(paths)
}

// skipAllocationTestIfShort skips a test that counts the allocations for huge inputs in the short runs.
func skipAllocationTestIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a huge input")
	}
}

func makeGzip(text []byte) []byte {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	_, _ = w.Write(text)
	_ = w.Close()
	return packed.Bytes()
}

// makeZstd compresses text as a stream of unknown length, as from a pipe, so that the encoder
// cannot shrink the window to fit.
func makeZstd(t testing.TB, text []byte, options ...zstd.EOption) []byte {
	t.Helper()
	var packed bytes.Buffer
	w, err := zstd.NewWriter(&packed, options...)
	if err != nil {
		t.Fatal(err)
	}
	_, _ = w.Write(text)
	_ = w.Flush()
	_ = w.Close()
	return packed.Bytes()
}

// hostileArchives returns archives of about 1 KB that declare or expand to far larger sizes.
func hostileArchives(t testing.TB) map[string][]byte {
	zeros := strings.Repeat("\x00", 4<<20)
	zeroArchive := func(name string, names ...string) []byte {
		files := make(map[string]string)
		for _, name := range names {
			files[name] = zeros[:400_000/len(names)]
		}
		return []byte(makeArchive(t, name, files))
	}
	document := []byte(makeArchive(t, "x.json",
		fileTree{"x": `{"version":1,"num_partitions":1,"replication":{"limit":1},"partitions":[]}`}))
	all := map[string][]byte{
		"zeros.gz":    makeGzip([]byte(zeros[:1<<20])),
		"zeros.gz.gz": makeGzip(makeGzip([]byte(zeros))),
		"zeros.zst":   makeZstd(t, []byte(zeros[:1<<20])),
		"window.zst":  makeZstd(t, document, zstd.WithWindowSize(128<<20)),
		"two windows.zst": append(makeZstd(t, document, zstd.WithSingleSegment(true)),
			makeZstd(t, document, zstd.WithWindowSize(64<<20))...),
		"window.tar.zst": makeZstd(t, zeroArchive("x.tar", "nodes_config.json"), zstd.WithWindowSize(8<<20)),
		"members.tar.gz": zeroArchive("x.tar.gz", "a", "MANIFEST-000001", "nodes_config.json"),
		"member.tar.zst": zeroArchive("x.tar.zst", "nodes_config.json"),
		"members.zip":    zeroArchive("x.zip", "a", "b", "nodes_config.json"),
		"zip in zip": []byte(makeArchive(t, "x.zip",
			fileTree{"a": string(zeroArchive("y.zip", "a", "b", "c", "d", "e", "nodes_config.json"))})),
		"zip in tar.gz": []byte(makeArchive(t, "x.tar.gz",
			fileTree{"a": string(zeroArchive("y.zip", "a", "b", "c", "d", "e", "nodes_config.json"))})),
		"tables.tar.gz": zeroArchive("x.tar.gz", "m/000001.sst", "m/000002.log", "m/CURRENT"),
		"braces.gz":     makeGzip([]byte(strings.Repeat("{", 400_000))),
		"brackets.gz":   makeGzip([]byte(strings.Repeat("[", 400_000))),
		"strings.gz":    makeGzip([]byte(`{"version":1,"cluster_name":"` + strings.Repeat("a", 400_000))),
	}
	header := tar.Header{Name: "a", Typeflag: tar.TypeReg}
	all["many.tar.gz"] = makeGzip(bytes.Repeat(tarHeaders(t, header), 1800))
	header.PAXRecords = map[string]string{"restate.comment": strings.Repeat("a", 400_000)}
	all["large headers.tar.gz"] = makeGzip(tarHeaders(t, header, header))
	return all
}

// tarHeaders returns a tar archive of members without content, and without the end marker.
func tarHeaders(t testing.TB, headers ...tar.Header) []byte {
	t.Helper()
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, header := range headers {
		if err := w.WriteHeader(&header); err != nil {
			t.Fatal(err)
		}
	}
	return archive.Bytes()
}

// hostileStores returns store directories of about 1 KB that declare or expand to far larger sizes.
func hostileStores(t testing.TB) map[string]fstest.MapFS {
	zeros := make([]byte, 200_000)
	file := func(name string, text []byte) fstest.MapFS { return fstest.MapFS{name: {Data: text}} }
	page := func(kind byte, fields ...uint64) []byte { // builds a bbolt page
		b := make([]byte, 1<<10)
		b[8] = kind
		for i, field := range fields {
			binary.LittleEndian.PutUint64(b[16+8*i:], field)
		}
		return b
	}
	// A meta page with the magic number, format 2, a page size of 1 MB and huge page numbers.
	bolt := page(4, 0xED0CDAED|2<<32, 1<<20|0<<32, 1<<40, 0, 1<<40, 9)
	log := func(frames func([]byte) []byte, record []byte) fstest.MapFS {
		families := []testrocksdb.Family{{}, {ID: 1, Name: "data"}, {ID: 2, Name: "metadata"}}
		text := testrocksdb.Log{Compressed: true, CompressFunc: frames}.Encode(testrocksdb.EncodeBatch(1,
			testrocksdb.Write{Family: 1, Op: testrocksdb.Put, Key: "l12345678"}), record)
		return testrocksdb.Database("m", map[uint64][]byte{9: text}, nil, families...)
	}
	large := func(b []byte) []byte { return makeZstd(t, b, zstd.WithWindowSize(64<<20)) }
	var writes []testrocksdb.Write
	for i := range 6000 {
		writes = append(writes, testrocksdb.Write{
			Family: 1,
			Op:     testrocksdb.Put,
			Key:    "l" + string(binary.BigEndian.AppendUint64(nil, uint64(i))),
		})
	}
	deep := append([]byte{2, 0, 4, 0, 0}, bytes.Repeat([]byte{1, 0x28, 1}, 340)...)
	kvs := `{"header":{"revision":3},"count":9000000000000000000,"kvs":[`
	return map[string]fstest.MapFS{
		"etcd":           file("db", bolt),
		"etcdctl":        file("x.json", []byte(kvs+strings.Repeat(`{"mod_revision":1},`, 45)+`{}]}`)),
		"etcdctl, zeros": file("x.json", []byte(kvs+`{"key":"`+strings.Repeat("AAAA", 220)+`","mod_revision":1}]}`)),
		"object": file("nodes_config", // CBOR with a byte string of the greatest length
			[]byte("e\xa2gversioneV1evalue\x82\xa2gversion\x01evalue\x5b\x7f\xff\xff\xff\xff\xff\xff\xff")),
		"object, bilrost": file("nodes_config",
			append([]byte{'e', 4, 1, 5, 0xff, 0xff, 0xff, 0xff, 0x7f, 4, 1, 5}, zeros[:900]...)),
		"bare value":    file("nodes_config", deep),
		"log of zeros":  log(nil, zeros),
		"log of writes": log(nil, testrocksdb.EncodeBatch(2, writes...)),
		"manifest": {
			"m/CURRENT":    {Data: []byte("MANIFEST-7\n")},
			"m/MANIFEST-7": {Data: testrocksdb.Log{Compressed: true}.Encode(zeros)},
		},
		"window in a log": log(large, testrocksdb.EncodeBatch(2, writes[:9]...)),
		"block of zeros": file("m/000020.sst",
			testrocksdb.Table{Format: 6, Compression: 7, Family: 1, FamilyName: "data"}.Encode([]testrocksdb.KeyVersion{{
				Key:   "l12345678",
				Op:    testrocksdb.Put,
				Value: string(zeros),
			}}, nil)),
		"listing":   file("x.json", bytes.Repeat([]byte("[{\"plain_node_id\":1}]\n"), 48)),
		"documents": file("x.json", bytes.Repeat([]byte("{}\n"), 340)),
		"nesting":   file("x.json", []byte(`{"version":1,"logs":`+strings.Repeat("[", 1000))),
	}
}

// An archive causes at most 4 MB of allocations for each KB, whatever sizes it declares.
func TestRead_SmallArchiveAllocatesLittle(t *testing.T) {
	skipAllocationTestIfShort(t)
	for name, archive := range hostileArchives(t) {
		t.Run(name, func(t *testing.T) {
			_, allocated := readFromStdin(archive)
			limit := 4096 * max(len(archive), 1024)
			if strings.HasPrefix(name, "zeros") { // these really expand to up to 4 MiB, which are then read
				limit += 4 << 20
			}
			if allocated > limit {
				t.Errorf("reading %d bytes allocated %d, want at most %d", len(archive), allocated, limit)
			}
		})
	}
}

// A store causes at most 1 MB of allocations for each KB, whatever sizes it declares.
func TestRead_SmallStoreAllocatesLittle(t *testing.T) {
	skipAllocationTestIfShort(t)
	for name, files := range hostileStores(t) {
		t.Run(name, func(t *testing.T) {
			size := 0
			for _, file := range files {
				size += len(file.Data)
			}
			allocated := testalloc.BytesOfSecondCall(func() { _, _ = readAll(files) }) // only the memory matters
			if limit := 1024 * max(size, 1024); allocated > limit {
				t.Errorf("reading %d bytes allocated %d, want at most %d", size, allocated, limit)
			}
		})
	}
}

// hostileNames are member names with a special meaning to file systems or terminals.
var hostileNames = []string{
	"../up/nodes_config.json", "/etc/nodes_config.json", "a/../../nodes_config.json",
	"metadata/\x1b[2Jnodes_config.json", "a\x00b/nodes_config.json",
	"new\nline/nodes_config.json", "metadata\\nodes_config.json", "metadata/NODES_CONFIG.json",
	"metadata/nodes_config.json", "C:nodes_config.json",
	"metadata/\xff.json", "metadata/nodes_config.json/x", ".", "..",
}

// seedArchives returns the fuzzing seeds: real documents and stores in every archive format, and
// archives with malicious names and links.
func seedArchives(t testing.TB) (all [][]byte) {
	metadata := testpath.Captures("exports/removed-node-1.7.12/4-tombstone/metadata")
	files := fileTree{
		"cap/metadata/partition_table.json": string(readFixture(t, metadata+"/partition_table.json")),
		"cap/metadata/pp_epoch_0.json":      string(readFixture(t, metadata+"/pp_epoch_0.json")),
	}
	bucket := testpath.Module("snapshots/internal/objectstore/testdata/bucket")
	stores := fileTree{
		"bucket/nodes_config": string(readFixture(t, bucket+"/nodes_config")),
		"m/CURRENT":           string(readFixture(t, killedMetadataServer+"/CURRENT")),
	}
	for _, name := range []string{"x.tar", "x.tar.gz", "x.tar.zst", "x.zip"} {
		all = append(all, []byte(makeArchive(t, name, files)), []byte(makeArchive(t, name, stores)))
		all = append(all, []byte(makeArchive(t, name, fileTree{
			"in.tar.gz": makeArchive(t, "x.tar.gz", files),
			"in.zip":    makeArchive(t, "x.zip", files),
		})))
	}
	hostile := make(map[string]string)
	for _, name := range hostileNames {
		hostile[name] = files["cap/metadata/pp_epoch_0.json"]
	}
	specialFiles := tarHeaders(t,
		tar.Header{Name: "nodes_config.json", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"},
		tar.Header{Name: "bifrost_config.json", Typeflag: tar.TypeLink, Linkname: "../x"},
		tar.Header{Name: "partition_table.json", Typeflag: tar.TypeChar},
		tar.Header{Name: "pp_epoch_0.json", Typeflag: tar.TypeFifo},
		tar.Header{Name: "metadata", Typeflag: tar.TypeSymlink, Linkname: "."},
	)
	return append(all, specialFiles, []byte(makeArchive(t, "x.zip", hostile)))
}

// formatSources renders the gaps of s and the origin of each of its documents.
func formatSources(s *evidence.Capture) string {
	var b strings.Builder
	fmt.Fprintln(&b, s.Name, len(s.Anomalies), s.Gaps)
	for _, d := range s.Documents {
		fmt.Fprintln(&b, d.Key(), d.Version, d.Source.Name, d.Source.Size, d.Offset, d.Complete)
	}
	return b.String()
}

// FuzzFind checks that, for any input, source names stay inside the archive, the result is
// deterministic, and allocations are bounded by the input size.
func FuzzFind(f *testing.F) {
	random := rand.New(rand.NewPCG(3, 5))
	for _, text := range seedArchives(f) {
		f.Add(text)
		f.Add(text[:len(text)*2/3])
		flipped := bytes.Clone(text)
		flipped[random.IntN(len(flipped))] ^= 1 << random.IntN(8)
		f.Add(flipped)
	}
	hostile := hostileArchives(f)
	for _, name := range slices.Sorted(maps.Keys(hostile)) { // a seed keeps its number in every run
		f.Add(hostile[name])
	}
	if !testing.Short() {
		f.Add(makeZipOfBombs(f))
		for _, window := range []int{17, 23, 27} {
			f.Add([]byte(makeZstdBomb('{', window)))
		}
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		if len(input) > 1<<20 {
			t.Skip("the input is too large to fuzz quickly")
		}
		found, allocated := readFromStdin(input)
		if limit := maxAllocatedPerByte * max(len(input), 1024); allocated > limit {
			t.Errorf("reading %d bytes allocated %d, want at most %d", len(input), allocated, limit)
		}
		again, _ := readFromStdin(input)
		if diff := cmp.Diff(lists.Map(found, formatSources), lists.Map(again, formatSources)); diff != "" {
			t.Errorf("two readings differ (-first +second):\n%s", diff)
		}
		for _, s := range found {
			for _, d := range s.Documents {
				name := string(d.Source.Name)
				if path.IsAbs(name) {
					t.Errorf("a source is called %q, want a relative path", name)
				}
				if first, _, _ := strings.Cut(name, "/"); first == ".." {
					t.Errorf("a source is called %q, want a path inside the archive", name)
				}
			}
		}
	})
}
