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
	maxName     = 1024 // bytes
	maxProblems = 1000 // of one archive
)

// An archive is the file system of what one archive holds.
type archive struct {
	fsys     fs.FS
	path     string // where it lies in fsys
	format   format
	budget   *budget
	memory   *Cache
	small    small
	again    sync.Mutex       // held by who unpacks it once more
	nodes    map[string]*node // by name
	problems []Problem
}

// A node is a directory of an archive, or a member. It is its own fs.FileInfo.
type node struct {
	name     string // the whole one
	mode     fs.FileMode
	children map[string]*node // of a directory
	index    int              // its place among the members
	size     int64            // what can be read, in bytes
}

func (n *node) Name() string       { return path.Base(n.name) }
func (n *node) Size() int64        { return max(n.size, 0) }
func (n *node) Mode() fs.FileMode  { return n.mode | 0o444 }
func (n *node) IsDir() bool        { return n.mode.IsDir() }
func (n *node) ModTime() time.Time { return time.Time{} }
func (n *node) Sys() any           { return nil }

// openArchive reads what an archive holds. It never fails: an archive of which nothing can be read is empty, and says why.
func openArchive(fsys fs.FS, name string, f format, budget *budget, memory *Cache) *archive {
	a := &archive{fsys: fsys, path: name, format: f, budget: budget, memory: memory, nodes: make(map[string]*node)}
	a.nodes["."] = &node{name: ".", mode: fs.ModeDir, children: make(map[string]*node)}
	if _, err := a.unpack(budget, nil, a.add); err != nil {
		a.problem(".", reasonOf(err))
	}
	return a
}

// problem notes what is wrong with a member, or with the archive, whose name is ".".
func (a *archive) problem(name, reason string) {
	if len(a.problems) < maxProblems {
		a.problems = append(a.problems, Problem{name, reason})
	}
}

// unpack goes through the archive, and returns and holds the wanted members; nil wants as many small ones as there is room for. It calls visit for
// each member; the damage is why it cannot be read as a whole.
func (a *archive) unpack(budget *budget, wanted map[int]bool, visit func(h header, n *node, damage error) error) (members map[int][]byte, err error) {
	members = make(map[int][]byte)
	var buffer bytes.Buffer
	index, size := -1, int64(0)
	err = walk(a.fsys, a.path, a.format, budget, func(h header, content io.Reader) error {
		index++
		n := &node{mode: h.mode, index: index, size: h.size}
		var damage error
		if h.mode.IsRegular() && h.target == "" {
			var kept []byte
			room := (maxHeld - size) / 4 // a large member never takes the room of all small ones behind it
			if wanted[index] {
				room = maxHeld
			} else if wanted != nil {
				room = -1
			}
			kept, n.size, damage = take(&buffer, h, content, room)
			if kept != nil {
				members[index] = kept
				size += int64(len(kept))
			}
		}
		if err := visit(h, n, damage); err != nil {
			return err
		}
		if h.size < 0 || errors.Is(damage, budget.spent) {
			return damage
		}
		return nil // a member of a zip does not need those before it; a tar fails again
	})
	a.memory.hold(&a.small, members, size)
	return members, err
}

// take returns the size of a member, and its content if there is room for it.
func take(buffer *bytes.Buffer, h header, r io.Reader, room int64) (content []byte, size int64, err error) {
	if h.sure && h.size > room {
		return nil, h.size, nil
	}
	buffer.Reset()
	size, err = io.CopyN(buffer, r, room+1)
	switch {
	case err == nil:
		rest, err := io.Copy(io.Discard, r)
		return nil, size + rest, err
	case errors.Is(err, io.EOF) && size >= h.size:
		err = nil
	}
	return append([]byte{}, buffer.Bytes()...), size, err
}

// add takes up a member under a name of its archive.
func (a *archive) add(h header, n *node, damage error) error {
	name := clean(h.name)
	switch {
	case len(h.name) > maxName:
		a.problem(".", fmt.Sprintf("a member has a name of more than %d bytes, and is left out: %q", maxName, text.Shorten(h.name, 80)))
		return nil
	case n.mode.IsDir():
		_, err := a.directory(name)
		return err
	case name == ".":
		a.problem(".", fmt.Sprintf("a member has no name, and is left out: %q", text.Shorten(h.name, 80)))
		return nil
	case h.target != "":
		target := a.nodes[clean(h.target)]
		if target == nil || !target.mode.IsRegular() {
			a.problem(".", fmt.Sprintf("%q is a link to %q, which is not in the archive before it", text.Shorten(h.name, 80), text.Shorten(h.target, 80)))
			return nil
		}
		n.index, n.size = target.index, target.size
	}
	parent, err := a.parent(name)
	if err != nil {
		return err
	}
	if before := a.nodes[name]; before != nil && before.mode.IsDir() {
		a.problem(name, "it is a file and a directory: the file is left out")
		return nil
	} else if before != nil {
		a.problem(name, "it stands in the archive more than once: the last one counts")
	}
	switch {
	case damage != nil && n.size < h.size:
		a.problem(name, fmt.Sprintf("only %d of %d bytes can be read: %s", n.size, h.size, reasonOf(damage)))
	case damage != nil && h.size >= 0: // otherwise it is all of the archive
		a.problem(name, reasonOf(damage))
	}
	n.name = name
	a.nodes[name], parent.children[path.Base(name)] = n, n
	return nil
}

