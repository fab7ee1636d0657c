package golden_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"restate-lint/golden"
	"restate-lint/internal/lists"
)

// The golden file of January 1 makes the store expect a capture in the folder of January 2 too.
// Only the name of that file matters.
func TestFailedCaptures_FindsEmptyNestedFolderOfASeries(t *testing.T) {
	const failed = "production/2026-01-02"
	store, root := golden.Store{Dir: t.TempDir()}, t.TempDir()
	baseline := store.Path("production/2026-01-01")
	for _, dir := range []string{filepath.Dir(baseline), filepath.Join(root, failed)} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	writeFile(t, baseline, nil)
	comparisons := store.FailedCaptures([]string{filepath.Join(root, "...")}, nil)
	got := lists.Map(comparisons, func(c *golden.Comparison) string { return c.Capture })
	if want := []string{failed}; !slices.Equal(got, want) {
		t.Errorf("FailedCaptures() = %q, want %q", got, want)
	}
}
