package load

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/objectstore"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// This file recognizes the subdirectories of a capture by their content, so that the operator can
// give them any name.

// minIOFileName is the file in which MinIO keeps an object on its own disk, inside a directory that
// has the object's name. Observed with MinIO 2025-01-20.
const minIOFileName = "xl.meta"

var errMinIOFormat = errors.New("contains MinIO's on-disk files (xl.meta) instead of the objects of a bucket: " +
	"copy the bucket through a running MinIO, with `mc mirror` or `rclone copy`")

// Limits on the survey of one folder, which may be a large tree that has nothing to do with
// Restate.
const (
	maxSurveyDepth   = 8
	maxSurveyEntries = 1000 // files and directories, apart from those of snapshot repositories
)

// A survey lists the evidence in a folder and below it. Paths begin with the folder's name.
type survey struct {
	// partitionDirs are the directories of partitions in snapshot repositories.
	partitionDirs []string
	// stores holds the files of each etcd database, etcdctl output and directory of bucket objects.
	stores [][]string
	// textFiles are server logs, bucket listings, and evidence in unsupported formats.
	textFiles []string
	// configFiles are server configurations and manifests, which may describe another cluster.
	configFiles []string
	// hasDocuments and hasDatabases are set for exported metadata and for the databases of a node.
	hasDocuments, hasDatabases bool
	hasMinIOFiles              bool
	// truncated is set if the folder exceeds the limits of a survey.
	truncated bool
	// hidden is the survey of all hidden directories below the folder, or nil if there are none.
	// It has limits of its own, so that a directory such as .git does not truncate this survey.
	hidden *survey

	entryCount int
}

// survey returns the evidence in the subdirectory name of loc. It stops at the first exported
// document, and ignores unreadable directories.
func (f *finder) survey(loc location, name string) *survey {
	key := loc.child(name).absPath
	if f.surveys[key] == nil {
		f.surveys[key] = new(survey)
		f.surveyDir(f.surveys[key], subFS(loc.fsys, loc.dir), name)
	}
	return f.surveys[key]
}

func (f *finder) surveyDir(s *survey, fsys fs.FS, dir string) {
	switch name := path.Base(dir); {
	case isPartitionDir(fsys, dir):
		s.partitionDirs = append(s.partitionDirs, dir)
		return
	case slices.Contains(nodeDatabaseDirs, name):
		s.hasDatabases = true
		return
	case slices.Contains(ignoredDatabaseDirs, name) && strings.Contains(dir, "/") && hasDatabaseFiles(fsys, dir):
		return
	case !s.admitEntry() || strings.Count(dir, "/") == maxSurveyDepth:
		s.truncated = true
		return
	}
	entries, _ := fs.ReadDir(fsys, dir)
	var objects []string
	for _, entry := range entries {
		switch name := path.Join(dir, entry.Name()); {
		case s.hasDocuments:
			return
		case entry.IsDir() && isHidden(name):
			if s.hidden == nil {
				s.hidden = new(survey)
				s.hidden.hidden = s.hidden
			}
			f.surveyDir(s.hidden, fsys, name)
		case entry.IsDir():
			f.surveyDir(s, fsys, name)
		case isHidden(name) || !entry.Type().IsRegular():
		// a cluster has an object for each partition, so these do not count toward the limit
		case len(objects) > 0 && objectstore.KeyFromFileName(name) == entry.Name():
			objects = append(objects, name)
		case !s.admitEntry():
			s.truncated = true
		case f.surveyFile(s, fsys, name):
			objects = append(objects, name)
		}
	}
	if len(objects) > 0 {
		s.stores = append(s.stores, objects)
	}
}

func isHidden(name string) bool { return strings.HasPrefix(path.Base(name), ".") }

// hasDatabaseFiles reports whether the directory dir has files of a RocksDB database in it.
func hasDatabaseFiles(fsys fs.FS, dir string) bool {
	entries, _ := fs.ReadDir(fsys, dir)
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return rocksdb.IsDBFileName(entry.Name()) })
}

// admitEntry counts a file or directory, and reports whether it is within maxSurveyEntries.
func (s *survey) admitEntry() bool {
	s.entryCount++
	return s.entryCount <= maxSurveyEntries
}

