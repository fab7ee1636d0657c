package structure

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// forEachFile calls visit with the path of every file of the module that is not in a hidden
// directory. The browser tests are a module of their own.
func forEachFile(t *testing.T, visit func(name string)) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
			return err
		case !entry.IsDir():
			visit(name)
		case strings.HasPrefix(entry.Name(), ".") || name == "internal/browsertest":
			return fs.SkipDir
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func readModuleFile(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(path.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestSharedTestData_IsReachedThroughTestpath(t *testing.T) {
	relativePath := regexp.MustCompile(`"\.\./[^"\s]*testdata[^"]*"`)
	forEachFile(t, func(name string) {
		if path.Ext(name) != ".go" {
			return
		}
		for _, found := range relativePath.FindAllString(readModuleFile(t, name), -1) {
			t.Errorf("%s has the path %s: use testpath.Captures or testpath.Module", name, found)
		}
	})
}
