package safefile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCreate_ReadersSeeOldOrCompleteContent(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "report")
	assertContent := func(want string) {
		t.Helper()
		if got, err := os.ReadFile(name); err != nil || string(got) != want {
			t.Errorf("content %q, error %v; want %q", got, err, want)
		}
	}
	begin := func() *File {
		file, err := Create(name, 0o600)
		if err == nil {
			_, err = file.Write([]byte("new"))
		}
		if err != nil {
			t.Fatal(err)
		}
		return file
	}
	if err := WritePath(name, []byte("previous"), 0o600); err != nil {
		t.Fatal(err)
	}
	begin().Discard()
	file := begin()
	assertContent("previous")
	if err := file.Commit(); err != nil {
		t.Fatal(err)
	}
	assertContent("new")
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("temporary files remain: %v, %v", entries, err)
	}
}