// surveyFile records the file in s, unless it is an object of a metadata bucket, which it reports.
func (f *finder) surveyFile(s *survey, fsys fs.FS, name string) (isObject bool) {
	source := text.NewSource(fsys, name)
	head := source.Head(logSniffSize)
	switch {
	case path.Base(name) == minIOFileName:
		s.hasMinIOFiles = true
	case rocksdb.IsDBFileName(path.Base(name)):
		s.hasDatabases = s.hasDatabases || storescan.IsStoreFile(fsys, name)
	case objectstore.DetectEncoding(name, head, source.Size) != objectstore.UnknownEncoding:
		return true
	case storescan.IsStoreCandidate(name, head, source.Size):
		s.stores = append(s.stores, []string{name})
	case serverlog.IsLog(head), repository.IsListing(repository.ListingHead(source.Head)):
		s.textFiles = append(s.textFiles, name)
	case f.hasDocument(fsys, []string{name}):
		s.hasDocuments = true
	case snapshots.HasConfigExtension(name) && f.reader.ContainsServerConfig(source):
		s.configFiles = append(s.configFiles, name)
	// the write-ahead log of an etcd member contains its keys, but is not an export
	case path.Ext(name) != ".wal" && snapshots.Resemblance(source) != "":
		s.textFiles = append(s.textFiles, name)
	}
	return false
}

// isPartitionDir reports whether dir is the directory of a partition in a snapshot repository.
func isPartitionDir(fsys fs.FS, dir string) bool {
	if !repository.IsRepositoryPath(path.Join(dir, "latest.json")) {
		return false
	}
	if _, err := fs.Stat(fsys, path.Join(dir, "latest.json", minIOFileName)); err == nil {
		return false
	}
	entries, _ := fs.ReadDir(fsys, dir)
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return repository.IsRepositoryPath(path.Join(dir, entry.Name())) })
}

// isRepositoryRoot reports whether the directory loc has the directory of a partition in it.
func isRepositoryRoot(loc location) bool {
	entries, _ := fs.ReadDir(loc.fsys, loc.dir)
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return isPartitionDir(loc.fsys, path.Join(loc.dir, entry.Name())) })
}

// isCopiedBucket reports whether subdirs, the subdirectories of loc, together are the copy of one
// cluster's bucket: one has a metadata store, another has partition snapshots, and none has a
// capture or a second store.
func (f *finder) isCopiedBucket(loc location, subdirs []string) bool {
	if len(subdirs) < 2 {
		return false
	}
	storeCount, hasRepository := 0, false
	for _, name := range subdirs {
		s := f.survey(loc, name)
		storeCount += len(s.stores)
		if s.hasDocuments || s.hasDatabases || storeCount > 1 {
			return false
		}
		hasRepository = hasRepository || len(s.stores) == 0 && len(s.partitionDirs) > 0
	}
	return storeCount == 1 && hasRepository
}

