package snapshots_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/iotest"
	"time"

	"github.com/tidwall/gjson"

	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// damageTargetCapture is the capture whose documents these tests corrupt. It is small, and its logs
// are not in id order.
const damageTargetCapture = "unknown-node-1.7.12/b-tail-segment"

// capturedDocuments returns the content of the file metadata/<document> in each capture of
// testdata, keyed by capture name.
func capturedDocuments(t testing.TB, document string) map[string][]byte {
	t.Helper()
	found, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	documents := make(map[string][]byte)
	for _, c := range found {
		if text, err := fs.ReadFile(c.FS, "metadata/"+document); err == nil && len(text) > 0 {
			documents[c.Name] = text
		}
	}
	return documents
}

// dumpLogs renders each log of s, in document order.
func dumpLogs(t testing.TB, s *evidence.Capture) (logs []string) {
	for _, log := range logsInDocumentOrder(s.Logs) {
		d := testsnapshot.Dumper{T: t}
		d.WriteLog(log)
		logs = append(logs, d.String())
	}
	return logs
}

// logsInDocumentOrder returns the logs sorted by their offset in the document.
func logsInDocumentOrder(logs *snapshots.Logs) []*snapshots.Log {
	return slices.SortedFunc(logs.All(), func(a, b *snapshots.Log) int { return cmp.Compare(a.Pos().Offset, b.Pos().Offset) })
}

// logEndOffsets returns the byte offset at which each log in a bifrost_config document ends.
func logEndOffsets(document []byte) (ends []int) {
	for _, log := range gjson.GetBytes(document, "logs").Array() {
		ends = append(ends, log.Index+len(log.Raw))
	}
	return ends
}

// A document that is truncated at any point yields all logs before that point, and a gap.
func TestRead_TruncationKeepsEarlierLogs(t *testing.T) {
	for _, name := range []string{"bifrost_config.json", "nodes_config.json", "partition_table.json",
		"pp_epoch_0.json", "schema_registry.json"} {
		document := capturedDocuments(t, name)[damageTargetCapture]
		whole, err := testsnapshot.ReadFiles(map[string]string{name: string(document)})
		if err != nil || len(whole.Documents) != 1 {
			t.Fatal(name, err)
		}
		logs, ends := dumpLogs(t, whole), logEndOffsets(document)
		for end := 0; end < len(bytes.TrimSpace(document)); end += 1 + end%3 {
			s, _ := testsnapshot.ReadFiles(map[string]string{name: string(document[:end])})
			if len(sourceGaps(s)) == 0 {
				t.Fatalf("%s cut at %d: no gap names it: %v", name, end, s.Gaps)
			}
			some := dumpLogs(t, s)
			if len(some) > len(logs) || !slices.Equal(some, logs[:len(some)]) {
				t.Fatalf("%s cut at %d: the earlier logs differ", name, end)
			}
			if len(some) < len(logs) && ends[len(some)] < end {
				t.Fatalf("%s cut at %d: the log that ends at %d is missing", name, end, ends[len(some)])
			}
		}
	}
}

// A flipped bit never affects the logs before it.
func TestRead_FlippedBitKeepsEarlierLogs(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	name, random := "bifrost_config.json", property.Rand(4)
	document := capturedDocuments(t, name)[damageTargetCapture]
	whole, _ := testsnapshot.ReadFiles(map[string]string{name: string(document)})
	logs, ends := dumpLogs(t, whole), logEndOffsets(document)
	for i := bytes.Index(document, []byte(`"logs"`)) + 8; i < len(document); i += 1 + random.IntN(3) {
		damaged := bytes.Clone(document)
		damaged[i] ^= 1 << random.IntN(8)
		s, _ := testsnapshot.ReadFiles(map[string]string{name: string(damaged)})
		some := dumpLogs(t, s)
		for k, log := range logs {
			if ends[k] > i {
				break
			}
			if k >= len(some) || some[k] != log {
				t.Fatalf("byte %d became %q: the log entry %d before it is missing or different", i, damaged[i], k)
			}
		}
	}
	for _, name := range []string{"nodes_config.json", "partition_table.json", "pp_epoch_0.json", "schema_registry.json"} {
		document := capturedDocuments(t, name)[damageTargetCapture]
		for i := 0; i < len(document); i += 1 {
			damaged := bytes.Clone(document)
			damaged[i] ^= 1 << random.IntN(8)
			_, _ = testsnapshot.ReadFiles(map[string]string{name: string(damaged)}) // must not panic
		}
	}
}

