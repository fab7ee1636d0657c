package archives

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"slices"
	"sync"

	"restate-lint/snapshots/text"
)

// An FS wraps a file system so that each archive appears as a directory of the same name, and each
// compressed file as its content under the name without the compression extension: "a.json.gz"
// becomes "a.json", unless that name exists. An archive is opened on first access, and stays open
// until Release. An FS is safe for concurrent use.
type FS struct {
	index *index
	root  *mount // the archive that is the root directory, or nil; see OpenArchive
	// isDetached is set for a result of Detach, which does not share its read errors with other views.
	isDetached bool

	mu      sync.Mutex
	opened  map[*mount]*FS // the contents of the open archives
	storage *storage       // shared with those contents; nil until an archive is opened
}

// NewFS returns an FS that wraps base.
func NewFS(base fs.FS) *FS { return &FS{index: newIndex(base, 0, nil)} }

// View returns an FS with the same files as f, which opens and releases archives independently of
// f. It does not repeat the work of listing directories and detecting formats.
func (f *FS) View() *FS { return &FS{index: f.index, root: f.root} }

// Release frees the memory and the temporary file of all archives that f has opened. Files in them
// that are still open can no longer be read. f remains usable: a later access decompresses the
// archive again.
func (f *FS) Release() {
	if kept := f.Detach().storage; kept != nil {
		kept.close()
	}
}

// Detach moves the archives that f has open to a new FS with the same files (see View), and returns
// that FS. The archives can be read through it without being decompressed again, and the caller
// must release it. f is left without open archives, as after Release. Errors that are found while
// reading the new FS are not added to the read errors of f.
func (f *FS) Detach() *FS {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.isDetached {
		for mounted, contents := range f.opened {
			f.index.rememberReadErrors(mounted, contents.ReadErrors())
		}
	}
	view := &FS{index: f.index, root: f.root, isDetached: true, opened: f.opened, storage: f.storage}
	f.opened = nil
	f.storage = nil
	return view
}

// ErrNotArchive is returned by OpenArchive for a file that is neither an archive nor compressed.
var ErrNotArchive = errors.New("not an archive")

// OpenArchive opens the named file of the base file system as an archive, whatever its extension,
// and returns a file system with its members. For a compressed file that is not an archive, the
// result contains one file, and single is true. Like a View, the result is released independently
// of f.
//
// The error is ErrNotArchive if the file is neither an archive nor compressed. Any other error
// means that it is unreadable or in an unsupported format.
func (f *FS) OpenArchive(name string) (contents *FS, single bool, err error) {
	f.index.mu.Lock()
	defer f.index.mu.Unlock()
	file, err := f.index.probe(name)
	switch {
	case err != nil:
		return nil, false, err
	case file.format.unsupported != "":
		return nil, false, file.format.unsupportedError()
	case !file.format.canOpen():
		return nil, false, ErrNotArchive
	}
	contents = &FS{
		index: newIndex(f.index.base, f.index.depth, f.index.budget),
		root:  &mount{probedFile: file, path: ".", isDir: true},
	}
	return contents, file.format.container == noContainer, nil
}

// contents returns the members of a mounted archive, and opens it if necessary. The extracted
// content goes to f.storage, which nested archives share.
func (f *FS) contents(mounted *mount) *FS {
	f.mu.Lock()
	defer f.mu.Unlock()
	if contents := f.opened[mounted]; contents != nil {
		return contents
	}
	if f.opened == nil {
		f.opened = make(map[*mount]*FS)
	}
	if f.storage == nil {
		f.storage = new(storage)
	}
	budget := f.index.budgetFor(mounted.probedFile)
	members := openArchive(f.index.base, mounted.name, mounted.format, budget, f.storage)
	f.opened[mounted] = &FS{index: newIndex(members, f.index.depth+1, budget), storage: f.storage}
	return f.opened[mounted]
}

// resolve splits a path in f into the archive or compressed file that contains it, and the path
// inside that file. See index.resolve. For a result of OpenArchive, the archive is always f.root.
func (f *FS) resolve(name string) (mounted *mount, rest string) {
	if f.root != nil {
		return f.root, name
	}
	return f.index.resolve(name)
}

