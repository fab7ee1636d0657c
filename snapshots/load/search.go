package load

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/text"
)

// A search groups the files below one path argument into captures, by their paths and roles. A
// document or a store makes its directory a capture, and other evidence belongs to the nearest
// capture above it.
type search struct {
	*finder
	root          *folder
	isRecursive   bool // the argument ends in "/..."
	linkedEntries int  // see maxLinkedEntries
	dumps         int  // status dumps on disk that have been classified
}

// A candidate is a capture that a search has found.
type candidate struct {
	loc     location
	kind    fileRole // the role with the highest precedence among files
	files   []*file
	skipped []documents.Gap // evidence near the capture that is not among files

	// names and roles replace files when the candidate is settled. See Capture.Files and
	// Capture.roles.
	names []string
	roles map[string]fileRole
	// isUnopened is set if the candidate stands for an archive that Capture.Open will search.
	isUnopened bool
}

// isFinal reports whether c is certain to remain a capture of its own. A store is not, because it
// may become a part of a capture above it.
func (c *candidate) isFinal() bool { return c.kind >= roleDocument }

// search returns the captures at and below the directory or archive loc.
func (f *finder) search(loc location, isRecursive bool) (*search, []*candidate) {
	s := &search{finder: f, root: &folder{location: loc, isArchive: loc.archivePath != ""}, isRecursive: isRecursive}
	return s, s.visit(s.root, false)
}

// role returns the role of f, which it classifies on the first call.
func (s *search) role(f *file) fileRole {
	if f.role != unclassified {
		return f.role
	}
	f.classification = s.classify(s.root.fsys, f.path, false)
	if f.isOnDisk && f.role == roleDump {
		s.dumps++
	}
	// A fleet may also be one directory of compressed status dumps.
	isAmongMany := s.isFleet() || s.dumps > 1
	if f.isOnDisk && isAmongMany {
		releaseArchives(s.root.fsys)
	}
	return f.role
}

// withRole returns those of files that have one of roles.
func (s *search) withRole(files []*file, roles ...fileRole) []*file {
	return lists.Filter(files, func(f *file) bool { return slices.Contains(roles, s.role(f)) })
}

// visit returns the captures at and below d. isInCapture is set if a folder above d is a capture.
func (s *search) visit(d *folder, isInCapture bool) []*candidate {
	own := s.ownCapture(d, isInCapture)
	if own != nil || isInCapture {
		s.dropUnreadDatabases(d)
	}
	var below []*candidate
	for _, sub := range d.folders {
		if sub.isTaken {
			continue
		}
		if !sub.isVisited {
			s.visitSubfolder(d, sub, own != nil, isInCapture)
		}
		below = append(below, sub.found...)
	}
	found := s.combine(d, own, below)
	// The only capture in an archive is named after the archive, not after its top-level directory.
	if d.isArchive && len(found) == 1 {
		found[0].loc.namePath = d.namePath
	}
	return found
}

// ownCapture returns the capture that d is, or nil. That depends on the content of every archive in
// d, and how an archive is searched depends on whether d is a capture. To open each archive only
// once, ownCapture guesses the answer from the file names, and discards the searches if it was
// wrong.
func (s *search) ownCapture(d *folder, isInCapture bool) *candidate {
	if !d.isOnDisk() {
		return s.captureAt(d)
	}
	seemsCapture := s.hasExports(d)
	placesBefore := s.places
	linkedBefore := s.linkedEntries
	s.visitArchives(d, seemsCapture, isInCapture)
	own := s.captureAt(d)
	if isCapture := own != nil; isCapture != seemsCapture && slices.ContainsFunc(d.folders, isVisited) {
		forgetArchives(d)
		s.places = placesBefore
		s.linkedEntries = linkedBefore
	}
	if own != nil {
		s.countPlace(own)
	}
	return own
}

func isVisited(d *folder) bool { return d.isVisited }

// visitSubfolder visits sub, a folder in d, and records the result in sub. isCapture is set if d is
// a capture, and isInCapture if a folder above d is one.
func (s *search) visitSubfolder(d, sub *folder, isCapture, isInCapture bool) {
	if isCapture && !isInCapture && !s.isRecursive {
		s.dropIfTooLarge(sub)
	}
	sub.found = s.visit(sub, isCapture || isInCapture)
	sub.isVisited = true
	if !d.isOnDisk() {
		return
	}
	if sub.isArchive {
		s.countPlace(sub.found...)
	}
	if s.isFleet() {
		s.release(sub)
	}
}