// addFolders returns files, the files of the capture at loc, together with the evidence in its
// other subdirectories: partition snapshots, bucket listings, server logs and a metadata store. The
// result is sorted. A folder that may be a capture of its own is left out: one with exported
// documents, with databases, or with a store that is not the only one.
func (f *finder) addFolders(loc location, files, subdirs []string) []string {
	var surveys []*survey
	storeCount := 0
	for _, name := range subdirs {
		if isListedFully(files, name) {
			continue
		}
		if s := f.survey(loc, name); !s.hasDocuments && !s.truncated && (!s.hasDatabases || hasFileIn(files, name)) {
			surveys, storeCount = append(surveys, s), storeCount+len(s.stores)
		}
	}
	fsys := subFS(loc.fsys, loc.dir)
	acceptsStore := storeCount == 1 && !slices.ContainsFunc(files, func(file string) bool {
		return !rocksdb.IsDBFileName(path.Base(file)) && storescan.IsStoreFile(fsys, file)
	})
	for _, s := range surveys {
		if len(s.stores) > 0 && !acceptsStore && !slices.Contains(files, s.stores[0][0]) {
			continue
		}
		if acceptsStore {
			files = append(files, slices.Concat(s.stores...)...)
		}
		files = append(files, s.textFiles...)
		for _, dir := range s.partitionDirs {
			files = append(files, f.listRecursive(loc, dir)...)
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}

// isListedFully reports whether the subdirectory name has one of the conventional names, and the
// capture that consists of files has its content for that reason.
func isListedFully(files []string, name string) bool {
	return (slices.Contains(exportDirs, name) || slices.Contains(storeCopyDirs, name) || slices.Contains(nodeDatabaseDirs, name)) &&
		hasFileIn(files, name)
}

// hasFileIn reports whether any of files lies in or below the directory dir.
func hasFileIn(files []string, dir string) bool {
	dir += "/"
	return slices.ContainsFunc(files, func(file string) bool { return strings.HasPrefix(file, dir) })
}

// skippedFolders returns a gap for each subdirectory of loc with evidence that is not among files.
// Captures of their own are listed only if withCaptures is set.
func (f *finder) skippedFolders(loc location, files []string, withCaptures bool) (gaps []documents.Gap) {
	_, subdirs := f.listDir(loc)
	for _, name := range subdirs {
		if isListedFully(files, name) {
			continue
		}
		s, reason := f.survey(loc, name), ""
		switch claimed := hasFileIn(files, name); {
		case s.hasMinIOFiles:
			reason = errMinIOFormat.Error()
		case claimed && len(s.configFiles) > 0 && !slices.Contains(files, s.configFiles[0]):
			name, reason = s.configFiles[0], "a server configuration: move it into the directory config to include it"
		case s.truncated && !s.hasDocuments && !s.hasDatabases:
			reason = "too large or too deeply nested to search: move any evidence in it into the capture's directory"
		case claimed:
		case s.hasDocuments || s.hasDatabases || len(s.stores) > 0:
			if withCaptures {
				reason = "may be a separate capture: pass it as an argument of its own"
			}
		case len(s.partitionDirs) > 0:
			reason = "contains partition snapshots: move them into the capture's directory snapshots to include them"
		case len(s.textFiles) > 0:
			reason = "contains server logs or bucket listings: move them into the capture's directory to include them"
		case len(s.configFiles) > 0:
			reason = "contains server configurations: move them into the capture's directory config to include them"
		}
		if reason != "" {
			gaps = append(gaps, documents.SkippedInput(text.Untrusted(name), reason))
		}
	}
	return append(gaps, f.hiddenSnapshots(loc, files)...)
}

// hiddenSnapshots returns a gap for each subdirectory of loc that has partition snapshots in a
// hidden directory, because those are never read. files are the files of the capture.
func (f *finder) hiddenSnapshots(loc location, files []string) (gaps []documents.Gap) {
	entries, _ := fs.ReadDir(loc.fsys, loc.dir)
	for _, entry := range entries {
		if !entry.IsDir() || isListedFully(files, entry.Name()) {
			continue
		}
		s := f.survey(loc, entry.Name())
		if s.hasDocuments {
			continue // a capture of its own
		}
		if !isHidden(entry.Name()) || len(s.partitionDirs) == 0 {
			s = s.hidden
		}
		if s != nil && len(s.partitionDirs) > 0 {
			gaps = append(gaps, documents.SkippedInput(text.Untrusted(path.Dir(s.partitionDirs[0])),
				"contains partition snapshots, but is hidden: remove the leading dot to include them"))
		}
	}
	return gaps
}

// skippedNear returns the gaps for the folders that the capture match leaves out. If a search for a
// single capture at start found it further down, the folders beside it count too.
func (f *finder) skippedNear(match candidate, start location, recursive bool) []documents.Gap {
	gaps := f.skippedFolders(match.loc, match.files, !recursive)
	if recursive || match.loc.dir == start.dir {
		return gaps
	}
	parent := match.loc.child("..")
	for _, gap := range f.skippedFolders(parent, []string{path.Base(match.loc.dir) + "/"}, false) {
		if !strings.HasPrefix(string(gap.Source)+"/", path.Base(match.loc.dir)+"/") {
			gap.Source = "../" + gap.Source
			gaps = append(gaps, gap)
		}
	}
	return gaps
}

// hasMinIOFiles reports whether MinIO's on-disk files lie below the directory loc.
func (f *finder) hasMinIOFiles(loc location) bool {
	files, subdirs := f.listDir(loc)
	return slices.Contains(files, minIOFileName) ||
		slices.ContainsFunc(subdirs, func(name string) bool { return f.survey(loc, name).hasMinIOFiles })
}
