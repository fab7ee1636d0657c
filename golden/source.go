package golden

import (
	"path/filepath"
	"strings"
)

// SourceOf returns the value of Golden.Source for the capture with the given name and absolute
// path: the base name of the directory or archive to which the name is relative. For a capture
// found through DIR/..., that is the base name of DIR. Unlike a path, it is the same on every
// machine. For standard input, whose path is empty, SourceOf returns "-".
func SourceOf(name, path string) string {
	if path == "" {
		return "-"
	}
	// The name of a capture in an archive may continue beyond the archive's path.
	for name = filepath.FromSlash(name); name != filepath.Dir(name); name = filepath.Dir(name) {
		if dir, ok := strings.CutSuffix(path, string(filepath.Separator)+name); ok {
			return toValidUTF8(filepath.Base(dir))
		}
	}
	return toValidUTF8(filepath.Base(path))
}
