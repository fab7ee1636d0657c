package testpath

import (
	"encoding/json"
	"os"
	"testing"
	"testing/fstest"
)

// ReadFile returns the content of the file at path. It fails the test on an error.
func ReadFile(t testing.TB, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// JSON returns value as compact JSON. It fails the test on an error.
func JSON(t testing.TB, value any) []byte {
	t.Helper()
	content, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// MapFS returns an in-memory file system with the given contents, keyed by path.
func MapFS(files map[string]string) fstest.MapFS {
	fsys := make(fstest.MapFS)
	for name, content := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(content)}
	}
	return fsys
}