// isDataDir reports whether d is the data directory of one Restate node or etcd member, and
// therefore a part of a capture at its parent.
func (s *search) isDataDir(d *folder) bool {
	hasDatabase := len(s.subfolders(d, nodeDatabaseDirs...)) > 0 || len(s.etcdDatabase(d)) > 0
	return hasDatabase && !s.hasExports(d)
}

// captureAt returns the capture that d is, with the files that their paths assign to it, or nil.
func (s *search) captureAt(d *folder) *candidate {
	folders := s.subfolders(d, definingDirs...)
	files := s.etcdDatabase(d)
	for _, sub := range d.folders {
		if !sub.isVisited && s.isDataDir(sub) {
			folders = append(folders, s.subfolders(sub, nodeDatabaseDirs...)...)
			files = slices.Concat(files, s.etcdDatabase(sub), s.filesNamed(sub, documents.MarkerFile))
		}
	}
	defining := lists.Filter(slices.Concat(d.files, files, s.freeFiles(folders...)), isFree)
	c := &candidate{loc: d.location, kind: s.kindOf(defining)}
	if c.kind < roleStore {
		return nil
	}
	c.take(files)
	s.takeFolders(c, append(folders, s.subfolders(d, exportDirs...)...)...)
	for _, f := range c.files {
		if path.Base(f.path) == "CURRENT" {
			database := path.Dir(d.relative(f.path))
			walDir := rocksdb.WALDir(subFS(d.fsys, d.dir), database)
			s.takeFolders(c, s.folderAt(d, walDir))
		}
	}
	s.takeFiles(c, d)
	return c
}

// kindOf returns the role with the highest precedence among files. It checks the names first,
// because that needs no I/O.
func (s *search) kindOf(files []*file) (kind fileRole) {
	if slices.ContainsFunc(files, isExport) {
		return roleDocument
	}
	for _, f := range files {
		kind = max(kind, s.role(f))
		if kind >= roleDocument {
			break
		}
	}
	if kind < roleStore && slices.ContainsFunc(files, func(f *file) bool { return hasDocumentName(f.path) }) {
		return roleDocument
	}
	return kind
}

// isExport reports whether f is named like an exported document, and not like an object of a
// bucket.
func isExport(f *file) bool { return path.Ext(f.path) == ".json" && hasDocumentName(f.path) }

// hasExports reports whether the names in d show that it has exported documents of its own.
func (s *search) hasExports(d *folder) bool {
	return len(s.subfolders(d, metadataDir)) > 0 || slices.ContainsFunc(d.files, isExport)
}

// etcdDatabase returns the database of the etcd member whose data directory is d, or nothing.
func (s *search) etcdDatabase(d *folder) []*file {
	return s.filesNamed(s.folderAt(d, "member/snap"), "db")
}

// dropUnreadDatabases removes those folders from d that are databases of a node, and are not read.
func (s *search) dropUnreadDatabases(d *folder) {
	belongsToNode := len(s.filesNamed(d, documents.MarkerFile)) > 0 || len(s.subfolders(d, nodeDatabaseDirs...)) > 0
	d.folders = slices.DeleteFunc(d.folders, func(sub *folder) bool {
		if belongsToNode {
			return isUnreadDatabaseName(sub.name())
		}
		return s.isUnreadDatabase(sub)
	})
}

// isUnreadDatabase reports whether d is a RocksDB database of a kind that is not read.
func (s *search) isUnreadDatabase(d *folder) bool {
	return isUnreadDatabaseName(d.name()) && len(s.filesNamed(d, "CURRENT")) > 0
}

// take adds those of files to c that belong to no capture yet.
func (c *candidate) take(files []*file) {
	for _, f := range files {
		if !f.isTaken {
			f.isTaken = true
			c.files = append(c.files, f)
		}
	}
}

// takeFolders adds everything in and below folders to c, without opening any file.
func (s *search) takeFolders(c *candidate, folders ...*folder) {
	for _, top := range folders {
		s.walk(top, func(d *folder) bool {
			c.take(d.files)
			d.isTaken = true
			return true
		})
	}
}

