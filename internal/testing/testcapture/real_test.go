package testcapture

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testpath"
)

func TestSourcesIn_FindsExportsBesideArchives(t *testing.T) {
	dir := t.TempDir()
	for _, export := range []string{"flat", "nested/metadata"} {
		if err := os.CopyFS(filepath.Join(dir, export), os.DirFS(testpath.Module("snapshots/examples/minimal"))); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "other.txtar"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	want := []string{filepath.Join(dir, "other.txtar"), filepath.Join(dir, "flat"), filepath.Join(dir, "nested")}
	if diff := cmp.Diff(want, sourcesIn(t, dir)); diff != "" {
		t.Errorf("sourcesIn() mismatch (-want +got):\n%s", diff)
	}
}
