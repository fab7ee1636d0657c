package archives

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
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
	maxReadErrors = 1000 // recorded per archive
)

// An archive is an fs.FS of the members of one archive file.
type archive struct {
	fsys       fs.FS
	path       string // path of the archive file in fsys
	whole      []byte // the whole file if it is a small uncompressed tar archive, or nil
	budget     *extractionBudget
	nodes      map[string]*memberNode // keyed by cleaned member name
	readErrors []ReadError
}

// A memberNode is a member or a directory in the tree of an archive. It implements fs.FileInfo.
type memberNode struct {
	name     string // full path within the archive
	mode     fs.FileMode
	children map[string]*memberNode // keyed by base name; nil unless a directory
	content
	// refusal is set if the member exceeds a limit. A reader then gets this error after the content, so
	// that the member does not pass for a truncated file.
	refusal error
}

func (n *memberNode) Name() string       { return path.Base(n.name) }
func (n *memberNode) Mode() fs.FileMode  { return n.mode | 0o444 }
func (n *memberNode) IsDir() bool        { return n.mode.IsDir() }
func (n *memberNode) ModTime() time.Time { return time.Time{} }
func (n *memberNode) Sys() any           { return nil }

// Size counts one more byte for a member that exceeds a limit, so that every reader reaches the error.
func (n *memberNode) Size() int64 {
	if n.refusal != nil {
		return n.size + 1
	}
	return n.size
}

// ReadAt implements io.ReaderAt for a member that exceeds a limit.
func (n *memberNode) ReadAt(p []byte, offset int64) (count int, err error) {
	kept := io.ReaderAt(bytes.NewReader(n.memory))
	if n.file != nil {
		kept = io.NewSectionReader(n.file, n.offset, n.size)
	}
	if count, err = kept.ReadAt(p, offset); errors.Is(err, io.EOF) {
		err = n.refusal
	}
	return count, err
}

// openArchive reads the named archive file of fsys in one pass, and indexes its members. Members
// that cannot be read directly from the file later are copied into the given storage. openArchive
// never fails: an unreadable archive is empty, and has a ReadError that gives the reason.
func openArchive(fsys fs.FS, name string, kind format, budget *extractionBudget, kept *storage) *archive {
	a := &archive{fsys: fsys, path: name, budget: budget, nodes: make(map[string]*memberNode)}
	a.nodes["."] = &memberNode{name: ".", mode: fs.ModeDir, children: make(map[string]*memberNode)}
	if kind.container == tarContainer && kind.compression == "" {
		a.whole = kept.loadIfSmall(text.NewSource(fsys, name))
	}
	room := kept.roomWithoutFile()
	fitsInMemory := sync.OnceValue(func() bool { return !a.expandsBeyond(kind, room) })
	err := a.walkMembers(kind, func(header memberHeader, body io.Reader) error {
		return a.readMember(header, body, func(body io.Reader) (content, error) { return kept.add(body, fitsInMemory) })
	})
	if errors.Is(err, errTooManyMembers) { // checking the first files would delay the refusal by minutes
		clear(a.nodes["."].children)
		a.nodes, a.readErrors = map[string]*memberNode{".": a.nodes["."]}, nil
	}
	if err != nil && kind.container != noContainer && errors.Is(describeError(err), errEndsEarly) {
		a.readErrors = slices.Insert(a.readErrors, 0, ReadError{".", ErrTruncated})
	} else if errors.Is(err, zip.ErrFormat) { // the central directory is at the end
		a.addReadError(".", truncatedError{describeError(err)})
	} else if err != nil {
		a.addReadError(".", describeError(err))
	}
	return a
}

// expandsBeyond reports whether the members of the archive have more than limit bytes in all. It keeps
// none of them, and does not use up the budget.
func (a *archive) expandsBeyond(kind format, limit int64) bool {
	probe := &archive{fsys: a.fsys, path: a.path, budget: newBudget(limit)}
	err := probe.walkMembers(kind, func(header memberHeader, body io.Reader) error {
		if header.isOnlyMember() {
			header.size, _ = io.CopyN(io.Discard, body, limit+1) // the pass that keeps it reports damage
		}
		if limit -= header.size; limit < 0 {
			return errNoRoom
		}
		return nil
	})
	return errors.Is(err, errNoRoom)
}

// openFile opens the archive file itself.
func (a *archive) openFile() (fs.File, error) {
	if a.whole != nil {
		return NewMemFile(a.path, a.whole), nil
	}
	return a.fsys.Open(a.path)
}

// readMember adds the member with the given header and body to the archive, and stores it with keep if
// it needs a copy. It returns an error if no further member can be read.
func (a *archive) readMember(header memberHeader, body io.Reader, keep func(io.Reader) (content, error)) error {
	node := &memberNode{mode: header.mode, content: content{offset: header.offset, size: header.size}}
	var damage error
	needsCopy := header.mode.IsRegular() && header.linkTarget == "" && header.offset == 0
	if needsCopy {
		node.content, damage = keep(body)
		if damage == nil && node.size < header.size {
			damage = io.ErrUnexpectedEOF
		}
	}
	if errors.Is(damage, errSizeLimit) || errors.Is(damage, errNoRoom) {
		node.refusal = damage
	}
	if err := a.addMember(header, node, damage); err != nil {
		return err
	}
	if header.isOnlyMember() || node.refusal != nil {
		return damage
	}
	return nil // zip members are independent; a damaged tar fails again on the next header
}

