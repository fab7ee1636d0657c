// Package load finds captures of Restate clusters in files, directories, archives and copies of
// metadata stores, and parses each into a snapshots.Snapshot for package analyze.
//
// Open reads a single capture. Find locates many without parsing them, and Capture.Read parses one.
// ReadAll also reads server logs. No function modifies its input.
package load

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	multierror "github.com/hashicorp/go-multierror"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/storescan"
	"restate-lint/snapshots/repository"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// Find locates the captures at the given paths. It reads at most the beginning of some files. Each
// path is one of the following:
//
//   - Loose files, which hold metadata documents, SQL tables or other restatectl output, together
//     form one capture, named after their common directory. If two of them contain the same
//     document, they yield no capture and an error that wraps ErrDuplicateDocument.
//   - Any other file, such as a status dump, a store or a server configuration, is one capture.
//   - A pipe from a shell's process substitution (/dev/fd/N) is buffered and treated like a file.
//   - A directory is one capture if a file in it or under its metadata subdirectory contains a
//     Restate metadata document or is named like one. The files under the other export
//     subdirectories (config, logs, restatectl, snapshots, sql) then belong to the capture too. So
//     do stores: files in the directory itself, files under its subdirectories etcd, bucket and
//     object-store, and the databases of Restate nodes and etcd members whose data directory it is
//     or contains. A directory with nothing but one store somewhere below it is also a capture.
//   - Subdirectories of any other name belong to a capture if they hold partition snapshots, bucket
//     listings, server logs or its only metadata store. A directory whose subdirectories hold one
//     store and partition snapshots is a capture. Other evidence is recorded as a gap.
//   - A directory in which the archive of `restate-lint capture` was extracted stands for its
//     subdirectory "capture".
//   - An archive (tar, zip, gzip or Zstandard; see package archives) is treated like a directory,
//     or stands for the only capture anywhere in it. A path may continue inside an archive.
//   - In a directory with only server configuration files, each file is a capture.
//   - In a directory with only partition snapshots, their files are one capture.
//   - DIR/... stands for every capture in DIR and below, including those in archives. Hidden
//     directories and the export subdirectories of a capture are not searched. A symbolic link to a
//     directory is followed only if it lies directly in a directory that was given as a path, and
//     leads to a node's data directory or to partition snapshots.
//
// Archives inside a directory appear as directories of the same name. Compressed files appear under
// their name without the compression extension.
//
// The captures are deduplicated and sorted by name. A capture's name is that of its file or
// directory, or its path below the DIR of DIR/..., preceded by as many parent directories as it
// takes to make it unique.
//
// The error is a *multierror.Error with one *PathError per unusable path, printed one per line. The
// captures of the other paths are returned along with it.
func Find(paths ...string) ([]Capture, error) { return FindWithStdin(nil, paths...) }

// FindWithStdin is like Find, but the path "-" reads a file called "stdin" from the reader stdin.
// Up to 1 GiB is buffered in memory. "-" can be used only once, and has no special meaning if stdin
// is nil.
func FindWithStdin(stdin io.Reader, paths ...string) ([]Capture, error) {
	return Loader{Stdin: stdin}.Find(paths...)
}

// A Loader holds the options for finding and reading captures. The zero value is ready to use.
type Loader struct {
	// Stdin is what the path "-" reads; see FindWithStdin.
	Stdin io.Reader
	// Progress, if not nil, counts what is read from disk, also later through the captures' FS.
	Progress *Progress
}

// Find is like the function Find, with the options of l.
func (l Loader) Find(paths ...string) ([]Capture, error) {
	f := l.newFinder()
	for _, arg := range paths {
		if err := f.addPath(arg); err != nil {
			f.reportError(arg, err)
		}
	}
	if loc, capture, ok := f.looseCapture(); ok {
		f.addCapture(loc, capture, 1)
	}
	return f.sortedCaptures(), f.errs.ErrorOrNil()
}

