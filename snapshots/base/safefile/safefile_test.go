package safefile_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/base/safefile"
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
			t.Errorf("FindConflictMarker(%q) = %d, want %d", text, got, want)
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

// namesIn returns the sorted names of the entries of dir, or fails the test.
func namesIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names
}

func TestRead_LimitsSize(t *testing.T) {
	const size = 1<<20 + 1
	root, dir := openTempRoot(t)
	if err := os.WriteFile(filepath.Join(dir, "file"), bytes.Repeat([]byte("x"), size), 0o600); err != nil {
		t.Fatal(err)
	}
	text, err := safefile.Read(root, "file", size)
	if err != nil {
		t.Fatalf("Read(a file at the limit) failed: %v", err)
	}
	if len(text) != size {
		t.Errorf("Read(a file at the limit) returns %d bytes, want %d", len(text), size)
	}
	const want = "larger than the limit of 1 MiB"
	if _, err := safefile.Read(root, "file", size-1); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Read(a file above the limit) = %v, want an error with %q", err, want)
	}
}

func TestRead_ReportsMissingFile(t *testing.T) {
	root, _ := openTempRoot(t)
	if _, err := safefile.Read(root, "none", 1); !errors.Is(safefile.StripPath(err), fs.ErrNotExist) {
		t.Errorf("Read(a missing file) = %v, want %v", err, fs.ErrNotExist)
	}
}

func TestRead_StaysInRoot(t *testing.T) {
	root, _ := openTempRoot(t)
	const outside = "../../internal/file"
	_, err := safefile.Read(root, outside, 1)
	if err == nil {
		t.Fatalf("Read(%q) succeeded, want an error", outside)
	}
	if errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Read(%q) = %v, want a refusal to search outside the root", outside, err)
	}
	if cause := safefile.StripPath(err); strings.Contains(cause.Error(), "parent") {
		t.Errorf("StripPath(%q) = %q, want a message without the word \"parent\"", err, cause)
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
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode() != mode {
			t.Errorf("after Write(), the file has the mode %v, want %v", info.Mode(), mode)
		}
	}
	if err := os.Chmod(path, 0o400); err != nil {
		t.Fatal(err)
	}
	const want = "is read-only"
	if err := safefile.Write(root, "file", []byte("newer"), 0o600); err == nil || err.Error() != want {
		t.Errorf("Write(a read-only file) = %v, want the error %q", err, want)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(text), "new"; got != want {
		t.Errorf("after Write(), the read-only file has %q, want %q", got, want)
	}
	if got, want := namesIn(t, dir), []string{"file"}; !slices.Equal(got, want) {
		t.Errorf("Write() left the files %q, want %q", got, want)
	}
}

func TestWrite_RefusesDirectory(t *testing.T) {
	root, dir := openTempRoot(t)
	if err := os.Mkdir(filepath.Join(dir, "file"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := safefile.Write(root, "file", nil, 0o600); err == nil {
		t.Error("Write() replaced a directory, want an error")
	}
	if got, want := namesIn(t, dir), []string{"file"}; !slices.Equal(got, want) {
		t.Errorf("Write() left the files %q, want %q", got, want)
	}
}

func TestWrite_RefusesSocket(t *testing.T) {
	root, dir := openTempRoot(t)
	socket, err := net.Listen("unix", filepath.Join(dir, "socket"))
	if err != nil {
		t.Skip(err)
	}
	defer func() { _ = socket.Close() }()
	const want = "is not a regular file"
	if err := safefile.Write(root, "socket", []byte("x"), 0o600); err == nil || err.Error() != want {
		t.Errorf("Write(a socket) = %v, want the error %q", err, want)
	}
	info, err := os.Lstat(filepath.Join(dir, "socket"))
	if err != nil {
		t.Fatal(err)
	}
	if info.Mode().IsRegular() {
		t.Error("Write() replaced the socket with a regular file, want it unchanged")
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
	if got := namesIn(t, dir); len(got) > 0 {
		t.Errorf("before Commit(), the directory has the files %q, want none", got)
	}
}

func TestWrite_CreatesFileButNoDirectory(t *testing.T) {
	root, dir := openTempRoot(t)
	if err := safefile.Write(root, "file", []byte("\ufeffnew"), 0o600); err != nil {
		t.Fatal(err)
	}
	content, err := safefile.Read(root, "file", 10)
	if err != nil {
		t.Fatalf("Read(the new file) failed: %v", err)
	}
	if got, want := string(safefile.Text(content)), "new"; got != want {
		t.Errorf("the new file has %q after Text(), want %q", got, want)
	}
	if err := safefile.Write(root, "missing/file", nil, 0o600); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Write(missing/file) = %v, want %v", err, fs.ErrNotExist)
	}
	if err := safefile.WritePath(filepath.Join(dir, "missing/file"), nil, 0o600); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("WritePath(missing/file) = %v, want %v", err, fs.ErrNotExist)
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
			t.Errorf("Read(%q) = %v, want the error %q", name, err, want)
		}
	}
}

func TestStripPath_ReturnsCause(t *testing.T) {
	cause := errors.New("cause")
	for _, err := range []error{cause, &fs.PathError{Path: "a", Err: cause}, &os.LinkError{Old: "a", Err: cause}} {
		if got := safefile.StripPath(err); got.Error() != "cause" {
			t.Errorf("StripPath(%q) = %q, want %q", err, got, cause)
		}
	}
	if err := safefile.StripPath(nil); err != nil {
		t.Errorf("StripPath(nil) = %v, want nil", err)
	}
}

func TestWrite_RemovesWhatAKilledProcessLeft(t *testing.T) {
	root, dir := openTempRoot(t)
	for _, name := range []string{".restate-lint-ABC.tmp", ".restate-lint.yaml", "notes.tmp"} {
		if err := root.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := safefile.Write(root, "file", []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, want := namesIn(t, dir), []string{".restate-lint.yaml", "file", "notes.tmp"}; !slices.Equal(got, want) {
		t.Errorf("the directory has %q, want %q", got, want)
	}
}

func TestTextReader_DecodesOnlyText(t *testing.T) {
	for name, test := range map[string]struct{ content, want string }{
		"plain":                {"né\xff", "né\xff"},
		"UTF-8 with a mark":    {"\ufeffné\xff", "né\xff"},
		"UTF-16LE":             {"\xff\xfen\x00\xe9\x00", "né"},
		"UTF-16BE":             {"\xfe\xff\x00n\x00\xe9", "né"},
		"only a mark":          {"\xff\xfe", ""},
		"binary after a mark":  {"\ufeffname\x00\x00", "\ufeffname\x00\x00"},
		"binary saved as text": {"\xff\xfen\x00\x00\x00", "\xff\xfen\x00\x00\x00"},
	} {
		got, err := io.ReadAll(safefile.TextReader(strings.NewReader(test.content)))
		if err != nil || string(got) != test.want {
			t.Errorf("%s: TextReader yields %q and %v, want %q", name, got, err, test.want)
		}
	}
}
