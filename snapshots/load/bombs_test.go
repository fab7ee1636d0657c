package load_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"restate-lint/internal/testing/testalloc"
	"restate-lint/snapshots/load"
)

// makeZstdBomb returns a 20 KB Zstandard file that expands to 128 MiB of one repeated byte: a frame
// of run-length blocks, padded with a skippable frame. window is the base-2 logarithm of the window
// size, at least 10.
func makeZstdBomb(text byte, window int) string {
	const blocks, each, size = 1024, 128 << 10, 20_000
	packed := []byte{0x28, 0xb5, 0x2f, 0xfd, 0, byte(window-10) << 3}
	for i := range blocks {
		header := uint32(each<<3 | 1<<1)
		if i == blocks-1 {
			header |= 1
		}
		packed = append(packed, byte(header), byte(header>>8), byte(header>>16), text)
	}
	packed = append(packed, 0x50, 0x2a, 0x4d, 0x18)
	packed = binary.LittleEndian.AppendUint32(packed, uint32(size-len(packed)-4))
	return string(packed) + strings.Repeat("\x00", size-len(packed))
}

// makeZipOfBombs returns a 2 KB zip of 12 files that expand to 128 MiB each.
func makeZipOfBombs(t testing.TB) []byte {
	files := make(map[string]string)
	for i := range 12 {
		files[fmt.Sprintf("%d/nodes_config.json.zst", i)] = makeZstdBomb('{', 23)
	}
	return []byte(makeArchive(t, "x.zip", files))
}

// maxAllocatedPerByte is how many bytes may be allocated for each byte of any input.
const maxAllocatedPerByte = 8 << 10

// The input is a zip of 2 KB with 12 compressed files that expand to 128 MiB each. The memory for
// reading it is limited by the size of the zip, and not by the sizes of the files in it.
func TestFind_BoundsMemoryForBombsInArchive(t *testing.T) {
	skipAllocationTestIfShort(t)
	archive := makeZipOfBombs(t)
	_, allocated := readFromStdin(archive)
	if limit := maxAllocatedPerByte * len(archive); allocated > limit {
		t.Errorf("reading %d bytes allocated %d, want at most %d", len(archive), allocated, limit)
	}
}

// Each bomb is a file of 20 KB that expands to 128 MiB. The memory for reading a directory of them
// is limited by the sum of their compressed sizes.
func TestFind_BoundsMemoryForBombsInDirectory(t *testing.T) {
	skipAllocationTestIfShort(t)
	const count, windowOf8MB = 4, 23
	bomb := makeZstdBomb('{', windowOf8MB)
	files := make(fileTree)
	for i := range count {
		files[fmt.Sprintf("d/%d/nodes_config.json.zst", i)] = bomb
	}
	chdirToTempTree(t, files)

	allocated := testalloc.Bytes(func() {
		captures := mustFind(t, "d/...")
		if len(captures) != count {
			t.Fatalf("Find(d/...) = %q, want %d captures", formatCaptures(captures), count)
		}
		for _, c := range captures {
			_, _ = load.Read(c) // fails, because the file has no document
		}
	})
	if limit := maxAllocatedPerByte * count * len(bomb); allocated > limit {
		t.Errorf("reading %d bytes allocated %d, want at most %d", count*len(bomb), allocated, limit)
	}
}
