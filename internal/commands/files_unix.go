//go:build unix

package commands

import (
	"io/fs"
	"syscall"
)

// keyOf returns the inode number of a file.
func keyOf(info fs.FileInfo) fileKey {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return fileKey(stat.Ino)
	}
	return 0
}
