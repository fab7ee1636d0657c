package load_test

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// A noSpecialOpenFS fails the test if a file other than a regular file is opened.
type noSpecialOpenFS struct {
	fstest.MapFS
	t *testing.T
}

func (n noSpecialOpenFS) Stat(name string) (fs.FileInfo, error) { return fs.Stat(n.MapFS, name) }

func (n noSpecialOpenFS) Open(name string) (fs.File, error) {
	if file := n.MapFS[name]; file != nil && !file.Mode.IsRegular() {
		n.t.Errorf("Open(%s) was called, want only regular files to be opened", name)
	}
	return n.MapFS.Open(name)
}

// Opening a pipe or a device may block forever. noSpecialOpenFS fails the test on any attempt. Such
// a file is an error if a search finds it, and merely has no known role if the user names it.
func TestClassify_NeverOpensSpecialFiles(t *testing.T) {
	fsys := noSpecialOpenFS{fstest.MapFS{
		"pp_epoch_0.json":   {Mode: fs.ModeNamedPipe},
		"nodes_config.json": {Data: []byte(smallNodes)},
		"x":                 {Mode: fs.ModeDevice},
	}, t}
	const foundInDirectory, namedByUser = false, true
	var loader load.Loader
	if _, err := loader.Classify(fsys, "pp_epoch_0.json", foundInDirectory); err == nil {
		t.Error("Classify(pipe) succeeded, want an error")
	}
	if got, _ := loader.Classify(fsys, "x", namedByUser); got != load.RoleOther {
		t.Errorf("Classify(device) = %v, want RoleOther", got)
	}
	if got, _ := loader.Classify(fsys, "nodes_config.json", foundInDirectory); got != load.RoleDocument {
		t.Errorf("Classify(regular file) = %v, want RoleDocument", got)
	}
}

// Opening a pipe may block forever. noSpecialOpenFS fails the test on any attempt.
func TestRead_NeverOpensSpecialFiles(t *testing.T) {
	fsys := noSpecialOpenFS{fstest.MapFS{
		"pp_epoch_0.json":   {Mode: fs.ModeNamedPipe},
		"nodes_config.json": {Data: []byte(smallNodes)},
	}, t}
	s, err := load.ReadFS("", fsys, "nodes_config.json", "pp_epoch_0.json")
	if err != nil {
		t.Fatalf("ReadFS() failed: %v", err)
	}
	want := []string{"pp_epoch_0 (pp_epoch_0.json): not a regular file"}
	if got := sourceGaps(s); !slices.Equal(got, want) {
		t.Errorf("ReadFS() has the gaps %q, want %q", got, want)
	}
}

// If a capture is named after its only file, the error omits that name, because the caller prints
// it as a prefix. If the capture has another name, the error names the file. So does the position
// of a mistake.
func TestRead_SingleFileErrorOmitsFileName(t *testing.T) {
	for file, test := range map[string]struct{ content, wantReason string }{
		"package.json": {`{"name":"x"}`, documents.OtherFormatReason(false)},
		"brace.json":   {"{7:8}", "brace.json:1:2: not valid JSON: expected a field name in double quotes. Correct the JSON. Or " + snapshots.ExportHint},
		"cut":          {`{"version":`, "cut:1:1: truncated in the middle of a value" + exportHintOfRead},
		"nodes_config.json": {
			`null`,
			"null: either the key was mistyped, or it does not exist in the metadata store" + exportHintOfRead,
		},
		"binary": {
			"\x7fELF\x00\x00\n{\x00\x01\x02",
			"not Restate metadata, restatectl output or a server configuration" + exportHintOfRead,
		},
	} {
		t.Run(file, func(t *testing.T) {
			fsys := testpath.MapFS(fileTree{file: test.content})
			_, err := load.Read(load.CaptureRef{Name: file, Files: []string{file}, FS: fsys})
			if errorText(err) != test.wantReason {
				t.Errorf("Read(file) error = %v, want %q", err, test.wantReason)
			}

			_, err = load.Read(load.CaptureRef{Name: "c", Files: []string{file}, FS: fsys})
			if !strings.Contains(errorText(err), file) {
				t.Errorf("Read(directory) error = %v, want it to name %s", err, file)
			}
			if !strings.HasSuffix(errorText(err), test.wantReason) {
				t.Errorf("Read(directory) error = %v, want it to end with %q", err, test.wantReason)
			}
		})
	}
}
