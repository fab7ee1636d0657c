package load

import (
	"path"
	"slices"
	"strings"

	"restate-lint/internal/lists"
)

// combine returns the captures at and below d. own is the capture that d is, or nil, and below are
// the captures in its subfolders.
func (s *search) combine(d *folder, own *candidate, below []*candidate) []*candidate {
	isNamedDirectory := d == s.root && !d.isArchive && !s.isRecursive
	switch {
	case own != nil:
		below = s.adoptOnlyStore(own, below)
		s.attach(own, d, below)
		return append(s.splitDumps(own, d), below...)
	case s.isCopiedBucket(d, below):
		return s.merge(d, below)
	case isNamedDirectory && isOneClusterOnDisk(below):
		return s.merge(d, below)
	case d.isArchive && len(below) == 1 && isOneClusterOnDisk(below):
		return s.merge(unwrap(d, below[0]), below)
	}
	return below
}

// attach adds the evidence in the subfolders of d to c, the capture at d. It leaves out subfolders
// that lead to one of the captures others, to which their evidence may belong.
func (s *search) attach(c *candidate, d *folder, others []*candidate) {
	hasCapture := make(map[string]bool)
	for _, other := range others {
		hasCapture[d.entryToward(other.loc.dir)] = true
	}
	for _, sub := range d.folders {
		if hasCapture[sub.name()] {
			continue
		}
		files := s.freeFiles(sub)
		c.take(lists.Filter(files, func(f *file) bool { return s.role(f).isAttachment() }))
		if configs := s.withRole(files, roleConfig); len(configs) > 0 { // they may describe another cluster
			name := d.relative(configs[0].path)
			c.skip(name, "a server configuration: move it into the directory config to include it")
		}
	}
}

// adoptOnlyStore moves a copy of a metadata store from the captures below c into c, if there is no
// other copy, and no other capture in the same subfolder. It returns the remaining captures.
func (s *search) adoptOnlyStore(c *candidate, below []*candidate) []*candidate {
	copies := lists.Filter(below, func(other *candidate) bool { return other.kind == roleStore })
	if len(copies) != 1 {
		return below
	}
	rest := lists.Filter(below, func(other *candidate) bool {
		return c.loc.entryToward(other.loc.dir) != c.loc.entryToward(copies[0].loc.dir)
	})
	if len(rest) != len(below)-1 || len(s.withRole(c.files, roleStore)) > 0 {
		return below
	}
	c.absorb(copies[0])
	return rest
}

// absorb adds other, a capture below c, to c.
func (c *candidate) absorb(other *candidate) {
	c.kind = max(c.kind, other.kind)
	c.files = append(c.files, other.files...)
	for _, gap := range other.skipped {
		c.skip(path.Join(c.loc.relative(other.loc.dir), string(gap.Source)), gap.Reason)
	}
}

// isCopiedBucket reports whether d is the copy of one cluster's bucket: the only capture below it
// is a metadata store, and there are partition snapshots beside that.
func (s *search) isCopiedBucket(d *folder, below []*candidate) bool {
	return len(below) == 1 && below[0].kind == roleStore && len(d.folders) > 1 &&
		len(s.withRole(s.freeFiles(d.folders...), roleRepository, roleSnapshotData)) > 0
}

// isOneClusterOnDisk reports whether captures are a single store, or are all RocksDB databases.
func isOneClusterOnDisk(captures []*candidate) bool {
	if len(captures) == 1 && captures[0].kind == roleStore {
		return true
	}
	return len(captures) > 0 && lists.All(captures, func(c *candidate) bool { return c.kind == roleDatabase })
}

// merge returns a single capture at d that consists of parts, which are all captures below d, and
// of the evidence around them.
func (s *search) merge(d *folder, parts []*candidate) []*candidate {
	c := &candidate{loc: d.location}
	for _, part := range parts {
		c.absorb(part)
	}
	s.takeFolders(c, s.subfolders(d, exportDirs...)...)
	s.takeFiles(c, d)
	s.attach(c, d, nil)
	return []*candidate{c}
}

// unwrap descends from d through folders that have only one subfolder, and stops above c.
func unwrap(d *folder, c *candidate) *folder {
	folders := lists.Filter(d.folders, func(sub *folder) bool { return sub.name() != "__MACOSX" })
	if len(folders) != 1 || !strings.HasPrefix(c.loc.dir, folders[0].dir+"/") {
		return d
	}
	return unwrap(folders[0], c)
}

// splitDumps returns c, the capture at d, unless several files in d are status dumps. Then each
// dump is a capture, and so are the remaining files if they include a document or a store.
func (s *search) splitDumps(c *candidate, d *folder) (captures []*candidate) {
	isDump := func(f *file) bool { return f.role == roleDump && path.Dir(f.path) == d.dir }
	for _, f := range lists.Filter(d.files, isDump) {
		captures = append(captures, singleFileCandidate(d, f))
	}
	if len(captures) < 2 {
		return []*candidate{c}
	}
	c.files = slices.DeleteFunc(c.files, isDump)
	c.kind = s.kindOf(c.files)
	if c.kind >= roleStore {
		captures = append(captures, c)
	}
	return captures
}

// singleFileCandidate returns a capture that consists of f, a file in d, and is named after it.
func singleFileCandidate(d *folder, f *file) *candidate {
	c := &candidate{loc: d.child(path.Base(f.path)), kind: f.role, files: []*file{f}}
	c.loc.dir = d.dir
	return c
}
