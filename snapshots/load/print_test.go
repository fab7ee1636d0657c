package load_test

import (
	"bytes"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

func printToString(t testing.TB, d *documents.Document) string {
	t.Helper()
	var out bytes.Buffer
	if err := load.PrintDocument(&out, d); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// Every document that restatectl printed for real clusters of Restate 1.5.3 to 1.7.12 is reproduced
// byte for byte, from any JSON layout.
func TestPrintDocument_MatchesRestatectl(t *testing.T) {
	files, err := filepath.Glob(testpath.Captures("exports/*/*/metadata/*.json"))
	if err != nil || len(files) < 100 {
		t.Fatal(len(files), err)
	}
	{
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if len(text) == 0 || string(text) == "null\n" || !gjson.ValidBytes(text) {
				continue
			}
			for name, layout := range map[string]string{
				"as it is": string(text), "compact": gjson.GetBytes(text, "@ugly").Raw,
				"sorted":    "log line\n" + gjson.GetBytes(text, `@pretty:{"indent":"\t","sortKeys":true}`).Raw,
				"backwards": reverseFields(text),
			} {
				s, err := load.ReadFS("x", fstest.MapFS{filepath.Base(file): {Data: []byte(layout)}}, filepath.Base(file))
				if err != nil {
					t.Fatalf("%s, %s: %v", file, name, err)
				}
				if got := printToString(t, s.Documents[0]); got != string(text) {
					t.Fatalf("%s, %s, is printed as\n%s", file, name, got)
				}
			}
		}
	}
}

// reverseFields returns the JSON object text with its top-level fields in reverse order.
func reverseFields(text []byte) string {
	var fields []string
	gjson.ParseBytes(text).ForEach(func(key, value gjson.Result) bool {
		fields = append(fields, key.Raw+":"+value.Raw)
		return true
	})
	slices.Reverse(fields)
	return "{" + strings.Join(fields, ",") + "}"
}

func TestPrintDocument_StoredValuesMatchRestatectl(t *testing.T) {
	s, err := load.ReadFS("x", fstest.MapFS{"db": {Data: etcdSnapshot(t)}}, "db")
	if err != nil {
		t.Fatal(err)
	}
	want := readFixtureDir(t, capturedEtcd+"/metadata")
	for _, d := range s.Documents {
		if got := printToString(t, d); got != string(want[d.Key()+".json"].Data) {
			t.Errorf("%s is printed as\n%s", d.Key(), got)
		}
		delete(want, d.Key()+".json")
	}
	if len(want) > 0 {
		t.Errorf("not printed: %v", slices.Collect(maps.Keys(want)))
	}
}

func TestPrintDocument_RejectsDamagedDocument(t *testing.T) {
	{
		for _, text := range []string{
			`{"version":1,"cluster_name":"c","nodes":[[1,tombstone]]`, `{"version":1,"nodes":[[1,"Tombstone"]`,
			`{"version":1,"nodes":[[1,"Tombstone"]],"x":tru}`,
		} {
			s, _ := load.ReadFS("x", fstest.MapFS{"nodes_config.json": {Data: []byte(text)}}, "nodes_config.json")
			d := s.Document(documents.NodesConfig)
			if d == nil {
				t.Fatalf("%s: %v", text, s.Gaps)
			}
			if err := load.PrintDocument(io.Discard, d); err == nil || d.Complete {
				t.Errorf("%s was printed", text)
			}
		}
	}
}