// Excessive nesting is rejected anywhere in a document, and the data before it is kept.
func TestRead_RejectsDeepNesting(t *testing.T) {
	depth := 200_000
	quoted := strings.NewReplacer(`"`, `\"`)
	places := map[string]string{
		"the document":         `%s`,
		"a field":              `{"version":1,"cluster_name":"c","x":%s,"nodes":[]}`,
		"a field that is kept": `{"version":1,"cluster_name":%s,"nodes":[]}`,
		"a list of nodes":      `{"version":1,"cluster_name":"c","nodes":[%s]}`,
		"a node":               `{"version":1,"cluster_name":"c","nodes":[[1,{"Node":{"name":"a","roles":%s}}]]}`,
		"a partition":          `{"version":1,"num_partitions":1,"partitions":[[0,{"key_range":%s}]]}`,
		"an epoch":             `{"version":1,"leader_metadata":{"partition_id":0,"node_id":%s}}`,
		"a log":                `{"version":1,"logs":[[0,{"chain":[]}],%s]}`,
		"a segment":            `{"version":1,"logs":[[0,{"chain":[]}],[1,{"chain":[[1,%s]]}]]}`,
		"behind the logs":      `{"version":1,"logs":[[0,{"chain":[]}]],"x":%s}`,
		"parameters":           `{"version":1,"logs":[[0,{"chain":[[1,{"kind":"replicated","index":0,"params":"%q"}]]}]]}`,
		"a seal's context":     `{"version":1,"logs":[[0,{"chain":[[1,{"kind":"sealed","index":0,"params":"{\"context\":%q}"}]]}]]}`,
		"a nodeset":            `{"version":1,"logs":[[0,{"chain":[[1,{"kind":"replicated","index":0,"params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}],[2,{"kind":"replicated","index":0,"params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":%q,\"nodeset\":[1]}"}]]}]]}`,
		"a query result":       `[{"plain_node_id":%s}]`,
		"a row":                `{"plain_node_id":"N1","state":%s}`,
	}
	for place, text := range places {
		for _, nested := range []string{strings.Repeat("[", depth),
			strings.Repeat("[", depth) + strings.Repeat("]", depth), strings.Repeat(`{"a":`, depth) + "1" + strings.Repeat("}", depth)} {
			text := strings.NewReplacer("%s", nested, "%q", quoted.Replace(nested)).Replace(text)
			s, err := testsnapshot.ReadFiles(map[string]string{"b.json": text})
			defects, seal, first := 0, false, false
			for log := range s.Logs.All() {
				defects += len(log.Defects)
				seal = seal || log.Seal != nil
				first = first || log.ID == 0
			}
			if err == nil && defects == 0 && !strings.Contains(fmt.Sprint(s.Gaps), "nested") {
				t.Errorf("%s: nothing is wrong with %.20s…: %v", place, nested, s.Gaps)
			}
			if seal {
				t.Errorf("%s: a seal of such depth was decoded", place)
			}
			if strings.Contains(text, `[0,{"chain":[]}]`) && !first {
				t.Errorf("%s: the log before it is missing", place)
			}
		}
	}
}

// A repeatingFS serves a file of about size bytes without storing it: head, then unit repeatedly,
// then tail.
type repeatingFS struct {
	head, unit, tail string
	size             int64
}

