//go:build !unix

package commands

import "io/fs"

// keyOf returns the size of a regular file, and 0 for any other. The identity of a file is not
// exposed on these systems.
func keyOf(info fs.FileInfo) fileKey {
	if info.Mode().IsRegular() {
		return fileKey(info.Size())
	}
	return 0
}
