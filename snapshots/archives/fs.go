package archives

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/text"
)

// maxNestingDepth is the number of nested archives that are opened, counting the outermost.
const maxNestingDepth = 2

// An FS wraps a file system so that each archive appears as a directory of the same name, and each
// compressed file as its content under the name without the compression extension: "a.json.gz"
// becomes "a.json", unless that name exists. Archives are opened on first access.
type FS struct {
	base   fs.FS
	depth  int               // number of enclosing archives
	budget *extractionBudget // of the outermost enclosing archive; nil at depth 0
	cache  *Cache

	mu     sync.Mutex
	probed map[string]*mount // files whose format was detected, keyed by path in base
	mounts map[string]*mount // archives and compressed files, keyed by path in this FS
	// directories of base that were scanned; true if free of links, pipes and devices
	scannedDirs map[string]bool
	problems    []Problem
}

// A mount is a file of the base file system whose format has been detected. If it is an archive,
// contents is set on first access.
type mount struct {
	name     string // path in the base file system
	format   format
	budget   *extractionBudget
	once     sync.Once
	contents *FS
}

// NewFS returns an FS that wraps base and keeps decompressed members in cache, which must not be
// nil.
func NewFS(base fs.FS, cache *Cache) *FS {
	return &FS{
		base:        base,
		cache:       cache,
		probed:      make(map[string]*mount),
		mounts:      make(map[string]*mount),
		scannedDirs: make(map[string]bool),
	}
}

// openMount returns the contents of the archive m, indexing it on the first call.
func (t *FS) openMount(m *mount) *FS {
	m.once.Do(func() {
		contents := NewFS(openArchive(t.base, m.name, m.format, m.budget, t.cache), t.cache)
		contents.depth, contents.budget = t.depth+1, m.budget
		t.mu.Lock()
		defer t.mu.Unlock()
		m.contents = contents
	})
	return m.contents
}

// probe detects the format of the file name in the base file system, and remembers the result.
func (t *FS) probe(name string) (*mount, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if m := t.probed[name]; m != nil {
		return m, nil
	}
	m := &mount{name: name, budget: t.budget}
	size, err := text.RegularSize(fs.Stat(t.base, name)) // opening a named pipe could block forever
	if m.budget == nil {
		m.budget = newBudget(size)
	}
	if size > 0 {
		m.format, err = detectFormat(t.base, name, m.budget)
	}
	if err != nil {
		return nil, err
	}
	t.probed[name] = m
	if m.isArchive() && t.depth == maxNestingDepth {
		t.problems = append(t.problems, Problem{name, errNestedTooDeep})
		m.format = format{}
	}
	return m, nil
}

func (m *mount) isArchive() bool { return m.format != format{} && m.format.unsupported == "" }

// isSingleFile reports whether the mount has no container, such as a plain .gz file.
func (m *mount) isSingleFile() bool { return m.format.container == noContainer }

// IsArchive reports whether the directory name is a tar or zip archive.
func (t *FS) IsArchive(name string) bool {
	m, rest := t.resolve(name)
	return m != nil && !m.isSingleFile() && (rest == "." || t.openMount(m).IsArchive(rest))
}

// resolve returns the outermost archive or compressed file on the path name, and the rest of the
// path within it. If there is none, it returns nil and name.
func (t *FS) resolve(name string) (m *mount, rest string) {
	dir, end := ".", -1
	for element := range strings.SplitSeq(name, "/") {
		t.mu.Lock()
		_, listed := t.scannedDirs[dir]
		t.mu.Unlock()
		if !listed {
			if _, err := t.scanDir(dir); err != nil {
				break
			}
		}
		end += 1 + len(element)
		dir = name[:end]
		t.mu.Lock()
		m := t.mounts[dir]
		t.mu.Unlock()
		if m != nil {
			return m, cmp.Or(strings.TrimPrefix(name[len(dir):], "/"), ".")
		}
	}
	return nil, name
}

// withResolvedPath resolves name and calls do with the file system that contains it and the path in
// that file system. operation is the Op of any fs.PathError.
func withResolvedPath[T any](t *FS, operation, name string, do func(fsys fs.FS, name string) (T, error)) (result T, err error) {
	if !fs.ValidPath(name) {
		return result, &fs.PathError{Op: operation, Path: name, Err: fs.ErrInvalid}
	}
	m, rest := t.resolve(name)
	switch {
	case m == nil:
		return do(t.base, name)
	case !m.isSingleFile():
		return do(t.openMount(m), rest)
	}
	base := t.openMount(m).base
	if entries, err := fs.ReadDir(base, "."); err == nil && len(entries) == 1 && rest == "." {
		return do(base, entries[0].Name())
	}
	return result, &fs.PathError{Op: operation, Path: name, Err: fs.ErrNotExist}
}

