package blackbox_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testcapture"
)

var updateShapes = flag.Bool("update-shapes", false, "write what is read into the files of testdata/shapes")

// Each txtar file in testdata/shapes is one capture, with a comment that describes the case. Its
// file "want" is the expected output of testcapture.Dump for the other files.
func TestRead_DocumentShapes(t *testing.T) {
	for _, name := range filesMatching(t, "testdata/shapes/*.txtar") {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txtar"), func(t *testing.T) {
			files := readTxtar(t, name)
			want := files["want"]
			delete(files, "want")
			s, err := testcapture.ReadFiles(files)
			got := testcapture.Dump(t, s, err)
			if got == want {
				return
			}
			if !*updateShapes {
				t.Fatalf("ReadFiles() mismatch (-want +got), which -update-shapes accepts:\n%s", cmp.Diff(want, got))
			}
			updateWant(t, name, got)
		})
	}
}

// updateWant replaces the file "want", which is the last of the txtar archive name.
func updateWant(t *testing.T, name, want string) {
	t.Helper()
	if os.Getenv("CI") != "" {
		t.Fatal("expectations are not updated in CI")
	}
	archive, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	inputs, _, _ := bytes.Cut(archive, []byte("-- want --\n"))
	if err := os.WriteFile(name, append(inputs, "-- want --\n"+want...), 0o644); err != nil {
		t.Fatal(err)
	}
}

// readTxtar returns the files of the txtar archive name, and fails the test if the archive has no
// comment.
func readTxtar(t testing.TB, name string) map[string]string {
	t.Helper()
	archive, err := txtar.ParseFile(name)
	if err != nil {
		t.Fatal(err)
	}
	if len(bytes.TrimSpace(archive.Comment)) == 0 {
		t.Errorf("%s has no comment", name)
	}
	files := make(map[string]string)
	for _, file := range archive.Files {
		files[file.Name] = string(file.Data)
	}
	return files
}
