package archives

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"testing/fstest"
	"testing/iotest"
)

// largeFiles returns files around the size up to which a storage keeps members in memory.
func largeFiles() fileMap {
	content, random := make(fileMap), rand.NewChaCha8([32]byte{})
	for _, size := range []int{0, 1000, maxSmallMemberBytes, maxSmallMemberBytes + 1, 2*maxSmallMemberBytes + 2} {
		noise := make([]byte, size)
		_, _ = random.Read(noise)
		content[fmt.Sprint(size, ".sst")] = string(noise)
	}
	return content
}

func setTempDir(t *testing.T, dir string) {
	t.Setenv("TMPDIR", dir)
	t.Setenv("TMP", dir) // Windows
}

// onlyReadError returns the single read error of tree, and fails the test for any other number.
func onlyReadError(t *testing.T, tree *FS) ReadError {
	t.Helper()
	readErrors := tree.ReadErrors()
	if len(readErrors) != 1 {
		t.Fatalf("ReadErrors() = %v, want one", readErrors)
	}
	return readErrors[0]
}

func TestStorage_DecompressesOnce(t *testing.T) {
	content := largeFiles()
	for name, packed := range archivesInAllFormats(t, content) {
		t.Run(name, func(t *testing.T) {
			base := &countingFS{FS: fstest.MapFS{"x": {Data: packed}}}
			kept := &storage{memoryBytes: maxMemoryBytes - maxSmallMemberBytes - 500} // nearly full
			tree := newFSWith(base, kept)
			if _, err := tree.ReadDir("x"); err != nil {
				t.Fatal(err)
			}
			base.opened = 0
			for _, member := range slices.Backward(slices.Sorted(maps.Keys(content))) {
				checkRandomAccess(t, tree, "x/"+member, content[member])
			}
			if name == "a-tar" {
				if kept.file != nil {
					t.Error("an uncompressed tar was copied, want it read in place")
				}
				return
			}
			if base.opened > 0 {
				t.Errorf("the archive was opened %d more times, want 0", base.opened)
			}
			if kept.memoryBytes > maxMemoryBytes {
				t.Errorf("%d bytes are in memory, want at most %d", kept.memoryBytes, maxMemoryBytes)
			}
		})
	}
}

func TestStorage_KeepsSmallTarsWithinItsLimit(t *testing.T) {
	packed := makeTar(t, fileMap{"a.txt": "text"})
	base := &countingFS{FS: fstest.MapFS{"first": {Data: packed}, "second": {Data: packed}}}
	tree := newFSWith(base, &storage{memoryBytes: maxMemoryBytes - int64(len(packed))}) // room for one
	readAllFiles(t, tree)
	for name, wantInMemory := range map[string]bool{"first": true, "second": false} {
		base.opened = 0
		checkRandomAccess(t, tree, name+"/a.txt", "text")
		if got := base.opened == 0; got != wantInMemory {
			t.Errorf("the %s archive is read from memory: %t, want %t", name, got, wantInMemory)
		}
	}
}

func TestStorage_TruncatedTarIsTheSameInMemoryAndInPlace(t *testing.T) {
	packed := makeTar(t, fileMap{"a.txt": compressibleText(50), "empty.txt": "", "z.txt": "text"})
	for size := len(packed); size > 0; size -= tarBlockSize / 4 {
		base := fstest.MapFS{"x": {Data: packed[:size]}}
		inMemory, inPlace := NewFS(base), newFSWith(base, &storage{memoryBytes: maxMemoryBytes})
		checkFiles(t, readAllFiles(t, inMemory), readAllFiles(t, inPlace))
		if got, want := formatReadErrors(inMemory), formatReadErrors(inPlace); got != want {
			t.Errorf("the first %d bytes have the read errors %q, want %q", size, got, want)
		}
		inPlace.Release()
	}
}

func checkRandomAccess(t *testing.T, tree *FS, name, want string) {
	t.Helper()
	f, err := tree.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	tail := make([]byte, len(want)/2)
	at, ok := f.(interface {
		ReadAt([]byte, int64) (int, error)
	})
	if !ok {
		t.Fatalf("%s has no ReadAt", name)
	}
	if n, _ := at.ReadAt(tail, int64(len(want)-len(tail))); string(tail[:n]) != want[len(want)-len(tail):] {
		t.Errorf("ReadAt() returned %d bytes, want exactly the last %d bytes of %s", n, len(tail), name)
	}
	all, err := fs.ReadFile(tree, name)
	if err != nil {
		t.Fatalf("ReadFile(%q) failed: %v", name, err)
	}
	if string(all) != want {
		t.Errorf("ReadFile(%q) returned %d bytes, want exactly the %d original bytes", name, len(all), len(want))
	}
}

func TestFS_ReadsLargeNestedArchives(t *testing.T) {
	content := largeFiles()
	for name, inner := range map[string][]byte{"tar": makeTar(t, content), "zst": makeZstd(t, makeTar(t, content))} {
		tree := newTestFS(map[string][]byte{"x": makeZstd(t, makeTar(t, fileMap{name: string(inner)}))})
		checkFiles(t, readAllFiles(t, tree), withDirPrefix("x/"+name, content))
	}
}