// Open finds and reads the capture at a path, which may be a file, a directory or an archive as for
// Find. It returns an error if the path does not yield exactly one capture, or if Capture.Read
// fails.
func Open(arg string) (*snapshots.Snapshot, error) {
	captures, err := Find(arg)
	switch {
	case err != nil:
		return nil, err
	case len(captures) != 1:
		return nil, fmt.Errorf("%s: contains %d captures instead of one", arg, len(captures))
	}
	s, err := captures[0].Read()
	if err != nil {
		return s, fmt.Errorf("%s: %w", arg, err)
	}
	return s, nil
}

func (l Loader) newFinder() *finder {
	return &finder{
		stdin: l.Stdin, progress: l.Progress, cache: new(archives.Cache), errs: &multierror.Error{ErrorFormat: formatErrorLines},
		captures: make(map[string]*namedCapture), reported: make(map[string]bool),
		internedNames: make(map[string]string), surveys: make(map[string]*survey), reader: snapshots.NewReader(""),
	}
}

func formatErrorLines(problems []error) string { return errors.Join(problems...).Error() }

var errNoDocument = errors.New("contains no Restate metadata")

// addPath adds the captures that one path argument yields.
func (f *finder) addPath(arg string) error {
	dir, recursive := cutEllipsis(arg)
	loc, isDir, err := f.locate(dir)
	switch {
	case err != nil:
		return err
	case isDir:
		return f.searchDir(loc, recursive)
	case recursive:
		return errNotDirectory
	case !f.collectIfLoose(loc):
		f.addCapture(loc, newFileCapture(loc), 1)
	}
	return nil
}

// locate resolves a path argument to a directory or a file. An archive counts as a directory.
func (f *finder) locate(arg string) (loc location, isDir bool, err error) {
	if rest, ok := strings.CutPrefix(filepath.ToSlash(arg)+"/", stdinPath+"/"); ok && f.stdin != nil {
		in, err := readStream(stdinName, f.stdin, maxStdinSize)
		if err != nil {
			return loc, false, err
		}
		f.stdin = nil
		return f.resolveFile(in, location{absPath: stdinName, namePath: stdinName, dir: ".", displayPath: stdinPath}, path.Clean(rest))
	}
	arg, rest, info, err := splitArchivePath(arg)
	if err != nil {
		return loc, false, err
	}
	absolute, err := filepath.Abs(arg)
	loc = location{dir: ".", absPath: filepath.ToSlash(absolute), namePath: filepath.ToSlash(absolute), displayPath: arg}
	switch {
	case err != nil:
		return loc, false, err
	case info.Mode().IsRegular():
		return f.resolveFile(singleFileFS{absolute, f.progress}, loc, rest)
	case info.Mode()&fs.ModeNamedPipe != 0 && isInheritedDescriptor(loc.absPath):
		in, err := readPipe(arg)
		if err != nil {
			return loc, false, err
		}
		return f.resolveFile(in, location{absPath: in.name, namePath: in.name, dir: ".", displayPath: arg}, rest)
	case !info.IsDir():
		return loc, false, errors.New("not a regular file")
	}
	loc.fsys = archives.NewFS(newDiskFS(arg, f.progress), f.cache)
	return loc, true, nil
}

