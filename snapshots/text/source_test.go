package text

import (
	"errors"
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

func TestSourceOpen_StartsAtOffset(t *testing.T) {
	for name, source := range abcSources() {
		for offset, want := range []string{"abc", "bc", "c", ""} {
			reader, err := source.Open(int64(offset))
			if err != nil {
				t.Fatal(name, err)
			}
			if got, err := io.ReadAll(reader); err != nil || string(got) != want {
				t.Errorf("%s at %d: got %q, %v", name, offset, got, err)
			}
		}
	}
}

func TestSourceHead_StopsAtLimitOrEnd(t *testing.T) {
	for limit, want := range []string{"", "a", "ab", "abc", "abc"} {
		for name, source := range abcSources() {
			if got := source.Head(int64(limit)); string(got) != want || source.Size != 3 {
				t.Errorf("%s, limit %d: got %q of %d bytes", name, limit, got, source.Size)
			}
		}
	}
}

func TestSourceLoad_LimitIsInclusive(t *testing.T) {
	for name, source := range abcSources() {
		if _, err := source.Load(2); !errors.Is(err, ErrSourceTooLarge) {
			t.Errorf("%s above the limit: got %v", name, err)
		}
		if got, err := source.Load(3); err != nil || string(got) != "abc" {
			t.Errorf("%s at the limit: got %q, %v", name, got, err)
		}
	}
}

func TestSourceLoad_OpensFileOnlyOnce(t *testing.T) {
	files := abcFS()
	source := NewSource(files, "x")
	for range 2 {
		if got, err := source.Load(3); err != nil || string(got) != "abc" {
			t.Errorf("got %q, %v", got, err)
		}
		clear(files)
	}
}

func TestSourceSHA256_HashesOriginal(t *testing.T) {
	const want = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad" // FIPS 180-2
	for name, source := range abcSources() {
		if got, err := source.Masked([]byte("a*c")).SHA256(); err != nil || got != want {
			t.Errorf("%s: got %s, %v", name, got, err)
		}
	}
}

func TestSource_ReportsErrorsWithoutPath(t *testing.T) {
	failing := streamFS{abcFS(), &fs.PathError{Op: "read", Path: "/capture/x", Err: fs.ErrClosed}}
	for cause, files := range map[error]fs.FS{fs.ErrNotExist: fstest.MapFS{}, fs.ErrClosed: failing} {
		source := NewSource(files, "x")
		_, openErr := source.Open(1)
		_, hashErr := source.SHA256()
		_, linesErr := source.Lines([]Position{source.Pos(1, "")})
		for name, err := range map[string]error{"Open": openErr, "SHA256": hashErr, "Lines": linesErr} {
			if !errors.Is(err, cause) || err.Error() != "x: "+cause.Error() {
				t.Errorf("%s: got %v, want %v", name, err, cause)
			}
		}
		if _, err := source.Load(3); !errors.Is(err, cause) {
			t.Errorf("Load: got %v, want %v", err, cause)
		}
		if head := source.Head(3); len(head) > 0 {
			t.Errorf("Head: got %q despite %v", head, cause)
		}
	}
	if _, err := new(Source).Open(0); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a source without a file: got %v", err)
	}
}

func TestOpenRegular_RefusesSpecialFiles(t *testing.T) {
	for _, mode := range []fs.FileMode{fs.ModeDir, fs.ModeNamedPipe, fs.ModeDevice} {
		if _, _, err := OpenRegular(fstest.MapFS{"x": {Mode: mode}}, "x"); err == nil {
			t.Errorf("%v was opened", mode)
		}
	}
}

func TestSourceLines_HidesTextWithSecrets(t *testing.T) {
	source := FromBytes("x", []byte("\npassword"))
	source.HasSecrets = true
	lines, err := source.Lines([]Position{source.Pos(1, "")})
	if err != nil || lines[0].Pos.Line != 2 || lines[0].Text != nil {
		t.Errorf("got %+v, %v", lines, err)
	}
}

func TestWithinField_ResolvesToFieldOrEnclosingValue(t *testing.T) {
	for _, test := range []struct{ content, field, inner, wantText, wantPointer string }{
		{`{"a":7}`, "a", "", "7", "/v/a"},
		{`[1,{"a":7}]`, "1.a", "", "7", "/v/1/a"},
		{`[1,{"a":7}]`, "1.b", "", "[", "/v"},
		{`1,{"a":7}`, "a", "", "1", "/v"},
		{`{"a":"{\"b\":7}"}`, "a", "b", "7", "/v/a"},
		{`{"a":"{\"b\":7}"}`, "a", "c", `"{`, "/v/a"},
		{`{"a":"{\"\":7}"}`, "a", "", `"{`, "/v/a"},
		{`{"a":"[\"ä\u00e4\ud7ff\u4e00\uD83D\ude00\",7]"}`, "a", "1", "7]", "/v/a"},
	} {
		content := "\n" + test.content
		source := FromBytes("x", []byte(content))
		lines, err := source.Lines([]Position{source.Pos(1, "/v").WithinField(test.field, test.inner)})
		if err != nil {
			t.Fatal(err)
		}
		got := lines[0].Pos
		if !strings.HasPrefix(content[got.Offset:], test.wantText) || got.Pointer != test.wantPointer {
			t.Errorf("%+v: got %s at %s", test, got.Pointer, content[got.Offset:])
		}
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

func TestSourceLoad_TakesContentOfArchiveWithoutReading(t *testing.T) {
	if got, err := NewSource(archiveFS{}, "x").Load(3); err != nil || string(got) != "abc" {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestUnwrapPathError_KeepsOtherErrors(t *testing.T) {
	if err := UnwrapPathError(io.EOF); !errors.Is(err, io.EOF) {
		t.Errorf("got %v", err)
	}
}

func TestUnquoted_PositionBeyondEndHasNoLine(t *testing.T) {
	inner := FromBytes("x", []byte(`"a"`)).Unquoted(`"a"`, 0)
	if lines, err := inner.Lines([]Position{inner.Pos(1000, "")}); err != nil || lines[0].Pos.Line != 0 {
		t.Errorf("got %+v, %v", lines, err)
	}
}
