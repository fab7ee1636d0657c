package load

import (
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
)

// combine returns the final list of captures at and below dir, after joining the parts that belong
// to one cluster, such as the data directories of several nodes. own is the capture in dir itself,
// or nil if dir is not a capture. below lists the captures that were found in its subfolders.
func (s *search) combine(dir *folder, own *candidate, below []*candidate) []*candidate {
	isNamedDirectory := dir == s.root && !dir.isArchive && !s.isRecursive
	switch {
	case own != nil:
		below = s.adoptOnlyStore(own, below)
		s.attach(own, dir, below)
		return append(s.splitDumps(own, dir), below...)
	case s.isCopiedBucket(dir, below):
		return s.merge(dir, below)
	case isNamedDirectory && isOneClusterOnDisk(below):
		return s.merge(dir, below)
	case dir.isArchive && len(below) == 1 && isOneClusterOnDisk(below):
		return s.merge(unwrap(dir, below[0]), below)
	}
	return below
}

// attach adds the server logs, bucket listings, partition snapshots and node lists in the
// subfolders of dir to the capture at dir. A server configuration there is recorded as skipped.
// attach ignores each subfolder that contains one of the other captures, because its evidence may
// belong to that capture.
func (s *search) attach(capture *candidate, dir *folder, others []*candidate) {
	hasCapture := make(map[string]bool)
	for _, other := range others {
		hasCapture[dir.entryToward(other.loc.dir)] = true
	}
	for _, sub := range dir.folders {
		if hasCapture[sub.name()] {
			continue
		}
		files := s.freeFiles(sub)
		capture.take(lists.Filter(files, func(f *file) bool { return s.role(f).isAttachment() }))
		for _, list := range s.withRole(files, roleNodeList) {
			list.role = roleNearbyNodeList
			capture.take([]*file{list})
		}
		if configs := s.withRole(files, roleConfig, roleInvalidConfig); len(configs) > 0 { // they may describe another cluster
			name := dir.relative(configs[0].path)
			capture.skip(name, "a server configuration: move it into the directory config to include it")
		}
	}
}

// adoptOnlyStore merges a copy of a metadata store from a subfolder into the given capture. The
// argument below holds what the search found in the subfolders, where such a copy counts as a
// capture of its own. The result is that list without the merged copy.
//
// Nothing is merged if there is a second copy, in a subfolder or in the capture itself, or if the
// subfolder with the copy contains another capture.
func (s *search) adoptOnlyStore(capture *candidate, below []*candidate) []*candidate {
	copies := lists.Filter(below, func(other *candidate) bool { return other.kind == roleStore })
	if len(copies) != 1 {
		return below
	}
	subfolder := capture.loc.entryToward(copies[0].loc.dir)
	isInSubfolder := func(other *candidate) bool { return capture.loc.entryToward(other.loc.dir) == subfolder }
	inSubfolder, rest := lists.Split(below, isInSubfolder)
	if len(inSubfolder) > 1 || len(s.withRole(capture.files, roleStore)) > 0 {
		return below
	}
	capture.absorb(copies[0])
	return rest
}

// absorb adds the files and the gaps of other, a capture in a subfolder of c, to c.
func (c *candidate) absorb(other *candidate) {
	c.kind = max(c.kind, other.kind)
	c.files = append(c.files, other.files...)
	for _, gap := range other.skipped {
		c.skip(path.Join(c.loc.relative(other.loc.dir), string(gap.Source)), gap.Reason)
	}
}

// isCopiedBucket reports whether dir is a copy of one cluster's bucket. That is the case if its
// subfolders contain partition snapshots and exactly one capture, which is a metadata store. below
// lists the captures that were found in the subfolders.
func (s *search) isCopiedBucket(dir *folder, below []*candidate) bool {
	return len(below) == 1 && below[0].kind == roleStore && len(dir.folders) > 1 &&
		len(s.withRole(s.freeFiles(dir.folders...), roleRepository, roleSnapshotData)) > 0
}

// isOneClusterOnDisk reports whether the given captures look like the stored data of one cluster:
// either a single copy of a metadata store, or nothing but RocksDB databases.
func isOneClusterOnDisk(captures []*candidate) bool {
	if len(captures) == 1 && captures[0].kind == roleStore {
		return true
	}
	return len(captures) > 0 && lists.All(captures, func(c *candidate) bool { return c.kind == roleDatabase })
}

// merge joins the given parts, which are all the captures below dir, into a single capture at dir.
// It also adds the files in dir and the evidence in its subfolders.
func (s *search) merge(dir *folder, parts []*candidate) []*candidate {
	capture := &candidate{loc: dir.location}
	for _, part := range parts {
		capture.absorb(part)
	}
	s.takeFolders(capture, s.subfolders(dir, exportDirs...)...)
	s.takeFiles(capture, dir)
	s.attach(capture, dir, nil)
	return []*candidate{capture}
}

// unwrap skips the wrapper directories of an archive. Starting at dir, it descends as long as there
// is only one subfolder, not counting __MACOSX, and the capture lies below that subfolder. It
// returns the folder at which it stops.
func unwrap(dir *folder, capture *candidate) *folder {
	folders := lists.Filter(dir.folders, func(sub *folder) bool { return sub.name() != "__MACOSX" })
	if len(folders) != 1 || !strings.HasPrefix(capture.loc.dir, folders[0].dir+"/") {
		return dir
	}
	return unwrap(folders[0], capture)
}

// splitDumps splits the capture at dir if dir contains several status dumps (the output of
// `restatectl status --dump`). Each dump then becomes a capture, and the remaining files form
// another if they include a document or a store. With fewer than two dumps, it returns only the
// given capture.
func (s *search) splitDumps(capture *candidate, dir *folder) (captures []*candidate) {
	isDump := func(f *file) bool { return f.role == roleDump && path.Dir(f.path) == dir.dir }
	for _, f := range lists.Filter(dir.files, isDump) {
		captures = append(captures, singleFileCandidate(dir, f))
	}
	if len(captures) < 2 {
		return []*candidate{capture}
	}
	capture.files = slices.DeleteFunc(capture.files, isDump)
	capture.kind = s.kindOf(capture.files)
	if capture.kind.definesCapture() {
		captures = append(captures, capture)
	}
	return captures
}

// singleFileCandidate returns a capture that consists of f, a file in dir, and is named after it.
func singleFileCandidate(dir *folder, f *file) *candidate {
	capture := &candidate{loc: dir.child(path.Base(f.path)), kind: f.role, files: []*file{f}}
	capture.loc.dir = dir.dir
	return capture
}
