package lookup_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/golden/lookup"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// A layout is a checkout called "repo", and a run in it. Each field lists words.
type layout struct {
	captures string // directories with an export; a trailing slash makes an empty directory instead
	goldens  string // as NAME@SOURCE
	paths    string
}

// An answer is all that a Search says. Each field lists names.
type answer struct {
	Names      string // of the captures, in the order of the search
	Failed     string
	Vanished   string
	NotFound   string // the orphans that are not certain
	Superseded string
	Conflicts  int
}

func writeFile(t *testing.T, name, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
}

// create makes the layout, enters its checkout, and returns its store.
func (l layout) create(t *testing.T) golden.Store {
	t.Helper()
	example, err := os.ReadFile(testpath.Module("golden/testdata/healthy-3node-1.7.12.golden.json"))
	if err != nil {
		t.Fatal(err)
	}
	checkout := filepath.Join(t.TempDir(), "repo")
	writeFile(t, filepath.Join(checkout, "README.md"), "")
	t.Chdir(checkout)
	for _, dir := range strings.Fields(l.captures) {
		if strings.HasSuffix(dir, "/") {
			writeFile(t, dir+".keep", "")
		} else {
			writeFile(t, dir+"/nodes_config.json", `{"version": 1, "cluster_name": "a", "nodes": []}`)
		}
	}
	store := golden.Store{Dir: "goldens"}
	for _, word := range strings.Fields(l.goldens) {
		g, err := golden.Decode(example)
		if err != nil {
			t.Fatal(err)
		}
		g.Capture, g.Source, _ = strings.Cut(word, "@")
		if err := store.Write(g); err != nil {
			t.Fatal(err)
		}
	}
	return store
}

// search runs a Search in the working directory, as the golden commands do.
func search(t *testing.T, store golden.Store, paths string) answer {
	t.Helper()
	redactions, err := store.ReadRedactions()
	if err != nil {
		t.Fatal(err)
	}
	s, err := lookup.Find(store, redactions, load.Loader{}, strings.Fields(paths))
	if err != nil {
		t.Fatal(err)
	}
	var names, failed, vanished, notFound []string
	for _, capture := range s.Captures {
		names = append(names, capture.Name)
		report := &golden.Golden{Capture: capture.Name, State: &statediff.State{Facts: make(analyze.FactTable)}}
		s.Record(capture, store.Compare(report, nil))
	}
	for _, c := range s.FailedCaptures() {
		failed = append(failed, c.Capture)
	}
	orphans, superseded := s.Orphans()
	vanished, kept := lookup.Deletable(orphans)
	for _, orphan := range kept {
		notFound = append(notFound, orphan.Name)
	}
	join := func(words []string) string { return strings.Join(words, " ") }
	return answer{join(names), join(failed), join(vanished), join(notFound), join(superseded), len(s.Conflicts())}
}

type row struct {
	layout
	want answer
}

// enterThroughLink enters the working directory again, through a symbolic link to its parent.
func enterThroughLink(t *testing.T) {
	t.Helper()
	workDir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(filepath.Dir(workDir), link); err != nil {
		t.Skip(err)
	}
	t.Chdir(filepath.Join(link, filepath.Base(workDir)))
}

// runRows runs each row twice, because the path of the checkout may contain a symbolic link.
func runRows(t *testing.T, rows map[string]row) {
	t.Helper()
	for name, test := range rows {
		t.Run(name, func(t *testing.T) {
			store := test.create(t)
			if diff := cmp.Diff(test.want, search(t, store, test.paths)); diff != "" {
				t.Errorf("the search of %q mismatch (-want +got):\n%s", test.paths, diff)
			}
			enterThroughLink(t)
			if diff := cmp.Diff(test.want, search(t, store, test.paths)); diff != "" {
				t.Errorf("the search of %q below a link mismatch (-want +got):\n%s", test.paths, diff)
			}
		})
	}
}

