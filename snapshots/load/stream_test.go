package load_test

import (
	"bytes"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/snapshots/load"
)

// A stream lies in memory in pieces of 16 MiB. Only above 128 MiB does it need a temporary file.
func TestReadStream_KeepsEveryByteWhereverItIsBuffered(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	const chunk, inMemory = 16 << 20, 128 << 20
	content := make([]byte, inMemory+100)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	missing := filepath.Join(t.TempDir(), "missing")
	for size, dir := range map[int]string{0: missing, chunk: missing, inMemory: missing, len(content): t.TempDir()} {
		t.Setenv("TMPDIR", dir)
		stream, err := load.ReadStream("stdin", bytes.NewReader(content[:size]), 1<<30)
		if err != nil {
			t.Fatalf("ReadStream(%d bytes) failed: %v", size, err)
		}
		if got, err := fs.ReadFile(stream, "stdin"); !bytes.Equal(got, content[:size]) {
			t.Errorf("ReadStream(%d bytes) keeps %d other bytes: %v", size, len(got), err)
		}
	}
	t.Setenv("TMPDIR", missing)
	if _, err := load.ReadStream("stdin", bytes.NewReader(content), 1<<30); err == nil || !strings.Contains(err.Error(), "set TMPDIR") {
		t.Errorf("ReadStream() without a temporary directory = %v, want advice to set TMPDIR", err)
	}
}
