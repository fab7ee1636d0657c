// Package committed reads and writes files that people review, edit, commit and merge, such as accepted reports.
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
)

// ErrConflict says that git could not merge a file.
var ErrConflict = errors.New("holds merge-conflict markers")

// conflict matches the lines that git puts into a file it could not merge. No line of JSON or of a configuration starts so.
var conflict = regexp.MustCompile(`(?m)^(<{7}|>{7}|\|{7})([ \r]|$)|^={7}\r?$`)

// ConflictLine is the first line, from 1, that git put into a text which it could not merge; 0 if there is none.
func ConflictLine(text []byte) int {
	if at := conflict.FindIndex(text); at != nil {
		return 1 + bytes.Count(text[:at[0]], []byte("\n"))
	}
	return 0
}

// Plain removes a byte order mark, which some editors put before a text.
func Plain(text []byte) []byte { return bytes.TrimPrefix(text, []byte("\ufeff")) }

// Read reads a regular file below a directory that has at most so many bytes.
func Read(root *os.Root, file string, most int64) ([]byte, error) {
	info, err := root.Stat(file)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, errors.New("is a directory")
	case !info.Mode().IsRegular(): // opening a pipe would wait
		return nil, errors.New("is not a regular file")
	case info.Size() > most:
		return nil, fmt.Errorf("is too large: it has more than %d KiB", most>>10)
	}
	return root.ReadFile(file)
}

// WriteTo is Write for a path that people chose. A link, a device or a pipe stays what it is, and is written to.
func WriteTo(name string, text []byte, permissions fs.FileMode) error {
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

// Write writes a file below a directory as a whole. If that fails, the file before stays as it is. A file keeps its
// permissions, and is not replaced if its owner may not write it; a new one gets the given ones. A link, a device or
// a pipe stays, and that is an error: nobody chose to write where it leads.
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
		_ = root.Remove(temporary) // which may not be there
	}
	return err
}

// Reason is an error of the file system without its path, which messages begin with anyway.
func Reason(err error) error {
	var at *fs.PathError
	var link *os.LinkError
	switch {
	case errors.As(err, &at):
		err = at.Err
	case errors.As(err, &link):
		err = link.Err
	}
	if err != nil && err.Error() == "path escapes from parent" { // package os does not export it
		return errors.New("is, or lies below, a link that leads elsewhere")
	}
	return err
}