// searchDir adds the capture that the directory or archive at loc is. If recursive is set, it adds
// every capture at or below loc.
func (f *finder) searchDir(loc location, recursive bool) error {
	var candidates []candidate
	permissionErrors := f.permissionErrors
	if !recursive {
		files, _ := f.listCapture(loc)
		candidates = f.splitDumps(loc, files, 0)
	}
	switch {
	case len(candidates) > 0:
	case loc.archivePath != "":
		candidates = f.walkArchive(loc, 0)
	default:
		candidates = f.walk(loc, 0)
		if files := mergeStoreFiles(loc, candidates); !recursive && files != nil {
			_, subdirs := f.listDir(loc)
			candidates = []candidate{{loc, f.addFolders(loc, files, subdirs), 0}}
		} else if extracted := extractedCapture(loc, candidates); !recursive && extracted != nil {
			candidates = extracted
		} else if !recursive && len(candidates) > 0 {
			return &PathError{
				Err:  errors.New("is not a capture, but has captures below it"),
				Hint: "try " + QuoteArg(recursivePattern(loc.displayPath)),
			}
		}
	}
	switch err := archiveError(loc); {
	case len(candidates) == 0 && f.permissionErrors > permissionErrors:
		return nil // unreadable directories have been reported, and may contain captures
	case len(candidates) == 0 && f.hasMinIOFiles(loc):
		return errMinIOFormat
	case len(candidates) == 0 && (f.addConfigFiles(loc) || f.addRepository(loc)):
		return nil
	case len(candidates) == 0 && f.hasServerLogs(loc):
		return &PathError{
			Err:  errors.New("contains server logs but no capture"),
			Hint: "try restate-lint timeline " + QuoteArg(loc.displayPath),
		}
	case len(candidates) == 0 && err != nil:
		return fmt.Errorf("%w: %w", errNoDocument, err)
	case len(candidates) == 0:
		return &PathError{Err: errNoDocument, Hint: snapshots.ExportHint}
	case len(candidates) > 1 && !recursive:
		return &PathError{
			Err: fmt.Errorf("contains %d captures", len(candidates)),
			Hint: fmt.Sprintf("name one of them, such as %s, or all of them: %s", QuoteArg(candidates[0].loc.displayPath),
				QuoteArg(recursivePattern(loc.displayPath))),
		}
	}
	for _, match := range candidates {
		capture := newDirCapture(match.loc, match.files)
		capture.skipped = f.skippedNear(match, loc, recursive)
		f.addCapture(match.loc, capture, max(match.depth, 1))
	}
	return nil
}

// extractedCapture recognizes a directory loc in which the archive of `restate-lint capture` was
// extracted: apart from archives, its only candidate is the subdirectory scriptArchiveDir. It
// returns that candidate, named after loc as it would be after an archive, and otherwise nil.
func extractedCapture(loc location, candidates []candidate) []candidate {
	onDisk := slices.DeleteFunc(slices.Clone(candidates), func(match candidate) bool { return match.loc.archivePath != "" })
	if len(onDisk) != 1 || onDisk[0].loc.dir != path.Join(loc.dir, scriptArchiveDir) {
		return nil
	}
	onDisk[0].loc.namePath = loc.namePath
	return onDisk
}

// addConfigFiles adds each server configuration file in the directory loc as a capture of its own,
// and reports whether there was any.
func (f *finder) addConfigFiles(loc location) (found bool) {
	files, _ := f.listDir(loc)
	for _, name := range files {
		capture := Capture{FS: subFS(loc.fsys, loc.dir), Files: []string{name}}
		if snapshots.HasConfigExtension(name) && f.reader.ContainsServerConfig(text.NewSource(capture.FS, name)) {
			f.addCapture(loc.child(name), capture, 1)
			found = true
		}
	}
	return found
}

// addRepository adds the directory loc as a capture if it is a repository of partition snapshots,
// and reports whether it is. The repository may be all that remains of a cluster that lost every
// disk.
func (f *finder) addRepository(loc location) (found bool) {
	files := f.listRecursive(loc, ".")
	if !slices.ContainsFunc(files, repository.IsSnapshotMetadataPath) {
		return false
	}
	files = slices.DeleteFunc(files, func(name string) bool {
		return !repository.IsRepositoryPath(name) &&
			!repository.IsListing(repository.ListingHead(text.NewSource(subFS(loc.fsys, loc.dir), name).Head))
	})
	f.addCapture(loc, newDirCapture(loc, files), 1)
	return true
}

// hasServerLogs reports whether the directory loc has a .log file of a Restate server.
func (f *finder) hasServerLogs(loc location) bool {
	files, _ := f.listDir(loc)
	return slices.ContainsFunc(files, func(name string) bool {
		return path.Ext(name) == ".log" && serverlog.HasLog(text.NewSource(subFS(loc.fsys, loc.dir), name))
	})
}