func (r repeatingFS) Open(string) (fs.File, error) {
	unit := strings.Repeat(r.unit, 1+(64<<10)/len(r.unit))
	middle := (r.size - int64(len(r.head)+len(r.tail))) / int64(len(unit)) * int64(len(unit))
	return &repeatingFile{repeatingFS: r, unit: unit, middleSize: middle}, nil
}

type repeatingFile struct {
	repeatingFS
	unit               string
	offset, middleSize int64
}

func (f *repeatingFile) Read(p []byte) (int, error) {
	total := 0
	for len(p) > 0 {
		text, from := f.head, f.offset
		if from -= int64(len(f.head)); from >= 0 {
			text = f.unit
			if from >= f.middleSize {
				text, from = f.tail, from-f.middleSize
			} else {
				from %= int64(len(f.unit))
			}
		} else {
			from = f.offset
		}
		n := copy(p, text[min(from, int64(len(text))):])
		if n == 0 {
			break
		}
		p, total, f.offset = p[n:], total+n, f.offset+int64(n)
	}
	if total == 0 {
		return 0, io.EOF
	}
	return total, nil
}

func (f *repeatingFile) Seek(offset int64, whence int) (int64, error) {
	if whence != io.SeekStart {
		return 0, errors.ErrUnsupported
	}
	f.offset = offset
	return offset, nil
}

func (f *repeatingFile) Close() error               { return nil }
func (f *repeatingFile) Stat() (fs.FileInfo, error) { return f, nil }
func (f *repeatingFile) Name() string               { return "b.json" }
func (f *repeatingFile) Size() int64                { return f.middleSize + int64(len(f.head)+len(f.tail)) }
func (f *repeatingFile) Mode() fs.FileMode          { return 0o444 }
func (f *repeatingFile) ModTime() time.Time         { return time.Time{} }
func (f *repeatingFile) IsDir() bool                { return false }
func (f *repeatingFile) Sys() any                   { return nil }

// Reading terminates with bounded allocations, whatever the size and content of the file.
func TestRead_BoundsMemoryForHugeFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	checkAllocations(t, func(size int64) bool { return size < text.MaxValueSize/5 })
}

// BenchmarkRead_ValuesAtSizeLimit is TestRead_BoundsMemoryForHugeFiles for the files whose size is
// near text.MaxValueSize.
func BenchmarkRead_ValuesAtSizeLimit(b *testing.B) {
	for b.Loop() {
		checkAllocations(b, func(size int64) bool { return size >= text.MaxValueSize/5 })
	}
}

