package golden_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/golden"
)

func TestCompareWithBaseline_OffersToReplaceOnlyConflictedGoldens(t *testing.T) {
	for text, want := range map[string]bool{"<<<<<<< HEAD\n": true, `{"schema_version": 4, "capture": "dump"}`: false, "[]": false} {
		store := golden.Store{Dir: t.TempDir()}
		if err := os.WriteFile(store.Path("dump"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if verdict := store.CompareWithBaseline(exampleGolden(), ""); (verdict.Difference != nil) != want {
			t.Errorf("%s: may be replaced: %v", text, !want)
		}
	}
}

func TestStore_PendingReportsShareDirectoryWithGoldens(t *testing.T) {
	dir := t.TempDir()
	accepted, pending := golden.Store{Dir: dir}, golden.Store{Dir: dir, Pending: true}
	for _, name := range []string{"a", "b/c"} {
		if err := accepted.Write(goldenNamed(name)); err != nil {
			t.Fatal(err)
		}
	}
	other := goldenNamed("b/c")
	other.Facts[parseEntity("cluster")]["name"] = analyze.FactValue{Text: "other"}
	if err := pending.Write(other); err != nil {
		t.Fatal(err)
	}
	if pending.Path("b/c") != filepath.Join(dir, "b", "c.golden.new") {
		t.Error(pending.Path("b/c"))
	}
	if names, err := pending.List(); err != nil || strings.Join(names, " ") != "b/c" {
		t.Error(names, err)
	}
	if names, err := accepted.List(); err != nil || strings.Join(names, " ") != "a b/c" {
		t.Error(names, err)
	}
	if g, err := pending.Read("b/c"); err != nil || g.Facts[analyze.WholeCluster]["name"].Text != "other" {
		t.Error(g, err)
	}
	if err := pending.Remove("b/c"); err != nil {
		t.Error(err)
	}
	if err := pending.Remove("b/c"); err != nil {
		t.Errorf("removing what is not there: %v", err)
	}
	if files := listFiles(t, dir); len(files) != 2 {
		t.Error(files)
	}
}

// The capture name inside a pending report is ignored, so an untrusted report cannot replace the
// golden of a different capture.
func TestStoreRead_TakesCaptureNameFromFileName(t *testing.T) {
	pending := golden.Store{Dir: t.TempDir(), Pending: true}
	if err := os.WriteFile(pending.Path("other"), exampleGolden().Encode(), 0o600); err != nil {
		t.Fatal(err)
	}
	if g, err := pending.Read("other"); err != nil || g.Capture != "other" {
		t.Error(g, err)
	}
}

func TestStoreRemove_DoesNotFollowSymlinks(t *testing.T) {
	outside := t.TempDir()
	victim := filepath.Join(outside, "dump.golden.json")
	if err := os.WriteFile(victim, exampleGolden().Encode(), 0o600); err != nil {
		t.Fatal(err)
	}
	store := golden.Store{Dir: t.TempDir()}
	if err := os.Symlink(outside, filepath.Join(store.Dir, "link")); err != nil {
		t.Skip(err)
	}
	if err := store.Remove("link/dump"); err == nil {
		t.Error("removed through a link")
	}
	if _, err := os.Stat(victim); err != nil {
		t.Error(err)
	}
}