// recursivePattern returns the path argument DIR/... for dir.
func recursivePattern(dir string) string {
	dir = filepath.Clean(dir)
	if dir == "." {
		return "." + string(filepath.Separator) + "..."
	}
	return filepath.Join(dir, "...")
}

// QuoteArg quotes a path argument for use in a suggested shell command. Standard input stays "-".
func QuoteArg(arg string) string {
	if arg == stdinPath || strings.HasPrefix(filepath.ToSlash(arg), stdinPath+"/") {
		return wording.ShellQuote(arg)
	}
	return wording.ShellQuotePath(arg)
}

// cutEllipsis removes the suffix "/..." from a path argument and reports whether it was present.
func cutEllipsis(arg string) (dir string, ok bool) {
	dir, ok = strings.CutSuffix(filepath.ToSlash(arg), "/...")
	switch {
	case arg == "...":
		return ".", true
	case ok:
		return filepath.FromSlash(cmp.Or(dir, "/")), true
	}
	return arg, false
}

// addCapture records the capture at loc, whose name has at least nameLen path elements. If the same
// location was found before, the longer of the two names wins.
func (f *finder) addCapture(loc location, capture Capture, nameLen int) {
	elements := strings.FieldsFunc(strings.TrimPrefix(loc.namePath, filepath.ToSlash(filepath.VolumeName(loc.namePath))),
		func(r rune) bool { return r == '/' })
	if capture.Parts == nil {
		capture.Path = loc.diskPath()
	}
	p := f.captures[loc.absPath]
	if p == nil || len(p.pathElements) < len(elements) {
		p = &namedCapture{capture: capture, pathElements: elements}
		f.captures[loc.absPath] = p
	} else if len(p.pathElements) > len(elements) {
		return
	}
	p.nameLen = min(max(p.nameLen, nameLen), len(p.pathElements))
}

// sortedCaptures returns the captures sorted by name, after lengthening ambiguous names until they
// are unique.
func (f *finder) sortedCaptures() []Capture {
	for changed := true; changed; {
		changed = false
		byName := make(map[string][]*namedCapture)
		for _, p := range f.captures {
			p.capture.Name = cmp.Or(strings.Join(p.pathElements[len(p.pathElements)-p.nameLen:], "/"), ".")
			byName[p.capture.Name] = append(byName[p.capture.Name], p)
		}
		for _, sameName := range byName {
			for _, p := range sameName {
				if len(sameName) > 1 && p.nameLen < len(p.pathElements) {
					p.nameLen++
					changed = true
				}
			}
		}
	}
	captures := make([]Capture, 0, len(f.captures))
	for _, p := range f.captures {
		captures = append(captures, p.capture)
	}
	slices.SortFunc(captures, func(a, b Capture) int { return cmp.Compare(a.Name, b.Name) })
	return captures
}

// A candidate is a capture that the search has found. depth is the number of directory levels
// between the start of the search and the capture.
type candidate struct {
	loc   location
	files []string
	depth int
}

// walk returns every capture in and below the directory loc, which lies depth levels below the
// start of the search.
func (f *finder) walk(loc location, depth int) (candidates []candidate) {
	files, subdirs := f.listCapture(loc)
	candidates = f.splitDumps(loc, files, depth)
	if len(files) == 0 && loc.archivePath == "" {
		f.reportBrokenArchives(loc, depth)
	}
	for _, name := range subdirs {
		sub := loc.child(name)
		switch {
		case len(files) > 0 && isClaimedDir(files, name):
		case isArchive(sub):
			contents := f.walkArchive(sub, depth+1)
			if err := archiveError(sub); len(contents) == 0 && err != nil {
				f.reportError(sub.displayPath, &PathError{Err: err, Depth: depth + 1})
			}
			candidates = append(candidates, contents...)
		default:
			candidates = append(candidates, f.walk(sub, depth+1)...)
		}
	}
	return candidates
}

// reportBrokenArchives reports the files in loc that have an archive extension but are not
// archives. Otherwise a capture whose archive was emptied would disappear silently.
func (f *finder) reportBrokenArchives(loc location, depth int) {
	files, _ := f.listDir(loc)
	for _, name := range files {
		if archives.HasArchiveExtension(name) {
			f.reportError(loc.child(name).displayPath,
				&PathError{Err: errors.New("has the extension of an archive, but is empty or damaged"), Depth: depth + 1})
		}
	}
}

