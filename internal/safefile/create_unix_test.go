//go:build unix

package safefile

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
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

// existingFile returns the path of a file with the content "previous" and the given mode, alone in
// a temporary directory.
func existingFile(t *testing.T, mode os.FileMode) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "report")
	if err := errors.Join(os.WriteFile(name, []byte("previous"), mode), os.Chmod(name, mode)); err != nil {
		t.Fatal(err)
	}
	return name
}

// A rename would replace a read-only file, because it needs only a writable directory.
func TestWritePath_RefusesReadOnlyFile(t *testing.T) {
	name := existingFile(t, 0o400)
	if err := WritePath(name, []byte("new"), 0o600); !errors.Is(err, errReadOnly) {
		t.Errorf("got %v", err)
	}
	if got, err := os.ReadFile(name); string(got) != "previous" {
		t.Errorf("content %q, error %v", got, err)
	}
}

func TestWritePath_KeepsModeOfExistingFile(t *testing.T) {
	name := existingFile(t, 0o640)
	if err := WritePath(name, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(name); err != nil || info.Mode() != 0o640 {
		t.Errorf("got %+v, %v", info, err)
	}
}

func TestWritePath_WritesInPlaceInReadOnlyDirectory(t *testing.T) {
	if os.Geteuid() <= 0 {
		t.Skip("the mode of a directory restricts neither root nor Windows")
	}
	name := existingFile(t, 0o600)
	dir := filepath.Dir(name)
	if err := os.Chmod(dir, 0o500); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })
	if err := WritePath(name, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(name); string(got) != "new" {
		t.Errorf("content %q, error %v", got, err)
	}
	if err := WritePath(filepath.Join(dir, "other"), nil, 0o600); !errors.Is(err, os.ErrPermission) {
		t.Errorf("a new file: got %v", err)
	}
}

func TestWritePath_WritesThroughSymlink(t *testing.T) {
	target := existingFile(t, 0o600)
	link := target + ".link"
	if err := os.Symlink(target, link); err != nil {
		t.Skip(err)
	}
	file, err := Create(link, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	file.Discard() // must keep the link
	if err := WritePath(link, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(target); string(got) != "new" {
		t.Errorf("content %q, error %v", got, err)
	}
}

func TestWritePath_KeepsModeDespiteUmask(t *testing.T) {
	previous := syscall.Umask(0o022)
	defer syscall.Umask(previous)
	name := existingFile(t, 0o666)
	if err := WritePath(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(name); err != nil || info.Mode() != 0o666 {
		t.Errorf("got %+v, %v", info, err)
	}
}

func TestCommit_RemovesTemporaryFileOnFailure(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "report")
	file, err := Create(name, 0o600)
	if err := errors.Join(err, os.Mkdir(name, 0o700)); err != nil {
		t.Fatal(err)
	}
	if file.Commit() == nil {
		t.Error("a directory was replaced")
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Errorf("temporary files remain: %v, %v", entries, err)
	}
}