// A file without a name cannot be left behind, however the process ends.
func TestStorage_TemporaryFileIsPrivateAndHasNoName(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows keeps the name until the file is closed")
	}
	dir, kept := t.TempDir(), new(storage)
	setTempDir(t, dir)
	packed := makeZstd(t, makeTar(t, largeFiles()))
	readAllFiles(t, newFSWith(fstest.MapFS{"x": {Data: packed}}, kept))
	info, err := kept.file.Stat()
	if err != nil {
		t.Fatal(err)
	}
	if got := filepath.Dir(kept.file.Name()); got != dir {
		t.Errorf("the temporary file was created in %s, want %s", got, dir)
	}
	if got := info.Mode().Perm(); got != 0o600 {
		t.Errorf("the temporary file has the mode %#o, want 0600", got)
	}
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		t.Errorf("the temporary directory contains %v, want nothing", entries)
	}
}

func TestStorage_TemporaryFileIsBoundedByExtractionLimit(t *testing.T) {
	packed, kept := makeZstd(t, make([]byte, 2*baseSizeLimit)), new(storage)
	tree := newFSWith(fstest.MapFS{"x": {Data: packed}}, kept)
	if _, err := tree.Stat("x"); err != nil {
		t.Fatal(err)
	}
	limit := sizeLimit(int64(len(packed)))
	if stored := kept.fileBytes + kept.memoryBytes; stored > limit+256<<10 {
		t.Errorf("%d bytes were stored, want at most 256 KiB above the limit of %d", stored, limit)
	}
	if got := onlyReadError(t, tree).Err; !errors.Is(got, errors.ErrUnsupported) {
		t.Errorf("the read error is %v, want it to wrap %v", got, errors.ErrUnsupported)
	}
}

func TestStorage_WorksWithoutTemporaryDirectory(t *testing.T) {
	setTempDir(t, filepath.Join(t.TempDir(), "missing"))
	content := largeFiles()
	base := fstest.MapFS{"x": {Data: makeZstd(t, makeTar(t, content))}}
	checkFiles(t, readAllFiles(t, NewFS(base)), withDirPrefix("x", content))

	full := newFSWith(base, &storage{memoryBytes: maxMemoryWithoutFile - 2000})
	readAllFiles(t, full)
	readErrors := full.ReadErrors()
	if len(readErrors) == 0 {
		t.Fatalf("with full memory, ReadErrors() is empty, want %v", errNoRoom)
	}
	if got := readErrors[0].Path; got != "x" {
		t.Errorf("with full memory, the first read error is about %q, want x", got)
	}
	if got := readErrors[0].Err; !errors.Is(got, errNoRoom) {
		t.Errorf("with full memory, the first read error is %v, want %v", got, errNoRoom)
	}
}

func TestStorage_KeepsBytesBeforeReadError(t *testing.T) {
	for _, size := range []int{10, maxSmallMemberBytes + 10} {
		failing := io.MultiReader(bytes.NewReader(make([]byte, size)), iotest.ErrReader(io.ErrUnexpectedEOF))
		stored, err := new(storage).add(failing, nil)
		if !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("add(%d bytes) error = %v, want %v", size, err, io.ErrUnexpectedEOF)
		}
		if stored.size != int64(size) {
			t.Errorf("add(%d bytes) kept %d bytes, want all", size, stored.size)
		}
	}
}

func newFSWith(base fs.FS, kept *storage) *FS {
	tree := NewFS(base)
	tree.storage = kept
	return tree
}

func TestRelease_ClosesTemporaryFileAndLeavesOtherViews(t *testing.T) {
	content := largeFiles()
	base := &countingFS{FS: fstest.MapFS{"x": {Data: makeZstd(t, makeTar(t, content))}}}
	tree := NewFS(base)
	view := tree.View()
	readAllFiles(t, tree)
	readAllFiles(t, view)
	file := tree.storage.file

	tree.Release()
	if err := file.Close(); !errors.Is(err, os.ErrClosed) {
		t.Errorf("after Release(), closing the temporary file returned %v, want %v", err, os.ErrClosed)
	}
	base.opened = 0
	for name, want := range content {
		checkRandomAccess(t, view, "x/"+name, want)
	}
	if base.opened > 0 {
		t.Error("the view decompressed the archive again")
	}
	checkFiles(t, readAllFiles(t, tree), withDirPrefix("x", content))
}

// The limit applies to each opening: it is neither used up by earlier ones, nor lifted.
func TestRelease_KeepsExtractionLimitAndReadErrors(t *testing.T) {
	tree := newTestFS(map[string][]byte{
		"fits": makeZstd(t, make([]byte, baseSizeLimit*3/4)),
		"bomb": makeZstd(t, make([]byte, baseSizeLimit*2)),
	})
	for i := range 3 {
		readAllFiles(t, tree)
		tree.Release()
		got := onlyReadError(t, tree.View())
		if got.Path != "bomb" {
			t.Errorf("after %d releases, the read error is about %q, want bomb", i+1, got.Path)
		}
		if !errors.Is(got.Err, errSizeLimit) {
			t.Errorf("after %d releases, the read error is %v, want %v", i+1, got.Err, errSizeLimit)
		}
	}
}
