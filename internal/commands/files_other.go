//go:build !unix

package commands

import "io/fs"

// keyOf returns the fileKey of a file: its size if it is a regular file, and otherwise 0. These
// systems do not expose the identity of a file.
func keyOf(info fs.FileInfo) fileKey {
	if info.Mode().IsRegular() {
		return fileKey(info.Size())
	}
	return 0
}
