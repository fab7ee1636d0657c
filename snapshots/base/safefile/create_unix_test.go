//go:build unix

package safefile

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// contentOf returns the content of the file name, or fails the test.
func contentOf(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestCreate_ReadersSeeOldOrCompleteContent(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "report")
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
	if got, want := contentOf(t, name), "previous"; got != want {
		t.Errorf("before Commit(), the file has %q, want %q", got, want)
	}
	if err := file.Commit(); err != nil {
		t.Fatal(err)
	}
	if got, want := contentOf(t, name), "new"; got != want {
		t.Errorf("after Commit(), the file has %q, want %q", got, want)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(entries) != 1 {
		t.Errorf("Discard() and Commit() left the files %v, want only report", entries)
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
		t.Errorf("WritePath(a read-only file) = %v, want %v", err, errReadOnly)
	}
	if got, want := contentOf(t, name), "previous"; got != want {
		t.Errorf("after WritePath(), the file has %q, want %q", got, want)
	}
}

func TestWritePath_KeepsModeOfExistingFile(t *testing.T) {
	name := existingFile(t, 0o640)
	if err := WritePath(name, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := info.Mode(), os.FileMode(0o640); got != want {
		t.Errorf("after WritePath(), the file has the mode %v, want %v", got, want)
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
	if got, want := contentOf(t, name), "new"; got != want {
		t.Errorf("after WritePath(), the file has %q, want %q", got, want)
	}
	if err := WritePath(filepath.Join(dir, "other"), nil, 0o600); !errors.Is(err, os.ErrPermission) {
		t.Errorf("WritePath(a new file) = %v, want %v", err, os.ErrPermission)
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
	if got, want := contentOf(t, target), "new"; got != want {
		t.Errorf("after WritePath(a link), the target has %q, want %q", got, want)
	}
}

func TestWritePath_KeepsModeDespiteUmask(t *testing.T) {
	previous := syscall.Umask(0o022)
	defer syscall.Umask(previous)
	name := existingFile(t, 0o666)
	if err := WritePath(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := info.Mode(), os.FileMode(0o666); got != want {
		t.Errorf("after WritePath(), the file has the mode %v, want %v", got, want)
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
		t.Error("Commit() replaced a directory, want an error")
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	if len(entries) != 1 {
		t.Errorf("Commit() left the files %v, want only report", entries)
	}
}

func TestWriteNew_LeavesNoFileIfTheDiskIsFull(t *testing.T) {
	name := filepath.Join(t.TempDir(), "new")
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		t.Fatal(err)
	}
	small := limit
	small.Cur = 1 << 20
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &small); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit) })
	if err := WriteNew(name, make([]byte, 2<<20), 0o600); !errors.Is(err, syscall.EFBIG) {
		t.Errorf("WriteNew() = %v, want %v", err, syscall.EFBIG)
	}
	if _, err := os.Lstat(name); err == nil {
		t.Error("WriteNew() left a partial file, want none")
	}
}
