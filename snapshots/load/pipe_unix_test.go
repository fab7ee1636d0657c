//go:build unix

package load_test

import (
	"slices"
	"syscall"
	"testing"

	"restate-lint/snapshots/load"
)

// Opening a named pipe would block. One that is named like a document is listed in the capture, and
// becomes a gap on reading. Any other pipe is left out.
func TestFind_DoesNotOpenNamedPipes(t *testing.T) {
	chdirToTempTree(t, fileTree{"c/metadata/partition_table.json": "{}"})
	for _, pipe := range []string{"c/metadata/nodes_config.json", "c/metadata/pipe", "c/pp_epoch_0"} {
		if err := syscall.Mkfifo(pipe, 0o600); err != nil {
			t.Skip(err)
		}
	}
	capture := mustFindOne(t, "c/...")
	want := []string{"metadata/nodes_config.json", "metadata/partition_table.json", "pp_epoch_0"}
	if got := slices.Sorted(slices.Values(capture.Files)); !slices.Equal(got, want) {
		t.Errorf("Find() returned the files %q, want %q", got, want)
	}
	s, _ := load.Read(capture) // fails for lack of a document, but returns the gaps
	const wantGap = "nodes_config (metadata/nodes_config.json): not a regular file"
	if gaps := sourceGaps(s); !slices.Contains(gaps, wantGap) {
		t.Errorf("Read() has the gaps %q, want %q among them", gaps, wantGap)
	}
}
