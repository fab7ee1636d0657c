package snapshots_test

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testsnapshot"
)

var updateShapes = flag.Bool("update-shapes", false, "write what is read into the files of testdata/shapes")

// Each txtar file in testdata/shapes is one capture, with a comment that describes the case. Its
// file "want" is the expected output of testsnapshot.Dump for the other files.
func TestRead_DocumentShapes(t *testing.T) {
	archives, err := filepath.Glob("testdata/shapes/*.txtar")
	if err != nil || len(archives) == 0 {
		t.Fatal("no archives", err)
	}
	for _, name := range archives {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".txtar"), func(t *testing.T) {
			files := readTxtar(t, name)
			want := files["want"]
			delete(files, "want")
			s, err := testsnapshot.ReadFiles(files)
			got := testsnapshot.Dump(t, s, err)
			if got == want {
				return
			}
			if !*updateShapes {
				t.Fatalf("got\n%s\nwant\n%s", got, want)
			}
			if os.Getenv("CI") != "" {
				t.Fatal("expectations are not updated in CI")
			}
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			before, _, _ := bytes.Cut(text, []byte("-- want --\n"))
			if err := os.WriteFile(name, append(before, "-- want --\n"+got...), 0o644); err != nil {
				t.Fatal(err)
			}
		})
	}
}

// readTxtar returns the files of the txtar archive name, and fails the test if the archive has no
// comment.
func readTxtar(t testing.TB, name string) map[string]string {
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