func TestFind_NamesCaptures(t *testing.T) {
	runRows(t, map[string]row{
		"accepted below the root": {layout{"envs/prod", "prod@envs", "."}, answer{Names: "prod"}},
		"accepted above the root": {layout{"envs/prod", "envs/prod@repo", "envs"}, answer{Names: "envs/prod"}},
		"renamed checkout":        {layout{"envs/prod", "envs/prod@old", "envs/prod"}, answer{Names: "envs/prod"}},
		"renamed checkout beside the old one": {
			layout{"envs/prod ../old/envs/prod ../old/goldens/", "envs/prod@old", "envs"}, answer{Names: "envs/prod"},
		},
		"the file belongs to a directory in the checkout": {
			layout{"eu/prod envs/eu/prod", "eu/prod@envs", "eu/prod"}, answer{Names: "prod"},
		},
		"accepted from inside":     {layout{"envs/prod", "prod@.", "."}, answer{Names: "prod"}},
		"the file names no source": {layout{"envs/prod", "prod@", "."}, answer{Names: "prod"}},
		"one level below captures": {layout{"captures/eu/prod", "prod@eu", "."}, answer{Names: "prod"}},
		"a copy further down": {
			layout{"backup/captures/prod", "prod@captures", "."}, answer{Names: "backup/captures/prod", Conflicts: 1},
		},
		"a deep directory that is named too": {
			layout{"deploy/envs/prod", "prod@envs", ". deploy/envs"}, answer{Names: "prod"},
		},
		"a copy beside the original": {
			layout{"backup/envs/prod envs/prod", "prod@envs", "."}, answer{Names: "backup/envs/prod prod"},
		},
		"same name in another run": {
			layout{"after/prod before/prod", "prod@before", "after/prod"}, answer{Names: "prod"},
		},
		"its own path beats its name": {
			layout{"north/prod south/prod", "prod@north south/prod@repo", "south/prod"}, answer{Names: "south/prod"},
		},
		"two sets of files": {layout{"envs/prod", "prod@envs envs/prod@repo", "."}, answer{Names: "envs/prod"}},
		"the owner takes the name from a newcomer": {
			layout{"envs/eu/prod envs/prod", "prod@eu", "envs"}, answer{Names: "prod envs/prod"},
		},
		"two equal claims": {
			layout{"a/envs/prod b/envs/prod", "prod@envs", "a/envs/prod b/envs/prod"},
			answer{Names: "a/envs/prod b/envs/prod"},
		},
		"a series keeps its earlier and later days": {
			layout{"envs/p-2026-01-01 envs/p-2026-01-03", "p-2026-01-02@envs", "."},
			answer{Names: "p-2026-01-01 p-2026-01-03"},
		},
		"another directory does not join a series": {
			layout{"envs/eu/p-2026-01-01 envs/p-2026-01-02", "p-2026-01-01@eu", "envs"},
			answer{Names: "p-2026-01-01 envs/p-2026-01-02"},
		},
		"extracted capture, named": {
			layout{"envs/prod/capture", "prod/capture@envs", "envs/prod"}, answer{Names: "prod/capture"},
		},
		"extracted capture, searched": {layout{"envs/prod/capture", "prod@capture", "envs/..."}, answer{Names: "prod"}},
		"a new capture joins the accepted directory": {
			layout{"envs/prod envs/eu/paris", "prod@envs", "envs/eu/paris"}, answer{Names: "eu/paris"},
		},
		"a new capture joins the accepted folder of a checkout": {
			layout{"envs/prod envs/test", "envs/prod@old", "envs/test"}, answer{Names: "envs/test"},
		},
		"new captures share the higher directory": {
			layout{"envs/prod envs/eu/paris", "", "envs/prod envs/eu/paris"}, answer{Names: "eu/paris prod"},
		},
		"a new capture in another folder keeps its name": {
			layout{"envs/prod before/test", "envs/prod@repo", "before/test"}, answer{Names: "test"},
		},
	})
}