// locate returns the file system that contains name, and the path in that file system. operation
// is the Op of any fs.PathError.
func (f *FS) locate(operation, name string) (fs.FS, string, error) {
	if !fs.ValidPath(name) {
		return nil, "", &fs.PathError{Op: operation, Path: name, Err: fs.ErrInvalid}
	}
	mounted, rest := f.resolve(name)
	switch {
	case mounted == nil:
		return f.index.base, name, nil
	case mounted.isDir:
		return f.contents(mounted), rest, nil
	}
	// A compressed file is an archive with one member.
	members := f.contents(mounted).index.base
	entries, err := fs.ReadDir(members, ".")
	if err != nil || len(entries) != 1 || rest != "." {
		return nil, "", &fs.PathError{Op: operation, Path: name, Err: fs.ErrNotExist}
	}
	return members, entries[0].Name(), nil
}

// IsArchive reports whether the named directory of f is really a tar or zip archive.
func (f *FS) IsArchive(name string) bool {
	mounted, rest := f.resolve(name)
	if mounted == nil || !mounted.isDir {
		return false
	}
	return rest == "." || f.contents(mounted).IsArchive(rest)
}

// FirstFile returns the path of the first regular file in the named archive, without opening the
// archive. It returns "" if the archive is not a tar archive, is nested in another archive, or has
// no header of a regular file in its first 8 KiB.
func (f *FS) FirstFile(name string) string {
	mounted, rest := f.resolve(name)
	if mounted == nil || rest != "." {
		return ""
	}
	return mounted.format.firstFile
}

// Open implements fs.FS. It opens only regular files and directories.
func (f *FS) Open(name string) (fs.File, error) {
	file, _, err := f.OpenRegular(name)
	if err == nil {
		return file, nil
	}
	if info, _ := f.Stat(name); info != nil && info.IsDir() {
		entries, err := f.ReadDir(name)
		return &openDir{NewMemFile(name, nil), info, entries}, err
	}
	return nil, err
}

// OpenRegular opens a regular file and returns its size in bytes; see text.OpenRegular.
func (f *FS) OpenRegular(name string) (file fs.File, size int64, err error) {
	fsys, inner, err := f.locate("open", name)
	if err != nil {
		return nil, 0, err
	}
	if f.index.hasNoSpecialFiles(path.Dir(name)) {
		file, size, err = openThenStat(fsys, inner)
	} else {
		file, size, err = text.OpenRegular(fsys, inner)
	}
	// An empty file is never read: a link may point to /proc/kmsg, which has size 0 but never ends.
	if err == nil && size == 0 {
		return NewMemFile(name, []byte{}), 0, file.Close()
	}
	return file, size, err
}

// openThenStat is a faster text.OpenRegular for a file that is known to be no pipe or device: it
// calls Stat on the open file instead of resolving the name twice.
func openThenStat(fsys fs.FS, name string) (fs.File, int64, error) {
	file, err := fsys.Open(name)
	if err != nil {
		return nil, 0, err
	}
	size, err := text.RegularSize(file.Stat())
	if err != nil {
		_ = file.Close() // nothing was read, so the error does not matter
		return nil, 0, err
	}
	return file, size, nil
}

// Stat implements fs.StatFS. If name is an archive or lies in one, the archive is opened.
func (f *FS) Stat(name string) (fs.FileInfo, error) {
	fsys, inner, err := f.locate("stat", name)
	if err != nil {
		return nil, err
	}
	info, err := fs.Stat(fsys, inner)
	if err != nil {
		return nil, err
	}
	return renamedInfo{info, path.Base(name)}, nil
}

// ReadDir lists a directory or an archive. It probes the format of every regular file that does not
// have one of the usual extensions of text files.
func (f *FS) ReadDir(name string) ([]fs.DirEntry, error) {
	if mounted, rest := f.resolve(name); mounted != nil {
		if !mounted.isDir {
			return nil, &fs.PathError{Op: "readdir", Path: name, Err: errors.New("not a directory")}
		}
		return f.contents(mounted).ReadDir(rest)
	}
	f.index.mu.Lock()
	defer f.index.mu.Unlock()
	entries, mounts, err := f.index.scan(name)
	for _, mounted := range mounts {
		entries = append(entries, mountEntry{f, mounted})
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	return entries, err
}
