package load

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	multierror "github.com/hashicorp/go-multierror"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Loader holds the options for finding and reading captures. The zero value is ready to use.
type Loader struct {
	// Stdin is what the path "-" reads, as a file called "stdin". Up to 1 GiB is buffered.
	// "-" can be used only once, and has no special meaning if Stdin is nil.
	Stdin io.Reader
	// Progress, if not nil, counts the bytes that are read from disk, both during the search and later
	// through CaptureRef.FS.
	Progress *Progress
	// Output, if not nil, is the file to which a shell has redirected the report. A search ignores
	// that file while it is empty, because it would look like a failed export.
	Output fs.FileInfo
	// OnUnpacked, if not nil, lets the caller read a capture while the search still has its archive
	// open, so that the archive is decompressed only once. It is called for a full capture that is the
	// only capture in its archive, but only once the search has found captures in more than one
	// directory or archive.
	//
	// The function may read the capture on another goroutine, and must call Release afterwards. The
	// capture is also among the results of the search, under a longer name if its name turns out not
	// to be unique.
	OnUnpacked func(CaptureRef)
	// OnLog, if not nil, receives each file with server logs that Collect finds, together with those
	// logs. Collect then neither keeps nor returns them.
	OnLog func(LogFile, []*serverlog.Log)
	// OnUnused, if not nil, receives the path of each input that Collect finds outside all captures and
	// does not read, such as a server configuration. path begins with the argument as the user gave it.
	OnUnused func(path string)
	// OnTestdata, if not nil, is called for each directory named testdata that a search skips,
	// possibly more than once. dir begins with the path argument as the user gave it.
	OnTestdata func(dir string)
}

// Find locates the captures at the given paths. It reads at most the beginning of some files.
// Below, a store is a copy of a node's database, of etcd's data or of a metadata bucket. Each path
// is one of the following:
//
//   - Loose files, which hold metadata documents, SQL tables or other restatectl output, together
//     form one capture, named after their common directory. If two of them contain the same
//     document, they yield no capture and an error that wraps ErrDuplicateDocument. The same holds
//     if they mix two exports: for example, prod/nodes_config.json and staging/bifrost_config.json,
//     if prod has a bifrost_config.json of its own.
//   - Any other file, such as a status dump, a store or a server configuration, is one capture.
//   - A pipe from a shell's process substitution (/dev/fd/N) is buffered and treated like a file.
//   - A directory is one capture if a file in it, or under its subdirectory metadata, contains a
//     Restate metadata document (even a malformed one), is named like such a document, or contains
//     saved tables of the nodes or the logs. Source code does not count. A directory with nothing
//     but one store somewhere below it is also a capture, and so is a directory whose
//     subdirectories hold one store and partition snapshots, or that has a RedactionNoticeFile.
//   - The capture in a directory includes the files under the other export subdirectories (config,
//     logs, restatectl, snapshots, sql). It includes the stores in the directory itself and under
//     its subdirectories etcd, bucket and object-store. It also includes the databases of a Restate
//     node or etcd member, if the directory is or contains their data directory.
//   - A subdirectory of any other name belongs to the capture if it holds partition snapshots,
//     bucket listings, server logs, the capture's only metadata store, or pp_epoch documents and no
//     other documents. Other evidence in it is recorded as a gap.
//   - A directory in which the archive of `restate-lint capture` was extracted stands for its
//     subdirectory "capture".
//   - An archive (tar, zip, gzip or Zstandard; see package archives) is treated like a directory,
//     or stands for the only capture anywhere in it. A path may continue inside an archive.
//   - In a directory with only server configuration files, each file is a capture.
//   - In a directory with only partition snapshots, their files are one capture.
//   - Any other directory is an error, even if it has captures below it. See Loader.Expand.
//   - DIR/... stands for every capture in DIR and below, including those in archives. Hidden
//     directories, node_modules and the export subdirectories of a capture are not searched.
//     Anything else that may be a capture but cannot be read is an error: a Git LFS pointer, an
//     encrypted export, a broken link, or an archive that is damaged or in an unsupported format.
//     An encrypted file is only listed by CaptureRef.SkipNotices if it has a readable copy, or if it
//     is an archive inside a capture, or above the folder that holds the captures.
//
// A directory on disk that is named testdata is skipped, unless the path leads to it or into it.
//
// Symbolic links on disk are followed, unless they lead to a directory that is searched anyway.
//
// Archives inside a directory appear as directories of the same name. Compressed files appear under
// their name without the compression extension.
//
// The captures are deduplicated and sorted by name. Captures whose names differ only in a date are
// sorted by time. A capture is named after its file or directory, or, for DIR/..., by its path
// below DIR. Parent directories are prepended until the name is unique.
//
// Reading a capture keeps its archives in memory until CaptureRef.Release.
//
// The error is a *multierror.Error with one *PathError per unusable path, printed one per line. The
// captures of the other paths are returned along with it.
func (l Loader) Find(paths ...string) ([]CaptureRef, error) { return l.newFinder().find(paths) }

