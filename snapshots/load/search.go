package load

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strings"
	"unicode"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/text"
)

// A search groups the files below one path argument into captures, by their paths and roles. A
// directory is a capture if it contains a metadata document or a store (a copy of a database or
// bucket). Other input, such as a server log, belongs to the nearest capture above it.
type search struct {
	*finder
	root          *folder
	isRecursive   bool             // the argument ends in "/..."
	linkedEntries int              // see maxLinkedEntries
	dumps         int              // status dumps on disk that have been classified
	encrypted     []*encryptedFile // see setAsideIfEncrypted
	testdata      []string         // the paths of the skipped directories named testdata, for messages
	exportNames   map[string]bool  // the nameAmongSiblings of each .json file in which metadata was found
}

// A candidate is a capture that a search has found.
type candidate struct {
	loc     location
	kind    fileRole // the role with the highest precedence among files
	files   []*file
	skipped []documents.Gap // evidence near the capture that is not among files
	// secondCaptures are the other captures that the search found and skips. The list is empty unless
	// the path argument stands for this capture alone.
	secondCaptures []secondCapture

	// search.settle replaces the field files by names and roles, which need less memory. They become
	// CaptureRef.Files and CaptureRef.roles.
	names []string
	roles map[string]fileRole
	// isUnopened is set if the candidate stands for an archive that CaptureRef.Open will search.
	isUnopened bool
}

// isFinal reports whether c is certain to remain a capture of its own. It is false if c is only a
// copy of a database or bucket, which may still be merged into a capture above it.
func (c *candidate) isFinal() bool { return c.kind >= roleDocument }

// search searches the directory or archive at loc. It returns the state of the search, and the
// captures that it found at and below loc.
func (f *finder) search(loc location, isRecursive bool) (*search, []*candidate) {
	s := &search{finder: f, root: &folder{location: loc, isArchive: !loc.isOnDisk()}, isRecursive: isRecursive}
	return s, s.visit(s.root, false)
}

// role returns the role of entry, which it classifies on the first call.
func (s *search) role(entry *file) fileRole {
	if entry.role != unclassified {
		return entry.role
	}
	if documents.IsSourceCode(entry.path) { // a capture in the same folder still reads the file
		entry.role = roleOther
		return entry.role
	}
	entry.classification = classify(s.root.fsys, entry.path, false)
	if entry.role.definesCapture() && path.Ext(entry.path) == ".json" {
		if s.exportNames == nil {
			s.exportNames = make(map[string]bool)
		}
		s.exportNames[nameAmongSiblings(entry.path)] = true
	}
	if entry.isOnDisk && entry.role == roleDump {
		s.dumps++
	}
	// A fleet may also be one directory of compressed status dumps.
	isAmongMany := s.isFleet() || s.dumps > 1
	if entry.isOnDisk && isAmongMany {
		releaseArchives(s.root.fsys)
	}
	return entry.role
}

// withRole returns the files whose role is one of the given roles. It classifies them if necessary.
func (s *search) withRole(files []*file, roles ...fileRole) []*file {
	return lists.Filter(files, func(f *file) bool { return slices.Contains(roles, s.role(f)) })
}

// visit returns the captures at and below dir. isInCapture is set if a folder above dir is a
// capture.
//
// It decides whether dir is a capture before it visits the subfolders, because a capture includes
// folders such as metadata, which would otherwise count as captures of their own. It combines the
// results afterwards, because a copy of a metadata store in a subfolder joins the capture only if
// no other subfolder has one.
func (s *search) visit(dir *folder, isInCapture bool) []*candidate {
	own := s.ownCapture(dir, isInCapture)
	if own != nil || isInCapture {
		s.dropUnreadDatabases(dir)
	}
	var below []*candidate
	for _, sub := range dir.folders {
		if sub.isTaken {
			continue
		}
		if !sub.isVisited {
			s.visitSubfolder(dir, sub, own != nil, isInCapture)
		}
		below = append(below, sub.found...)
	}
	found := s.combine(dir, own, below)
	// The only capture in an archive is named after the archive, not after its top-level directory.
	// In a redacted series, only that directory has the date of the capture.
	if dir.isArchive && len(found) == 1 && len(s.filesNamed(dir, seriesNoticeFile)) == 0 {
		found[0].loc.namePath = dir.namePath
	}
	return found
}

