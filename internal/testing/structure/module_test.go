package structure

import (
	"testing"

	"golang.org/x/mod/zip"
)

// A file name that some system cannot store, such as one that ends in a dot, breaks "go install".
func TestModule_IsValidArchive(t *testing.T) {
	if _, err := zip.CheckDir(root); err != nil {
		t.Error(err)
	}
}
