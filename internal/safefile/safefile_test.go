package safefile_test

import (
	"bytes"
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"restate-lint/internal/safefile"
)

func TestFindConflictMarker(t *testing.T) {
	for text, want := range map[string]int{
		"a\n<<<<<<< HEAD\n":             2,
		"a\r\n\r\n=======\r\n":          3,
		">>>>>>>":                       1,
		"||||||| base\n":                1,
		"<<<<<<<<":                      0,
		"  <<<<<<< HEAD\n":              0,
		"======= and more\n\"=======\"": 0,
	} {
		if got := safefile.FindConflictMarker([]byte(text)); got != want {
			t.Errorf("%q: line %d, want %d", text, got, want)
		}
	}
}

func openTempRoot(t *testing.T) (*os.Root, string) {
	t.Helper()
	dir := t.TempDir()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = root.Close() })
	return root, dir
}

func TestRead_LimitsSizeAndStaysInRoot(t *testing.T) {
	root, dir := openTempRoot(t)
	if err := os.WriteFile(filepath.Join(dir, "file"), bytes.Repeat([]byte("x"), 1<<20+1), 0o600); err != nil {
		t.Fatal(err)
	}
	if text, err := safefile.Read(root, "file", 1<<20+1); err != nil || len(text) != 1<<20+1 {
		t.Error(len(text), err)
	}
	if _, err := safefile.Read(root, "file", 1<<20); err == nil || !strings.Contains(err.Error(), "larger than 1024 KiB") {
		t.Error(err)
	}
	if _, err := safefile.Read(root, "none", 1); !errors.Is(safefile.StripPath(err), fs.ErrNotExist) {
		t.Error(err)
	}
	if _, err := safefile.Read(root, "../../internal/file", 1); err == nil || strings.Contains(safefile.StripPath(err).Error(), "parent") {
		t.Error(safefile.StripPath(err))
	}
}

func TestWrite_PreservesAndRespectsPermissions(t *testing.T) {
	root, dir := openTempRoot(t)
	path := filepath.Join(dir, "file")
	for _, mode := range []fs.FileMode{0o640, 0o600} {
		if err := os.WriteFile(path, nil, mode); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		if err := safefile.Write(root, "file", []byte("new"), 0o600); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(path)
		if err != nil || info.Mode() != mode {
			t.Errorf("%v became %v, %v", mode, info.Mode(), err)
		}
	}
	if err := os.Chmod(path, 0o400); err != nil {
		t.Fatal(err)
	}
	if err := safefile.Write(root, "file", []byte("newer"), 0o600); err == nil || err.Error() != "is read-only" {
		t.Error(err)
	}
	if text, err := os.ReadFile(path); err != nil || string(text) != "new" {
		t.Errorf("%s, %v", text, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != 1 || entries[0].Name() != "file" {
		t.Error(entries, err)
	}
}

func TestWrite_RefusesDirectory(t *testing.T) {
	root, dir := openTempRoot(t)
	if err := os.Mkdir(filepath.Join(dir, "file"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := safefile.Write(root, "file", nil, 0o600); err == nil {
		t.Error("a directory was replaced")
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) != 1 {
		t.Error(entries, err)
	}
}

func TestWrite_RefusesSocket(t *testing.T) {
	root, dir := openTempRoot(t)
	socket, err := net.Listen("unix", filepath.Join(dir, "socket"))
	if err != nil {
		t.Skip(err)
	}
	defer func() { _ = socket.Close() }()
	if err := safefile.Write(root, "socket", []byte("x"), 0o600); err == nil || err.Error() != "is not a regular file" {
		t.Error(err)
	}
	if info, err := os.Lstat(filepath.Join(dir, "socket")); err != nil || info.Mode().IsRegular() {
		t.Errorf("it was replaced: %v", err)
	}
}

// A signal or a closed pipe ends the process without Commit or Discard.
func TestCreate_LeavesNothingBeforeCommit(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not remove an open file")
	}
	dir := t.TempDir()
	file, err := safefile.Create(filepath.Join(dir, "report"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Discard()
	if _, err := file.Write([]byte("half")); err != nil {
		t.Fatal(err)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		t.Errorf("the directory has %v: %v", entries, err)
	}
}

func TestWrite_CreatesFileButNoDirectory(t *testing.T) {
	root, dir := openTempRoot(t)
	if err := safefile.Write(root, "file", []byte("\ufeffnew"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := safefile.Read(root, "file", 10); err != nil || string(safefile.TrimBOM(got)) != "new" {
		t.Errorf("got %q, %v", got, err)
	}
	for _, err := range []error{
		safefile.Write(root, "missing/file", nil, 0o600),
		safefile.WritePath(filepath.Join(dir, "missing/file"), nil, 0o600),
	} {
		if !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("got %v", err)
		}
	}
}

func TestRead_RefusesSpecialFiles(t *testing.T) {
	root, dir := openTempRoot(t)
	socket, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Skip(err)
	}
	defer func() { _ = socket.Close() }()
	for name, want := range map[string]string{".": "is a directory", "s": "is not a regular file"} {
		if _, err := safefile.Read(root, name, 1<<20); err == nil || err.Error() != want {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestStripPath_ReturnsCause(t *testing.T) {
	cause := errors.New("cause")
	for _, err := range []error{cause, &fs.PathError{Path: "a", Err: cause}, &os.LinkError{Old: "a", Err: cause}} {
		if got := safefile.StripPath(err); got.Error() != "cause" {
			t.Errorf("%v: got %v", err, got)
		}
	}
	if err := safefile.StripPath(nil); err != nil {
		t.Errorf("nil: got %v", err)
	}
}