// Open implements fs.FS. It opens only regular files and directories.
func (t *FS) Open(name string) (fs.File, error) {
	f, _, err := t.OpenRegular(name)
	if err == nil {
		return f, nil
	}
	if info, _ := t.Stat(name); info != nil && info.IsDir() {
		entries, err := t.ReadDir(name)
		return &openDir{NewMemFile(name, nil), info, entries}, err
	}
	return nil, err
}

// OpenRegular opens a regular file and returns its size in bytes; see text.OpenRegular. If the
// file's directory has no links, pipes or devices, it opens the file first and then calls Stat on
// the handle, which is much faster than Stat by name.
func (t *FS) OpenRegular(name string) (f fs.File, size int64, err error) {
	f, err = withResolvedPath(t, "open", name, func(fsys fs.FS, inner string) (f fs.File, err error) {
		t.mu.Lock()
		onlyRegular := t.scannedDirs[path.Dir(name)]
		t.mu.Unlock()
		if !onlyRegular {
			f, size, err = text.OpenRegular(fsys, inner)
			return f, err
		}
		if disk, ok := fsys.(interface{ ReadSmall(name string) []byte }); ok {
			if content := disk.ReadSmall(inner); content != nil {
				size = int64(len(content))
				return NewMemFile(inner, content), nil
			}
		}
		if f, err = fsys.Open(inner); err != nil {
			return nil, err
		}
		if size, err = text.RegularSize(f.Stat()); err != nil {
			_ = f.Close() // nothing was read, so the error does not matter
		}
		return f, err
	})
	// never read such a file: a link may point to /proc/kmsg, which has size 0 but never ends
	if err == nil && size == 0 {
		return NewMemFile(name, []byte{}), 0, f.Close()
	}
	return f, size, err
}

// An openDir is an open directory of an FS. It implements fs.ReadDirFile.
type openDir struct {
	fs.File
	info    fs.FileInfo
	entries []fs.DirEntry
}

// Stat implements fs.File.
func (d *openDir) Stat() (fs.FileInfo, error) { return d.info, nil }

// ReadDir implements fs.ReadDirFile.
func (d *openDir) ReadDir(n int) ([]fs.DirEntry, error) {
	if n <= 0 {
		n = len(d.entries)
	} else if len(d.entries) == 0 {
		return nil, io.EOF
	}
	next := d.entries[:min(n, len(d.entries))]
	d.entries = d.entries[len(next):]
	return next, nil
}

// Stat implements fs.StatFS. If name is an archive or lies in one, the archive is opened.
func (t *FS) Stat(name string) (fs.FileInfo, error) {
	info, err := withResolvedPath(t, "stat", name, fs.Stat)
	if err != nil {
		return nil, err
	}
	return renamedInfo{info, path.Base(name)}, nil
}

// A renamedInfo is an fs.FileInfo whose name differs from that in the underlying file system.
type renamedInfo struct {
	fs.FileInfo
	name string
}

func (n renamedInfo) Name() string { return n.name }

// textExtensions are the extensions of files whose format is not probed. Captures have many such
// files, and probing them would cost more than all other work of finding a capture. A reader can
// still notice from the first bytes that one is compressed; see IsCompressed.
var textExtensions = []string{".json", ".jsonl", ".toml", ".txt", ".md", ".stderr", ".yaml", ".yml", ".sst", ".log", ".cluster-marker"}

// ReadDir lists a directory or an archive. It probes the format of every regular file that does not
// have one of the usual extensions of text files.
func (t *FS) ReadDir(name string) ([]fs.DirEntry, error) {
	m, rest := t.resolve(name)
	if m == nil {
		return t.scanDir(name)
	}
	if m.isSingleFile() {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: errors.New("not a directory")}
	}
	return t.openMount(m).ReadDir(rest)
}

