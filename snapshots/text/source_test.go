package text

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
)

// A streamFS serves files that cannot seek, as a compressed archive does. If readErr is set, every
// read fails with it.
type streamFS struct {
	fs.FS
	readErr error
}

type streamFile struct {
	fs.File
	readErr error
}

func (s streamFS) Open(name string) (fs.File, error) {
	file, err := s.FS.Open(name)
	return streamFile{file, s.readErr}, err
}

func (f streamFile) Read(buffer []byte) (int, error) {
	if f.readErr != nil {
		return 0, f.readErr
	}
	return f.File.Read(buffer)
}

func abcFS() fstest.MapFS { return fstest.MapFS{"x": {Data: []byte("abc")}} }

// abcSources returns each sort of source, with the content "abc".
func abcSources() map[string]*Source {
	return map[string]*Source{
		"memory": FromBytes("x", []byte("abc")),
		"file":   NewSource(abcFS(), "x"),
		"stream": NewSource(streamFS{FS: abcFS()}, "x"),
	}
}

// mustLoad returns the content of source, or fails the test.
func mustLoad(t *testing.T, source *Source, limit int64) string {
	t.Helper()
	content, err := source.Load(limit)
	if err != nil {
		t.Fatalf("Load(%d) failed: %v", limit, err)
	}
	return string(content)
}

func TestSourceOpen_StartsAtOffset(t *testing.T) {
	for name, source := range abcSources() {
		t.Run(name, func(t *testing.T) {
			for offset, want := range []string{"abc", "bc", "c", ""} {
				reader, err := source.Open(int64(offset))
				if err != nil {
					t.Fatalf("Open(%d) failed: %v", offset, err)
				}
				got, err := io.ReadAll(reader)
				if err != nil {
					t.Fatalf("reading from offset %d failed: %v", offset, err)
				}
				if string(got) != want {
					t.Errorf("Open(%d) reads %q, want %q", offset, got, want)
				}
			}
		})
	}
}

func TestSourceHead_StopsAtLimitOrEnd(t *testing.T) {
	for limit, want := range []string{"", "a", "ab", "abc", "abc"} {
		for name, source := range abcSources() {
			t.Run(fmt.Sprintf("%s/limit %d", name, limit), func(t *testing.T) {
				if got := source.Head(int64(limit)); string(got) != want {
					t.Errorf("Head(%d) = %q, want %q", limit, got, want)
				}
				if source.Size != 3 {
					t.Errorf("Size = %d, want 3", source.Size)
				}
			})
		}
	}
}

func TestSourceLoad_LimitIsInclusive(t *testing.T) {
	for name, source := range abcSources() {
		t.Run(name, func(t *testing.T) {
			if _, err := source.Load(2); !errors.Is(err, ErrSourceTooLarge) {
				t.Errorf("Load(2) error = %v, want %v", err, ErrSourceTooLarge)
			}
			if got := mustLoad(t, source, 3); got != "abc" {
				t.Errorf("Load(3) = %q, want abc", got)
			}
		})
	}
}

func TestSourceLoad_OpensFileOnlyOnce(t *testing.T) {
	files := abcFS()
	source := NewSource(files, "x")
	if got := mustLoad(t, source, 3); got != "abc" {
		t.Errorf("Load(3) = %q, want abc", got)
	}
	clear(files)
	if got := mustLoad(t, source, 3); got != "abc" {
		t.Errorf("after the file was deleted, Load(3) = %q, want abc", got)
	}
}

func TestSourceUnload_ReadsOnlyFilesAgain(t *testing.T) {
	fsys := abcFS()
	file, memory := NewSource(fsys, "x"), FromBytes("x", []byte("abc"))
	mustLoad(t, file, 3)
	masked := file.Masked([]byte("a*c"))
	fsys["x"] = &fstest.MapFile{Data: []byte("new")}
	masked.Unload()
	memory.Unload()
	for source, want := range map[*Source]string{file: "new", masked: "a*c", memory: "abc"} {
		if got := mustLoad(t, source, 3); got != want {
			t.Errorf("after Unload(), Load() = %q, want %q", got, want)
		}
	}
}

func TestSourceSHA256_HashesOriginal(t *testing.T) {
	const want = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad" // FIPS 180-2
	for name, source := range abcSources() {
		t.Run(name, func(t *testing.T) {
			got, err := source.Masked([]byte("a*c")).SHA256()
			if err != nil {
				t.Fatalf("SHA256() failed: %v", err)
			}
			if got != want {
				t.Errorf("SHA256() = %s, want %s", got, want)
			}
		})
	}
}

func TestSource_ReportsErrorsWithoutPath(t *testing.T) {
	failing := streamFS{abcFS(), &fs.PathError{Op: "read", Path: "/capture/x", Err: fs.ErrClosed}}
	for cause, files := range map[error]fs.FS{fs.ErrNotExist: fstest.MapFS{}, fs.ErrClosed: failing} {
		t.Run(cause.Error(), func(t *testing.T) {
			source := NewSource(files, "x")
			_, openErr := source.Open(1)
			_, hashErr := source.SHA256()
			_, linesErr := source.Lines([]Position{source.Pos(1, "")})
			for name, err := range map[string]error{"Open": openErr, "SHA256": hashErr, "Lines": linesErr} {
				if !errors.Is(err, cause) {
					t.Errorf("%s() error = %v, want it to wrap %v", name, err, cause)
				} else if want := "x: " + cause.Error(); err.Error() != want {
					t.Errorf("%s() error = %q, want %q", name, err, want)
				}
			}
			if _, err := source.Load(3); !errors.Is(err, cause) {
				t.Errorf("Load() error = %v, want %v", err, cause)
			}
			if head := source.Head(3); len(head) > 0 {
				t.Errorf("Head() = %q, want nothing", head)
			}
		})
	}
}

