package load

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	multierror "github.com/hashicorp/go-multierror"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/text"
)

// A PathError reports why a path argument, or a path found below it, could not be used.
type PathError struct {
	// Path is the argument as given, extended by the elements below it if Depth is positive.
	Path string
	Err  error
	// Depth is the number of elements of Path below the start of the search. It is 0 for a path
	// argument itself.
	Depth int
	// Hint suggests an argument to use instead, and may be empty. It repeats paths as the user gave
	// them, so it must not appear in reports.
	Hint string
}

// Error returns the sanitized path, the reason and the hint, separated by colons.
func (e *PathError) Error() string {
	text := text.Untrusted(e.Path).String() + ": " + e.Err.Error()
	if e.Hint != "" {
		text += ": " + e.Hint
	}
	return text
}

// Name returns the name that a capture at Path would have.
func (e *PathError) Name() string {
	elements := strings.Split(filepath.ToSlash(filepath.Clean(strings.TrimSuffix(e.Path, "..."))), "/")
	return cmp.Or(path.Join(elements[max(len(elements)-max(e.Depth, 1), 0):]...), "/")
}

// Unwrap returns Err.
func (e *PathError) Unwrap() error { return e.Err }

// A finder accumulates the captures and errors of one search.
type finder struct {
	stdin            io.Reader // nil if absent or already consumed
	progress         *Progress // may be nil
	cache            *archives.Cache
	reader           *snapshots.Reader
	captures         map[string]*namedCapture // keyed by absolute path
	looseFiles       []looseFile              // in the order of the arguments
	errs             *multierror.Error
	reported         map[string]bool    // messages in errs, for deduplication
	internedNames    map[string]string  // file names, to share their memory
	surveys          map[string]*survey // by absolute path of the folder
	permissionErrors int                // number of errs that wrap fs.ErrPermission
}

// A namedCapture is a capture together with the path from which its name is derived.
type namedCapture struct {
	capture      Capture
	pathElements []string // elements of the absolute path
	nameLen      int      // number of trailing elements that form the name
}

// reportError records err as a *PathError for path, unless an identical error was recorded before.
func (f *finder) reportError(path string, err error) {
	pathErr := &PathError{Err: text.UnwrapPathError(err)}
	_ = errors.As(err, &pathErr)
	pathErr.Path = path
	if text := pathErr.Error(); !f.reported[text] {
		f.reported[text] = true
		f.errs = multierror.Append(f.errs, pathErr)
		if errors.Is(pathErr, fs.ErrPermission) {
			f.permissionErrors++
		}
	}
}

// listRecursive returns all files in and below the subdirectory dir of loc, with paths relative to
// loc.
func (f *finder) listRecursive(loc location, dir string) []string {
	files, subdirs := f.listDir(loc.child(dir))
	for i, file := range files {
		files[i] = path.Join(dir, file)
	}
	for _, name := range subdirs {
		files = append(files, f.listRecursive(loc, path.Join(dir, name))...)
	}
	return files
}

// listDir returns the regular files, including links to them, and the subdirectories of loc. It
// skips hidden entries, except for the cluster marker of a data directory.
//
// A special file, such as a named pipe, is returned if it is named like a document, so that reading
// the capture records a gap. It is never opened.
func (f *finder) listDir(loc location) (files, subdirs []string) {
	entries, err := fs.ReadDir(loc.fsys, loc.dir)
	if err != nil {
		f.reportError(loc.displayPath, err)
	}
	for _, entry := range entries {
		mode := entry.Type()
		switch {
		case strings.HasPrefix(entry.Name(), ".") && entry.Name() != documents.MarkerFile:
		case mode.IsDir():
			subdirs = append(subdirs, entry.Name())
		case mode&fs.ModeSymlink != 0:
			info, err := fs.Stat(loc.fsys, path.Join(loc.dir, entry.Name()))
			if err == nil && info.IsDir() && loc.dir == "." &&
				(entry.Name() == repositoryDir || isRepositoryRoot(loc.child(entry.Name())) ||
					slices.ContainsFunc(nodeDatabaseDirs, loc.child(entry.Name()).hasSubdir)) {
				subdirs = append(subdirs, entry.Name())
			} else if err == nil && info.Mode().IsRegular() || documents.IsDocumentFileName(entry.Name()) && (err != nil || !info.IsDir()) {
				files = append(files, entry.Name())
			}
		case mode.IsRegular() || documents.IsDocumentFileName(entry.Name()):
			files = append(files, entry.Name())
		}
	}
	return files, subdirs
}

// storeFiles returns the files of the stores that belong to the directory loc, given its
// subdirectories: everything under storeCopyDirs, and the databases of Restate nodes and etcd
// members whose data directory is loc or one of its subdirectories, with their write-ahead logs.
func (f *finder) storeFiles(loc location, subdirs []string) (files []string) {
	for _, name := range subdirs {
		switch {
		case slices.Contains(storeCopyDirs, name), slices.Contains(nodeDatabaseDirs, name):
			files = append(files, f.listRecursive(loc, name)...)
		case slices.Contains(exportDirs, name):
		case name == path.Dir(path.Dir(etcdDatabasePath)):
			files = append(files, etcdFiles(loc, ".")...)
		default:
			files = append(files, f.dataDirFiles(loc, name)...)
		}
	}
	for _, file := range files {
		if path.Base(file) != "CURRENT" {
			continue
		}
		if dir := rocksdb.WALDir(subFS(loc.fsys, loc.dir), path.Dir(file)); dir != "" {
			files = append(files, f.listRecursive(loc, dir)...)
		}
	}
	return files
}

// dataDirFiles returns the database files and the cluster marker in the subdirectory dir of loc. It
// returns nil if dir is not a data directory, or is a capture of its own.
func (f *finder) dataDirFiles(loc location, dir string) (files []string) {
	entries, err := fs.ReadDir(loc.fsys, path.Join(loc.dir, dir))
	if err != nil {
		return nil // the search reports the error when it descends into dir
	}
	marker := ""
	for _, entry := range entries {
		switch name := entry.Name(); {
		case name == metadataDir:
			return nil
		case name == documents.MarkerFile && entry.Type().IsRegular():
			marker = path.Join(dir, name)
		case entry.IsDir() && slices.Contains(nodeDatabaseDirs, name):
			files = append(files, f.listRecursive(loc, path.Join(dir, name))...)
		case entry.IsDir() && name == path.Dir(path.Dir(etcdDatabasePath)):
			files = append(files, etcdFiles(loc, dir)...)
		}
	}
	if len(files) > 0 && marker != "" {
		files = append(files, marker)
	}
	return files
}

// etcdFiles returns the path of the database in the etcd data directory dir, or nil if there is
// none.
func etcdFiles(loc location, dir string) []string {
	if info, err := fs.Stat(loc.fsys, path.Join(loc.dir, dir, etcdDatabasePath)); err == nil && info.Mode().IsRegular() {
		return []string{path.Join(dir, etcdDatabasePath)}
	}
	return nil
}