// checkAllocations reads the hostile files whose size in bytes is selected.
func checkAllocations(t testing.TB, selected func(size int64) bool) {
	t.Helper()
	const segment = `[1,{"index":0,"kind":"replicated","params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}],`
	// Allocation limits in MB: for a file of which nothing is retained, for lists at their maximum
	// length, and for each 4 MB of one value.
	const little, lists, value = 8, 700, 250
	// File sizes in bytes: three that are just long enough for their cases, one just within the
	// maximum value size, and one just beyond it. Reporting an error per element is slowest, and a
	// few hundred thousand elements reveal as much as millions.
	short, long, longer, within, beyond := int64(600<<10), int64(3<<20), int64(8<<20), int64(text.MaxValueSize/10*9), int64(text.MaxValueSize/10*11)
	tests := []struct {
		name             string
		head, unit, tail string
		maxMB            int
		sizes            []int64
	}{
		{"one line of garbage", "", "x", "", value, []int64{longer, beyond}},
		{"lines of garbage", "", "x\n", "", little, []int64{long}},
		{"white space", "", " ", "", little, []int64{longer}},
		{"nulls", "", "null\n", "", little, []int64{long}},
		{"empty objects", "", "{}", "", lists, []int64{long}},
		{"empty arrays", "", "[]", "", little, []int64{long}},
		{"an array", "[", "1,", "1]", little, []int64{long}},
		{"a string", `{"version":1,"x":"`, "a", `"}`, value, []int64{longer, beyond}},
		{"a string that is kept", `{"version":1,"cluster_name":"`, "a", `"}`, value, []int64{within, beyond, longer}},
		{"a name of a field", `{"`, "a", `":1}`, value, []int64{within, beyond}},
		{"fields", `{`, `"a":1,`, `"b":1}`, lists, []int64{long}},
		{"escapes", `{"version":1,"x":"`, `\\`, `"}`, value, []int64{long}},
		{"numbers", `{"version":`, `1`, `}`, value, []int64{beyond}},
		{"no nodes", `{"version":1,"cluster_name":"c","nodes":[`, "1,", "1]}", lists, []int64{long}},
		{"nodes", `{"version":1,"cluster_name":"c","nodes":[`, `[1,"Tombstone"],`, "1]}", lists, []int64{long}},
		{"a node", `{"version":1,"cluster_name":"c","nodes":[[1,{"Node":{"roles":[`, `7,`, "1]}}]]}", value, []int64{within, beyond}},
		{"names", `{"version":1,"cluster_name":"c","name_lookup":{`, `"a":1,`, `"b":1},"nodes":[]}`, value, []int64{within / 4, beyond}},
		{"partitions", `{"version":1,"num_partitions":1,"partitions":[`, `[0,{}],`, "1]}", lists, []int64{long}},
		{"a replica set", `{"version":1,"leader_metadata":null,"current":{"version":1,"replica_set":[`, `1,`, "1]}}",
			value, []int64{within, beyond}},
		{"no logs", `{"version":1,"config":null,"logs":[`, "1,", "1]}", lists, []int64{short}},
		{"logs", `{"version":1,"config":null,"logs":[`, `[1,{"chain":[]}],`, "1]}", lists, []int64{short}},
		{"a log", `{"version":1,"config":null,"logs":[[0,{"chain":[`, segment, `[2,{}]]}]]}`, value, []int64{within, beyond, longer}},
		{"a log of nothing", `{"version":1,"config":null,"logs":[[0,{"chain":[`, `1,`, `1]}]]}`, lists, []int64{short, beyond}},
		{"a log without end", `{"version":1,"config":null,"logs":[[0,{"chain":[]}],[1,{"chain":[[`, ` `, ``, value, []int64{beyond}},
		{"parameters", `{"version":1,"config":null,"logs":[[0,{"chain":[[1,{"kind":"replicated","params":"`, `[`,
			`"}]]}]]}`, value, []int64{within, beyond}},
		{"documents", "", `{"version":1,"num_partitions":0}`, "", lists, []int64{short}},
	}
	for _, test := range tests {
		for _, size := range test.sizes {
			if !selected(size) {
				continue
			}
			maxMB := test.maxMB
			if maxMB == value {
				maxMB *= max(1, int(size>>22))
			}
			var before, after runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&before)
			_, _ = load.ReadFS("huge", repeatingFS{test.head, test.unit, test.tail, size}, "b.json") // only the memory matters
			runtime.ReadMemStats(&after)
			if allocatedMB := int(after.TotalAlloc-before.TotalAlloc) >> 20; allocatedMB > maxMB {
				t.Errorf("%s, %d bytes: %d MB were allocated", test.name, size, allocatedMB)
			}
		}
	}
}

// A wrappedFS passes the reads of every file through wrap.
type wrappedFS struct {
	fs.FS
	wrap func(io.Reader) io.Reader
}

func (w wrappedFS) Open(name string) (fs.File, error) {
	f, err := w.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return &wrappedFile{f, w.wrap(f)}, nil
}

type wrappedFile struct {
	fs.File // hides Seek, so that offsets are reached by reading
	r       io.Reader
}

func (f *wrappedFile) Read(p []byte) (int, error) { return f.r.Read(p) }

