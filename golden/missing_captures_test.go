package golden

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/lists"
)

func TestOrphans_AreOnlyFromSearchedDirectories(t *testing.T) {
	store := storeOf(t, reportAfter(foundIn("eu")), reportAfter(named("any")),
		reportAfter(named("paris"), foundIn("eu")), reportAfter(named("ohio"), foundIn("us")))
	for _, test := range []struct{ path, sourceOfProd, want string }{
		{"eu/prod", "eu", ""},
		{"eu/...", "eu", "any paris"},
		{"us/...", "eu", "any ohio"},
		{"renamed/...", "renamed", "any paris"},
	} {
		found := []*Comparison{store.Compare(reportAfter(foundIn(test.sourceOfProd)), nil)}
		if got, _ := store.Orphans([]string{test.path}, found); strings.Join(got, " ") != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestFailedCaptures_AreExpectedFoldersWithoutInput(t *testing.T) {
	root := filepath.Join(t.TempDir(), "root")
	for _, folder := range []string{"eu/prod", "eu/dump.gz", "eu/2026-01-02", "us"} {
		if err := os.MkdirAll(filepath.Join(root, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(root)
	// A capture is written as its source, a colon and its name.
	for name, test := range map[string]struct{ paths, stored, found, want string }{
		"empty":              {"eu/...", "eu:prod", "", "prod"},
		"found":              {"eu/...", "eu:prod", "eu:prod", ""},
		"found below":        {"eu/...", "eu:prod", ":prod/inner", ""},
		"found decompressed": {"eu/...", "eu:dump.gz", "eu:dump", ""},
		"found compressed":   {"eu/...", "eu:dump.gz", "eu:dump.gz", ""},
		"found elsewhere":    {"eu/... us/...", "eu:prod", "us:prod", "prod"},
		"not searched":       {"eu/prod", "eu:prod", "", ""},
		"expected elsewhere": {"eu/...", "us:prod", "", ""},
		"longer name":        {"eu/... us/...", "root:eu/prod", "", "eu/prod"},
		"longer name, found": {"eu/... us/...", "root:eu/prod", "root:eu/prod", ""},
		"one argument":       {"eu/...", "root:eu/prod", "", ""},
		"dated parent":       {"eu/...", "eu:2026-01-01/a", "", "2026-01-02"},
	} {
		source, capture, _ := strings.Cut(test.stored, ":")
		store := storeOf(t, reportAfter(named(capture), foundIn(source)))
		var found []*Comparison
		if source, capture, ok := strings.Cut(test.found, ":"); ok {
			found = append(found, &Comparison{Capture: capture, source: source})
		}
		failed := store.FailedCaptures(strings.Fields(test.paths), found)
		got := lists.Map(failed, func(c *Comparison) string { return c.Capture })
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
		if !lists.All(failed, func(c *Comparison) bool { return c.State == Unreadable }) {
			t.Errorf("%s: a failed capture counts as readable", name)
		}
	}
}

// The search reports a capture under the name of its folder, and not under that of a link to it.
func TestFailedCaptures_IgnoresSymlinkToFoundCapture(t *testing.T) {
	const captured, link, empty = "2026-01-01", "2026-01-02", "2026-01-03"
	root := t.TempDir()
	for _, folder := range []string{captured, empty} {
		if err := os.Mkdir(filepath.Join(root, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(captured, filepath.Join(root, link)); err != nil {
		t.Skip(err)
	}
	store := storeOf(t, reportAfter(named(captured)))
	failed := store.FailedCaptures([]string{filepath.Join(root, "...")}, []*Comparison{{Capture: captured}})
	got := lists.Map(failed, func(c *Comparison) string { return c.Capture })
	if strings.Join(got, " ") != empty {
		t.Errorf("got %q, want only %s", got, empty)
	}
}

func TestBaselineName_PrefersOwnSpellingOfTime(t *testing.T) {
	store := storeOf(t, reportAfter(named("2026-01-02")), reportAfter(named("20260102")))
	for _, name := range []string{"2026-01-02", "20260102"} {
		if got := store.BaselineName(name); got != name {
			t.Errorf("the baseline of %s is %s", name, got)
		}
	}
}
