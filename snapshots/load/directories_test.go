package load_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/load"
)

// Each row adds one file to the directory d, which has a capture in its subfolder "previous".
func TestExpand_Decisions(t *testing.T) {
	const document = `{"version": 1, "cluster_name": "a", "name_lookup": {}, "nodes": []}`
	for _, test := range []struct {
		name, file, content string
		wantSearch          bool
	}{
		{"a second capture", "other/nodes_config.json", document, true},
		{"JSON of another program", "package.json", `{"name": "infra"}`, true},
		{"prose", "LICENSE.txt", "MIT License\n\nThe authors cannot be held liable.", true},
		{"a comment about errors", "requirements.txt", "# error tracking\nsentry", true},
		{"an empty marker file", "_SUCCESS", "", true},
		{"an empty file in another folder", "docs/notes.txt", "", true},
		{"a document of its own", "nodes_config.json", document, false},
		{"a document under another name", "nodes.json", document, false},
		{"a document in metadata", "metadata/nodes_config.json", document, false},
		{"an empty export", "export.json", "", false},
		{"an export that is null", "export.json", "null", false},
		{"an empty text file", "status.txt", "", false},
		{"an error of restatectl", "status.txt", "Error: connection refused\n", false},
		{"an error of the shell", "status", "sh: 1: restatectl: not found\n", false},
		{"an error of a proxy", "status.out", "<html>Bad Gateway</html>", false},
		{"an error in a folder of the export", "restatectl/nodes.txt", "Error: connection refused\n", false},
		{"a server configuration", "restate.toml", `roles = ["wroker"]`, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			files := map[string]string{"previous/nodes_config.json": document, test.file: test.content}
			for name, content := range files {
				name = filepath.Join("d", name)
				if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
					t.Fatal(err)
				}
				if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			want := "d"
			if test.wantSearch {
				want = filepath.Join("d", "...")
			}
			if got := (load.Loader{}).Expand("d").Paths[0]; got != want {
				t.Errorf("Expand(d) = %q, want %q", got, want)
			}
		})
	}
}

// On Windows, "d/..." is another name of d. Elsewhere, a directory with that name has the same effect.
func TestExpand_DoesNotOpenSearchAsDirectory(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir+"/d/prod", os.DirFS("../examples/minimal")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	_ = os.Mkdir("d/...", 0o700) // fails on Windows, because it exists
	found, err := load.Loader{}.Expand("d/...").Find()
	if err != nil || len(found) != 1 {
		t.Fatalf("Find() = %v, %v, want the capture d/prod", found, err)
	}
	if _, err := fs.ReadFile(found[0].FS, found[0].Files[0]); err != nil {
		t.Errorf("the capture cannot be read: %v", err)
	}
}

// Expand leaves some archives unopened, and passes others on. In random directory trees, neither
// may change the result.
func TestExpand_AgreesWithTwoSeparateSearches(t *testing.T) {
	archives := assortedArchives(t)
	dirs := []string{"c/", "c/", "c/a/", "c/capture/"}
	for seed := range property.Seeds(100) {
		random := property.Rand(seed)
		files := make(fileTree)
		for range 1 + random.IntN(6) {
			archive := archives[random.IntN(len(archives))]
			files[dirs[random.IntN(len(dirs))]+archive.name] = archive.content
		}
		chdirToTempTree(t, files)

		want, err := load.Find("c")
		if errors.Is(err, load.ErrCapturesBelow) {
			want, err = load.Find("c/...")
		}
		got := describeSearch(load.Loader{}.Expand("c").Find())
		if diff := cmp.Diff(describeSearch(want, err), got); diff != "" {
			t.Fatalf("seed %d: Expand(c).Find() mismatch (-want +got):\n%s", seed, diff)
		}
	}
}