// ownCapture returns the capture in dir itself, or nil if dir is not a capture. It also searches
// the archives in dir.
//
// The two tasks depend on each other: the content of the archives can make dir a capture, and
// archives are searched differently inside a capture. To open each archive only once, ownCapture
// guesses from the file names whether dir is a capture. If the guess was wrong, it discards the
// results for the archives.
func (s *search) ownCapture(dir *folder, isInCapture bool) *candidate {
	if !dir.isOnDisk() {
		return s.captureAt(dir)
	}
	seemsCapture := s.hasExports(dir)
	placesBefore := s.places
	linkedBefore := s.linkedEntries
	s.visitArchives(dir, seemsCapture, isInCapture)
	own := s.captureAt(dir)
	if isCapture := own != nil; isCapture != seemsCapture && slices.ContainsFunc(dir.folders, isVisited) {
		forgetArchives(dir)
		s.places = placesBefore
		s.linkedEntries = linkedBefore
	}
	if own != nil {
		s.countPlace(own)
	}
	return own
}

func isVisited(dir *folder) bool { return dir.isVisited }

// visitSubfolder visits sub, a folder in dir, and records the result in sub. isCapture is set if
// dir is a capture, and isInCapture if a folder above dir is one.
func (s *search) visitSubfolder(dir, sub *folder, isCapture, isInCapture bool) {
	if isCapture && !isInCapture && !s.isRecursive && !s.hasExports(sub) {
		s.dropIfTooLarge(sub)
	}
	sub.found = s.visit(sub, isCapture || isInCapture)
	sub.isVisited = true
	if !dir.isOnDisk() {
		return
	}
	if sub.isArchive {
		s.countPlace(sub.found...)
	}
	if s.isFleet() {
		s.release(sub)
	}
}

// isDataDir reports whether dir is the data directory of one Restate node or etcd member, and
// therefore a part of a capture at its parent.
func (s *search) isDataDir(dir *folder) bool {
	hasDatabase := len(s.subfolders(dir, nodeDatabaseDirs...)) > 0 || len(s.etcdDatabase(dir)) > 0
	return hasDatabase && !s.hasExports(dir)
}

// captureAt returns the capture at dir, or nil if dir is not a capture. The capture includes the
// files in dir, and the subfolders that belong to a capture because of their names or their layout.
// Evidence in other subfolders is added later, by combine.
func (s *search) captureAt(dir *folder) *candidate {
	folders := s.subfolders(dir, definingDirs...)
	files := s.etcdDatabase(dir)
	for _, sub := range dir.folders {
		if !sub.isVisited && s.isDataDir(sub) {
			folders = append(folders, s.subfolders(sub, nodeDatabaseDirs...)...)
			files = slices.Concat(files, s.etcdDatabase(sub), s.filesNamed(sub, documents.MarkerFile))
		}
	}
	defining := lists.Filter(slices.Concat(dir.files, files, s.freeFiles(folders...)), isFree)
	capture := &candidate{loc: dir.location, kind: s.kindOf(defining)}
	if !capture.kind.definesCapture() && s.isRedactedCopy(dir) {
		capture.kind = roleDocument
		files = append(files, s.withRole(s.freeFiles(dir.folders...), roleConfig, roleInvalidConfig)...)
	}
	if !capture.kind.definesCapture() {
		return nil
	}
	capture.take(files)
	s.takeFolders(capture, append(folders, s.subfolders(dir, exportDirs...)...)...)
	s.takeFolders(capture, lists.Filter(dir.folders, s.isEpochFolder)...)
	s.takeWALDirs(capture, dir)
	s.takeFiles(capture, dir)
	return capture
}

// isEpochFolder reports whether dir is a directory without subfolders whose only documents are
// epoch metadata (pp_epoch). There is one such document for each partition, so export scripts tend
// to put them into a folder of their own.
func (s *search) isEpochFolder(dir *folder) bool {
	if dir.isTaken || dir.isArchive || len(s.list(dir).folders) > 0 {
		return false
	}
	mayBeExport := func(f *file) bool { return path.Ext(f.path) == ".json" || hasDocumentName(f.path) }
	if len(dir.files) >= maxUnrelatedEntries && !slices.ContainsFunc(dir.files, mayBeExport) {
		return false // without opening any file
	}
	isEpochKey := func(key string) bool { return documents.KindOf(key) == documents.EpochMetadata }
	others := 0
	for _, f := range dir.files {
		if s.role(f) == roleDocument && len(f.keys) > 0 && lists.All(f.keys, isEpochKey) {
			continue
		}
		others++
		hasOtherName := hasDocumentName(f.path) && !isEpochKey(documents.KeyFromFileName(f.path))
		if f.role.definesCapture() || hasOtherName || others > maxUnrelatedEntries {
			return false
		}
	}
	return others < len(dir.files)
}

