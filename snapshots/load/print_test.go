package load_test

import (
	"bytes"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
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

// printedDocuments returns the output of PrintDocument for each document of s, by metadata key.
func printedDocuments(t *testing.T, s *evidence.Capture) map[string]string {
	t.Helper()
	printed := make(map[string]string)
	for _, d := range s.Documents {
		if _, isRepeated := printed[d.Key()]; isRepeated {
			t.Errorf("Documents has %s twice, want it once", d.Key())
		}
		printed[d.Key()] = printToString(t, d)
	}
	return printed
}

// exportedDocuments returns the output of restatectl in the files KEY.json of dir, by metadata key.
func exportedDocuments(t *testing.T, dir string) map[string]string {
	t.Helper()
	exported := make(map[string]string)
	for name, file := range readFixtureDir(t, dir) {
		exported[strings.TrimSuffix(name, ".json")] = string(file.Data)
	}
	return exported
}

// Every document that restatectl printed for real clusters of Restate 1.5.3 to 1.7.12 is reproduced
// byte for byte, from any JSON layout.
func TestPrintDocument_MatchesRestatectl(t *testing.T) {
	files, err := filepath.Glob(testpath.Captures("exports/*/*/metadata/*.json"))
	if err != nil {
		t.Fatal(err)
	}
	if len(files) < 100 {
		t.Fatalf("found %d exported documents, want at least 100", len(files))
	}
	exported := make(map[string]string)
	for _, file := range files {
		// A failed export is empty or invalid, and that of a missing key is null.
		if content := string(readFixture(t, file)); gjson.Valid(content) && content != "null\n" {
			exported[file] = content
		}
	}

	for layout, rearrange := range map[string]func(string) string{
		"unchanged": func(json string) string { return json },
		"compact":   func(json string) string { return gjson.Get(json, "@ugly").Raw },
		"reversed":  reverseFields,
		"sorted, after a log line": func(json string) string {
			return "log line\n" + gjson.Get(json, `@pretty:{"indent":"\t","sortKeys":true}`).Raw
		},
	} {
		t.Run(layout, func(t *testing.T) {
			for file, want := range exported {
				s, err := readAll(testpath.MapFS(fileTree{filepath.Base(file): rearrange(want)}))
				if err != nil {
					t.Fatalf("ReadFS(%s) failed: %v", file, err)
				}
				if got := printToString(t, s.Documents[0]); got != want {
					t.Fatalf("PrintDocument(%s) mismatch (-want +got):\n%s", file, cmp.Diff(want, got))
				}
			}
		})
	}
}

// reverseFields returns the JSON object text with its top-level fields in reverse order.
func reverseFields(text string) string {
	var fields []string
	gjson.Parse(text).ForEach(func(key, value gjson.Result) bool {
		fields = append(fields, key.Raw+":"+value.Raw)
		return true
	})
	slices.Reverse(fields)
	return "{" + strings.Join(fields, ",") + "}"
}

// The etcd snapshot and the exported documents are from the same real cluster.
func TestPrintDocument_StoredValuesMatchRestatectl(t *testing.T) {
	s := mustReadAll(t, fstest.MapFS{"db": {Data: etcdSnapshot(t)}})
	want := exportedDocuments(t, capturedEtcd+"/metadata")
	if diff := cmp.Diff(want, printedDocuments(t, s)); diff != "" {
		t.Errorf("PrintDocument() mismatch (-restatectl +got):\n%s", diff)
	}
}

func TestPrintDocument_RejectsDamagedDocument(t *testing.T) {
	for name, content := range map[string]string{
		"invalid node":          `{"version":1,"cluster_name":"c","nodes":[[1,tombstone]]`,
		"truncated":             `{"version":1,"nodes":[[1,"Tombstone"]`,
		"invalid unknown field": `{"version":1,"nodes":[[1,"Tombstone"]],"x":tru}`,
	} {
		t.Run(name, func(t *testing.T) {
			s := mustReadAll(t, testpath.MapFS(fileTree{"nodes_config.json": content}))
			d := documentOf(t, s, documents.NodesConfig)
			if d.Complete {
				t.Error("Complete = true, want false")
			}
			if err := load.PrintDocument(io.Discard, d); err == nil {
				t.Errorf("PrintDocument(%s) succeeded, want an error", content)
			}
		})
	}
}
