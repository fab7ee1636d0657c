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

func TestStorage_DecompressesOnce(t *testing.T) {
	content := largeFiles()
	for name, packed := range archivesInAllFormats(t, content) {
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
		switch {
		case name == "a-tar" && kept.file != nil:
			t.Error("an uncompressed tar was copied")
		case name != "a-tar" && (base.opened > 0 || kept.memoryBytes > maxMemoryBytes):
			t.Errorf("%s was opened %d more times, and %d bytes are in memory", name, base.opened, kept.memoryBytes)
		}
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
		t.Errorf("%s: ReadAt returns other bytes", name)
	}
	if all, err := fs.ReadFile(tree, name); err != nil || string(all) != want {
		t.Errorf("%s: %d bytes, %v", name, len(all), err)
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
	if entries, _ := os.ReadDir(dir); len(entries) > 0 || info.Mode().Perm() != 0o600 || filepath.Dir(kept.file.Name()) != dir {
		t.Errorf("%s has the mode %v, and the directory has %v", kept.file.Name(), info.Mode(), entries)
	}
}

func TestStorage_TemporaryFileIsBoundedByExtractionLimit(t *testing.T) {
	packed, kept := makeGzip(t, append([]byte(compressibleText(20)), make([]byte, 1<<20)...)), new(storage)
	tree := newFSWith(fstest.MapFS{"x": {Data: packed}}, kept)
	readAllFiles(t, tree)
	limit := newBudget(int64(len(packed))).bytesLeft.Load()
	if readErrors := tree.ReadErrors(); len(readErrors) != 1 || !errors.Is(readErrors[0].Err, errors.ErrUnsupported) ||
		limit > 512<<10 || kept.fileBytes+kept.memoryBytes > limit+256<<10 {
		t.Errorf("%d bytes were stored with a limit of %d: %v", kept.fileBytes+kept.memoryBytes, limit, readErrors)
	}
}

func TestStorage_WorksWithoutTemporaryDirectory(t *testing.T) {
	setTempDir(t, filepath.Join(t.TempDir(), "missing"))
	content := largeFiles()
	base := fstest.MapFS{"x": {Data: makeZstd(t, makeTar(t, content))}}
	checkFiles(t, readAllFiles(t, NewFS(base)), withDirPrefix("x", content))

	full := newFSWith(base, &storage{memoryBytes: maxMemoryWithoutFile - 2000})
	readAllFiles(t, full)
	if readErrors := full.ReadErrors(); len(readErrors) == 0 || readErrors[0].Path != "x" || !errors.Is(readErrors[0].Err, errNoRoom) {
		t.Errorf("without room: %v", readErrors)
	}
}

func TestStorage_KeepsBytesBeforeReadError(t *testing.T) {
	for _, size := range []int{10, maxSmallMemberBytes + 10} {
		stored, err := new(storage).add(io.MultiReader(bytes.NewReader(make([]byte, size)), iotest.ErrReader(io.ErrUnexpectedEOF)))
		if stored.size != int64(size) || !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("kept %d of %d bytes: %v", stored.size, size, err)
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
		t.Errorf("the temporary file was still open: %v", err)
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
		"fits": makeGzip(t, make([]byte, baseSizeLimit*3/4)),
		"bomb": makeGzip(t, make([]byte, baseSizeLimit*4)),
	})
	for range 3 {
		readAllFiles(t, tree)
		tree.Release()
		readErrors := tree.View().ReadErrors()
		if len(readErrors) != 1 || readErrors[0].Path != "bomb" || !errors.Is(readErrors[0].Err, errSizeLimit) {
			t.Fatalf("got the problems %v", readErrors)
		}
	}
}
