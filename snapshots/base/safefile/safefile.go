package safefile

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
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
	hasMarker := func(c byte) bool { return bytes.Contains(text, bytes.Repeat([]byte{c}, 7)) }
	if !slices.ContainsFunc([]byte("<>|="), hasMarker) {
		return 0
	}
	if at := conflictMarkerPattern.FindIndex(text); at != nil {
		return 1 + bytes.Count(text[:at[0]], []byte("\n"))
	}
	return 0
}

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
		return nil, TooLargeError(maxBytes)
	}
	return root.ReadFile(file)
}

// TooLargeError returns the error for a file of more than maxBytes, a multiple of 1 KiB.
func TooLargeError(maxBytes int64) error {
	figure, units := maxBytes>>10, []string{"KiB", "MiB", "GiB"}
	for figure >= 1<<10 && len(units) > 1 && figure%(1<<10) == 0 {
		figure, units = figure>>10, units[1:]
	}
	return fmt.Errorf("is larger than the limit of %d %s", figure, units[0])
}

// A File is a file that is being written. End it with Commit or Discard.
type File struct {
	// file is the destination if dir is nil. Otherwise it only buffers the content, which Commit copies
	// to the file name in dir.
	file        *os.File
	written     int64
	dir         *os.Root
	name        string
	permissions fs.FileMode
}

// Create begins to write the file name, a path that the user chose explicitly. Readers see the
// previous content until Commit replaces it atomically. An existing file keeps its mode, and must
// be writable; a new file gets permissions. A process that is killed before Commit leaves no file
// behind, except on Windows.
//
// If name is a symlink, device or named pipe, such as /dev/stdout, or a file in a directory that is
// not writable, it is written in place.
func Create(name string, permissions fs.FileMode) (*File, error) {
	before, err := os.Lstat(name)
	exists := err == nil
	switch {
	case exists && !before.Mode().IsRegular():
		return createInPlace(name, permissions)
	case exists && before.Mode()&0o200 == 0:
		return nil, errReadOnly
	}
	dir, base := filepath.Split(name)
	f := &File{name: base, permissions: permissions}
	f.dir, err = os.OpenRoot(cmp.Or(dir, "."))
	if err == nil {
		if f.file, err = f.dir.OpenFile(temporaryName(), os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600); err != nil {
			_ = f.dir.Close()
		}
	}
	if errors.Is(err, fs.ErrPermission) {
		return createInPlace(name, permissions)
	} else if err != nil {
		return nil, err
	}
	_ = os.Remove(f.file.Name()) // Windows does not remove an open file, so Discard tries again
	return f, nil
}

func createInPlace(name string, permissions fs.FileMode) (*File, error) {
	file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, permissions)
	return &File{file: file}, err
}

var errReadOnly = errors.New("is read-only")

// temporaryPattern matches the names of temporary files. They are hidden, so that collectors of
// reports ignore them.
const temporaryPattern = ".restate-lint-*.tmp"

func temporaryName() string { return strings.Replace(temporaryPattern, "*", rand.Text(), 1) }

// Write implements io.Writer.
func (f *File) Write(text []byte) (int, error) {
	n, err := f.file.Write(text)
	f.written += int64(n)
	return n, err
}

// Commit closes the file, and makes what was written its whole content.
func (f *File) Commit() (err error) {
	if f.dir != nil {
		defer f.Discard()
		return replace(f.dir, f.name, f.file, f.permissions)
	}
	// devices and pipes cannot be truncated
	if info, statErr := f.file.Stat(); statErr != nil || info.Mode().IsRegular() {
		err = f.file.Truncate(f.written)
	}
	return cmp.Or(err, f.file.Close())
}

// Discard closes the file, and keeps its previous content unless that was overwritten in place.
func (f *File) Discard() {
	_ = f.file.Close() // the content is of no use
	if f.dir != nil {
		_, _ = os.Remove(f.file.Name()), f.dir.Close()
	}
}

