package load

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/text"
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

// heldInput is a directory with one file: standard input, which can now be read more than once.
type heldInput []byte

func readStdin(in io.Reader) (heldInput, error) {
	content, err := io.ReadAll(io.LimitReader(in, maxStdin+1))
	if err == nil && int64(len(content)) > maxStdin {
		err = fmt.Errorf("more than %d MiB: save it as a file, and give its path", maxStdin>>20)
	}
	return content, err
}

// Open opens the file.
func (in heldInput) Open(name string) (fs.File, error) {
	if name != stdinName {
		return nil, fs.ErrNotExist
	}
	return archives.Held(name, in), nil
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

// oneFile is a directory in which there is nothing but the file of this absolute path, whatever lies beside it.
type oneFile string

// Open opens the file.
func (o oneFile) Open(name string) (fs.File, error) {
	if name != filepath.Base(string(o)) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return os.Open(string(o))
}

// ReadDir lists the file.
func (o oneFile) ReadDir(name string) ([]fs.DirEntry, error) {
	if name != "." {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	info, err := os.Stat(string(o))
	if err != nil {
		return nil, err
	}
	return []fs.DirEntry{fs.FileInfoToDirEntry(info)}, nil
}

// A folder is a directory of a file system that is searched.
type folder struct {
	fsys     fs.FS
	dir      string // within fsys
	absolute string // tells it from all others; with forward slashes
	label    string // what a snapshot in it is named after, which mostly is the same
	file     string // the absolute path of the archive that it lies in; empty if it lies in none
	shown    string // how it is called where something is wrong with it
}

// sub is a folder of the folder.
func (at folder) sub(name string) folder {
	at.dir = path.Join(at.dir, name)
	at.absolute = path.Join(at.absolute, name)
	at.label = path.Join(at.label, name)
	at.shown = filepath.Join(at.shown, name)
	return at
}

// hasFolder reports whether there is a folder of this name in the folder.
func (at folder) hasFolder(name string) bool {
	info, err := fs.Stat(at.fsys, path.Join(at.dir, name))
	return err == nil && info.IsDir()
}

// within is what a file system has below a directory. Unlike fs.Sub it never opens what it is asked to tell about, which may
// be a pipe.
func within(fsys fs.FS, dir string) fs.FS {
	if dir == "." {
		return fsys
	}
	return below{fsys, dir}
}

type below struct {
	fsys fs.FS
	dir  string
}

func (b below) Open(name string) (fs.File, error) { return b.fsys.Open(path.Join(b.dir, name)) }

func (b below) OpenRegular(name string) (fs.File, int64, error) {
	return text.OpenRegular(b.fsys, b.dir+"/"+name)
}

func (b below) Stat(name string) (fs.FileInfo, error) { return fs.Stat(b.fsys, path.Join(b.dir, name)) }

func (b below) ReadDir(name string) ([]fs.DirEntry, error) {
	return fs.ReadDir(b.fsys, path.Join(b.dir, name))
}
