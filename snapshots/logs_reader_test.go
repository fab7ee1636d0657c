package snapshots_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// columnPattern matches the column of a gap, which the space that describeLogs moves can shift.
var columnPattern = regexp.MustCompile(`column \d+`)

// describeLogs parses a bifrost_config document and formats everything that was decoded, including
// offsets. If general is set, a space is moved into the parameters of each segment. That changes
// neither their meaning nor the offsets of segments, but the fast path no longer applies.
func describeLogs(document []byte, general bool) string {
	const usual, unusual = `"params": "{\"loglet_id\":`, `"params":"{ \"loglet_id\":`
	if general {
		document = bytes.ReplaceAll(document, []byte(usual), []byte(unusual))
	}
	s := readFiles(map[string]string{"bifrost_config.json": string(document)})
	var b strings.Builder
	fmt.Fprintln(&b, columnPattern.ReplaceAllString(fmt.Sprint(s.Gaps), ""))
	if s.Logs != nil && s.Logs.Document.Complete {
		fmt.Fprintln(&b, s.Logs.Document.CompactSize-evidence.CompactJSONSize(bytes.NewReader(document)))
	}
	for log := range s.Logs.All() {
		fmt.Fprintln(&b, "log", log.ID, log.Pos().Offset, log.Seal)
		for _, defect := range log.Defects {
			fmt.Fprintln(&b, "defect in", defect.Segment) // its reason quotes the parameters
		}
		for _, anomaly := range log.Anomalies {
			fmt.Fprintln(&b, anomaly.Kind, anomaly.Pos.Pointer, anomaly.Subject, anomaly.Value, anomaly.Expected)
		}
		for _, segment := range log.Segments {
			placement := segment.Placement
			segment.Placement = nil
			fmt.Fprintf(&b, "%+v", segment)
			if placement != nil {
				fmt.Fprint(&b, placement.Replication, placement.ReplicationErr, placement.Nodeset)
			}
			fmt.Fprintln(&b)
		}
	}
	return b.String()
}

// For real and mutated documents, the segment fast path must produce the same model as the general
// parser.
func TestSegmentTemplate_MatchesGeneralParser(t *testing.T) {
	files, err := filepath.Glob(testpath.Captures("exports/*/*/metadata/bifrost_config.json"))
	if err != nil || len(files) == 0 {
		t.Fatal("no captures", err)
	}
	compare := func(document []byte, change string) {
		t.Helper()
		if short, general := describeLogs(document, false), describeLogs(document, true); short != general {
			t.Errorf("%s: the fast path gives\n%.2000s\nand the general parser\n%.2000s", change, short, general)
		}
	}
	random := property.Rand(13)
	for i, file := range files {
		document, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Count(document, []byte(`"params": "{\"loglet_id`)) != bytes.Count(document, []byte(`loglet_id`)) {
			t.Fatalf("%s is not formatted as describeLogs expects", file)
		}
		compare(document, file)
		if len(document) > 20_000 || i%4 > 0 {
			continue
		}
		for _, change := range [][2]string{
			{`"index": 0`, `"index": 00`}, {`"index": 0`, `"index": -0`}, {`"index": 0`, `"index": 4294967296`},
			{`"index": 0`, `"index": 1e0`}, {`"index": 0`, `"index": null`},
			{`"index": 0`, `"index": 0, "index": 1`}, {`"index": 0`, `"index": 0, "created_at": 1`}, {`"index": 0`,
				`"index": 0, "created_at": -1`}, {`"index": 0`, `"index": 0, "new": {}`},
			{`"replicated"`, `"replicated "`}, {`"kind"`, `"kin\u0064"`}, {`N1:`, `N01:`}, {`N1:`, `N4294967296:`},
			{`N1:`, `N:`}, {`:1\"`, `:\"`}, {`:1\"`, `:4294967296\"`},
			{`\"nodeset\":[`, `\"nodeset\":[01,`}, {`\"nodeset\":[`, `\"nodeset\":[1,1,`}, {`\"nodeset\":[`,
				`\"nodeset\":[\"N1\",`}, {`\"nodeset\":[`, `\"nodeset\":[],\"x\":[`}, {`\"nodeset\":[`, `\"nodeset\":[4294967296,`},
			{`\"nodeset\":[`, `\"nodeset\":[9007199254740993,`},
			{`\"loglet_id\":`, `\"loglet_id\":1844674407370955161`}, {`\"loglet_id\":`, `\"loglet_id\":0`},
			{`\"replication\":{`, `\"replication\":{\"node\":0,`},
			{`\"replication\":{`, `\"replication\":{\"node\":1,\"node\":2,`}, {`\"replication\":{`,
				`\"replication\":{\"\\u006eode\":1,`}, {`\"replication\":{`, `\"replication\":{\"x\":[1],`},
			{`\"replication\":{`, `\"replication\":{\"zone\":300,`},
			{`\"replication\":{`, "\\\"replication\\\":{\\\"\xff\\\":1,"},
			{`\"replication\":{`, "\\\"replication\\\":{\\\"\x01\\\":1,"}, {`\"replication\":{`, `\"replication\":{ `},
		} {
			compare(bytes.ReplaceAll(document, []byte(change[0]), []byte(change[1])), file+": "+change[1])
		}
		for range 60 {
			at, with := bytes.Index(document, []byte(`"chain"`)), `0123456789"\,:[]{} eN-.`[random.IntN(23)]
			at += random.IntN(len(document) - at)
			damaged := bytes.Clone(document)
			damaged[at] = with
			compare(damaged, fmt.Sprintf("%s: byte %d is %q", file, at, with))
		}
	}
}