// takeFiles adds the files directly in d to c. An unreadable file whose name does not tie it to c
// may be another capture, and is left for reportUnreadable.
func (s *search) takeFiles(c *candidate, d *folder) {
	c.take(lists.Filter(d.files, func(f *file) bool {
		if documents.IsDocumentFileName(f.path) || documents.TableForFile(f.path) != "" {
			return true
		}
		role := s.role(f) // also sets f.err
		isJSONInNamedCapture := !s.isRecursive && path.Ext(f.path) == ".json"
		return role >= roleStore || f.err == nil || isJSONInNamedCapture
	}))
}

// skip records that the evidence at the path name, which is relative to c, is not read.
func (c *candidate) skip(name, reason string) {
	gap := documents.SkippedInput(text.Untrusted(name), reason)
	isRepeated := len(c.skipped) > 0 && c.skipped[len(c.skipped)-1] == gap
	if !isRepeated {
		c.skipped = append(c.skipped, gap)
	}
}

// reportUnreadable reports every file and folder that may hold a capture but cannot be read. If the
// argument stands for the single capture only, what lies outside that capture becomes a gap in it.
// Everything else becomes an error.
func (s *search) reportUnreadable(only *candidate) (hasErrors bool) {
	report := func(name string, err error, isInCapture bool) {
		if only != nil && !isInCapture {
			only.skip(only.loc.relative(name), err.Error())
			return
		}
		loc := s.root.child(s.root.relative(name))
		s.reportError(loc.displayPath, &PathError{Err: err, Depth: s.depth(loc)})
		hasErrors = true
	}
	s.walk(s.root, func(d *folder) bool {
		if d.err != nil {
			report(d.dir, d.err, d.isTaken)
		} else if d.damage != nil && d != s.root && !d.isTaken && !d.hasTakenFile() {
			// A capture reports the damage of the archives from which it has files.
			report(d.dir, d.damage, false)
			return false
		}
		for _, f := range lists.Filter(d.files, isFree) {
			if s.role(f) == roleMinIO {
				report(path.Join(s.root.dir, s.root.entryToward(f.path)), errMinIOFormat, false)
			} else if f.err != nil {
				report(f.path, f.err, false)
			}
		}
		// An export has two documents. One empty file may be the redirected output of this very run.
		failed := lists.Filter(d.files, func(f *file) bool { return isFree(f) && f.isFailedOutput })
		if len(failed) >= 2 && only == nil {
			report(d.dir, errFailedExport, false)
		}
		return true
	})
	return hasErrors
}

// hasTakenFile reports whether a file in or below d belongs to a capture.
func (d *folder) hasTakenFile() bool {
	isTaken := func(f *file) bool { return f.isTaken }
	return d.isEmptied || slices.ContainsFunc(d.files, isTaken) ||
		slices.ContainsFunc(d.folders, (*folder).hasTakenFile)
}

// depth returns the number of elements by which the name of loc extends that of the search's root.
func (s *search) depth(loc location) int {
	return strings.Count(strings.TrimPrefix(loc.namePath, strings.TrimSuffix(s.root.namePath, "/")), "/")
}

// settle replaces the files of c by their names, in lexical order, and by the roles that are known.
func (s *search) settle(c *candidate) {
	c.names = slices.Grow(c.names, len(c.files))
	for _, f := range c.files {
		name := c.loc.relative(f.path)
		name = cmp.Or(s.fileNames[name], name)
		s.fileNames[name] = name
		c.names = append(c.names, name)
		if f.role == unclassified {
			continue
		}
		if c.roles == nil {
			c.roles = make(map[string]fileRole)
		}
		c.roles[name] = f.role
	}
	slices.Sort(c.names)
	c.files = nil
}

// capture settles c and returns it as a Capture.
func (s *search) capture(c *candidate) Capture {
	if c.isUnopened {
		return Capture{loc: c.loc, deferred: new(s.root.location)}
	}
	s.settle(c)
	return Capture{FS: subFS(c.loc.fsys, c.loc.dir), Files: c.names, loc: c.loc, skipped: c.skipped, roles: c.roles}
}