// takeWALDirs adds the write-ahead logs of the capture's RocksDB databases to the capture. RocksDB
// can keep these logs in a directory apart from the database. dir is the folder of the capture.
func (s *search) takeWALDirs(capture *candidate, dir *folder) {
	for _, f := range capture.files {
		if path.Base(f.path) == "CURRENT" {
			database := path.Dir(dir.relative(f.path))
			walDir := rocksdb.WALDir(subFS(dir.fsys, dir.dir), database)
			s.takeFolders(capture, s.folderAt(dir, walDir))
		}
	}
}

// kindOf returns the highest role among the given files, in the order in which the roles are
// declared. That role decides whether the files form a capture.
//
// It first looks for a name such as nodes_config.json, because that needs no I/O. A name without an
// extension, such as nodes_config, may also belong to an object of a bucket, so kindOf examines the
// content of such a file first. If the content is not recognized, the name yields roleDocument
// after all, so that a failed export is reported.
func (s *search) kindOf(files []*file) (kind fileRole) {
	if slices.ContainsFunc(files, hasExportName) {
		return roleDocument
	}
	for _, f := range files {
		kind = max(kind, s.role(f))
		if kind >= roleDocument {
			break
		}
	}
	if !kind.definesCapture() && slices.ContainsFunc(files, func(f *file) bool { return hasDocumentName(f.path) }) {
		return roleDocument
	}
	return kind
}

// hasExportName reports whether f is named like an exported document, such as nodes_config.json. It
// requires the extension .json, because a file without it may be an object of a bucket.
func hasExportName(f *file) bool { return path.Ext(f.path) == ".json" && hasDocumentName(f.path) }

// hasExports reports whether dir contains a subfolder named metadata, or a file that is named like
// an exported document.
func (s *search) hasExports(dir *folder) bool {
	return len(s.subfolders(dir, metadataDir)) > 0 || slices.ContainsFunc(dir.files, hasExportName)
}

// etcdDatabase returns the database of the etcd member whose data directory is dir, or nothing.
func (s *search) etcdDatabase(dir *folder) []*file {
	return s.filesNamed(s.folderAt(dir, "member/snap"), "db")
}

// dropUnreadDatabases removes from dir.folders the databases of a node that the loader does not
// read, so that they are not searched.
func (s *search) dropUnreadDatabases(dir *folder) {
	belongsToNode := len(s.filesNamed(dir, documents.MarkerFile)) > 0 || len(s.subfolders(dir, nodeDatabaseDirs...)) > 0
	dir.folders = slices.DeleteFunc(dir.folders, func(sub *folder) bool {
		if belongsToNode {
			return isUnreadDatabaseName(sub.name())
		}
		return s.isUnreadDatabase(sub)
	})
}

// isUnreadDatabase reports whether dir is a RocksDB database of a kind that is not read.
func (s *search) isUnreadDatabase(dir *folder) bool {
	return isUnreadDatabaseName(dir.name()) && len(s.filesNamed(dir, "CURRENT")) > 0
}

// take adds the given files to c, except for those that already belong to a capture.
func (c *candidate) take(files []*file) {
	for _, f := range files {
		if !f.isTaken {
			f.isTaken = true
			c.files = append(c.files, f)
		}
	}
}

// takeFolders adds everything in and below folders to capture, without opening any file.
func (s *search) takeFolders(capture *candidate, folders ...*folder) {
	for _, top := range folders {
		s.walk(top, func(dir *folder) bool {
			capture.take(dir.files)
			dir.isTaken = true
			return true
		})
	}
}