// parent counts a new name, and returns the directory that it is in.
func (a *archive) parent(name string) (*node, error) {
	parent, err := a.directory(path.Dir(name))
	return parent, cmp.Or(err, a.budget.member())
}

// directory returns a directory, which need not have been mentioned.
func (a *archive) directory(name string) (*node, error) {
	n := a.nodes[name]
	if n != nil && n.mode.IsDir() {
		return n, nil
	}
	parent, err := a.parent(name)
	if err != nil {
		return nil, err
	}
	if n != nil {
		a.problem(name, "it is a file and a directory: the file is left out")
	}
	n = &node{name: name, mode: fs.ModeDir, children: make(map[string]*node)}
	a.nodes[name], parent.children[path.Base(name)] = n, n
	return n, nil
}

// clean makes a path within the archive of whatever a member is called.
func clean(label string) string {
	name := strings.ReplaceAll(strings.ToValidUTF8(label, "\uFFFD"), `\`, "/")
	return cmp.Or(strings.TrimPrefix(path.Clean("/"+name), "/"), ".")
}

// Open opens a regular file: in memory, or by unpacking the archive up to it. Links are not followed.
func (a *archive) Open(name string) (fs.File, error) {
	if _, err := text.RegularSize(a.Stat(name)); err != nil {
		return nil, err
	}
	n := a.nodes[name]
	members, err := a.held(n)
	if err != nil {
		return nil, err
	}
	if content, ok := members[n.index]; ok {
		return held{bytes.NewReader(content), content, n}, nil
	}
	next, stop := iter.Pull2(func(yield func(header, io.Reader) bool) {
		err = walk(a.fsys, a.path, a.format, a.budget.again, func(h header, content io.Reader) error {
			if !yield(h, content) {
				return io.EOF // nobody wants the next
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
	return streamed{io.LimitReader(content, n.size), stop, n}, nil
}

// held returns small members. If this one is not among them, it unpacks the archive again for it and for those that will be read next.
func (a *archive) held(n *node) (members map[int][]byte, err error) {
	a.again.Lock()
	defer a.again.Unlock()
	members = a.memory.members(&a.small)
	if _, ok := members[n.index]; !ok && n.size <= maxHeld/4 {
		members, err = a.unpack(a.budget.again, a.following(n), func(header, *node, error) error { return nil })
		if !errors.Is(err, errAgain) {
			err = nil // all others are problems already
		}
	}
	return members, err
}

// following are the places of a member and of the small ones after it by name, which is the order in which captures are read. There is room for them.
func (a *archive) following(n *node) map[int]bool {
	places, room := make(map[int]bool), maxHeld
	for _, name := range slices.Sorted(maps.Keys(a.nodes)) {
		next := a.nodes[name]
		if name < n.name || !next.mode.IsRegular() || next.size > maxHeld/4 {
			continue
		}
		room -= next.size
		if room < 0 {
			break
		}
		places[next.index] = true
	}
	return places
}

// A held file can be read at any place.
type held struct {
	*bytes.Reader
	content []byte
	info    *node
}

// Held returns a text in memory as an open file.
func Held(name string, content []byte) fs.File {
	return held{bytes.NewReader(content), content, &node{name: name, size: int64(len(content))}}
}

// Content is all of the file. Nobody may change it.
func (f held) Content() []byte { return f.content }

func (f held) Stat() (fs.FileInfo, error) { return f.info, nil }
func (f held) Close() error               { return nil }

// A streamed file can be read from its beginning on.
type streamed struct {
	io.Reader
	stop func()
	info *node
}

func (f streamed) Stat() (fs.FileInfo, error) { return f.info, nil }

// Close ends unpacking.
func (f streamed) Close() error {
	f.stop()
	return nil
}

// Stat describes a member, or a directory. Links are not followed.
func (a *archive) Stat(name string) (fs.FileInfo, error) {
	if n := a.nodes[name]; n != nil {
		return n, nil
	}
	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// ReadDir lists a directory.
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
