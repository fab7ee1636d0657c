package golden_test

import (
	"os"
	"path/filepath"
	"testing"

	"restate-lint/golden"
)

func TestFailedCaptures_FindsEmptyNestedFolderOfASeries(t *testing.T) {
	const failed = "production/2026-01-02"
	store, root := golden.Store{Dir: t.TempDir()}, t.TempDir()
	baseline := store.Path("production/2026-01-01")
	for _, dir := range []string{filepath.Dir(baseline), filepath.Join(root, failed)} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(baseline, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	got := store.FailedCaptures([]string{filepath.Join(root, "...")}, nil)
	if len(got) != 1 || got[0].Capture != failed {
		t.Errorf("got %+v, want only %s", got, failed)
	}
}
