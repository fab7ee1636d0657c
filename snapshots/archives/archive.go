package archives

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"restate-lint/snapshots/text"
)

const (
	maxNameLength = 1024 // bytes in the name of a member
	maxProblems   = 1000 // recorded per archive
)

// An archive is an fs.FS of the members of one archive file.
type archive struct {
	fsys        fs.FS
	path        string // path of the archive file in fsys
	format      format
	budget      *extractionBudget
	cache       *Cache
	cached      cacheEntry
	reextractMu sync.Mutex             // serializes repeated extractions
	nodes       map[string]*memberNode // keyed by cleaned member name
	problems    []Problem
}

// A memberNode is a member or a directory in the tree of an archive. It implements fs.FileInfo.
type memberNode struct {
	name     string // full path within the archive
	mode     fs.FileMode
	children map[string]*memberNode // keyed by base name; nil unless a directory
	index    int                    // position among the archive's members
	size     int64                  // readable bytes, which damage may reduce
}

func (n *memberNode) Name() string       { return path.Base(n.name) }
func (n *memberNode) Size() int64        { return max(n.size, 0) }
func (n *memberNode) Mode() fs.FileMode  { return n.mode | 0o444 }
func (n *memberNode) IsDir() bool        { return n.mode.IsDir() }
func (n *memberNode) ModTime() time.Time { return time.Time{} }
func (n *memberNode) Sys() any           { return nil }

// openArchive indexes the members of the archive file name in fsys. It never fails: an unreadable
// archive is empty and has a Problem that gives the reason.
func openArchive(fsys fs.FS, name string, f format, budget *extractionBudget, cache *Cache) *archive {
	a := &archive{fsys: fsys, path: name, format: f, budget: budget, cache: cache, nodes: make(map[string]*memberNode)}
	a.nodes["."] = &memberNode{name: ".", mode: fs.ModeDir, children: make(map[string]*memberNode)}
	if _, err := a.extract(budget, nil, a.addMember); err != nil {
		a.addProblem(".", describeError(err))
	}
	return a
}

// addProblem records a problem with the member name, or with the archive itself if name is ".".
// Problems beyond maxProblems are dropped.
func (a *archive) addProblem(name, reason string) {
	if len(a.problems) < maxProblems {
		a.problems = append(a.problems, Problem{name, reason})
	}
}

// extract makes one pass over the archive, and caches and returns the content of the wanted
// members, keyed by index. If wanted is nil, it keeps as many small members as fit into the cache.
// It calls visit for each member; damage is the error that prevented reading the member completely,
// or nil.
func (a *archive) extract(
	budget *extractionBudget, wanted map[int]bool, visit func(h memberHeader, n *memberNode, damage error) error,
) (members map[int][]byte, err error) {
	members = make(map[int][]byte)
	var buffer bytes.Buffer
	index, size := -1, int64(0)
	err = walkMembers(a.fsys, a.path, a.format, budget, func(h memberHeader, content io.Reader) error {
		index++
		n := &memberNode{mode: h.mode, index: index, size: h.size}
		var damage error
		if h.mode.IsRegular() && h.linkTarget == "" {
			var kept []byte
			// so that one large member cannot crowd out the small ones after it
			maxKept := (maxCacheBytes - size) / 4
			if wanted[index] {
				maxKept = maxCacheBytes
			} else if wanted != nil {
				maxKept = -1
			}
			kept, n.size, damage = readMember(&buffer, h, content, maxKept)
			if kept != nil {
				members[index] = kept
				size += int64(len(kept))
			}
		}
		if err := visit(h, n, damage); err != nil {
			return err
		}
		if h.size < 0 || errors.Is(damage, budget.errExhausted) {
			return damage
		}
		return nil // zip members are independent; a damaged tar fails again on the next header
	})
	a.cache.put(&a.cached, members, size)
	return members, err
}