// takeFiles adds the files directly in dir to the capture. It omits an unreadable file unless its
// name suggests that it belongs to the capture, because the file may be another capture, such as a
// damaged archive. reportUnreadable reports such a file later.
func (s *search) takeFiles(capture *candidate, dir *folder) {
	capture.take(lists.Filter(dir.files, func(f *file) bool {
		if documents.IsDocumentFileName(f.path) || documents.TableForFile(f.path) != "" {
			return true
		}
		role := s.role(f) // also sets f.err
		isJSONInNamedCapture := !s.isRecursive && path.Ext(f.path) == ".json"
		return role.definesCapture() || f.err == nil || isJSONInNamedCapture
	}))
}

// skip adds a gap to c, to record that a file or folder is not read for the given reason. name is
// its path relative to c.
func (c *candidate) skip(name, reason string) {
	gap := documents.SkippedInput(text.Untrusted(name), reason)
	if last := len(c.skipped) - 1; last < 0 || c.skipped[last].Source != gap.Source || c.skipped[last].Reason != reason {
		c.skipped = append(c.skipped, gap)
	}
}

// reportUnreadable reports every file and folder that may hold a capture but cannot be read, and
// returns whether it recorded any error.
//
// The list captures holds the result of the search. If the path argument denotes a single capture,
// the caller also passes that capture as the second argument. An unreadable path outside the capture
// is then recorded as a gap of the capture instead of as an error. Otherwise the caller passes nil,
// and every unreadable path is an error. Encrypted files have their own rule: see reportEncrypted.
func (s *search) reportUnreadable(captures []*candidate, only *candidate) (hasErrors bool) {
	for _, found := range s.findUnreadable() {
		loc := s.root.child(s.root.relative(found.path))
		switch {
		case only == nil || found.isInCapture:
			s.reportError(loc.displayPath, &PathError{Err: found.err, Depth: s.depth(loc)})
			hasErrors = true
		case found.looksLikeCapture():
			second := secondCapture{loc: loc, isUnreadable: !errors.Is(found.err, errManyExports)}
			s.skipCapture(only, second, only.loc.relative(found.path), found.err.Error())
		default:
			only.skip(only.loc.relative(found.path), found.err.Error())
		}
	}
	return s.reportEncrypted(captures) || hasErrors
}

// An unreadablePath is a file or folder that cannot be read, and that may contain a capture or a
// part of one.
type unreadablePath struct {
	path        string // in the file system of the search
	err         error
	isInCapture bool
}

// findUnreadable returns the unreadable folders of the search, and the unreadable files that belong
// to no capture.
func (s *search) findUnreadable() (found []unreadablePath) {
	s.walk(s.root, func(dir *folder) bool {
		if dir.err != nil {
			found = append(found, unreadablePath{path: dir.dir, err: dir.err, isInCapture: dir.isTaken})
		} else if dir.damage != nil && dir != s.root && !dir.isTaken && !dir.hasTakenFile() {
			// If a capture has files from a damaged archive, CaptureRef.Gaps reports the damage instead.
			found = append(found, unreadablePath{path: dir.dir, err: dir.damage})
			return false
		}
		found = append(found, s.findUnreadableFiles(dir)...)
		return true
	})
	// If an archive was not read to its end, that comes first. Without a capture, nothing else would name it.
	if len(found) > 0 && s.root.damage != nil && !s.root.isTaken && !s.root.hasTakenFile() {
		found = slices.Insert(found, 0, unreadablePath{path: s.root.dir, err: s.root.damage})
	}
	return found
}

// findUnreadableFiles returns the unreadable files directly in dir that belong to no capture. It
// also returns dir itself if that looks like a failed export.
func (s *search) findUnreadableFiles(dir *folder) (found []unreadablePath) {
	failedOutputs := 0
	for _, f := range lists.Filter(dir.files, isFree) {
		if s.role(f) == roleMinIO {
			topFolder := path.Join(s.root.dir, s.root.entryToward(f.path))
			found = append(found, unreadablePath{path: topFolder, err: errMinIOFormat})
		} else if f.err != nil {
			found = append(found, unreadablePath{path: f.path, err: f.err})
		} else if s.isNamedLikeExport(f) {
			found = append(found, unreadablePath{path: f.path, err: errLacksMetadata})
		}
		if f.isFailedOutput {
			failedOutputs++
		}
	}
	// An export has two documents, or one file if it comes from etcdctl. A single empty file is
	// ignored, because it may be the redirected output of the running command.
	if failedOutputs >= 2 || len(found) == 0 && len(dir.files) == 1 && s.hasProse(dir.files[0]) {
		found = slices.DeleteFunc(found, func(u unreadablePath) bool { return errors.Is(u.err, errLacksMetadata) })
		found = append(found, unreadablePath{path: dir.dir, err: errFailedExport})
	}
	return found
}

