package load_test

import (
	"bytes"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"testing"

	"restate-lint/snapshots/load"
)

// Up to 16 MiB stay in memory. A longer stream goes to a temporary file, if one can be created.
func TestReadStream_KeepsEveryByteWhereverItIsBuffered(t *testing.T) {
	const chunk = 16 << 20
	content := make([]byte, 2*chunk+1)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content) // never fails
	for name, dir := range map[string]string{"with TMPDIR": t.TempDir(), "without TMPDIR": filepath.Join(t.TempDir(), "missing")} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("TMPDIR", dir)
			for _, size := range []int{0, chunk - 1, chunk, 2 * chunk} {
				stream, err := load.ReadStream("stdin", bytes.NewReader(content[:size]), 2*chunk)
				if err != nil {
					t.Fatalf("ReadStream(%d bytes) failed: %v", size, err)
				}
				if got, err := fs.ReadFile(stream, "stdin"); !bytes.Equal(got, content[:size]) {
					t.Errorf("ReadStream(%d bytes) keeps %d other bytes: %v", size, len(got), err)
				}
			}
			if _, err := load.ReadStream("stdin", bytes.NewReader(content), 2*chunk); err == nil {
				t.Error("ReadStream(one byte beyond the limit) succeeded, want an error")
			}
		})
	}
}
