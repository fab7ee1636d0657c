package evidence_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

var updateLive = flag.Bool("update-live", false, "write what is read into the files of testdata/live")

// dumpLive renders the query results in s, one fact per line. If withPositions is false, the output
// does not depend on the layout of the files.
func dumpLive(t testing.TB, s *evidence.Capture, withPositions bool) string {
	d := testcapture.Dumper{T: t}
	at := func(at text.Position) string {
		if !withPositions {
			return ""
		}
		return fmt.Sprintf(", at %s %s", d.FormatPos(at), at.Pointer)
	}
	kinds := make(map[documents.Kind]bool)
	for _, document := range s.Documents {
		if document.Kind.IsLive() && withPositions {
			d.WriteLine("%s, complete %t, %s", document.Key(), document.Complete, d.FormatPos(document.Pos(document.Offset, "")))
		}
		kinds[document.Kind] = true
	}
	if l := s.Live; l != nil {
		for _, kind := range []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable} {
			if view := l.ReportedVersion(kind); view != nil {
				d.WriteLine("view of %s: %v%s", kind, view.Version, at(view.Pos()))
			}
		}
		for _, n := range l.Nodes {
			d.WriteLine("%v, generation %d, %q%s", n.ID, n.Generation, n.State, at(n.Pos()))
		}
		for _, p := range l.Processors {
			d.WriteLine("processor of %d on %v: effective %q, replay %q, broken %q, %v, applied %d, archived %d%s", p.Partition,
				p.Node, p.EffectiveMode, p.ReplayStatus, p.BrokenReason, p.LeaderEpoch, p.LastAppliedLSN, p.ArchivedLSN, at(p.Pos()))
		}
		for _, w := range l.Loglets {
			d.WriteLine("loglet %v on %v: local tail %d, global tail %d, trim point %d, sealed %t%s", w.Loglet, w.Node,
				w.LocalTail, w.GlobalTail, w.TrimPoint, w.Sealed, at(w.Pos()))
		}
		if s.Logs != nil {
			for log := range s.Logs.All() {
				if point := log.TrimPoint; point.LSN > 0 {
					d.WriteLine("log %d is trimmed up to %d, says %v of %v", log.ID, point.LSN, point.Report.Server, point.Report.Loglet)
				}
			}
		}
	}
	for _, oddity := range s.Anomalies {
		if oddity.Document.Kind.IsLive() && withPositions {
			d.WriteLine("odd: %s", d.FormatAnomaly(oddity))
		}
	}
	for _, gap := range s.Gaps {
		if gap.Source != "" && withPositions {
			d.WriteLine("gap: %s", gap)
		}
	}
	return d.String()
}