// The result does not depend on how many bytes each Read call returns.
func TestRead_ToleratesShortReads(t *testing.T) {
	readers := map[string]func(io.Reader) io.Reader{
		"one byte": iotest.OneByteReader, "half": iotest.HalfReader, "the end with the last bytes": iotest.DataErrReader,
	}
	captures, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range captures[:2] {
		s, err := load.Read(c)
		want := testsnapshot.Dump(t, s, err)
		for name, wrap := range readers {
			c.FS = wrappedFS{c.FS, wrap}
			s, err := load.Read(c)
			if got := testsnapshot.Dump(t, s, err); got != want {
				t.Errorf("%s, %s: got\n%s\nwant\n%s", c.Name, name, got, want)
			}
		}
	}
}

// An I/O error in the middle of a file is recorded as a gap.
func TestRead_IOErrorIsGap(t *testing.T) {
	broken := errors.New("the disk is gone")
	document := capturedDocuments(t, "bifrost_config.json")[damageTargetCapture]
	for _, at := range []int{0, 1, 100, 1000, len(document) - 2} {
		fsys := wrappedFS{fstest.MapFS{"bifrost_config.json": {Data: document}}, func(r io.Reader) io.Reader {
			return io.MultiReader(io.LimitReader(r, int64(at)), iotest.ErrReader(broken))
		}}
		s, _ := load.ReadFS("test", fsys, "bifrost_config.json")
		if !strings.Contains(fmt.Sprint(s.Gaps), broken.Error()) {
			t.Errorf("failing at %d: gaps %v", at, s.Gaps)
		}
	}
}

// A missing file, a directory and a named pipe are each recorded as a gap.
func TestRead_MissingOrSpecialFileIsGap(t *testing.T) {
	fsys := fstest.MapFS{"n.json": {Data: []byte(smallNodes)}, "pipe.json": {Mode: fs.ModeNamedPipe}, "dir/x": {}}
	s, err := load.ReadFS("test", fsys, "n.json", "pipe.json", "dir", "gone.json")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			got = append(got, gap.String())
		}
	}
	want := []string{"pipe.json: not a regular file", "dir: not a regular file", "gone.json: file does not exist"}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestRead_TruncationIsOneGap(t *testing.T) {
	const text = `{"version":1,"config":null,"logs":[[0,{"chain":[]}],[1,{"chain":[]}]],"modified_at":7}`
	for end := strings.Index(text, "[["); end < len(text); end++ {
		s, err := testsnapshot.ReadFiles(map[string]string{"b.json": text[:end]})
		if got := sourceGaps(s); err != nil || len(got) != 1 || s.IsFullyCaptured(documents.BifrostConfig) {
			t.Errorf("cut at %d: %v, gaps %q", end, err, got)
		}
	}
}

// A malformed chain element keeps its index, so that the segment before it is not mistaken for the
// tail.
func TestRead_InvalidChainElementKeepsItsIndex(t *testing.T) {
	const good = `[1,{"kind":"local","index":0,"params":"0_0"}]`
	for _, element := range []string{`"x"`, `7`, `null`, `{}`, `[]`, `[5]`, `[5,{},6]`, `[5,"x"]`} {
		for _, chain := range []string{good + "," + element, element + "," + good} {
			s, _ := testsnapshot.ReadFiles(map[string]string{"b.json": `{"version":1,"config":null,"logs":[[0,{"chain":[` + good +
				`]}],[1,{"chain":[` + chain + `]}]]}`})
			for log := range s.Logs.All() {
				if log.ID == 0 {
					continue
				}
				if len(log.Segments) != 2 || len(log.Defects) != 1 {
					t.Fatalf("%s: got %v, %v", chain, log.Segments, log.Defects)
				}
				broken := log.Defects[0].Segment
				sound := 1 - broken
				if log.Segments[broken].Kind != snapshots.UnknownKind || log.Segments[sound].Kind != snapshots.Local ||
					log.IsOpen(sound) != strings.HasSuffix(chain, good) {
					t.Errorf("%s: got %v", chain, log.Segments)
				}
			}
		}
	}
}