// scanDir lists a directory of the base file system, and registers its archives and compressed
// files as mounts.
func (t *FS) scanDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(t.base, name)
	if err != nil && len(entries) == 0 {
		return nil, err
	}
	taken, onlyRegular := make(map[string]bool, len(entries)), true
	for _, e := range entries {
		onlyRegular = onlyRegular && (e.IsDir() || e.Type().IsRegular())
		taken[e.Name()] = true
	}
	for i, e := range entries {
		if e.IsDir() || slices.Contains(textExtensions, path.Ext(e.Name())) {
			continue
		}
		m, err := t.probe(path.Join(name, e.Name()))
		if err != nil || !m.isArchive() {
			continue
		}
		mounted := mountEntry{t, name, e.Name(), fs.ModeDir}
		if m.isSingleFile() {
			mounted.mode = 0
			if unpacked := trimCompressionExt(e.Name()); !taken[unpacked] {
				mounted.name, taken[unpacked] = unpacked, true
			}
		}
		entries[i] = mounted
		t.mu.Lock()
		t.mounts[path.Join(name, mounted.name)] = m
		t.mu.Unlock()
	}
	t.mu.Lock()
	t.scannedDirs[name] = onlyRegular
	t.mu.Unlock()
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	return entries, err
}

// A mountEntry is the directory entry of an archive or compressed file. Its name and type are those
// that the FS shows, not those in the base file system.
type mountEntry struct {
	fsys      *FS
	dir, name string
	mode      fs.FileMode
}

func (e mountEntry) Name() string               { return e.name }
func (e mountEntry) Type() fs.FileMode          { return e.mode }
func (e mountEntry) IsDir() bool                { return e.mode.IsDir() }
func (e mountEntry) Info() (fs.FileInfo, error) { return e.fsys.Stat(path.Join(e.dir, e.name)) }

// Problems returns the problems of all archives that have been opened so far, sorted by path.
func (t *FS) Problems() []Problem {
	t.mu.Lock()
	problems := slices.Clone(t.problems)
	opened := make(map[string]*mount)
	for name, m := range t.mounts {
		if m.contents != nil {
			opened[name] = m
		}
	}
	t.mu.Unlock()
	for name, m := range opened {
		for _, p := range m.contents.Problems() {
			if m.isSingleFile() {
				p.Path = "." // report the content under the name of the compressed file
			}
			problems = append(problems, Problem{path.Join(name, p.Path), p.Err})
		}
	}
	if a, ok := t.base.(*archive); ok {
		problems = append(problems, a.problems...)
	}
	slices.SortStableFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Path, b.Path) })
	return problems
}

// Err returns the reason why name, which is an archive or a compressed file by its content or its
// extension, cannot be read completely. It returns nil if name is intact or is an ordinary file.
func (t *FS) Err(name string) error {
	m, rest := t.resolve(name)
	if m != nil && !m.isSingleFile() {
		return t.openMount(m).Err(rest)
	} else if m != nil {
		if problems := t.openMount(m).Problems(); len(problems) > 0 {
			return problems[0].Err
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if a, ok := t.base.(*archive); ok && name == "." {
		return findProblem(a.problems, name)
	} else if probed := t.probed[name]; probed != nil && probed.format.unsupported != "" {
		return probed.unsupportedError()
	} else if hasArchiveExtension(name) || m == nil && trimCompressionExt(name) != name {
		return cmp.Or(findProblem(t.problems, name), errOnlyExtension)
	}
	return nil
}

var errOnlyExtension = errors.New("has the extension of an archive, but is empty or damaged")

// findProblem returns the error of the first of problems that has the path name, or nil.
func findProblem(problems []Problem, name string) error {
	if i := slices.IndexFunc(problems, func(p Problem) bool { return p.Path == name }); i >= 0 {
		return problems[i].Err
	}
	return nil
}

func (m *mount) unsupportedError() error {
	return text.Unsupportedf("compressed with %s, which is not supported: extract the file first", m.format.unsupported)
}

// OpenArchive returns the contents of the archive name in the base file system, whatever its
// extension. For a compressed file, contents has one file and single is true.
//
// The error is ErrNotArchive if the file is neither an archive nor compressed. Any other error
// means that it is unreadable or in an unsupported format.
func (t *FS) OpenArchive(name string) (contents *FS, single bool, err error) {
	m, err := t.probe(name)
	switch {
	case err != nil:
		return nil, false, err
	case m.format.unsupported != "":
		return nil, false, m.unsupportedError()
	case !m.isArchive():
		return nil, false, ErrNotArchive
	}
	return t.openMount(m), m.isSingleFile(), nil
}

// ErrNotArchive is returned by OpenArchive for a file that is neither an archive nor compressed.
var ErrNotArchive = errors.New("not an archive")