// Each txtar file in testdata/live is one capture of query results, with a comment that describes
// the case. Its file "want" is the expected output of dumpLive for the other files.
func TestRead_QueryResults(t *testing.T) {
	archives, err := filepath.Glob("testdata/live/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if len(archives) == 0 {
		t.Fatal("testdata/live has no archives")
	}
	for _, name := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txtar"), func(t *testing.T) {
			archive, err := txtar.ParseFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if len(bytes.TrimSpace(archive.Comment)) == 0 {
				t.Error("the archive has no comment")
			}
			files, want := make(map[string]string), ""
			for _, file := range archive.Files {
				if file.Name == "want" {
					want = string(file.Data)
				} else {
					files[file.Name] = string(file.Data)
				}
			}
			s, _ := testcapture.ReadFiles(files)
			got := dumpLive(t, s, true)
			if got == want {
				return
			}
			if !*updateLive {
				t.Fatalf("live state mismatch (-want +got):\n%s", cmp.Diff(want, got))
			}
			if os.Getenv("CI") != "" {
				t.Fatal("expectations are not updated in CI")
			}
			archive.Files = slices.DeleteFunc(archive.Files, func(f txtar.File) bool { return f.Name == "want" })
			archive.Files = append(archive.Files, txtar.File{Name: "want", Data: []byte(got)})
			if err := os.WriteFile(name, txtar.Format(archive), 0o644); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// capturedResults returns the SQL query results in the captures of testdata, keyed by path.
func capturedResults(t testing.TB) map[string][]byte {
	results := make(map[string][]byte)
	err := filepath.WalkDir(testpath.Captures("exports"), func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if !entry.IsDir() && strings.HasPrefix(entry.Name(), "sql-") {
			results[path], err = os.ReadFile(path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(results) == 0 {
		t.Fatal("no query results among the captures")
	}
	return results
}

// toJSONLines converts the output of restatectl sql --json to that of --jsonl. ok is false if array
// is not an array of objects.
func toJSONLines(array []byte) (lines []byte, ok bool) {
	var rows []json.RawMessage
	if json.Unmarshal(array, &rows) != nil {
		return nil, false
	}
	var out bytes.Buffer
	for _, row := range rows {
		if !bytes.HasPrefix(row, []byte("{")) || json.Compact(&out, row) != nil {
			return nil, false
		}
		out.WriteByte('\n')
	}
	return out.Bytes(), true
}

func TestRead_JSONAndJSONLinesAreEquivalent(t *testing.T) {
	for path, data := range capturedResults(t) {
		lines, ok := toJSONLines(data)
		if !ok {
			t.Fatalf("%s is not an array of objects", path)
		}
		array, err := testcapture.ReadFiles(map[string]string{"a.json": string(data)})
		if err != nil {
			t.Errorf("reading %s as JSON failed: %v", path, err)
			continue
		}
		byLine, err := testcapture.ReadFiles(map[string]string{"a.jsonl": string(lines)})
		if err != nil {
			t.Errorf("reading %s as JSON Lines failed: %v", path, err)
			continue
		}
		got, want := dumpLive(t, byLine, false), dumpLive(t, array, false)
		if got != want {
			t.Errorf("%s: live state mismatch (-JSON +JSON Lines):\n%s", path, cmp.Diff(want, got))
		}
		kind := array.Documents[0].Kind
		if want == "" && kind != documents.LiveReplicaSets {
			t.Errorf("%s: the live state is empty, want rows to compare", path)
		}
		if got := byLine.Documents[0].Kind; got != kind {
			t.Errorf("%s as JSON Lines has the kind %s, want %s", path, got, kind)
		}
		if !array.Documents[0].Complete {
			t.Errorf("%s as JSON is incomplete, want complete", path)
		}
		if !byLine.Documents[0].Complete {
			t.Errorf("%s as JSON Lines is incomplete, want complete", path)
		}
	}
}

func TestRead_DetectsTableByColumns(t *testing.T) {
	for path, data := range capturedResults(t) {
		table := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(path), "sql-"), ".json")
		if table == "logs_tail_segments" {
			table = "logs"
		}
		s, err := testcapture.ReadFiles(map[string]string{"anything.txt": string(data)})
		if err != nil {
			t.Errorf("reading %s failed: %v", path, err)
			continue
		}
		if len(s.Documents) != 1 {
			t.Errorf("%s has %d documents, want 1", path, len(s.Documents))
			continue
		}
		if got, ok := s.Documents[0].Kind.Table(); !ok {
			t.Errorf("%s was read as %s, want a table", path, s.Documents[0].Kind)
		} else if got != table {
			t.Errorf("%s was read as the table %q, want %q", path, got, table)
		}
	}
}

// In each real capture, the nodes table agrees with the nodes configuration, and the live nodes are
// those that capture.json records as running.
func TestRead_LivenessMatchesRecordedNodes(t *testing.T) {
	captures, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	checked := 0
	for _, capture := range captures {
		s, err := load.Read(capture)
		if err != nil {
			t.Fatal(err)
		}
		if s.Live == nil || len(s.Live.Nodes) == 0 {
			continue
		}
		checked++
		var about struct {
			NodesRunning []string `json:"nodes_running"`
		}
		data, err := fs.ReadFile(capture.FS, "capture.json")
		if err != nil {
			t.Fatalf("reading the record of %s: %v", capture.Name, err)
		}
		if err := json.Unmarshal(data, &about); err != nil {
			t.Fatalf("decoding the record of %s: %v", capture.Name, err)
		}
		var running []string
		for node := range s.Nodes.All() {
			status := s.Live.Node(node.ID)
			switch {
			case node.Removed && status == nil:
			case status == nil:
				t.Errorf("%s: the nodes table lacks %v", capture.Name, node.ID)
			case status.Generation != node.Generation.Generation:
				t.Errorf("%s: the nodes table has %v:%d, want %v", capture.Name, node.ID, status.Generation, node.Generation)
			case status.State == evidence.Alive:
				running = append(running, string(node.Name))
			}
		}
		slices.Sort(running)
		if !slices.Equal(running, about.NodesRunning) {
			t.Errorf("%s: %q ran, want %q", capture.Name, running, about.NodesRunning)
		}
	}
	if checked == 0 {
		t.Error("no capture holds the nodes of a query")
	}
}

func TestRead_AbsentQueryResultsAreNotGaps(t *testing.T) {
	s, err := testcapture.ReadFiles(map[string]string{
		"nodes_config.json": `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[]}`,
	})
	if err != nil {
		t.Fatal(err)
	}
	if s.Live != nil {
		t.Fatalf("Live = %+v, want nil", s.Live)
	}
	for _, gap := range s.Gaps {
		if gap.Kind.IsLive() {
			t.Errorf("found the gap %q, want none for a query result", gap)
		}
	}
	if s.IsFullyCaptured(documents.LiveNodes) {
		t.Error("IsFullyCaptured(LiveNodes) = true, want false")
	}
	if got := s.Live.Node(1); got != nil {
		t.Errorf("Live.Node(1) = %+v, want nil", got)
	}
	if got := s.Live.ReportedVersion(documents.NodesConfig); got != nil {
		t.Errorf("ReportedVersion(nodes_config) = %+v, want nil", got)
	}
}

func TestRead_NoTrimPointWithoutQueryResults(t *testing.T) {
	s, err := testcapture.ReadFiles(map[string]string{
		"bifrost_config.json": `{"version":1,"config":null,"logs":[[0,{"chain":[[1,{"kind":"local","params":"1"}]]}]]}`,
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := s.Logs.Get(0).TrimPoint.Report; got != nil {
		t.Errorf("log 0 has the trim point %+v, want none without a log server", got)
	}
}

func TestRead_IsIndependentOfFileOrder(t *testing.T) {
	fsys := fstest.MapFS{}
	var names []string
	for name, text := range map[string]string{
		"a.json":  `[{"plain_node_id":"N1","gen_node_id":"N1:2","state":"alive","has_worker_role":true,"nodes_configuration_version":9}]`,
		"b.json":  `[{"plain_node_id":"N1","gen_node_id":"N1:3","state":"dead","has_worker_role":true,"nodes_configuration_version":9}]`,
		"c.json":  `[{"plain_node_id":"N1","gen_node_id":"N1:3","state":"dead","has_worker_role":true,"nodes_configuration_version":9}]`,
		"d.jsonl": `{"plain_node_id":"N1","loglet_id":"0_0","trim_point":3,"local_tail":9,"known_global_tail":9,"is_sealed":false}`,
		"e.jsonl": `{"plain_node_id":"N1","loglet_id":"0_0","trim_point":7,"local_tail":8,"known_global_tail":8,"is_sealed":true}`,
		"f.json":  `[{"log_id":0,"segment_index":0,"base_lsn":1,"logs_metadata_version":4},{"log_id":1,"base_lsn":1,"logs_metadata_version":4}]`,
		"g.json":  `[{"log_id":0,"segment_index":0,"base_lsn":1,"logs_metadata_version":4}]`,
	} {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
		names = append(names, name)
	}
	slices.Sort(names)
	forwards, err := load.ReadFS("", fsys, names...)
	if err != nil {
		t.Fatal(err)
	}
	slices.Reverse(names)
	backwards, err := load.ReadFS("", fsys, names...)
	if err != nil {
		t.Fatal(err)
	}
	got, want := dumpLive(t, backwards, true), dumpLive(t, forwards, true)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("live state mismatch (-forwards +backwards):\n%s", diff)
	}
	for _, line := range []string{
		"N1, generation 3, \"dead\", at b.json:1:2 /0",
		"loglet 0_0 on N1:0: local tail 9, global tail 9, trim point 7, sealed true",
		"view of bifrost_config: v4, at f.json:1:2 /0",
	} {
		if !strings.Contains(want, line) {
			t.Errorf("the live state lacks %q:\n%s", line, want)
		}
	}
}

func FuzzReadLive(f *testing.F) {
	for _, data := range capturedResults(f) {
		if lines, ok := toJSONLines(data); ok {
			f.Add(lines[:min(len(lines), 3000)])
		}
		f.Add(data[:min(len(data), 2000)])
	}
	archives, _ := filepath.Glob("testdata/live/*.txtar")
	for _, name := range archives {
		if archive, err := txtar.ParseFile(name); err == nil {
			for _, file := range archive.Files {
				f.Add(file.Data[:min(len(file.Data), 4000)])
			}
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s, _ := testcapture.ReadFiles(map[string]string{"a.json": string(data)})
		if again, _ := testcapture.ReadFiles(map[string]string{"a.json": string(data)}); dumpLive(t, s, true) != dumpLive(t, again, true) {
			t.Error("two reads of the same input differ")
		}
		if s.Live == nil {
			return
		}
		var rows []text.Position
		for i := range s.Live.Nodes {
			rows = append(rows, s.Live.Nodes[i].Pos())
		}
		for i := range s.Live.Processors {
			rows = append(rows, s.Live.Processors[i].Pos())
		}
		for i := range s.Live.Loglets {
			rows = append(rows, s.Live.Loglets[i].Pos())
		}
		for _, at := range rows {
			if at.Offset < 0 || at.Offset >= int64(len(data)) {
				t.Fatalf("a row is at offset %d, want it within the %d bytes of the file", at.Offset, len(data))
			}
			if first := data[at.Offset]; first != '{' && first != '"' {
				t.Errorf("the row at offset %d starts with %q, want a brace or a quote", at.Offset, first)
			}
		}
		checkIncreasing(t, s.Live.Nodes, func(a, b evidence.NodeStatus) bool { return a.ID < b.ID })
		checkIncreasing(t, s.Live.Processors, func(a, b evidence.ProcessorStatus) bool {
			return a.Partition < b.Partition || a.Partition == b.Partition && a.Node.ID < b.Node.ID
		})
		checkIncreasing(t, s.Live.Loglets, func(a, b evidence.LogletWorker) bool {
			return a.Loglet < b.Loglet || a.Loglet == b.Loglet && a.Node.ID < b.Node.ID
		})
		for _, d := range s.Documents {
			damaged := slices.ContainsFunc(s.Gaps, func(g documents.Gap) bool { return g.Kind == d.Kind && g.Source != "" })
			if d.Kind.IsLive() && d.Complete == damaged {
				t.Errorf("%s: Complete = %t, want %t with the gaps %v", d.Key(), d.Complete, !damaged, s.Gaps)
			}
		}
	})
}

func checkIncreasing[T any](t *testing.T, list []T, less func(a, b T) bool) {
	for i := 1; i < len(list); i++ {
		if !less(list[i-1], list[i]) {
			t.Errorf("%+v comes before %+v, want increasing order", list[i-1], list[i])
		}
	}
}

// Only a limited number of the damaged rows before the first valid row are reported.
func TestRead_LimitsGapsForDamagedRows(t *testing.T) {
	s, _ := testcapture.ReadFiles(map[string]string{"a.jsonl": strings.Repeat(`{"plain_node_id":"N1","state":x}`+"\n", 1000)})
	gaps := slices.DeleteFunc(s.Gaps, func(g documents.Gap) bool { return g.Source == "" })
	if len(gaps) < 1 || len(gaps) > 20 {
		t.Errorf("1000 damaged rows caused %d gaps, want 1 to 20", len(gaps))
	}
}

// A log server's trim point may lie beyond the end of its segment. It must not be applied to the
// next segment's loglet.
func TestTrimPoint_StaysWithinSegment(t *testing.T) {
	segment := func(base, index int) string {
		return fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":"{\"loglet_id\":%[2]d,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}]`, base, index)
	}
	for _, test := range []struct {
		loglet string
		offset uint32
		want   cluster.LSN
	}{{"0_0", 4294967295, 99}, {"0_0", 7, 16}, {"0_0", 90, 99}, {"0_1", 4294967295, 100 + 4294967295 - 1}} {
		s, err := testcapture.ReadFiles(map[string]string{
			"b.json": `{"version":1,"config":null,"logs":[[0,{"chain":[` + segment(10, 0) + "," + segment(100, 1) + `]}]]}`,
			"l.json": fmt.Sprintf(`[{"plain_node_id":"N1","loglet_id":%q,"trim_point":%d}]`, test.loglet, test.offset),
		})
		if err != nil {
			t.Fatal(err)
		}
		for log := range s.Logs.All() {
			if point := log.TrimPoint; point.LSN != test.want {
				t.Errorf("%s, %d: trimmed up to %d, want %d", test.loglet, test.offset, point.LSN, test.want)
			}
		}
	}
}