func (f *finder) find(paths []string) ([]CaptureRef, error) {
	for _, arg := range paths {
		if err := f.addPath(arg); err != nil {
			f.reportError(arg, err)
		}
	}
	f.addLooseCapture()
	return f.sortedCaptures(), f.errs.ErrorOrNil()
}

// FindOne is like Find, but returns an error unless the paths yield exactly one capture.
func (l Loader) FindOne(paths ...string) (CaptureRef, error) {
	captures, err := l.Find(paths...)
	if err != nil {
		return CaptureRef{}, err
	}
	if len(captures) != 1 {
		return CaptureRef{}, fmt.Errorf("%s: contains %d captures instead of one",
			strings.Join(paths, " "), len(captures))
	}
	return captures[0], nil
}

func (l Loader) newFinder() *finder {
	return &finder{
		stdin:      l.Stdin,
		progress:   l.Progress,
		output:     l.Output,
		onUnpacked: l.OnUnpacked,
		onTestdata: l.OnTestdata,
		captures:   make(map[string]*namedCapture),
		errs:       &multierror.Error{ErrorFormat: wording.ErrorLines},
		reported:   make(map[string]bool),
		fileNames:  make(map[string]string),
	}
}

var errNoDocument = errors.New("contains no Restate metadata")

// addPath adds the captures that one path argument yields.
func (f *finder) addPath(arg string) error {
	dir, recursive := cutEllipsis(arg)
	loc, isDir, err := f.locate(dir)
	if err != nil {
		return err
	}
	if len(f.captures) > 0 { // only the first capture keeps its archives open until it is read
		defer releaseArchives(loc.fsys)
	}
	if isDir {
		return f.searchDir(loc, recursive)
	}
	if recursive {
		return cmp.Or(archiveError(loc.fsys, "."), errNotDirectory)
	}
	class := classify(loc.fsys, loc.dir, true)
	isLoose := f.collectIfLoose(loc, class)
	if !isLoose {
		capture := newFileCapture(loc, class.role)
		capture.shared = &sharedFS{fsys: loc.fsys}
		f.addCapture(loc, capture, 1)
	}
	return nil
}

// searchDir searches the directory or archive at loc, and records in f the captures that it finds.
// If recursive is set, it records every capture at or below loc. Otherwise it records the one
// capture that loc itself denotes (see onlyCapture).
func (f *finder) searchDir(loc location, recursive bool) (err error) {
	searched, found := f.search(loc, recursive)
	var only *candidate
	if len(found) == 0 {
		if len(searched.withRole(searched.freeFiles(searched.root), roleMinIO)) > 0 {
			return errMinIOFormat
		}
		found = searched.capturesWithoutMetadata()
	} else if !recursive {
		only, err = searched.onlyCapture(found)
		if err != nil {
			releaseArchives(loc.fsys)
			return err
		}
		found = []*candidate{only}
	}
	hasErrors := searched.reportUnreadable(found, only)
	searched.addCaptures(found)
	if len(found) == 0 && !hasErrors {
		return searched.noCaptureError()
	}
	return nil
}

// noCaptureError returns the error for a search that found no capture. The error reports the damage
// of an archive, or else includes a hint on what to do instead.
func (s *search) noCaptureError() error {
	err := &PathError{Err: errNoDocument, Hint: snapshots.ExportHint, IsEmpty: s.root.damage == nil}
	mayBeHandwritten := func(f *file) bool { return path.Ext(f.path) == ".json" || documents.IsYAML(f.path) }
	hasCaptures := func(dir string) bool { found, _ := Loader{}.List(recursivePattern(dir)); return len(found) > 0 }
	switch testdata := slices.IndexFunc(s.testdata, hasCaptures); {
	case errors.Is(s.root.damage, archives.ErrTruncated):
		return s.root.damage
	case testdata >= 0:
		err.Err = errors.New("has captures only in testdata, which is not searched unless named")
		err.Hint = "try " + QuoteArg(recursivePattern(s.testdata[testdata]))
	case len(s.withRole(s.root.files, roleLog)) > 0:
		err.Err = errors.New("contains server logs but no capture")
		err.Hint = "try restate-lint timeline " + QuoteArg(s.root.displayPath)
	case s.root.damage != nil:
		return s.root.damage
	case slices.ContainsFunc(s.freeFiles(s.root), mayBeHandwritten):
		err.Hint += ". " + documents.ExampleHint
	}
	return err
}

