package safefile

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// A recordingFile records the calls of its methods, and cannot be synced.
type recordingFile struct{ calls []string }

var errSync = errors.New("the disk failed")

func (f *recordingFile) Write(text []byte) (int, error) {
	f.calls = append(f.calls, "Write")
	return len(text), nil
}

func (f *recordingFile) Sync() error {
	f.calls = append(f.calls, "Sync")
	return errSync
}

func (f *recordingFile) Close() error {
	f.calls = append(f.calls, "Close")
	return nil
}

// Write renames the new file only if writeDurably succeeds.
func TestWriteDurably_FailsUnlessTheFileWasSynced(t *testing.T) {
	file := new(recordingFile)
	if err := writeDurably(file, strings.NewReader("text")); !errors.Is(err, errSync) {
		t.Errorf("writeDurably() = %v, want %v", err, errSync)
	}
	if want := []string{"Write", "Sync", "Close"}; !slices.Equal(file.calls, want) {
		t.Errorf("writeDurably() calls %v, want %v", file.calls, want)
	}
}