// readMember returns the size of the member that r reads, and its content if it has at most
// largeSizeLimit bytes. buffer is scratch space.
func readMember(buffer *bytes.Buffer, h memberHeader, r io.Reader, maxSize int64) (content []byte, size int64, err error) {
	if h.sizeTrusted && h.size > maxSize {
		return nil, h.size, nil
	}
	buffer.Reset()
	size, err = io.CopyN(buffer, r, maxSize+1)
	switch {
	case err == nil:
		rest, err := io.Copy(io.Discard, r)
		return nil, size + rest, err
	case errors.Is(err, io.EOF) && size >= h.size:
		err = nil
	}
	return append([]byte{}, buffer.Bytes()...), size, err
}

// addMember inserts n into the archive's tree under the cleaned name of h. It resolves hard links,
// and records invalid names, name conflicts and damage as problems.
func (a *archive) addMember(h memberHeader, n *memberNode, damage error) error {
	name := cleanMemberName(h.name)
	switch {
	case len(h.name) > maxNameLength:
		a.addProblem(".", fmt.Sprintf("skipped a member whose name is longer than %d bytes: %q", maxNameLength,
			text.Truncate(h.name, 80)))
		return nil
	case n.mode.IsDir():
		_, err := a.ensureDir(name)
		return err
	case name == ".":
		a.addProblem(".", fmt.Sprintf("skipped a member without a name: %q", text.Truncate(h.name, 80)))
		return nil
	case h.linkTarget != "":
		target := a.nodes[cleanMemberName(h.linkTarget)]
		if target == nil || !target.mode.IsRegular() {
			a.addProblem(".", fmt.Sprintf("%q is a link to %q, which does not precede it in the archive",
				text.Truncate(h.name, 80), text.Truncate(h.linkTarget, 80)))
			return nil
		}
		n.index, n.size = target.index, target.size
	}
	parent, err := a.ensureParent(name)
	if err != nil {
		return err
	}
	if existing := a.nodes[name]; existing != nil && existing.mode.IsDir() {
		a.addProblem(name, "both a file and a directory in the archive: the file was skipped")
		return nil
	} else if existing != nil {
		a.addProblem(name, "occurs more than once in the archive: the last occurrence is used")
	}
	switch {
	case damage != nil && n.size < h.size:
		a.addProblem(name, fmt.Sprintf("only %d of %d bytes can be read: %s", n.size, h.size, describeError(damage)))
	// a size of -1 means a compressed file, whose damage is reported for the archive
	case damage != nil && h.size >= 0:
		a.addProblem(name, describeError(damage))
	}
	n.name = name
	a.nodes[name], parent.children[path.Base(name)] = n, n
	return nil
}

// ensureParent charges a new name to the budget and returns its parent directory, creating it if
// necessary.
func (a *archive) ensureParent(name string) (*memberNode, error) {
	parent, err := a.ensureDir(path.Dir(name))
	return parent, cmp.Or(err, a.budget.chargeMember())
}

// ensureDir returns the directory name, creating it and its parents if the archive has no entry for
// them.
func (a *archive) ensureDir(name string) (*memberNode, error) {
	n := a.nodes[name]
	if n != nil && n.mode.IsDir() {
		return n, nil
	}
	parent, err := a.ensureParent(name)
	if err != nil {
		return nil, err
	}
	if n != nil {
		a.addProblem(name, "both a file and a directory in the archive: the file was skipped")
	}
	n = &memberNode{name: name, mode: fs.ModeDir, children: make(map[string]*memberNode)}
	a.nodes[name], parent.children[path.Base(name)] = n, n
	return n, nil
}

