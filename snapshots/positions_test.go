package snapshots_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// The position of the unknown node N9 in the tail segment of log 1 is the exact line and column of
// its digit.
func TestPosition_UnknownNodesetMember(t *testing.T) {
	s, err := load.Open(testpath.Captures("exports/unknown-node-1.7.12/b-tail-segment"))
	if err != nil {
		t.Fatal(err)
	}
	found := false
	for log := range s.Logs.All() {
		tail := len(log.Segments) - 1
		if log.ID != 1 {
			continue
		}
		for k, member := range log.Segments[tail].Placement.Nodeset {
			if member != 9 {
				continue
			}
			found = true
			at := log.MemberPos(tail, k)
			lines, err := at.Source.Lines([]text.Position{at})
			if err != nil {
				t.Fatal(err)
			}
			line := lines[0]
			if at.Source.Name != "metadata/bifrost_config.json" || line.Pos.Line != 40 ||
				!bytes.HasPrefix(line.Text[line.Pos.Column-line.StartColumn:], []byte("9]")) {
				t.Errorf("found at %s:%d:%d %s", at.Source.Name, line.Pos.Line, line.Pos.Column,
					line.Text[line.Pos.Column-line.StartColumn:])
			}
			if want := fmt.Sprintf("%s/1/chain/%d/1/params", log.Pos().Pointer, tail); at.Pointer != want {
				t.Errorf("pointer %s, want %s", at.Pointer, want)
			}
		}
	}
	if !found {
		t.Error("N9 is not there")
	}
}

// In every capture, the position of each segment field equals the position that a line-by-line
// regexp search finds.
func TestPosition_SegmentFields(t *testing.T) {
	params := regexp.MustCompile(`^ *"params": (.*)$`)
	fields := map[string]*regexp.Regexp{
		"loglet id":   regexp.MustCompile(`\\"loglet_id\\":()`),
		"sequencer":   regexp.MustCompile(`\\"sequencer\\":()`),
		"replication": regexp.MustCompile(`\\"replication\\":()`),
	}
	nodeset := regexp.MustCompile(`\\"nodeset\\":\[([0-9,]*)\]`)
	for name, document := range capturedDocuments(t, "bifrost_config.json") {
		s, err := testsnapshot.ReadFiles(map[string]string{"b.json": string(document)})
		if err != nil || s.Logs == nil {
			t.Errorf("%s: no logs", name)
			continue
		}
		var decoded map[string]any
		if err := json.Unmarshal(document, &decoded); err != nil {
			t.Fatal(name, err)
		}
		lines := strings.Split(string(document), "\n")
		next := 0 // index of the first line after the previous segment
		check := func(what string, at text.Position, column int) {
			t.Helper()
			got, err := at.Source.Lines([]text.Position{at})
			if err != nil {
				t.Fatal(err)
			}
			if got[0].Pos.Line != int64(next+1) || got[0].Pos.Column != int64(column+1) {
				t.Errorf("%s: %s at %d:%d, want %d:%d", name, what, got[0].Pos.Line, got[0].Pos.Column, next+1, column+1)
			}
		}
		for _, log := range logsInDocumentOrder(s.Logs) {
			for i, segment := range log.Segments {
				for !params.MatchString(lines[next]) {
					next++
				}
				line := lines[next]
				at := log.ParamsPos(i)
				check("parameters", at, params.FindStringSubmatchIndex(line)[2])
				var want any
				if err := json.Unmarshal([]byte(params.FindStringSubmatch(line)[1]), &want); err != nil {
					t.Fatal(name, err)
				}
				if got := resolveJSONPointer(t, decoded, at.Pointer); got != want {
					t.Errorf("%s: %s leads to %v, want %v", name, at.Pointer, got, want)
				}
				if segment.Placement != nil {
					for what, at := range map[string]text.Position{
						"loglet id":   log.LogletPos(i),
						"sequencer":   log.SequencerPos(i),
						"replication": log.ReplicationPos(i),
					} {
						check(what, at, fields[what].FindStringSubmatchIndex(line)[2])
					}
					column := nodeset.FindStringSubmatchIndex(line)[2]
					for k, member := range segment.Placement.Nodeset {
						check(fmt.Sprint(member), log.MemberPos(i, k), column)
						column += len(strconv.Itoa(int(member))) + 1
					}
				}
				next++
			}
		}
	}
}

// resolveJSONPointer returns the value in v that a JSON pointer refers to.
func resolveJSONPointer(t *testing.T, v any, pointer string) any {
	t.Helper()
	for _, step := range strings.Split(pointer, "/")[1:] {
		switch container := v.(type) {
		case map[string]any:
			v = container[strings.NewReplacer("~1", "/", "~0", "~").Replace(step)]
		case []any:
			i, err := strconv.Atoi(step)
			if err != nil || i >= len(container) {
				t.Fatalf("%s does not resolve", pointer)
			}
			v = container[i]
		default:
			t.Fatalf("%s does not resolve", pointer)
		}
	}
	return v
}

