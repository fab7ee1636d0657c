package load

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/documents"
)

// Limits on directory trees that may have nothing to do with Restate, in files and directories.
const (
	// maxUnrelatedEntries limits the number of files and folders in and below each subdirectory of a
	// capture. It applies only if the path argument does not end in "/...". See search.dropIfTooLarge.
	maxUnrelatedEntries = 1000
	// maxLinkedEntries limits the total number of entries that the search of one path argument lists
	// through symbolic links.
	maxLinkedEntries = 20_000
)

var (
	errTooLarge     = errors.New("too large to search (over 1,000 files): move any evidence in it into the capture's directory")
	errManyExports  = errors.New("too large to search (over 1,000 files), and seems to contain other captures")
	errLinkTooLarge = errors.New("symbolic links lead to more than 20,000 files: pass this one as an argument")
)

// A file is a file that a search has listed.
type file struct {
	path string // in the file system of the search
	classification
	isTaken  bool // the file belongs to a capture
	isOnDisk bool // the file is in no archive, although it may be compressed
}

// A folder is a directory or an archive. Its entries are set by search.list.
type folder struct {
	location
	files     []*file
	folders   []*folder
	link      *folder      // the outermost symbolic link on the way to the folder, or nil
	err       error        // why entries are missing
	damage    error        // why the folder, an archive, cannot be read to its end
	found     []*candidate // the captures at and below the folder, once isVisited is set
	isArchive bool
	isVisited bool
	isEmptied bool // the entries were dropped, because they all belong to captures
	isListed  bool
	isTaken   bool // all files in and below the folder belong to a capture
}

func (f *folder) name() string { return path.Base(f.dir) }

// IsNeverSearched reports whether a search skips the directory entry with the given name, because
// it is hidden or holds the packages of npm.
func IsNeverSearched(name string) bool {
	isHidden := strings.HasPrefix(name, ".") && name != documents.MarkerFile
	return isHidden || name == "node_modules"
}

// testdataDir is the name of the directories on disk that a search skips unless it begins in them,
// as the go command does. Their captures may be broken on purpose.
const testdataDir = "testdata"

// list reads the entries of dir into dir.files and dir.folders, unless it has done so before, and
// returns dir. It omits the entries that a search skips, such as hidden files.
//
// A special file, such as a named pipe, is included only if its name is that of a metadata
// document, such as nodes_config.json. It is never opened, but is reported as input that could not
// be read.
func (s *search) list(dir *folder) *folder {
	if dir.isListed {
		return dir
	}
	dir.isListed = true
	if dir.link != nil && s.linkedEntries > maxLinkedEntries {
		dir.link.err = errLinkTooLarge
		return dir
	}
	entries, err := fs.ReadDir(dir.fsys, dir.dir)
	dir.err = safefile.StripPath(err)
	if dir.isArchive {
		dir.damage = archiveError(dir.fsys, dir.dir)
	}
	if dir.link != nil {
		s.linkedEntries += len(entries)
	}
	for _, entry := range entries {
		if name := entry.Name(); !IsNeverSearched(name) {
			s.addEntry(dir, name, entry.Type())
		}
	}
	return dir
}

// isRedirectedOutput reports whether the file name in dir is the file to which the report is
// redirected (Loader.Output), so that the search should ignore it. It returns false if the file is
// not empty, or is named like an input.
func (s *search) isRedirectedOutput(dir *folder, name string) bool {
	if s.output == nil || !dir.isOnDisk() || documents.IsInputFileName(name) {
		return false
	}
	info, err := os.Stat(dir.child(name).absPath)
	return err == nil && info.Size() == 0 && os.SameFile(info, s.output)
}

// addEntry adds the directory entry with the given name and type to dir.
func (s *search) addEntry(dir *folder, name string, mode fs.FileMode) {
	entryPath := path.Join(dir.dir, name)
	isLink := mode&fs.ModeSymlink != 0
	if isLink {
		mode = 0 // a broken link is a file that cannot be read
		if info, err := fs.Stat(dir.fsys, entryPath); err == nil {
			mode = info.Mode()
		}
	}
	if mode.IsRegular() && s.setAsideIfEncrypted(dir, name) {
		return
	}
	if !mode.IsDir() {
		if mode.IsRegular() && !s.isRedirectedOutput(dir, name) || documents.IsDocumentFileName(name) {
			dir.files = append(dir.files, &file{path: entryPath, isOnDisk: dir.isOnDisk()})
		}
		return
	}
	sub := &folder{location: dir.child(name), link: dir.link}
	if name == testdataDir && dir.isOnDisk() {
		s.testdata = append(s.testdata, sub.displayPath)
		if s.onTestdata != nil {
			s.onTestdata(sub.displayPath)
		}
		return
	}
	if isLink && s.isSearchedAnyway(sub) {
		return
	}
	if isLink && sub.link == nil {
		sub.link = sub
	}
	tree, ok := dir.fsys.(*archives.FS)
	sub.isArchive = ok && tree.IsArchive(sub.dir)
	if sub.isArchive && sub.archivePath == "" {
		sub.archivePath = sub.absPath
	}
	dir.folders = append(dir.folders, sub)
}