// splitDumps groups the files of a directory into captures. They form one capture, unless several
// of them are status dumps of a whole cluster. Then each dump is a capture, and so are the
// remaining files if they include a document.
func (f *finder) splitDumps(loc location, files []string, depth int) (candidates []candidate) {
	if len(files) == 0 {
		return nil
	}
	fsys := subFS(loc.fsys, loc.dir)
	var rest []string
	for _, name := range files {
		if strings.Contains(name, "/") || documents.IsDocumentFileName(name) || !f.reader.IsDump(text.NewSource(fsys, name)) {
			rest = append(rest, name)
			continue
		}
		dump := loc.child(name)
		dump.dir = loc.dir
		candidates = append(candidates, candidate{dump, []string{name}, depth + 1})
	}
	switch {
	case len(candidates) < 2:
		return []candidate{{loc, files, depth}}
	case f.hasDocument(fsys, rest):
		candidates = append(candidates, candidate{loc, rest, depth})
	}
	return candidates
}

// listCapture returns the files of the capture in the directory loc, and the directory's
// subdirectories. files is nil if the directory is not a capture.
func (f *finder) listCapture(loc location) (files, subdirs []string) {
	files, subdirs = f.listDir(loc)
	addDir := func(dir string) {
		for _, name := range subdirs {
			if name == dir || archives.TrimExtensions(name) == dir && isArchive(loc.child(name)) {
				files = append(files, f.listRecursive(loc, name)...)
			}
		}
	}
	addDir(metadataDir)
	files = append(files, f.storeFiles(loc, subdirs)...)
	documentCount := len(files)
	for _, name := range tableDirs {
		addDir(name)
	}
	if fsys := subFS(loc.fsys, loc.dir); !f.hasDocument(fsys, files[:documentCount]) && !f.hasDocument(fsys, files[documentCount:]) &&
		!f.isCopiedBucket(loc, subdirs) {
		return nil, subdirs
	}
	for _, name := range exportDirs {
		if name != metadataDir && !slices.Contains(tableDirs, name) {
			addDir(name)
		}
	}
	files = f.addFolders(loc, files, subdirs)
	for i, file := range files { // intern the names, which repeat in every capture of a fleet
		files[i] = cmp.Or(f.internedNames[file], file)
		f.internedNames[files[i]] = files[i]
	}
	return slices.Clone(files), subdirs
}

// hasDocument reports whether any of files is named like a metadata document, contains one, or is a
// store. It checks the names first, because that needs no I/O.
func (f *finder) hasDocument(fsys fs.FS, files []string) bool {
	hasDocumentName := func(file string) bool {
		return documents.IsDocumentFileName(file) && (path.Ext(file) == ".json" || path.Ext(file) == "") ||
			snapshots.TableForFile(file) == documents.LiveNodes
	}
	hasDocumentContent := func(file string) bool {
		return storescan.IsStoreFile(fsys, file) || f.reader.ContainsDocument(text.NewSource(fsys, file))
	}
	return slices.ContainsFunc(files, hasDocumentName) || slices.ContainsFunc(files, hasDocumentContent)
}

// mergeStoreFiles returns the files of all candidates, relative to loc, if the candidates are a
// single store or are all RocksDB databases. Otherwise it returns nil. This finds the copy of a
// bucket under any prefix, and combines the metadata servers of a cluster into one capture whatever
// their directories are called.
func mergeStoreFiles(loc location, candidates []candidate) (files []string) {
	databases := 0
	for _, match := range candidates {
		for _, file := range match.files {
			switch {
			case path.Ext(file) == ".json" && !repository.IsRepositoryPath(file):
				return nil
			case path.Base(file) == "CURRENT":
				databases++
			}
			files = append(files, path.Join(strings.TrimPrefix(strings.TrimPrefix(match.loc.dir, loc.dir), "/"), file))
		}
	}
	if len(candidates) > 1 && databases < len(candidates) {
		return nil
	}
	slices.Sort(files)
	return files
}

