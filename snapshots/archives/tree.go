package archives

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots/text"
)

// maxDepth is how many archives lie in one another at most.
const maxDepth = 2

// A FS is a file system in which archives look like directories of the same name, and compressed files like files that
// are called without what their compression adds to a name: "a.json" for "a.json.gz", unless there is one. Archives are
// opened when they are asked for.
type FS struct {
	base   fs.FS
	depth  int     // in how many archives it lies
	budget *budget // of the outermost of them; nil if it lies in none
	memory *Cache

	mu       sync.Mutex
	known    map[string]*mount // by their names in the base
	mounts   map[string]*mount // those that are archives, by their names in the tree
	listed   map[string]bool   // the directories of the base whose files are known; true if they have no link, pipe or device
	problems []Problem
}

// A mount is a file of the base that was looked into.
type mount struct {
	name   string // in the base
	format format
	budget *budget
	once   sync.Once
	inside *FS
}

// NewTree returns the tree of a file system.
func NewTree(base fs.FS, memory *Cache) *FS {
	return &FS{base: base, memory: memory, known: make(map[string]*mount), mounts: make(map[string]*mount), listed: make(map[string]bool)}
}

// open opens an archive, the first time that somebody wants what is in it.
func (t *FS) open(m *mount) *FS {
	m.once.Do(func() {
		inside := NewTree(openArchive(t.base, m.name, m.format, m.budget, t.memory), t.memory)
		inside.depth, inside.budget = t.depth+1, m.budget
		t.mu.Lock()
		defer t.mu.Unlock()
		m.inside = inside
	})
	return m.inside
}

// look finds out what a file of the base is.
func (t *FS) look(name string) (*mount, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if m := t.known[name]; m != nil {
		return m, nil
	}
	m := &mount{name: name, budget: t.budget}
	size, err := text.RegularSize(fs.Stat(t.base, name)) // opening a pipe may take for ever
	if m.budget == nil {
		m.budget = newBudget(size)
	}
	if size > 0 {
		m.format, err = formatOf(t.base, name, m.budget)
	}
	if err != nil {
		return nil, err
	}
	t.known[name] = m
	if m.isArchive() && t.depth == maxDepth {
		t.problems = append(t.problems, Problem{name, errDepth.Error()})
		m.format = format{}
	}
	return m, nil
}

func (m *mount) isArchive() bool { return m.format != format{} && m.format.foreign == "" }

// isFile is true for a compressed file.
func (m *mount) isFile() bool { return m.format.container == noContainer }

// IsArchive reports whether a directory is an archive.
func (t *FS) IsArchive(name string) bool {
	m, rest := t.enter(name)
	return m != nil && !m.isFile() && (rest == "." || t.open(m).IsArchive(rest))
}

