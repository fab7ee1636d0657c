package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/rules/config"
)

// makeTree creates the named files in a temporary directory and returns its path. A name that ends
// in a slash creates a directory.
func makeTree(t *testing.T, names ...string) string {
	t.Helper()
	root := t.TempDir()
	for _, name := range names {
		path := filepath.Join(root, filepath.FromSlash(name))
		dir := filepath.Dir(path)
		if strings.HasSuffix(name, "/") {
			dir = path
		}
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if dir == path {
			continue
		}
		if err := os.WriteFile(path, []byte("version: 1\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

// resolveIn returns the path of the configuration file for a capture in dir.
func resolveIn(dir string) (string, error) {
	resolution, err := new(config.Resolver).Resolve(filepath.Join(dir, "capture.tar"))
	return resolution.Path, err
}

func TestResolver_SearchesParentDirectories(t *testing.T) {
	root := makeTree(t, "a/.restate-lint.yaml", "a/b/c/metadata/", "a/b/d/.restate-lint.yaml", "a/.hidden/x")
	for dir, want := range map[string]string{"a/b/c/metadata": "a", "a/b/d": "a/b/d", "a": "a", "a/.hidden": "a"} {
		got, err := resolveIn(filepath.Join(root, filepath.FromSlash(dir)))
		if err != nil || got != filepath.Join(root, filepath.FromSlash(want), ".restate-lint.yaml") {
			t.Errorf("%s: got %q, %v", dir, got, err)
		}
	}
	if got, err := resolveIn(root); got != "" || err != nil {
		t.Errorf("got %q, %v where there is none", got, err)
	}
}

// The search must report a misspelled name, a directory or a symlink instead of silently ignoring it.
func TestResolver_RejectsLookalikes(t *testing.T) {
	root := makeTree(t, "yml/.restate-lint.yml", "folder/.restate-lint.yaml/", "link/x", "elsewhere")
	if err := os.Symlink(filepath.Join(root, "elsewhere"), filepath.Join(root, "link", ".restate-lint.yaml")); err != nil {
		t.Skip(err)
	}
	for dir, want := range map[string]string{
		"yml":    "must be named .restate-lint.yaml",
		"folder": "is not a regular file",
		"link":   "is a symbolic link",
	} {
		if got, err := resolveIn(filepath.Join(root, dir)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %q, %v", dir, got, err)
		}
	}
}

// A directory that cannot be searched may hold a configuration file that overrides its parent's.
func TestResolver_StopsAtUnsearchableDirectory(t *testing.T) {
	root := makeTree(t, ".restate-lint.yaml")
	if err := os.Symlink("loop", filepath.Join(root, "loop")); err != nil {
		t.Skip(err)
	}
	if got, err := resolveIn(filepath.Join(root, "loop")); got != "" || err == nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestRead(t *testing.T) {
	root := makeTree(t, "a.yaml", "b/")
	if file, err := config.Read(filepath.Join(root, "a.yaml"), "a.yaml"); err != nil || file.Name != "a.yaml" {
		t.Errorf("got %+v, %v", file, err)
	}
	for name, want := range map[string]string{"none.yaml": "none.yaml: no such file or directory", "b": "b: is a directory"} {
		if _, err := config.Read(filepath.Join(root, name), name); err == nil || err.Error() != want {
			t.Errorf("got %v", err)
		}
	}
}