// splitArchivePath splits a path at its first element that is a regular file. rest is the path
// inside that archive, or "." if the whole path exists on disk.
func splitArchivePath(arg string) (file, rest string, info fs.FileInfo, err error) {
	if info, err = os.Stat(arg); err == nil {
		return arg, ".", info, nil
	}
	for file = filepath.Clean(arg); info == nil && filepath.Dir(file) != file; info, _ = os.Stat(file) {
		file, rest = filepath.Dir(file), path.Join(filepath.Base(file), rest)
	}
	if info == nil || !info.Mode().IsRegular() {
		return "", "", nil, err
	}
	return file, rest, info, nil
}

// resolveFile returns the location that a path through a regular file leads to: the file itself,
// its content if it is compressed, or the path rest inside it if it is an archive.
func (f *finder) resolveFile(file fs.FS, loc location, rest string) (_ location, isDir bool, err error) {
	name := path.Base(loc.absPath)
	contents, single, err := archives.NewFS(file, f.cache).OpenArchive(name)
	switch {
	case errors.Is(err, archives.ErrNotArchive) && rest != ".":
		return loc, false, errNotDirectory
	case errors.Is(err, archives.ErrNotArchive):
		loc.fsys, loc.dir = file, name
		return loc, false, nil
	case err != nil:
		return loc, false, err
	}
	loc.fsys, loc.archivePath = contents, loc.absPath
	if rest != "." {
		loc = loc.child(rest)
	} else if entries, err := contents.ReadDir("."); single && err == nil && len(entries) == 1 {
		loc.dir = entries[0].Name()
	}
	info, err := fs.Stat(contents, loc.dir)
	return loc, err == nil && info.IsDir(), err
}

// newFileCapture returns the capture that consists of the single file at loc.
func newFileCapture(loc location) Capture {
	capture := newDirCapture(location{fsys: loc.fsys, dir: path.Dir(loc.dir), archivePath: loc.archivePath}, []string{path.Base(loc.dir)})
	capture.Name, capture.isLoose = path.Base(loc.dir), true
	return capture
}

var errNotDirectory = errors.New("neither a directory nor an archive")

// archiveError returns the reason why the archive at loc could not be read completely, or nil if it
// is intact or not an archive.
func archiveError(loc location) error {
	if tree, ok := loc.fsys.(*archives.FS); ok {
		for _, problem := range tree.Problems() {
			if problem.Path == loc.dir {
				return problem.Err
			}
		}
	}
	return nil
}

// walkArchive returns every capture in the archive at loc. If there is only one, it is named after
// the archive wherever it lies inside, because most archives have a top-level directory.
func (f *finder) walkArchive(loc location, depth int) []candidate {
	loc.archivePath = cmp.Or(loc.archivePath, loc.absPath)
	candidates := f.walk(loc, depth)
	if len(candidates) != 1 {
		return candidates
	}
	top := loc
	for range strings.Count(candidates[0].loc.dir, "/") {
		_, subdirs := f.listCapture(top)
		subdirs = slices.DeleteFunc(subdirs, func(name string) bool { return name == "__MACOSX" })
		if len(subdirs) != 1 {
			break
		}
		top = top.child(subdirs[0])
	}
	if files := mergeStoreFiles(top, candidates); files != nil {
		_, subdirs := f.listDir(top)
		candidates[0].loc, candidates[0].files = top, f.addFolders(top, files, subdirs)
	}
	candidates[0].loc.namePath, candidates[0].depth = loc.namePath, depth
	return candidates
}

func isArchive(loc location) bool {
	tree, ok := loc.fsys.(*archives.FS)
	return ok && tree.IsArchive(loc.dir)
}

// newDirCapture returns the capture that consists of files, which are relative to the directory
// loc.
func newDirCapture(loc location, files []string) Capture {
	return Capture{FS: subFS(loc.fsys, loc.dir), Files: files, loc: loc}
}