func TestFailedCaptures_Decisions(t *testing.T) {
	runRows(t, map[string]row{
		"emptied":             {layout{"eu/a eu/b/", "a@eu b@eu", "eu"}, answer{Names: "a", Failed: "b"}},
		"not searched":        {layout{"eu/a eu/b/", "a@eu b@eu", "eu/a"}, answer{Names: "a"}},
		"accepted from above": {layout{"eu/a eu/b/", "a@eu eu/b@old", "eu"}, answer{Names: "a", Failed: "eu/b"}},
		"accepted from below": {layout{"eu/a us/b/", "a@eu b@us", "."}, answer{Names: "a", Failed: "b"}},
		"in a renamed directory": {
			layout{"new/a new/b/", "a@eu b@eu", "new"}, answer{Names: "a", Failed: "b"},
		},
		"expected in another directory": {layout{"eu/a eu/b/ us/b", "a@eu b@us", "eu"}, answer{Names: "a"}},
		"its name is found only in another directory": {
			layout{"eu/a/ eu/b us/a", "a@eu b@eu", "eu us"}, answer{Names: "a b", Failed: "a"},
		},
		"an unrelated folder has the name":  {layout{"envs/eu/a eu/a/", "eu/a@envs", "."}, answer{Names: "eu/a"}},
		"hidden from the search":            {layout{"eu/a .old/b", "a@eu b@.old", "."}, answer{Names: "a"}},
		"only an old export below":          {layout{"eu/a/a", "a@eu", "eu/a"}, answer{Failed: "a"}},
		"only an old export below, by name": {layout{"us/a/a", "a@eu", "us/a"}, answer{Failed: "a"}},
		"a day of a series": {
			layout{"eu/p/2026-01-01 eu/p/2026-01-02/", "p/2026-01-01@eu", "."},
			answer{Names: "p/2026-01-01", Failed: "p/2026-01-02"},
		},
		"a dated folder above the captures": {
			layout{"eu/2026-01-01/a eu/2026-01-02/", "eu/2026-01-01/a@old", "eu"},
			answer{Names: "eu/2026-01-01/a", Failed: "eu/2026-01-02"},
		},
	})
}

// With a dated golden file, every dated folder in which the search found nothing is a failed
// capture. A link is not, because the search reports its capture under the name of the target.
func TestFailedCaptures_IgnoresSymlinkToFoundCapture(t *testing.T) {
	store := layout{captures: "eu/2026-01-01 eu/2026-01-03/", goldens: "2026-01-01@eu"}.create(t)
	if err := os.Symlink("2026-01-01", "eu/2026-01-02"); err != nil {
		t.Skip(err)
	}
	if got, want := search(t, store, "eu").Failed, "2026-01-03"; got != want {
		t.Errorf("FailedCaptures() = %q, want %q", got, want)
	}
}

