// Package safefile reads and writes files that users edit, commit and merge, such as goldens and
// configuration files. It provides size-limited reads, atomic writes that stay inside a directory,
// and detection of merge conflict markers.
package safefile

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
)

// ErrConflict indicates that a file contains git merge conflict markers.
var ErrConflict = errors.New("contains merge conflict markers")

// conflictMarkerPattern matches git merge conflict markers. No line of a valid golden or
// configuration file starts with such a marker.
var conflictMarkerPattern = regexp.MustCompile(`(?m)^(<{7}|>{7}|\|{7})([ \r]|$)|^={7}\r?$`)

// FindConflictMarker returns the 1-based line number of the first git merge conflict marker in
// text, or 0 if there is none.
func FindConflictMarker(text []byte) int {
	// The pattern is slow on a large file.
	if !slices.ContainsFunc([]byte("<>|="), func(c byte) bool { return bytes.Contains(text, bytes.Repeat([]byte{c}, 7)) }) {
		return 0
	}
	if at := conflictMarkerPattern.FindIndex(text); at != nil {
		return 1 + bytes.Count(text[:at[0]], []byte("\n"))
	}
	return 0
}

// TrimBOM removes a leading UTF-8 byte order mark, which some editors add.
func TrimBOM(text []byte) []byte { return bytes.TrimPrefix(text, []byte("\ufeff")) }

// Read returns the content of file, which is relative to root. It returns an error if the file is
// not a regular file or is larger than maxBytes.
func Read(root *os.Root, file string, maxBytes int64) ([]byte, error) {
	info, err := root.Stat(file)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, errors.New("is a directory")
	case !info.Mode().IsRegular(): // opening a named pipe would block
		return nil, errors.New("is not a regular file")
	case info.Size() > maxBytes:
		return nil, fmt.Errorf("is larger than %d KiB", maxBytes>>10)
	}
	return root.ReadFile(file)
}

// WritePath is like Write, for a path that the user chose explicitly. If name is a symlink, device
// or named pipe, WritePath writes through it, not atomically, instead of failing.
func WritePath(name string, text []byte, permissions fs.FileMode) error {
	info, err := os.Lstat(name)
	if err == nil && !info.Mode().IsRegular() && !info.IsDir() {
		return os.WriteFile(name, text, permissions)
	}
	root, err := os.OpenRoot(filepath.Dir(name))
	if err != nil {
		return err
	}
	return errors.Join(Write(root, filepath.Base(name), text, permissions), root.Close())
}

// Write atomically creates or replaces file, which is relative to root. On error, an existing file
// is unchanged.
//
// An existing file keeps its mode; a new file gets permissions. Write refuses to replace a file
// that its owner cannot write, and anything that is not a regular file: the user did not choose the
// target of a symlink.
func Write(root *os.Root, file string, text []byte, permissions fs.FileMode) error {
	before, err := root.Lstat(file)
	exists := err == nil && before.Mode().IsRegular()
	switch {
	case err == nil && before.IsDir():
		return errors.New("is a directory")
	case err == nil && !exists:
		return errors.New("is not a regular file")
	case exists && before.Mode()&0o200 == 0:
		return errors.New("is read-only")
	}
	temporary := path.Join(path.Dir(file), ".restate-lint-"+rand.Text()+".tmp")
	err = root.WriteFile(temporary, text, permissions)
	if err == nil && exists {
		err = root.Chmod(temporary, before.Mode().Perm())
	}
	if err == nil {
		err = root.Rename(temporary, file)
	}
	if err != nil {
		_ = root.Remove(temporary) // the temporary file may not exist
	}
	return err
}

// StripPath returns the cause of a file system error without the operation and path, for messages
// that already name the file. Other errors, and nil, are returned unchanged.
func StripPath(err error) error {
	var pathErr *fs.PathError
	var link *os.LinkError
	switch {
	case errors.As(err, &pathErr):
		err = pathErr.Err
	case errors.As(err, &link):
		err = link.Err
	}
	// package os does not export this error
	if err != nil && err.Error() == "path escapes from parent" {
		return errors.New("is reached through a symbolic link that leads outside the directory")
	}
	return err
}