func TestSourceOpen_FailsWithoutFile(t *testing.T) {
	if _, err := new(Source).Open(0); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Open() error = %v, want %v", err, fs.ErrNotExist)
	}
}

func TestOpenRegular_RefusesSpecialFiles(t *testing.T) {
	for _, mode := range []fs.FileMode{fs.ModeDir, fs.ModeNamedPipe, fs.ModeDevice} {
		if _, _, err := OpenRegular(fstest.MapFS{"x": {Mode: mode}}, "x"); err == nil {
			t.Errorf("OpenRegular(mode %v) succeeded, want an error", mode)
		}
	}
}

func TestSourceLines_HidesTextWithSecrets(t *testing.T) {
	source := FromBytes("x", []byte("\npassword"))
	source.HasSecrets = true
	line := lineAt(t, source, source.Pos(1, ""))
	if line.Pos.Line != 2 {
		t.Errorf("offset 1 is on line %d, want 2", line.Pos.Line)
	}
	if line.Text != nil {
		t.Errorf("the line has the text %q, want nil", line.Text)
	}
}

func TestWithinField_ResolvesToFieldOrEnclosingValue(t *testing.T) {
	for name, test := range map[string]struct{ content, field, inner, wantText, wantPointer string }{
		"field":               {content: `{"a":7}`, field: "a", wantText: "7", wantPointer: "/v/a"},
		"path":                {content: `[1,{"a":7}]`, field: "1.a", wantText: "7", wantPointer: "/v/1/a"},
		"missing field":       {content: `[1,{"a":7}]`, field: "1.b", wantText: "[", wantPointer: "/v"},
		"field of next value": {content: `1,{"a":7}`, field: "a", wantText: "1", wantPointer: "/v"},
		"inner field":         {content: `{"a":"{\"b\":7}"}`, field: "a", inner: "b", wantText: "7", wantPointer: "/v/a"},
		"missing inner field": {content: `{"a":"{\"b\":7}"}`, field: "a", inner: "c", wantText: `"{`, wantPointer: "/v/a"},
		"empty inner name":    {content: `{"a":"{\"\":7}"}`, field: "a", wantText: `"{`, wantPointer: "/v/a"},
		"after escapes": {
			content: `{"a":"[\"ä\u00e4\ud7ff\u4e00\uD83D\ude00\",7]"}`,
			field:   "a", inner: "1", wantText: "7]", wantPointer: "/v/a",
		},
	} {
		t.Run(name, func(t *testing.T) {
			content := "\n" + test.content
			source := FromBytes("x", []byte(content))
			got := lineAt(t, source, source.Pos(1, "/v").WithinField(test.field, test.inner)).Pos
			if rest := content[got.Offset:]; !strings.HasPrefix(rest, test.wantText) {
				t.Errorf("the text at the position is %q, want it to start with %q", rest, test.wantText)
			}
			if got.Pointer != test.wantPointer {
				t.Errorf("Pointer = %q, want %q", got.Pointer, test.wantPointer)
			}
		})
	}
}

// An archiveFS holds the file "x" in memory, and offers it only through the optional methods.
type archiveFS struct{ fstest.MapFS }

type archivedFile struct{ fs.File }

func (archiveFS) OpenRegular(name string) (fs.File, int64, error) {
	file, err := streamFS{abcFS(), errors.ErrUnsupported}.Open(name)
	return archivedFile{file}, 3, err
}

func (archivedFile) Content() []byte { return []byte("abc") }

func (f archivedFile) ReadAt(b []byte, offset int64) (int, error) {
	return strings.NewReader(string(f.Content())).ReadAt(b, offset)
}

func TestSourceLoad_TakesContentOfArchiveWithoutReading(t *testing.T) {
	if got := mustLoad(t, NewSource(archiveFS{}, "x"), 3); got != "abc" {
		t.Errorf("Load(3) = %q, want abc", got)
	}
}

func TestUnquoted_PositionBeyondEndHasNoLine(t *testing.T) {
	inner := FromBytes("x", []byte(`"a"`)).Unquoted(`"a"`, 0)
	if got := lineAt(t, inner, inner.Pos(1000, "")).Pos.Line; got != 0 {
		t.Errorf("offset 1000 is on line %d, want 0", got)
	}
}

func TestPosition_StringHasLineOnceResolved(t *testing.T) {
	for want, pos := range map[string]Position{
		"a.json":     {File: "a.json", Offset: 40},
		"a.json:3:7": {File: "a.json", Line: 3, Column: 7},
	} {
		if got := pos.String(); got != want {
			t.Errorf("String() = %q, want %q", got, want)
		}
	}
}
