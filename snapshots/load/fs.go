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

// maxStdinSize is the maximum number of bytes that are buffered from standard input or from a pipe.
const maxStdinSize = 1 << 30

// A streamFS is a file system with one file, which holds the buffered content of standard input or
// of a pipe, so that it can be read repeatedly.
type streamFS struct {
	name    string
	content []byte
}

// readStream reads the stream to its end, and returns a file system that contains the data as a
// file with the given name. It returns an error if the stream is longer than limit bytes.
func readStream(name string, in io.Reader, limit int64) (*streamFS, error) {
	content, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err == nil && int64(len(content)) > limit {
		err = fmt.Errorf("more than %d MiB: save the input to a file and pass its path", limit>>20)
	}
	return &streamFS{name, content}, err
}

// isInheritedDescriptor reports whether absPath names an open file descriptor of this process, as
// a shell passes it for <(command). Other named pipes are never opened, because they may have no
// writer, and opening them would block forever.
func isInheritedDescriptor(absPath string) bool {
	return absPath == "/dev/stdin" || path.Dir(absPath) == "/dev/fd" || path.Dir(absPath) == "/proc/self/fd"
}

// readPipe buffers the pipe at a path such as /dev/fd/63, as a file called "pipe-63".
func readPipe(pipePath string) (*streamFS, error) {
	pipe, err := os.Open(pipePath)
	if err != nil {
		return nil, err
	}
	defer func() { _ = pipe.Close() }() // opened read-only
	return readStream("pipe-"+filepath.Base(pipePath), pipe, maxStdinSize)
}

// Open implements fs.FS.
func (s *streamFS) Open(name string) (fs.File, error) {
	if name != s.name {
		return nil, fs.ErrNotExist
	}
	return archives.NewMemFile(name, s.content), nil
}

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
