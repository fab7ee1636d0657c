package golden_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/golden"
	"restate-lint/internal/testing/property"
)

// listFiles returns the slash-separated relative paths of all files below dir.
func listFiles(t *testing.T, dir string) (files []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			relative, _ := filepath.Rel(dir, path)
			files = append(files, filepath.ToSlash(relative))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func goldenNamed(name string) *golden.Golden {
	g := exampleGolden()
	g.Capture = name
	return g
}

func TestRelativePath_EscapesCaptureName(t *testing.T) {
	for name, want := range map[string]string{
		"dump":                     "dump.golden.json",
		"removed-node/4-tombstone": "removed-node/4-tombstone.golden.json",
		"größer als 1.7.12":        "größer als 1.7.12.golden.json",
		"":                         "%2F.golden.json",
		".":                        "%2E.golden.json",
		"..":                       "%2E%2E.golden.json",
		"../../etc/passwd":         "%2E%2E/%2E%2E/etc/passwd.golden.json",
		"/etc/passwd":              "%2F/etc/passwd.golden.json",
		"a//b/":                    "a/%2F/b/%2F.golden.json",
		".git/config":              "%2Egit/config.golden.json",
		`C:\dump`:                  "C%3A%5Cdump.golden.json",
		"a\x00b\n\x1b\u202e":       "a%00b%0A%1B%E2%80%AE.golden.json",
		"50%2F":                    "50%252F.golden.json",
		"\xff":                     "%FF.golden.json",
		"ends with. /x ":           "ends with.%20/x%20.golden.json",
	} {
		if got := golden.RelativePath(name); got != want {
			t.Errorf("the golden of %q is %q, want %q", name, got, want)
		}
	}
}

func TestRelativePath_IsLocalAndUnique(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		names := rapid.OneOf(
			rapid.String(),
			rapid.StringMatching(`[./\\%2FEa ]{0,8}`),
			rapid.StringMatching(`(%43|c|C)?(%4F|o)(n|n\.a)?/?`),
			rapid.Map(rapid.SliceOf(rapid.Byte()), func(b []byte) string { return string(b) }),
		)
		a, b := names.Draw(t, "a"), names.Draw(t, "b")
		if !filepath.IsLocal(golden.RelativePath(a)) {
			t.Fatalf("%q leads to %q", a, golden.RelativePath(a))
		}
		if (a == b) != (golden.RelativePath(a) == golden.RelativePath(b)) {
			t.Fatalf("%q and %q are both %q", a, b, golden.RelativePath(a))
		}
	})
}

func TestStore_WriteListRead(t *testing.T) {
	store := golden.Store{Dir: filepath.Join(t.TempDir(), "not", "there", "yet")}
	if names, err := store.List(); err != nil || len(names) != 0 {
		t.Error(names, err)
	}
	want := []string{"..", "", "a/b", "a/c 2", "a/c 10", "dump", "größer"}
	for _, name := range want {
		if err := store.Write(goldenNamed(name)); err != nil {
			t.Fatal(err)
		}
	}
	names, err := store.List()
	slices.Sort(want)
	slices.Sort(names)
	if err != nil || !slices.Equal(names, want) {
		t.Errorf("%q %v", names, err)
	}
	for _, name := range want {
		g, err := store.Read(name)
		if err != nil || mustCompare(t, goldenNamed(name), g).HasChanges() {
			t.Error(g, err)
		}
	}
}

func TestStoreRead_MissingGoldenErrorNamesPathAndCommand(t *testing.T) {
	dir := t.TempDir()
	store := golden.Store{Dir: dir}
	if err := store.Write(goldenNamed("removed-node/4-tombstone")); err != nil {
		t.Fatal(err)
	}
	_, err := store.Read("4-tombstone")
	if !errors.Is(err, fs.ErrNotExist) {
		t.Fatal(err)
	}
	for _, part := range []string{filepath.Join(dir, "4-tombstone.golden.json"), "restate-lint golden accept --dir " + dir} {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q is not in %q", part, err)
		}
	}
	if _, err := (golden.Store{Dir: filepath.Join(dir, "none")}).Read("x"); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}

