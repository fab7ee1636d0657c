package redact

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/load"
)

// An export holds the content of each file of a capture, by slash-separated path.
type export map[string]string

func smallExport() export {
	c := testcluster.Cluster{Nodes: 3, Logs: 1, Segments: 1}
	return export{"nodes_config.json": string(c.NodesConfig()), "bifrost_config.json": string(c.LogsConfig())}
}

func (e export) with(name, content string) export {
	changed := maps.Clone(e)
	changed[name] = content
	return changed
}

// collectSeries writes the exports to folders whose names have the given format, and finds them again.
func collectSeries(t *testing.T, folderFormat string, exports []export) []load.CaptureRef {
	t.Helper()
	dir, files := t.TempDir(), fstest.MapFS{}
	for i, e := range exports {
		for name, content := range e {
			files[path.Join(fmt.Sprintf(folderFormat, i), name)] = &fstest.MapFile{Data: []byte(content)}
		}
	}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	_, captures, err := load.Loader{}.Collect(dir)
	if err != nil || len(captures) != len(exports) {
		t.Fatalf("Collect() = %d captures and %v, want %d", len(captures), err, len(exports))
	}
	return captures
}

// writeSeries returns the copy of each capture, and whether s has rewritten and verified it.
func writeSeries(t *testing.T, s *Series, captures []load.CaptureRef) (copies []export, isVerified []bool, _ Summary) {
	t.Helper()
	var archive bytes.Buffer
	summary, err := s.Write(&archive, captures, nil, func(int) {
		isVerified = append(isVerified, len(s.names.used) > 0)
		clear(s.names.used)
	})
	if err != nil {
		t.Fatal(err)
	}
	byFolder := make(map[string]export)
	reader := tar.NewReader(&archive)
	for header, err := reader.Next(); err == nil; header, err = reader.Next() {
		if folder, name, ok := strings.Cut(header.Name, "/"); ok {
			content, _ := io.ReadAll(reader) // from memory
			if byFolder[folder] == nil {
				byFolder[folder] = export{}
			}
			byFolder[folder][name] = string(content)
		}
	}
	for _, folder := range lists.SortedEntries(byFolder) {
		copies = append(copies, folder)
	}
	summary.Originals = nil // which has the names of the folders
	return copies, isVerified, summary
}

const (
	datedFolders   = "prod-2026-12-01T10%02dZ"
	undatedFolders = "prod-%02d"
	compose        = "services:\n  a:\n    image: restatedev/restate:1.8.1\n    env_file: [env/a]\n"
)

// The files of two exports are written one after the other, so their times never decide.
func TestSeriesRepeats_Decisions(t *testing.T) {
	plain := smallExport()
	newer := plain.with("nodes_config.json", strings.Replace(plain["nodes_config.json"], "read-write", "read-only ", 1))
	renamed := export{"nodes_config.json": plain["nodes_config.json"], "logs.json": plain["bifrost_config.json"]}
	deployed := plain.with("compose.yml", compose).with("env/a", "RESTATE_NODE_NAME=a\n")
	redeployed := deployed.with("env/a", "RESTATE_NODE_NAME=b\n")
	withTable := plain.with("sql-logs.json", "[]")
	withSkipped := plain.with("old/restate.toml", "cluster-name = 'other'\n")
	failed := export{"nodes_config.json": "", "bifrost_config.json": ""}
	for name, test := range map[string]struct {
		exports      []export
		folders      string
		wantVerified bool // the last export
	}{
		"identical":                    {[]export{plain, plain}, datedFolders, false},
		"other bytes of the same size": {[]export{plain, newer}, datedFolders, true},
		"a file has another name":      {[]export{plain, renamed}, datedFolders, true},
		"a further file":               {[]export{plain, withTable}, datedFolders, true},
		"a missing file":               {[]export{withTable, plain}, datedFolders, true},
		"a file that is not read":      {[]export{plain, withSkipped}, datedFolders, true},
		"a mounted file differs":       {[]export{deployed, redeployed}, datedFolders, true},
		"back to an earlier state":     {[]export{plain, newer, plain}, datedFolders, true},
		"the same after a failed one":  {[]export{plain, failed, plain}, datedFolders, true},
		"the folders have no date":     {[]export{plain, plain}, undatedFolders, true},
	} {
		t.Run(name, func(t *testing.T) {
			_, isVerified, _ := writeSeries(t, NewSeries("test"), collectSeries(t, test.folders, test.exports))
			if got := isVerified[len(isVerified)-1]; got != test.wantVerified {
				t.Errorf("Write() verifies the last export: %t, want %t", got, test.wantVerified)
			}
		})
	}
}

// Each kind of export follows each kind, also its own. Folders without dates get the plain computation.
func TestSeries_RepeatsEqualPlainComputation(t *testing.T) {
	plain := smallExport()
	deployed := plain.with("compose.yml", compose)
	kinds := []export{
		plain,
		// The address teaches the pseudonymizer a host while it rewrites, and the unknown field is counted.
		plain.with("nodes_config.json", strings.NewReplacer(`"cluster_name"`, `"notes": 1, "cluster_name"`,
			"http://", "http://10.0.0.1:1/").Replace(plain["nodes_config.json"])).with("10.0.0.1.json", "[]"),
		{"nodes_config.json": "", "bifrost_config.json": ""},
		deployed.with("env/a", "RESTATE_NODE_NAME=a\n"),
		deployed.with("env/a", "RESTATE_NODE_NAME=b\n"),
	}
	var exports []export
	for _, first := range kinds {
		for _, second := range kinds {
			exports = append(exports, first, second)
		}
	}
	reusing := NewSeries("test")
	got, isVerified, gotSummary := writeSeries(t, reusing, collectSeries(t, datedFolders, exports))
	fresh := NewSeries("test")
	fresh.names.pseudonyms, fresh.names.originals = reusing.names.pseudonyms, reusing.names.originals
	want, wantVerified, wantSummary := writeSeries(t, fresh, collectSeries(t, undatedFolders, exports))
	if slices.Equal(isVerified, wantVerified) {
		t.Fatal("Write() has reused no copy")
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the copies differ (-plain +reused):\n%s", diff)
	}
	if diff := cmp.Diff(wantSummary, gotSummary); diff != "" {
		t.Errorf("the summaries differ (-plain +reused):\n%s", diff)
	}
}
