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

// The nearest configuration file in or above the directory of a capture applies.
func TestResolver_SearchesParentDirectories(t *testing.T) {
	root := makeTree(t, "a/.restate-lint.yaml", "a/b/c/metadata/", "a/b/d/.restate-lint.yaml", "a/.hidden/x")
	fileIn := func(dir string) string { return filepath.Join(root, filepath.FromSlash(dir), ".restate-lint.yaml") }
	for _, test := range []struct{ name, dir, want string }{
		{"same directory", "a", fileIn("a")},
		{"three levels up", "a/b/c/metadata", fileIn("a")},
		{"nearer of two", "a/b/d", fileIn("a/b/d")},
		{"above a hidden directory", "a/.hidden", fileIn("a")},
		{"no file applies if all are below", ".", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, err := resolveIn(filepath.Join(root, filepath.FromSlash(test.dir)))
			if err != nil {
				t.Fatal(err)
			}
			if got != test.want {
				t.Errorf("Resolve(capture in %s) = %q, want %q", test.dir, got, test.want)
			}
		})
	}
}

// The search must report a misspelled name, a directory or a symlink instead of silently ignoring
// it.
func TestResolver_RejectsLookalikes(t *testing.T) {
	root := makeTree(t, "yml/.restate-lint.yml", "folder/.restate-lint.yaml/", "link/x", "elsewhere")
	link := filepath.Join(root, "link", ".restate-lint.yaml")
	if err := os.Symlink(filepath.Join(root, "elsewhere"), link); err != nil {
		t.Skip(err)
	}
	for dir, want := range map[string]string{
		"yml":    "must be named .restate-lint.yaml",
		"folder": "is not a regular file",
		"link":   "is a symbolic link",
	} {
		t.Run(dir, func(t *testing.T) {
			if got, err := resolveIn(filepath.Join(root, dir)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Resolve() = %q, %v, want an error with %q", got, err, want)
			}
		})
	}
}

// A directory that cannot be searched may hold a configuration file that overrides its parent's. So
// Resolve fails instead of using the parent's file. A link to itself stands for such a directory.
func TestResolver_StopsAtUnsearchableDirectory(t *testing.T) {
	root := makeTree(t, ".restate-lint.yaml")
	if err := os.Symlink("loop", filepath.Join(root, "loop")); err != nil {
		t.Skip(err)
	}
	got, err := resolveIn(filepath.Join(root, "loop"))
	if err == nil {
		t.Error("Resolve(capture in a symlink loop) succeeded, want an error")
	}
	if got != "" {
		t.Errorf("Resolve(capture in a symlink loop) = %q, want no file", got)
	}
}

func TestRead_UsesGivenName(t *testing.T) {
	file, err := config.Read(filepath.Join(makeTree(t, "a.yaml"), "a.yaml"), "a.yaml")
	if err != nil {
		t.Fatal(err)
	}
	if file.Name != "a.yaml" {
		t.Errorf("Read().Name = %q, want a.yaml", file.Name)
	}
}

func TestRead_ErrorHasNameInsteadOfPath(t *testing.T) {
	root := makeTree(t, "b/")
	for _, test := range []struct{ name, file, want string }{
		{"missing file", "none.yaml", "none.yaml: no such file or directory"},
		{"directory", "b", "b: is a directory"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if _, err := config.Read(filepath.Join(root, test.file), test.file); err == nil || err.Error() != test.want {
				t.Errorf("Read(%q) = %v, want the error %q", test.file, err, test.want)
			}
		})
	}
}