// cleanMemberName converts any member name into a valid fs.FS path that stays inside the archive.
func cleanMemberName(rawName string) string {
	name := strings.ReplaceAll(strings.ToValidUTF8(rawName, "\uFFFD"), `\`, "/")
	return cmp.Or(strings.TrimPrefix(path.Clean("/"+name), "/"), ".")
}

// Open opens a regular file, either from the cache or by streaming the archive up to that member.
// Links are not followed.
func (a *archive) Open(name string) (fs.File, error) {
	if _, err := text.RegularSize(a.Stat(name)); err != nil {
		return nil, err
	}
	n := a.nodes[name]
	members, err := a.cachedMembers(n)
	if err != nil {
		return nil, err
	}
	if content, ok := members[n.index]; ok {
		return memFile{bytes.NewReader(content), content, n}, nil
	}
	next, stop := iter.Pull2(func(yield func(memberHeader, io.Reader) bool) {
		err = walkMembers(a.fsys, a.path, a.format, a.budget.reextraction, func(h memberHeader, content io.Reader) error {
			if !yield(h, content) {
				return io.EOF // the file was closed: stop the walk
			}
			return nil
		})
	})
	for range n.index {
		next()
	}
	_, content, ok := next()
	if !ok {
		return nil, err
	}
	return streamedFile{io.LimitReader(content, n.size), stop, n}, nil
}

// cachedMembers returns the cached contents of the archive, keyed by member index. If n is small
// enough for the cache but not in it, the archive is extracted again for n and the members that are
// likely to be read next.
func (a *archive) cachedMembers(n *memberNode) (members map[int][]byte, err error) {
	a.reextractMu.Lock()
	defer a.reextractMu.Unlock()
	members = a.cache.get(&a.cached)
	if _, ok := members[n.index]; !ok && n.size <= maxCacheBytes/4 {
		members, err = a.extract(a.budget.reextraction, a.prefetchIndexes(n), func(memberHeader, *memberNode, error) error { return nil })
		if !errors.Is(err, errReextractLimit) {
			err = nil // the first pass has recorded all other errors as problems
		}
	}
	return members, err
}

// prefetchIndexes returns the indexes of n and of the small members that follow it in name order,
// as far as they fit into the cache. Captures are read in that order.
func (a *archive) prefetchIndexes(n *memberNode) map[int]bool {
	indexes, remaining := make(map[int]bool), maxCacheBytes
	for _, name := range slices.Sorted(maps.Keys(a.nodes)) {
		next := a.nodes[name]
		if name < n.name || !next.mode.IsRegular() || next.size > maxCacheBytes/4 {
			continue
		}
		remaining -= next.size
		if remaining < 0 {
			break
		}
		indexes[next.index] = true
	}
	return indexes
}

// A memFile is an open file whose content is in memory, so it supports random access.
type memFile struct {
	*bytes.Reader
	content []byte
	info    *memberNode
}

// NewMemFile returns an open file with the given name that reads content. The slice is not copied.
func NewMemFile(name string, content []byte) fs.File {
	return memFile{bytes.NewReader(content), content, &memberNode{name: name, size: int64(len(content))}}
}

// Content returns the whole file. The caller must not modify the result.
func (f memFile) Content() []byte { return f.content }

func (f memFile) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f memFile) Close() error               { return nil }

// A streamedFile is an open member that is decompressed on the fly and can only be read
// sequentially.
type streamedFile struct {
	io.Reader
	stop func()
	info *memberNode
}

func (f streamedFile) Stat() (fs.FileInfo, error) { return f.info, nil }

// Close stops the extraction and closes the archive file.
func (f streamedFile) Close() error {
	f.stop()
	return nil
}

// Stat implements fs.StatFS for members and directories. Links are not followed.
func (a *archive) Stat(name string) (fs.FileInfo, error) {
	if n := a.nodes[name]; n != nil {
		return n, nil
	}
	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// ReadDir implements fs.ReadDirFS. The entries are sorted by name.
func (a *archive) ReadDir(name string) ([]fs.DirEntry, error) {
	n := a.nodes[name]
	if n == nil || !n.mode.IsDir() {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrNotExist}
	}
	entries := make([]fs.DirEntry, 0, len(n.children))
	for _, name := range slices.Sorted(maps.Keys(n.children)) {
		entries = append(entries, fs.FileInfoToDirEntry(n.children[name]))
	}
	return entries, nil
}
