package golden

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/lists"
)

// Of four captures with golden files, only "prod" is still found. Another file is an orphan if the
// directory that it records was searched, with a path DIR/..., even under a new name. The file of
// "any" records no directory, so it is an orphan of every search.
func TestOrphans_AreOnlyFromSearchedDirectories(t *testing.T) {
	store := storeOf(t, reportWith(named("prod"), foundIn("eu")), reportWith(named("any")),
		reportWith(named("paris"), foundIn("eu")), reportWith(named("ohio"), foundIn("us")))
	for _, test := range []struct{ name, path, sourceOfProd, want string }{
		{name: "no directory searched", path: "eu/prod", sourceOfProd: "eu", want: ""},
		{name: "directory of prod", path: "eu/...", sourceOfProd: "eu", want: "any paris"},
		{name: "another directory", path: "us/...", sourceOfProd: "eu", want: "any ohio"},
		{name: "directory of prod was renamed", path: "renamed/...", sourceOfProd: "renamed", want: "any paris"},
	} {
		t.Run(test.name, func(t *testing.T) {
			found := []*Comparison{store.Compare(reportWith(foundIn(test.sourceOfProd)), nil)}
			if got, _ := store.Orphans([]string{test.path}, found); strings.Join(got, " ") != test.want {
				t.Errorf("Orphans(%q) = %q, want %q", test.path, got, test.want)
			}
		})
	}
}

// A job that fails to capture a cluster leaves an empty folder. A folder below an argument DIR/...
// is such a failed capture, with the state Unreadable, if a golden file expects a capture there and
// the search found none in it.
func TestFailedCaptures_AreExpectedFoldersWithoutInput(t *testing.T) {
	root := filepath.Join(t.TempDir(), "root")
	for _, folder := range []string{"eu/prod", "eu/dump.gz", "eu/2026-01-02", "us"} {
		if err := os.MkdirAll(filepath.Join(root, folder), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Chdir(root)
	type capture struct{ dir, name string } // the name is relative to the directory
	euProd, compressed := capture{dir: "eu", name: "prod"}, capture{dir: "eu", name: "dump.gz"}
	// Only a search with several arguments can give a capture a name that begins above DIR.
	longName := capture{dir: "root", name: "eu/prod"}
	for name, test := range map[string]struct {
		paths      string    // the arguments of the search
		stored     capture   // has a golden file
		found      []capture // by the search
		wantFailed string    // the name of the failed capture, if any
	}{
		"nothing found":                {paths: "eu/...", stored: euProd, wantFailed: "prod"},
		"capture found":                {paths: "eu/...", stored: euProd, found: []capture{euProd}},
		"capture found in a subfolder": {paths: "eu/...", stored: euProd, found: []capture{{name: "prod/inner"}}},
		"found without the suffix .gz": {
			paths: "eu/...", stored: compressed, found: []capture{{dir: "eu", name: "dump"}},
		},
		"found with the suffix .gz": {paths: "eu/...", stored: compressed, found: []capture{compressed}},
		"same name found only in another directory": {
			paths: "eu/... us/...", stored: euProd, found: []capture{{dir: "us", name: "prod"}}, wantFailed: "prod",
		},
		"argument is not a search":      {paths: "eu/prod", stored: euProd},
		"expected in another directory": {paths: "eu/...", stored: capture{dir: "us", name: "prod"}},
		"long name, nothing found":      {paths: "eu/... us/...", stored: longName, wantFailed: "eu/prod"},
		"long name, capture found":      {paths: "eu/... us/...", stored: longName, found: []capture{longName}},
		"long name, only one argument":  {paths: "eu/...", stored: longName},
		"file of a dated folder expects a capture in the next one too": {
			paths: "eu/...", stored: capture{dir: "eu", name: "2026-01-01/a"}, wantFailed: "2026-01-02",
		},
	} {
		t.Run(name, func(t *testing.T) {
			store := storeOf(t, reportWith(named(test.stored.name), foundIn(test.stored.dir)))
			var found []*Comparison
			for _, c := range test.found {
				found = append(found, &Comparison{Capture: c.name, source: c.dir})
			}
			failed := store.FailedCaptures(strings.Fields(test.paths), found)
			got := lists.Map(failed, func(c *Comparison) string { return c.Capture })
			if strings.Join(got, " ") != test.wantFailed {
				t.Errorf("FailedCaptures(%q) = %q, want %q", test.paths, got, test.wantFailed)
			}
			for _, c := range failed {
				if c.State != Unreadable {
					t.Errorf("the failed capture %s is %s, want %s", c.Capture, c.State, Unreadable)
				}
			}
		})
	}
}

// With a dated golden file, every dated folder in which the search found nothing is a failed
// capture. A link is not, because the search reports its capture under the name of the target.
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
