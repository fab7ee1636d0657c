package reading

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// A disk is a directory of the operating system, as os.DirFS has it.
type disk struct {
	dirFS
	path string
}

type dirFS interface {
	fs.StatFS
	fs.ReadDirFS
}

func newDisk(path string) disk { return disk{os.DirFS(path).(dirFS), filepath.Clean(path)} }

// Open opens a file. It says that nobody waits for the content, so that Go does not spend four system calls to find out.
func (d disk) Open(name string) (fs.File, error) {
	return os.OpenFile(d.path+filepath.FromSlash("/"+name), os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// standardInput is how standard input is asked for, and stdinName what a snapshot from there is called.
const (
	standardInput = "-"
	stdinName     = "stdin"
)

// maxStdin bounds what is held of standard input, in bytes. Tests make it small.
var maxStdin int64 = 1 << 30

// readStdin makes a file of standard input, which can be read more than once.
func readStdin(in io.Reader) (oneFile, error) {
	text, err := io.ReadAll(io.LimitReader(in, maxStdin+1))
	if err == nil && int64(len(text)) > maxStdin {
		err = fmt.Errorf("more than %d MiB: save it as a file, and give its path", maxStdin>>20)
	}
	return oneFile{name: stdinName, open: func() (fs.File, error) { return stdinFile{bytes.NewReader(text)}, nil }}, err
}

// A stdinFile is standard input, opened once more.
type stdinFile struct{ *bytes.Reader }

func (f stdinFile) Close() error               { return nil }
func (f stdinFile) Stat() (fs.FileInfo, error) { return f, nil }
func (f stdinFile) Name() string               { return stdinName }
func (f stdinFile) Mode() fs.FileMode          { return 0o444 }
func (f stdinFile) ModTime() time.Time         { return time.Time{} }
func (f stdinFile) IsDir() bool                { return false }
func (f stdinFile) Sys() any                   { return nil }

// oneFile is a directory in which there is one file, whatever lies beside it.
type oneFile struct {
	name string
	open func() (fs.File, error)
	// beside has the files of the same directory, for a file that names others; nil where there is none.
	beside fs.FS
}

// fileOf is the directory of a file of the operating system, without the others.
func fileOf(absolute string) oneFile {
	return oneFile{filepath.Base(absolute), func() (fs.File, error) { return os.Open(absolute) }, inside(filepath.Dir(absolute))}
}

// inside is a directory, of which no link leads out.
type inside string

// Open opens a file.
func (dir inside) Open(name string) (fs.File, error) {
	return os.OpenInRoot(string(dir), filepath.FromSlash(name))
}

// Stat tells about a file without opening it, which may be a pipe.
func (dir inside) Stat(name string) (fs.FileInfo, error) {
	root, err := os.OpenRoot(string(dir))
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	return root.Stat(filepath.FromSlash(name))
}

// Open opens the file.
func (o oneFile) Open(name string) (fs.File, error) {
	if name != o.name {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return o.open()
}

// ReadDir lists the file.
func (o oneFile) ReadDir(name string) ([]fs.DirEntry, error) {
	if name != "." {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	info, err := fs.Stat(o, o.name)
	if err != nil {
		return nil, err
	}
	return []fs.DirEntry{fs.FileInfoToDirEntry(info)}, nil
}
