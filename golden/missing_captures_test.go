package golden

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/lists"
)

// Of four captures with golden files, only "prod" is still found. The file of "any" names no
// directory.
func TestOrphans_AreOnlyFromSearchedDirectories(t *testing.T) {
	store := storeOf(t, reportWith(foundIn("eu")), reportWith(named("any")),
		reportWith(named("paris"), foundIn("eu")), reportWith(named("ohio"), foundIn("us")))
	for _, test := range []struct{ name, path, sourceOfProd, want string }{
		{"no directory searched", "eu/prod", "eu", ""},
		{"directory of prod", "eu/...", "eu", "any paris"},
		{"another directory", "us/...", "eu", "any ohio"},
		{"directory of prod was renamed", "renamed/...", "renamed", "any paris"},
	} {
		t.Run(test.name, func(t *testing.T) {
			found := []*Comparison{store.Compare(reportWith(foundIn(test.sourceOfProd)), nil)}
			if got, _ := store.Orphans([]string{test.path}, found); strings.Join(got, " ") != test.want {
				t.Errorf("Orphans(%q) = %q, want %q", test.path, got, test.want)
			}
		})
	}
}

// A job that fails to capture a cluster leaves an empty folder, for which a golden file exists.
func TestFailedCaptures_AreExpectedFoldersWithoutInput(t *testing.T) {
	root := filepath.Join(t.TempDir(), "root")
	for _, folder := range []string{"eu/prod", "eu/dump.gz", "eu/2026-01-02", "us"} {
		if err := os.MkdirAll(filepath.Join(root, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(root)
	// A capture is written as its source directory, a colon and its name.
	for name, test := range map[string]struct {
		paths  string // the arguments of the search
		stored string // the capture that has a golden file
		found  string // the capture that the search found, if any
		want   string // the name of the failed capture, if any
	}{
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
		t.Run(name, func(t *testing.T) {
			source, capture, _ := strings.Cut(test.stored, ":")
			store := storeOf(t, reportWith(named(capture), foundIn(source)))
			var found []*Comparison
			if source, capture, ok := strings.Cut(test.found, ":"); ok {
				found = append(found, &Comparison{Capture: capture, source: source})
			}
			failed := store.FailedCaptures(strings.Fields(test.paths), found)
			got := lists.Map(failed, func(c *Comparison) string { return c.Capture })
			if strings.Join(got, " ") != test.want {
				t.Errorf("FailedCaptures(%q) = %q, want %q", test.paths, got, test.want)
			}
			for _, c := range failed {
				if c.State != Unreadable {
					t.Errorf("the failed capture %s is %s, want %s", c.Capture, c.State, Unreadable)
				}
			}
		})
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
	store := storeOf(t, reportWith(named(captured)))
	failed := store.FailedCaptures([]string{filepath.Join(root, "...")}, []*Comparison{{Capture: captured}})
	got := lists.Map(failed, func(c *Comparison) string { return c.Capture })
	if want := []string{empty}; !slices.Equal(got, want) {
		t.Errorf("FailedCaptures() = %q, want %q", got, want)
	}
}

func TestBaselineName_PrefersOwnSpellingOfTime(t *testing.T) {
	store := storeOf(t, reportWith(named("2026-01-02")), reportWith(named("20260102")))
	for _, name := range []string{"2026-01-02", "20260102"} {
		if got := store.BaselineName(name); got != name {
			t.Errorf("BaselineName(%q) = %q, want the same name", name, got)
		}
	}
}