func TestOrphans_Decisions(t *testing.T) {
	runRows(t, map[string]row{
		"vanished":            {layout{"eu/a", "a@eu b@eu", "eu"}, answer{Names: "a", Vanished: "b"}},
		"not searched":        {layout{"eu/a", "a@eu b@eu", "eu/a"}, answer{Names: "a"}},
		"accepted from below": {layout{"eu/a", "a@eu b@eu", "."}, answer{Names: "a", Vanished: "b"}},
		"accepted from above": {layout{"eu/a", "eu/a@old eu/b@old", "eu"}, answer{Names: "eu/a", Vanished: "eu/b"}},
		"accepted in two other checkouts": {
			layout{"eu/a", "eu/a@old eu/b@older", "eu"}, answer{Names: "eu/a", Vanished: "eu/b"},
		},
		"no other file shows that the checkout was renamed": {
			layout{"eu/a", "a@eu eu/b@old", "eu"}, answer{Names: "a", NotFound: "eu/b"},
		},
		"still in another checkout": {
			layout{"eu/a ../old/eu/b ../old/goldens/", "eu/a@old eu/b@old", "eu"},
			answer{Names: "eu/a", Vanished: "eu/b"},
		},
		"a copy does not stand in": {
			layout{"eu/a backup/eu/b", "a@eu b@eu", "."}, answer{Names: "backup/eu/b a", NotFound: "b"},
		},
		"moved into a subfolder":   {layout{"eu/a/old", "a@eu", "eu"}, answer{Names: "a/old", Vanished: "a"}},
		"renamed directory":        {layout{"new/a", "a@eu b@eu", "new"}, answer{Names: "a", Vanished: "b"}},
		"the file names no source": {layout{"eu/a", "a@eu b@", "eu"}, answer{Names: "a", Vanished: "b"}},
		"no source, and a neighbor has the name": {
			layout{"eu/a us/b", "a@eu b@", "eu"}, answer{Names: "a", NotFound: "b"},
		},
		"standard input":                     {layout{"eu/a", "a@eu stdin@-", "."}, answer{Names: "a"}},
		"of a neighbor":                      {layout{"eu/a us/b", "a@eu b@us", "eu"}, answer{Names: "a"}},
		"of a neighbor that is not here":     {layout{"eu/a", "a@eu b@us", "eu"}, answer{Names: "a"}},
		"of a neighbor, accepted from above": {layout{"eu/a us/b", "eu/a@old us/b@old", "eu"}, answer{Names: "eu/a"}},
		"of a directory beside the checkout": {layout{"eu/a ../us/b", "a@eu b@us", "."}, answer{Names: "a"}},
		"of a neighbor with a capture of the same name": {
			layout{"eu/a eu/b us/a", "a@eu b@eu", "us"}, answer{Names: "a", NotFound: "b"},
		},
		"of a directory that is named like a subdirectory": {
			layout{"envs/eu/a other/eu/b", "eu/a@envs b@eu", "envs"}, answer{Names: "eu/a", NotFound: "b"},
		},
		"its directory is gone from the checkout": {
			layout{"eu/a", "a@eu b@us", "."}, answer{Names: "a", NotFound: "b"},
		},
		"its directory is gone from the root": {
			layout{"envs/eu/a", "a@eu b@us", "envs"}, answer{Names: "a", NotFound: "b"},
		},
		"an unrelated folder is named like its directory": {
			layout{"envs/eu/a terraform/us/", "a@eu b@us", "envs"}, answer{Names: "a", NotFound: "b"},
		},
		"the only home below captures is gone": {
			layout{"captures/a", "a@captures b@eu", "captures"}, answer{Names: "a", NotFound: "b"},
		},
		"of a neighbor of captures": {layout{"captures/a us/b", "a@captures b@us", "captures"}, answer{Names: "a"}},
		"of a directory that is named like the root": {
			layout{"eu/envs/a us/envs/b", "a@envs b@envs", "eu/envs"}, answer{Names: "a", NotFound: "b"},
		},
		// The file of January 2 is in use. A later file, and one of another series, are orphans.
		"dated": {
			layout{"eu/p-2026-01-03", "p-2026-01-01@eu p-2026-01-02@eu p-2026-01-04@eu s-2026-01-01@eu", "."},
			answer{Names: "p-2026-01-03", Vanished: "p-2026-01-04 s-2026-01-01", Superseded: "p-2026-01-01"},
		},
		"dated, in two sets of files": {
			layout{"eu/p-2026-01-03", "p-2026-01-01@eu eu/p-2026-01-01@repo", "eu"}, answer{Names: "p-2026-01-03"},
		},
		"dated, of a neighbor": {
			layout{"eu/p-2026-01-03 us/p-2026-01-01", "p-2026-01-01@us p-2026-01-02@eu", "eu"},
			answer{Names: "p-2026-01-03"},
		},
	})
}

func TestFind_RecognizesRedactedSource(t *testing.T) {
	store := layout{captures: "acme/prod", goldens: "prod@[customer]"}.create(t)
	writeFile(t, "goldens/"+golden.RedactionsFile,
		`redactions: [{match: acme, placeholder: "[customer]", reason: private}]`)
	if got, want := search(t, store, ".").Names, "prod"; got != want {
		t.Errorf("the capture is named %q, want %q", got, want)
	}
}
