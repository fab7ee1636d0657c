package load

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"

	"restate-lint/snapshots/text"
)

// A diskFS is an os.DirFS with faster ways to open and read files.
type diskFS struct {
	dirFS
	path     string
	progress *Progress // may be nil
}

type dirFS interface {
	fs.StatFS
	fs.ReadDirFS
}

func newDiskFS(path string, progress *Progress) diskFS {
	return diskFS{os.DirFS(path).(dirFS), filepath.Clean(path), progress}
}

// Open opens the file with O_NONBLOCK, which saves the four system calls that Go otherwise spends
// on setting and resetting that flag.
func (d diskFS) Open(name string) (fs.File, error) {
	return d.progress.open(name, d.path+filepath.FromSlash("/"+name), os.O_RDONLY|syscall.O_NONBLOCK)
}

// stdinPath is the path argument that selects standard input. stdinName is the name of the capture
// that is read from it.
const (
	stdinPath = "-"
	stdinName = "stdin"
)

// A rootedFS is a directory on disk that symbolic links cannot escape.
type rootedFS string

// Open implements fs.FS.
func (r rootedFS) Open(name string) (fs.File, error) {
	return os.OpenInRoot(string(r), filepath.FromSlash(name))
}

// Stat implements fs.StatFS. It does not open the file, which could block on a named pipe.
func (r rootedFS) Stat(name string) (fs.FileInfo, error) {
	root, err := os.OpenRoot(string(r))
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }()
	return root.Stat(filepath.FromSlash(name))
}

// A singleFileFS is a file system that contains only one file, under its base name.
type singleFileFS struct {
	path     string    // absolute
	progress *Progress // may be nil
}

// Open implements fs.FS.
func (s singleFileFS) Open(name string) (fs.File, error) {
	if name != filepath.Base(s.path) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return s.progress.open(name, s.path, os.O_RDONLY)
}

// Stat implements fs.StatFS.
func (s singleFileFS) Stat(name string) (fs.FileInfo, error) {
	if name != filepath.Base(s.path) {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
	}
	return os.Stat(s.path)
}

// ReadDir implements fs.ReadDirFS. The root directory has one entry.
func (s singleFileFS) ReadDir(name string) ([]fs.DirEntry, error) {
	if name != "." {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	info, err := os.Stat(s.path)
	if err != nil {
		return nil, err
	}
	return []fs.DirEntry{fs.FileInfoToDirEntry(info)}, nil
}

// subFS returns the subtree of fsys at dir. Unlike with fs.Sub, its Stat never opens the file,
// which could block on a named pipe.
func subFS(fsys fs.FS, dir string) fs.FS {
	if dir == "." {
		return fsys
	}
	return prefixFS{fsys, dir}
}

// A prefixFS is the subtree of fsys at dir. See subFS.
type prefixFS struct {
	fsys fs.FS
	dir  string
}

func (p prefixFS) Open(name string) (fs.File, error) { return p.fsys.Open(path.Join(p.dir, name)) }

func (p prefixFS) OpenRegular(name string) (fs.File, int64, error) {
	return text.OpenRegular(p.fsys, p.dir+"/"+name)
}

func (p prefixFS) Stat(name string) (fs.FileInfo, error) {
	return fs.Stat(p.fsys, path.Join(p.dir, name))
}

func (p prefixFS) ReadDir(name string) ([]fs.DirEntry, error) {
	return fs.ReadDir(p.fsys, path.Join(p.dir, name))
}