// Positions inside a segment's params string are correct after any escape sequences. A missing
// field has the position of the string itself.
func TestPosition_AfterEscapeSequences(t *testing.T) {
	for _, params := range []string{
		`{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[9]}`,
		`{\u0022a\u0022:\"\u00e4\\n\\\"\\u00e4\",\"b\":\"ä€\",\n \"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[9]}`,
		`{\"\ud83d\ude00\":1,\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[9]}`,
	} {
		document := `{"version":1,"logs":[[0,{"chain":["x",[1,{"kind":"replicated","index":0,"params":"` + params + `"}]]}]]}`
		s, _ := testsnapshot.ReadFiles(map[string]string{"b.json": document})
		for log := range s.Logs.All() {
			if len(log.Segments) != 2 || log.Segments[1].Placement == nil {
				t.Fatalf("%s: got %v, %v", params, log.Segments, log.Defects)
			}
			for name, at := range map[string]text.Position{
				"9]":      log.MemberPos(1, 0),
				`\"N1:1`:  log.SequencerPos(1),
				`{\"node`: log.ReplicationPos(1),
			} {
				if exact := resolvePosition(t, at); !strings.HasPrefix(document[exact.Offset:], name) {
					t.Errorf("%s: found %.20s, want %s", params, document[exact.Offset:], name)
				}
			}
			if at := log.SegmentPos(1).WithinField("1.params", "missing"); resolvePosition(t, at) != resolvePosition(t, log.ParamsPos(1)) {
				t.Errorf("what is missing is at %v", at)
			}
			// The first element of the chain is not a segment, but keeps its index.
			if at := log.SegmentPos(1); at.Pointer != "/logs/0/1/chain/1" || document[at.Offset] != '[' {
				t.Errorf("the segment is at %v", at)
			}
		}
	}
}

// resolvePosition returns a position with its line, column and exact offset filled in.
func resolvePosition(t testing.TB, at text.Position) text.Position {
	t.Helper()
	lines, err := at.Source.Lines([]text.Position{at})
	if err != nil {
		t.Fatal(err)
	}
	return lines[0].Pos
}

// FuzzRead reads arbitrary bytes under an arbitrary file name. Reading must terminate without a
// panic, and every position must lie inside the file.
func FuzzRead(f *testing.F) {
	for _, name := range []string{"bifrost_config.json", "nodes_config.json", "partition_table.json",
		"pp_epoch_0.json", "schema_registry.json"} {
		document := capturedDocuments(f, name)[damageTargetCapture]
		f.Add(document, name)
		f.Add(document[:len(document)/2], "x")
		f.Add(append(bytes.Clone(document), document...), "x.json")
	}
	const snapshotDir = "lsn_00000000000000000921-snap_1"
	const reference = `"snapshot_id":"snap_1","min_applied_lsn":921,"created_at":"2026-11-23T02:10:36.113Z","path":"` + snapshotDir + `"`
	const pointer = `{"version":"V2","partition_id":7,"log_id":9,"cluster_name":"c","node_name":"n1",` + reference +
		`,"retained_snapshots":[{` + reference + `}]}`
	f.Add([]byte(pointer), "snapshots/c/7/latest.json")
	f.Add([]byte("601\tc/7/latest.json\n602\tc/7/"+snapshotDir+"/metadata.json\n"), "listing.txt")
	f.Add([]byte("\xef\xbb\xbf\x1b[0mINFO\nnull\n[]{}"), "nodes_config.json")
	f.Fuzz(func(t *testing.T, content []byte, name string) {
		if !fs.ValidPath(name) || name == "." {
			name = "b.json"
		}
		s, err := load.ReadFS("test", fstest.MapFS{name: {Data: content}}, name)
		if (err == nil) != (len(s.Documents) > 0 || s.HasOnlySettings()) {
			t.Errorf("%d documents, error %v", len(s.Documents), err)
		}
		for _, gap := range s.Gaps {
			if strings.Contains(gap.Reason, "crash") {
				t.Error(gap)
			}
		}
		inside := func(at text.Position) bool {
			return at.Source != nil && at.Offset >= 0 && at.Offset < int64(len(content))
		}
		for _, oddity := range s.Anomalies {
			if oddity.Document == nil || !inside(oddity.Pos) {
				t.Errorf("anomaly outside the file: %+v", oddity)
			}
		}
		for _, log := range logsInDocumentOrder(s.Logs) {
			for i, segment := range log.Segments {
				places := []text.Position{log.SegmentPos(i), log.ParamsPos(i), log.SequencerPos(i)}
				if segment.Placement != nil {
					places = append(places, log.MemberPos(i, len(segment.Placement.Nodeset)-1))
				}
				for _, at := range places {
					if at = resolvePosition(t, at); !inside(at) {
						t.Errorf("position outside the file: %+v", at)
					}
				}
			}
		}
	})
}