// WritePath writes text to the file name, as Create describes.
func WritePath(name string, text []byte, permissions fs.FileMode) error {
	file, err := Create(name, permissions)
	if err != nil {
		return err
	}
	if _, err := file.Write(text); err != nil {
		file.Discard()
		return err
	}
	return file.Commit()
}

// Write atomically creates or replaces file, which is relative to root. On error, an existing file
// is unchanged. After a crash of the machine, the file has either its old or its new content. The
// first Write to a directory deletes the temporary files of earlier, killed processes.
//
// An existing file keeps its mode; a new file gets permissions. Write refuses to replace a file
// that its owner cannot write, and anything that is not a regular file: the user did not choose the
// target of a symlink.
func Write(root *os.Root, file string, text []byte, permissions fs.FileMode) error {
	return replace(root, file, bytes.NewReader(text), permissions)
}

// replace implements Write and File.Commit.
func replace(root *os.Root, file string, content io.ReaderAt, permissions fs.FileMode) error {
	before, err := root.Lstat(file)
	exists := err == nil && before.Mode().IsRegular()
	switch {
	case err == nil && before.IsDir():
		return errors.New("is a directory")
	case err == nil && !exists:
		return errors.New("is not a regular file")
	case exists && before.Mode()&0o200 == 0:
		return errReadOnly
	}
	removeLeftovers(root, path.Dir(file))
	for attempt := 1; ; attempt++ {
		temporary := path.Join(path.Dir(file), temporaryName())
		created, err := root.OpenFile(temporary, createNew, permissions)
		if err != nil {
			return err
		}
		err = writeDurably(created, io.NewSectionReader(content, 0, math.MaxInt64))
		if err == nil && exists {
			err = root.Chmod(temporary, before.Mode().Perm())
		}
		if err == nil {
			err = root.Rename(temporary, file)
		}
		if err != nil {
			_ = root.Remove(temporary) // the temporary file may not exist
		}
		// Another process may have taken the temporary file for a leftover.
		if !errors.Is(err, fs.ErrNotExist) || attempt == maxAttempts {
			return err
		}
	}
}

const (
	createNew   = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	maxAttempts = 10
)

// sweptDirs is the set of directories that removeLeftovers has listed.
var sweptDirs sync.Map

// removeLeftovers deletes the temporary files that a killed process has left in dir. It lists each
// directory only once, so that writing many files takes linear time.
func removeLeftovers(root *os.Root, dir string) {
	if _, isSwept := sweptDirs.LoadOrStore(filepath.Join(root.Name(), dir), true); isSwept {
		return
	}
	entries, _ := fs.ReadDir(root.FS(), dir) // a leftover does no harm to the write
	for _, entry := range entries {
		if isLeftover, _ := path.Match(temporaryPattern, entry.Name()); isLeftover && entry.Type().IsRegular() {
			_ = root.Remove(path.Join(dir, entry.Name()))
		}
	}
}

// WriteNew writes text to the new file name. The error wraps fs.ErrExist if the name is taken. Any
// other error leaves no file behind.
func WriteNew(name string, text []byte, permissions fs.FileMode) error {
	file, err := os.OpenFile(name, createNew, permissions)
	if err != nil {
		return err
	}
	if err = writeDurably(file, bytes.NewReader(text)); err != nil {
		_ = os.Remove(name) // the first error is the cause
	}
	return err
}

// A syncedFile is the part of os.File that writeDurably uses.
type syncedFile interface {
	io.WriteCloser
	Sync() error
}

// writeDurably writes content to file, waits until it is on the disk, and closes the file. Without the
// wait, a crash after a rename could leave an empty file in place of the old one.
func writeDurably(file syncedFile, content io.Reader) error {
	_, err := io.Copy(file, content)
	if err == nil {
		err = file.Sync()
	}
	return cmp.Or(err, file.Close())
}

// StripPath returns the cause of a file system error without the operation and path, for messages
// that already name the file. That also keeps reports independent of where a capture is stored.
// Other errors, and nil, are returned unchanged.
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