// BenchmarkLongNodesets parses 100,000 unknown node ids, once as a single nodeset and once spread
// over 1,000. It fails if the single nodeset takes more than five times as long.
func BenchmarkLongNodesets(b *testing.B) {
	read := func(nodesets int) time.Duration {
		var chain []string
		for i := range nodesets {
			var ids []string
			for id := range 100_000 / nodesets {
				ids = append(ids, fmt.Sprint(10_000+i+id))
			}
			params := `{"loglet_id":0,"sequencer":"N1:1","replication":{"node":2},"nodeset":[` + strings.Join(ids, ",") + `]}`
			chain = append(chain, fmt.Sprintf(`[%d,{"kind":"replicated","params":%q}]`, i+1, params))
		}
		source := text.FromBytes("bifrost_config.json", []byte(`{"version":1,"logs":[[0,{"chain":[`+strings.Join(chain, ",")+`]}]]}`))
		start, r := time.Now(), evidence.NewReader("")
		r.ReadFile(source, "", true)
		if got := r.Capture().Logs.Get(0).Tail().Placement.MemberCounts.Distinct; got != 100_000/nodesets {
			b.Fatalf("%d members", got)
		}
		return time.Since(start)
	}
	one, many := time.Hour, time.Hour
	for b.Loop() {
		for range 5 {
			one, many = min(one, read(1)), min(many, read(1000))
		}
	}
	b.ReportMetric(float64(one)/float64(many), "x-short-ones")
	if one > 5*many {
		b.Errorf("one nodeset takes %v, and a thousand %v", one, many)
	}
}

// The size that the scanner counts while it reads must equal that of a separate pass.
func TestDocument_CompactSizeOmitsWhiteSpace(t *testing.T) {
	files, err := filepath.Glob(testpath.Captures("exports/*/*/metadata/[bn]*_config.json"))
	if err != nil || len(files) == 0 {
		t.Fatal("no captures", err)
	}
	for _, file := range files {
		document, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		s := readFiles(map[string]string{filepath.Base(file): string(document)})
		for _, d := range s.Documents {
			if want := evidence.CompactJSONSize(bytes.NewReader(document)); d.Complete && d.CompactSize != want {
				t.Errorf("%s has the compact size %d, want %d", file, d.CompactSize, want)
			}
		}
	}
}
