package load_test

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// sourceGaps returns the text of each gap that refers to a source, as opposed to a document that is
// simply absent.
func sourceGaps(s *evidence.Capture) []string {
	var list []string
	for _, gap := range s.Gaps {
		if gap.Source != "" {
			list = append(list, gap.String())
		}
	}
	return list
}

// A noSpecialOpenFS fails the test if a file other than a regular file is opened.
type noSpecialOpenFS struct {
	fstest.MapFS
	t *testing.T
}

func (n noSpecialOpenFS) Stat(name string) (fs.FileInfo, error) { return fs.Stat(n.MapFS, name) }

func (n noSpecialOpenFS) Open(name string) (fs.File, error) {
	if file := n.MapFS[name]; file != nil && !file.Mode.IsRegular() {
		n.t.Errorf("%s was opened", name)
	}
	return n.MapFS.Open(name)
}

func TestRead_NeverOpensSpecialFiles(t *testing.T) {
	fsys := noSpecialOpenFS{fstest.MapFS{
		"pp_epoch_0.json":   {Mode: fs.ModeNamedPipe},
		"nodes_config.json": {Data: []byte(smallNodes)},
		"x":                 {Mode: fs.ModeDevice},
	}, t}
	loader := load.Loader{}
	_, pipeErr := loader.Classify(fsys, "pp_epoch_0.json", false)
	device, _ := loader.Classify(fsys, "x", true)
	regular, _ := loader.Classify(fsys, "nodes_config.json", false)
	if pipeErr == nil || device != load.RoleOther || regular != load.RoleDocument {
		t.Error("a pipe looks like a document")
	}
	s, err := load.ReadFS("", fsys, "nodes_config.json", "pp_epoch_0.json")
	if got := sourceGaps(s); err != nil || len(got) != 1 || got[0] != "pp_epoch_0 (pp_epoch_0.json): not a regular file" {
		t.Errorf("%v, gaps %q", err, got)
	}
}

// The forms in which snapshots.ExportHint ends an error of Find and of load.Read.
var (
	pathHint     = ": " + snapshots.ExportHint
	sentenceHint = ". " + wording.Capitalize(snapshots.ExportHint)
)

// The error for a single-file capture omits the file name, because the caller knows it and may
// print it as a prefix.
func TestRead_SingleFileErrorOmitsFileName(t *testing.T) {
	for name, test := range map[string]struct{ text, want string }{
		"package.json":      {`{"name":"x"}`, documents.ReasonNotDocument + ". " + documents.ExampleHint},
		"nodes_config.json": {`null`, "null: either the key was mistyped, or it does not exist in the metadata store" + sentenceHint},
		"binary":            {"\x7fELF\x00\x00\n{\x00\x01\x02", "not Restate metadata, restatectl output or a server configuration" + sentenceHint},
		"brace.json":        {"{7:8}", "line 1, column 2: not valid JSON: not a field name" + sentenceHint},
		"cut":               {`{"version":`, "truncated in the middle of a value" + sentenceHint},
	} {
		fsys := newMapFS(map[string]string{name: test.text})
		if _, err := load.Read((load.Capture{Name: name, Files: []string{name}, FS: fsys})); err == nil || err.Error() != test.want {
			t.Errorf("%s: got %v, want %s", name, err, test.want)
		}
		if _, err := load.Read((load.Capture{Name: "c", Files: []string{name}, FS: fsys})); err == nil ||
			!strings.HasSuffix(err.Error(), ": "+test.want) || !strings.Contains(err.Error(), name) {
			t.Errorf("%s in a directory: got %v", name, err)
		}
	}
}

// newMapFS returns an in-memory file system with the given contents, keyed by path.
func newMapFS(files map[string]string) fstest.MapFS {
	fsys := make(fstest.MapFS)
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return fsys
}