// isSearchedAnyway reports whether link, a symbolic link to a directory, forms a cycle or is only a
// second name for a directory of the search, as "latest" is for the newest of several captures.
func (s *search) isSearchedAnyway(link *folder) bool {
	target := realPath(link.absPath)
	for above := link.absPath; len(above) > len(s.root.absPath); {
		above = path.Dir(above)
		if strings.HasPrefix(realPath(above), target) {
			return true
		}
	}
	below, isInside := strings.CutPrefix(target, realPath(s.root.absPath))
	elements := strings.Split(below, "/")
	isOmitted := slices.ContainsFunc(elements, IsNeverSearched) || slices.Contains(elements, testdataDir)
	return isInside && !isOmitted && !link.isNamedLikePart()
}

// realPath returns the slash-separated path dir without symbolic links, and with a trailing slash.
func realPath(dir string) string {
	if resolved, err := filepath.EvalSymlinks(filepath.FromSlash(dir)); err == nil {
		dir = filepath.ToSlash(resolved)
	}
	return strings.TrimSuffix(dir, "/") + "/"
}

// isNamed reports whether the name of f is one of the given names. An archive that is named after
// one of exportDirs counts as that directory: for example, logs.tar.gz matches "logs".
func (f *folder) isNamed(names []string) bool {
	name := f.name()
	if f.isArchive && slices.Contains(exportDirs, archives.TrimExtensions(name)) {
		name = archives.TrimExtensions(name)
	}
	return slices.Contains(names, name)
}

// isNamedLikePart reports whether f has the name of a standard subdirectory of a capture, such as
// metadata or logs. If the parent of f is a capture, f is a part of it.
func (f *folder) isNamedLikePart() bool { return f.isNamed(exportDirs) || f.isNamed(definingDirs) }

// subfolders returns the folders directly in dir whose names are among the given names.
func (s *search) subfolders(dir *folder, names ...string) []*folder {
	return lists.Filter(s.list(dir).folders, func(sub *folder) bool { return sub.isNamed(names) })
}

// folderAt returns the folder at the path dir relative to d, or an empty folder if there is none.
func (s *search) folderAt(d *folder, dir string) *folder {
	for name := range strings.SplitSeq(dir, "/") {
		found := s.subfolders(d, name)
		if len(found) == 0 {
			return &folder{isListed: true}
		}
		d = found[0]
	}
	return d
}

// filesNamed returns the file in dir that has the given name, or nothing.
func (s *search) filesNamed(dir *folder, name string) []*file {
	return lists.Filter(s.list(dir).files, func(f *file) bool { return path.Base(f.path) == name })
}

// walk calls visit for dir and each folder below it, apart from those below a folder for which
// visit returns false.
func (s *search) walk(dir *folder, visit func(*folder) bool) {
	descends := visit(s.list(dir))
	if descends {
		for _, sub := range dir.folders {
			s.walk(sub, visit)
		}
	}
}

// freeFiles returns the files in and below folders that belong to no capture yet.
func (s *search) freeFiles(folders ...*folder) (files []*file) {
	for _, top := range folders {
		s.walk(top, func(d *folder) bool {
			files = append(files, lists.Filter(d.files, isFree)...)
			return !d.isTaken
		})
	}
	return files
}

func isFree(f *file) bool { return !f.isTaken }

// dropIfTooLarge excludes dir from the search if there are more than maxUnrelatedEntries entries in
// and below it. It then drops the entries and sets dir.err. The files of databases and buckets do
// not count, because their number grows with the cluster.
func (s *search) dropIfTooLarge(dir *folder) {
	count := 0
	for queue := []*folder{dir}; len(queue) > 0 && count <= maxUnrelatedEntries; queue = queue[1:] {
		next := s.list(queue[0])
		queue = append(queue, next.folders...)
		isPartitionFolder := documents.IsRepositoryPath(next.dir + "/latest.json")
		if !isPartitionFolder && !documents.IsRepositoryPath(next.dir) {
			count++
		}
		for _, f := range next.files {
			if !documents.IsRepositoryPath(f.path) && !isStoreFileName(f.path) {
				count++
			}
		}
	}
	if count > maxUnrelatedEntries {
		dir.err = errTooLarge
		if dir.listsExport() {
			dir.err = errManyExports
		}
		dir.files = nil
		dir.folders = nil
	}
}

// listsExport reports whether the names that were listed so far, in and below f, suggest a capture.
func (f *folder) listsExport() bool {
	isScriptOutput := !f.isOnDisk() && f.name() == scriptArchiveDir
	suggestsCapture := func(entry *file) bool { return hasExportName(entry) || isCaptureRecord(entry.path) }
	return isScriptOutput || slices.ContainsFunc(f.files, suggestsCapture) ||
		slices.ContainsFunc(f.folders, (*folder).listsExport)
}