// hasProse reports whether f is a .json file outside all captures that has no evidence, but prose. That
// may follow a login banner, or JSON, because etcdctl logs its retries in JSON before it fails.
func (s *search) hasProse(f *file) bool {
	if f.isTaken || path.Ext(f.path) != ".json" || f.role != roleOther {
		return false
	}
	_, head := sniff(s.root.fsys, text.NewSource(s.root.fsys, f.path))
	if head = bytes.TrimSpace(head); json.Valid(head) {
		return false
	}
	lines := slices.Collect(bytes.Lines(head))
	if bytes.IndexAny(head, "{[/") == 0 { // may be JSON with comments, whose later lines can be prose
		lines = [][]byte{head, []byte(evidence.FirstStrayLine(head))}
	}
	return slices.ContainsFunc(lines, prosePattern().Match)
}

// isNamedLikeExport reports whether f, which belongs to no capture, has the same file name as an
// export in a sibling folder, such as staging/etcd.json beside prod/etcd.json. f then counts as a failed
// export, unless it is a report of restate-lint, which is often named after its capture, or the data
// of another program, such as k8s/nodes.json beside restate/nodes.json.
func (s *search) isNamedLikeExport(f *file) bool {
	mayBeExport := path.Ext(f.path) == ".json" && (f.role == roleOther || f.role == roleOutput)
	if !mayBeExport || !s.exportNames[nameAmongSiblings(f.path)] {
		return false
	}
	content := text.NewSource(s.root.fsys, f.path).Head(evidence.MaxTextSize)
	isOtherData := f.role == roleOther && isDataInJSON(content)
	return !isOtherData && !documents.IsOwnOutput(content)
}

// nameAmongSiblings returns the path of a file without its last folder, and without its date, unless
// that is the whole name.
func nameAmongSiblings(name string) string {
	name = path.Join(name, "../..", path.Base(name))
	parsed, _ := dated.Parse(name)
	if strings.ContainsFunc(strings.TrimSuffix(path.Base(parsed.Series), ".json"), unicode.IsLetter) {
		return parsed.Series
	}
	return name
}

// hasTakenFile reports whether a file in or below f belongs to a capture.
func (f *folder) hasTakenFile() bool {
	isTaken := func(entry *file) bool { return entry.isTaken }
	return f.isEmptied || slices.ContainsFunc(f.files, isTaken) ||
		slices.ContainsFunc(f.folders, (*folder).hasTakenFile)
}

// depth returns how many path elements loc lies below the root of the search. It compares the field
// namePath of the two locations.
func (s *search) depth(loc location) int {
	return strings.Count(strings.TrimPrefix(loc.namePath, strings.TrimSuffix(s.root.namePath, "/")), "/")
}

// settle frees capture.files, and keeps only what a CaptureRef needs: the sorted paths of the files
// in capture.names, and the roles that are known so far in capture.roles.
func (s *search) settle(capture *candidate) {
	capture.names = slices.Grow(capture.names, len(capture.files))
	for _, entry := range capture.files {
		name := capture.loc.relative(entry.path)
		name = cmp.Or(s.fileNames[name], name) // shares the memory of an equal name
		s.fileNames[name] = name
		capture.names = append(capture.names, name)
		if entry.role == unclassified {
			continue
		}
		if capture.roles == nil {
			capture.roles = make(map[string]fileRole)
		}
		capture.roles[name] = entry.role
	}
	slices.Sort(capture.names)
	capture.files = nil
}

// capture converts c to a CaptureRef, which has no name yet.
func (s *search) capture(c *candidate) CaptureRef {
	if c.isUnopened {
		return CaptureRef{loc: c.loc, deferred: new(s.root.location)}
	}
	s.settle(c)
	return CaptureRef{
		FS: subFS(c.loc.fsys, c.loc.dir), Files: c.names,
		loc: c.loc, roles: c.roles, skipped: c.skipped, secondCaptures: c.secondCaptures,
	}
}