// onlyCapture chooses the one capture to read for a path argument without "/...", among the
// captures that the search found. It chooses the directory itself, the only capture in an archive,
// or the extracted archive of `restate-lint capture`. The other captures, and the other input that
// will not be read, are recorded as gaps in the chosen capture. onlyCapture returns a *PathError
// unless exactly one capture qualifies.
func (s *search) onlyCapture(found []*candidate) (*candidate, error) {
	matches := lists.Filter(found, func(c *candidate) bool { return c.loc.dir == s.root.dir })
	onDisk := lists.Filter(found, func(c *candidate) bool { return c.loc.isOnDisk() })
	switch {
	case len(matches) > 0: // the root itself is a capture
	case s.root.isArchive:
		matches = found
	// The archive of the capture script was extracted here, and may still lie beside the result.
	case len(onDisk) == 1 && onDisk[0].loc.dir == scriptArchiveDir:
		matches = onDisk
		found = lists.Filter(found, func(c *candidate) bool { return !s.isExtractedFrom(onDisk[0], c) })
	default:
		return nil, s.notACaptureError(found)
	}
	only := matches[0]
	isDump := func(c *candidate) bool { return c.loc.absPath != s.root.absPath }
	if !s.root.isArchive && len(matches) > 1 && lists.All(matches, isDump) {
		return nil, s.notACaptureError(matches)
	}
	if len(matches) > 1 && errors.Is(s.root.damage, archives.ErrTruncated) {
		return nil, s.root.damage
	} else if len(matches) > 1 {
		all := QuoteArg(recursivePattern(s.root.displayPath))
		return nil, &PathError{
			Err:  fmt.Errorf("contains %d captures", len(matches)),
			Hint: "name one of them" + s.suggestNewest(matches) + ", or all of them: " + all,
		}
	}
	only.loc.namePath = s.root.namePath
	s.skipSurroundings(only, found)
	return only, nil
}

// skipSurroundings adds gaps to the capture that onlyCapture has chosen, for the input around it
// that will not be read. That input consists of the other captures that were found, and of the
// partition snapshots, server logs, configurations and bucket listings outside the chosen capture's
// directory.
func (s *search) skipSurroundings(only *candidate, found []*candidate) {
	for _, other := range found {
		if other != only {
			name := only.loc.entryToward(other.loc.dir)
			const reason = "may be a separate capture: pass it as an argument of its own"
			s.skipCapture(only, secondCapture{loc: other.loc}, name, reason)
		}
	}
	for _, f := range s.freeFiles(s.root) {
		name := only.loc.entryToward(f.path)
		if !strings.HasPrefix(name, "../") {
			continue
		}
		switch s.role(f) {
		case roleRepository, roleSnapshotData:
			only.skip(name, "contains partition snapshots: "+
				"move them into the capture's directory snapshots to include them")
		case roleLog, roleListing, roleConfig, roleInvalidConfig:
			only.skip(name, "contains server logs, configurations or bucket listings: "+
				"move them into the capture's directory to include them")
		}
	}
}

// capturesWithoutMetadata returns the captures to check if the search found no metadata. Each
// server configuration directly in the searched directory becomes a capture. If there is none, the
// partition snapshots form one capture, because they may be all that remains of a cluster that lost
// every disk.
func (s *search) capturesWithoutMetadata() (found []*candidate) {
	for _, f := range s.withRole(s.root.files, roleConfig, roleInvalidConfig) {
		found = append(found, singleFileCandidate(s.root, f))
	}
	files := s.freeFiles(s.root)
	if len(found) == 0 && len(s.withRole(files, roleRepository)) > 0 {
		found = []*candidate{{loc: s.root.location}}
		found[0].take(s.withRole(files, roleRepository, roleSnapshotData, roleListing))
	}
	return found
}

// newFileCapture returns the capture that consists of the single file at loc, which has the role r.
func newFileCapture(loc location, r fileRole) CaptureRef {
	name := path.Base(loc.dir)
	parent := location{fsys: loc.fsys, dir: path.Dir(loc.dir), archivePath: loc.archivePath}
	return CaptureRef{
		Name:    name,
		FS:      subFS(parent.fsys, parent.dir),
		Files:   []string{name},
		loc:     parent,
		isLoose: true,
		roles:   map[string]fileRole{name: r},
	}
}

var errNotDirectory = errors.New("neither a directory nor an archive")