func TestStoreCompare_DistinguishesUnreadableFromMissing(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	if err := os.WriteFile(store.Path("dump"), []byte("<<<<<<< HEAD\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	verdict := store.Compare(exampleGolden(), nil)
	if verdict.State != golden.Unreadable || !errors.Is(verdict.ReadErr, golden.ErrConflict) ||
		!strings.HasPrefix(verdict.ReadErr.Error(), store.Path("dump")) {
		t.Errorf("%+v", verdict)
	}
	if strings.Contains(verdict.Problem, store.Dir) {
		t.Errorf("a verdict depends on where the store is: %s", verdict.Problem)
	}
}

func TestStoreWrite_IsAtomic(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	for _, name := range []string{"dump", "folder/dump"} {
		if err := store.Write(goldenNamed(name)); err != nil {
			t.Fatal(err)
		}
	}
	if files := listFiles(t, store.Dir); len(files) != 2 {
		t.Errorf("more was written than the goldens: %q", files)
	}

	// Write must fail if the golden's path is a directory, or if its parent is a file.
	if err := os.MkdirAll(filepath.Join(store.Path("taken"), "x"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(store.Dir, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	before := listFiles(t, store.Dir)
	for _, name := range []string{"taken", "file/below"} {
		if err := store.Write(goldenNamed(name)); err == nil || !strings.HasPrefix(err.Error(), store.Path(name)) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if after := listFiles(t, store.Dir); !slices.Equal(after, before) {
		t.Errorf("a failed write left something behind: %q, want %q", after, before)
	}
}

func TestStore_DoesNotFollowSymlinksOutside(t *testing.T) {
	outside := t.TempDir()
	store := golden.Store{Dir: t.TempDir()}
	secret := filepath.Join(outside, "dump.golden.json")
	if err := os.WriteFile(secret, goldenNamed("link/dump").Encode(), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(outside, filepath.Join(store.Dir, "link")); err != nil {
		t.Skip(err)
	}
	if err := os.Symlink(secret, store.Path("dump")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"link/dump", "dump"} {
		if g, err := store.Read(name); err == nil {
			t.Errorf("read %v", g)
		}
	}
	if err := store.Write(goldenNamed("link/dump")); err == nil {
		t.Error("wrote through a link")
	}
	if err := store.Write(goldenNamed("dump")); err == nil {
		t.Error("replaced a link")
	}
	if text, err := os.ReadFile(secret); err != nil || !bytes.Equal(text, goldenNamed("link/dump").Encode()) {
		t.Error("a file outside of the store was changed")
	}
	if files := listFiles(t, outside); len(files) != 1 {
		t.Error(files)
	}
}

func TestStoreCompare_RejectsDirectory(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	if err := os.Mkdir(store.Path("folder"), 0o700); err != nil {
		t.Fatal(err)
	}
	if verdict := store.Compare(goldenNamed("folder"), nil); verdict.State != golden.Unreadable ||
		!strings.Contains(verdict.Problem, "is a directory") {
		t.Errorf("%s %s", verdict.State, verdict.Problem)
	}
}

func TestStoreCompare_WritesNothing(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "goldens")
	if verdict := (golden.Store{Dir: dir}).Compare(exampleGolden(), nil); verdict.State != golden.Missing {
		t.Error(verdict)
	}
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Error("comparing created the store directory")
	}
}

func TestStore_RemoveDeletesOnlyEmptyDirectories(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	for _, name := range []string{"a/b/c/removed", "a/kept"} {
		if err := store.Write(goldenNamed(name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := store.Remove("a/b/c/removed"); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(filepath.Join(store.Dir, "a")); err != nil || len(left) != 1 || left[0].IsDir() {
		t.Errorf("left %v, %v", left, err)
	}
}

func TestStore_ListSkipsForeignNamesButReportsUnreadableDirectory(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	file := filepath.Join(store.Dir, "100%"+filepath.Base(store.Path("z")))
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if names, err := store.List(); err != nil || len(names) > 0 {
		t.Errorf("got %q, %v", names, err)
	}
	if _, err := (golden.Store{Dir: file}).List(); err == nil {
		t.Error("a file counts as an empty store")
	}
}

func TestStoreCompare_OffersToReplaceOnlyConflictedGoldens(t *testing.T) {
	for text, want := range map[string]bool{"<<<<<<< HEAD\n": true, `{"schema_version": 4, "capture": "dump"}`: false, "[]": false} {
		store := golden.Store{Dir: t.TempDir()}
		if err := os.WriteFile(store.Path("dump"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if verdict := store.Compare(exampleGolden(), nil); (verdict.Difference != nil) != want {
			t.Errorf("%s: may be replaced: %v", text, !want)
		}
	}
}

// The capture name inside a golden file is ignored, so the file can be renamed with its capture.
func TestStoreRead_TakesCaptureNameFromFileName(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	if err := os.WriteFile(store.Path("other"), exampleGolden().Encode(), 0o600); err != nil {
		t.Fatal(err)
	}
	if g, err := store.Read("other"); err != nil || g.Capture != "other" {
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