// enter returns the archive that a name leads into, and what the name is there; nil if it leads into none.
func (t *FS) enter(name string) (m *mount, rest string) {
	dir, end := ".", -1
	for step := range strings.SplitSeq(name, "/") {
		t.mu.Lock()
		_, listed := t.listed[dir]
		t.mu.Unlock()
		if !listed {
			if _, err := t.list(dir); err != nil {
				break
			}
		}
		end += 1 + len(step)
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

// in does something where a name leads to.
func in[T any](t *FS, operation, name string, do func(fsys fs.FS, name string) (T, error)) (result T, err error) {
	if !fs.ValidPath(name) {
		return result, &fs.PathError{Op: operation, Path: name, Err: fs.ErrInvalid}
	}
	m, rest := t.enter(name)
	switch {
	case m == nil:
		return do(t.base, name)
	case !m.isFile():
		return do(t.open(m), rest)
	}
	base := t.open(m).base
	if only, err := fs.ReadDir(base, "."); err == nil && len(only) == 1 && rest == "." {
		return do(base, only[0].Name())
	}
	return result, &fs.PathError{Op: operation, Path: name, Err: fs.ErrNotExist}
}

// Open opens a regular file or a directory.
func (t *FS) Open(name string) (fs.File, error) {
	f, _, err := t.OpenRegular(name)
	if err == nil {
		return f, nil
	}
	if info, _ := t.Stat(name); info != nil && info.IsDir() {
		entries, err := t.ReadDir(name)
		return &directory{Held(name, nil), info, entries}, err
	}
	return nil, err
}

// OpenRegular opens a regular file; see text.OpenRegular. Where the listing has nothing that must not be opened, it asks the open file what it is: that
// is much quicker than asking by name.
func (t *FS) OpenRegular(name string) (f fs.File, size int64, err error) {
	f, err = in(t, "open", name, func(fsys fs.FS, inner string) (f fs.File, err error) {
		t.mu.Lock()
		plain := t.listed[path.Dir(name)]
		t.mu.Unlock()
		if !plain {
			f, size, err = text.OpenRegular(fsys, inner)
			return f, err
		}
		if disk, ok := fsys.(interface{ ReadSmall(name string) []byte }); ok {
			if content := disk.ReadSmall(inner); content != nil {
				size = int64(len(content))
				return Held(inner, content), nil
			}
		}
		if f, err = fsys.Open(inner); err != nil {
			return nil, err
		}
		if size, err = text.RegularSize(f.Stat()); err != nil {
			_ = f.Close() // nothing was read
		}
		return f, err
	})
	if err == nil && size == 0 { // it is never read: a link may lead to a file such as /proc/kmsg, which has no size and no end
		return Held(name, []byte{}), 0, f.Close()
	}
	return f, size, err
}

// A directory is an open one. It reads what the tree lists.
type directory struct {
	fs.File
	info    fs.FileInfo
	entries []fs.DirEntry
}

// Stat describes the directory.
func (d *directory) Stat() (fs.FileInfo, error) { return d.info, nil }

// ReadDir returns the next entries, as fs.ReadDirFile wants it.
func (d *directory) ReadDir(n int) ([]fs.DirEntry, error) {
	if n <= 0 {
		n = len(d.entries)
	} else if len(d.entries) == 0 {
		return nil, io.EOF
	}
	next := d.entries[:min(n, len(d.entries))]
	d.entries = d.entries[len(next):]
	return next, nil
}

// Stat describes a file or a directory. An archive is opened for it.
func (t *FS) Stat(name string) (fs.FileInfo, error) {
	info, err := in(t, "stat", name, fs.Stat)
	if err != nil {
		return nil, err
	}
	return named{info, path.Base(name)}, nil
}

// A named file is called differently in the file system beneath.
type named struct {
	fs.FileInfo
	name string
}

func (n named) Name() string { return n.name }

// textExtensions are those of files that are not looked into: there are many of them, and looking costs more than all else
// that it takes to find a snapshot. Whoever reads one can tell from its head that it is packed nevertheless: see IsPacked.
var textExtensions = []string{".json", ".jsonl", ".toml", ".txt", ".md", ".stderr", ".yaml", ".yml", ".sst", ".log", ".cluster-marker"}

// ReadDir lists a directory or an archive. It looks into every regular file that is not called like a text.
func (t *FS) ReadDir(name string) ([]fs.DirEntry, error) {
	m, rest := t.enter(name)
	if m == nil {
		return t.list(name)
	}
	if m.isFile() {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: errors.New("not a directory")}
	}
	return t.open(m).ReadDir(rest)
}

// list lists a directory of the base.
func (t *FS) list(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(t.base, name)
	if err != nil && len(entries) == 0 {
		return nil, err
	}
	taken, plain := make(map[string]bool, len(entries)), true
	for _, e := range entries {
		plain = plain && (e.IsDir() || e.Type().IsRegular())
		taken[e.Name()] = true
	}
	for i, e := range entries {
		if e.IsDir() || slices.Contains(textExtensions, path.Ext(e.Name())) {
			continue
		}
		m, err := t.look(path.Join(name, e.Name()))
		if err != nil || !m.isArchive() {
			continue
		}
		shown := entry{t, name, e.Name(), fs.ModeDir}
		if m.isFile() {
			shown.mode = 0
			if unpacked := unpackedName(e.Name()); !taken[unpacked] {
				shown.name, taken[unpacked] = unpacked, true
			}
		}
		entries[i] = shown
		t.mu.Lock()
		t.mounts[path.Join(name, shown.name)] = m
		t.mu.Unlock()
	}
	t.mu.Lock()
	t.listed[name] = plain
	t.mu.Unlock()
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	return entries, err
}

// An entry of a directory that is another one in the file system beneath.
type entry struct {
	t         *FS
	dir, name string
	mode      fs.FileMode
}

func (e entry) Name() string               { return e.name }
func (e entry) Type() fs.FileMode          { return e.mode }
func (e entry) IsDir() bool                { return e.mode.IsDir() }
func (e entry) Info() (fs.FileInfo, error) { return e.t.Stat(path.Join(e.dir, e.name)) }

// Problems are those of the archives that were opened so far, sorted by path.
func (t *FS) Problems() []Problem {
	t.mu.Lock()
	problems := slices.Clone(t.problems)
	opened := make(map[string]*mount)
	for name, m := range t.mounts {
		if m.inside != nil {
			opened[name] = m
		}
	}
	t.mu.Unlock()
	for name, m := range opened {
		for _, p := range m.inside.Problems() {
			if m.isFile() {
				p.Path = "." // it is its only file
			}
			problems = append(problems, Problem{path.Join(name, p.Path), p.Reason})
		}
	}
	if a, ok := t.base.(*archive); ok {
		problems = append(problems, a.problems...)
	}
	slices.SortStableFunc(problems, func(a, b Problem) int { return cmp.Compare(a.Path, b.Path) })
	return problems
}

// Enter returns the tree of what an archive holds, which may be a compressed file: it holds one file, and single is true.
// The error of what is no archive is ErrNotArchive; others say why it cannot be opened.
func (t *FS) Enter(name string) (inside *FS, single bool, err error) {
	m, err := t.look(name)
	switch {
	case err != nil:
		return nil, false, err
	case m.format.foreign != "":
		return nil, false, fmt.Errorf("packed with %s, which is not read: unpack it first", m.format.foreign)
	case !m.isArchive():
		return nil, false, ErrNotArchive
	}
	return t.open(m), m.isFile(), nil
}

// ErrNotArchive says that a file is no archive.
var ErrNotArchive = errors.New("not an archive")