// addReadError records that the named member could not be read. The name "." means the archive
// itself. Errors beyond maxReadErrors are dropped, unless the error says that the reading of the
// whole archive stopped at a limit.
func (a *archive) addReadError(name string, err error) {
	endsPass := name == "." && errors.Is(err, errors.ErrUnsupported)
	if len(a.readErrors) < maxReadErrors || endsPass {
		a.readErrors = append(a.readErrors, ReadError{name, err})
	}
}

// addMember inserts node into the archive's tree under the cleaned name of header. It resolves hard
// links, and records invalid names, name conflicts and damage as read errors.
func (a *archive) addMember(header memberHeader, node *memberNode, damage error) error {
	name := cleanMemberName(header.name)
	switch {
	case len(header.name) > maxNameLength:
		a.addReadError(".", fmt.Errorf("skipped a member whose name is longer than 1,024 bytes: %q",
			text.Truncate(header.name, 80)))
		return nil
	case node.mode.IsDir():
		_, err := a.ensureDir(name)
		return err
	case name == ".":
		a.addReadError(".", fmt.Errorf("skipped a member without a name: %q", text.Truncate(header.name, 80)))
		return nil
	case header.linkTarget != "":
		target := a.nodes[cleanMemberName(header.linkTarget)]
		if target == nil || !target.mode.IsRegular() {
			a.addReadError(".", fmt.Errorf("%q is a link to %q, which does not precede it in the archive",
				text.Truncate(header.name, 80), text.Truncate(header.linkTarget, 80)))
			return nil
		}
		node.content = target.content
	}
	parent, err := a.ensureParent(name)
	if err != nil {
		return err
	}
	if existing := a.nodes[name]; existing != nil && existing.mode.IsDir() {
		a.addReadError(name, errFileAndDirectory)
		return nil
	} else if existing != nil {
		a.addReadError(name, errors.New("occurs more than once in the archive: the last occurrence is used"))
	}
	if damage != nil && !header.isOnlyMember() { // a compressed file's damage is that of the archive
		a.addReadError(name, describeDamage(damage, node.size, header.size))
	}
	node.name = name
	a.nodes[name] = node
	parent.children[path.Base(name)] = node
	return nil
}

// describeDamage returns the error to report for a damaged member of an archive. If fewer bytes
// were readable than the archive declares for the member, the error states both numbers.
func describeDamage(damage error, readable, declared int64) error {
	if readable < declared {
		return fmt.Errorf("only %d of %d bytes can be read: %w", readable, declared, describeError(damage))
	}
	return describeError(damage)
}

// ensureParent returns the parent directory for a new member with the given name, and creates that
// directory if necessary. It also counts the new member against the archive's extraction budget.
func (a *archive) ensureParent(name string) (*memberNode, error) {
	parent, err := a.ensureDir(path.Dir(name))
	return parent, cmp.Or(err, a.budget.chargeMember())
}

// ensureDir returns the directory name, creating it and its parents if the archive has no entry for
// them.
func (a *archive) ensureDir(name string) (*memberNode, error) {
	node := a.nodes[name]
	if node != nil && node.mode.IsDir() {
		return node, nil
	}
	parent, err := a.ensureParent(name)
	if err != nil {
		return nil, err
	}
	if node != nil {
		a.addReadError(name, errFileAndDirectory)
	}
	node = &memberNode{name: name, mode: fs.ModeDir, children: make(map[string]*memberNode)}
	a.nodes[name] = node
	parent.children[path.Base(name)] = node
	return node, nil
}

// cleanMemberName converts any member name into a valid fs.FS path that stays inside the archive.
func cleanMemberName(rawName string) string {
	name := strings.ReplaceAll(strings.ToValidUTF8(rawName, "\uFFFD"), `\`, "/")
	return cmp.Or(strings.TrimPrefix(path.Clean("/"+name), "/"), ".")
}

// Open opens a regular file, which supports Seek and ReadAt. Links are not followed.
func (a *archive) Open(name string) (fs.File, error) {
	if _, err := text.RegularSize(a.Stat(name)); err != nil {
		return nil, err
	}
	node := a.nodes[name]
	switch {
	case node.refusal != nil:
		return sectionFile{io.NewSectionReader(node, 0, node.Size()), nil, node}, nil //nolint:nilerr // a read past the kept part returns it
	case node.memory != nil:
		return memFile{bytes.NewReader(node.memory), node.memory, node}, nil
	case node.file != nil:
		return sectionFile{io.NewSectionReader(node.file, node.offset, node.size), nil, node}, nil
	case a.whole != nil: // walkTar gives an offset only to a member that ends within the file
		member := slices.Clip(a.whole[node.offset : node.offset+node.size])
		return memFile{bytes.NewReader(member), member, node}, nil
	}
	file, err := a.fsys.Open(a.path)
	if err != nil {
		return nil, err
	}
	whole, ok := file.(io.ReaderAt)
	if !ok {
		return nil, errors.Join(errSequential, file.Close())
	}
	return sectionFile{io.NewSectionReader(whole, node.offset, node.size), file, node}, nil
}

// Stat implements fs.StatFS for members and directories. Links are not followed.
func (a *archive) Stat(name string) (fs.FileInfo, error) {
	if node := a.nodes[name]; node != nil {
		return node, nil
	}
	return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
}

// ReadDir implements fs.ReadDirFS. The entries are sorted by name.
func (a *archive) ReadDir(name string) ([]fs.DirEntry, error) {
	node := a.nodes[name]
	if node == nil || !node.mode.IsDir() {
		return nil, &fs.PathError{Op: "readdir", Path: name, Err: fs.ErrNotExist}
	}
	entries := make([]fs.DirEntry, 0, len(node.children))
	for _, name := range slices.Sorted(maps.Keys(node.children)) {
		entries = append(entries, fs.FileInfoToDirEntry(node.children[name]))
	}
	return entries, nil
}
