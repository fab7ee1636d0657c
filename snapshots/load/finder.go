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
	"restate-lint/snapshots/text"
)

// A PathError says why a path could not be used, or one below it that was searched.
type PathError struct {
	// Path is as it was given, or how it is called from there.
	Path string
	Err  error
	// Depth is how many steps of the path lie below where the search began; 0 for a path that was given.
	Depth int
	// Hint says what to give instead, if that is known. It repeats paths as they were given, so it is no part of
	// any report.
	Hint string
}

func (e *PathError) Error() string {
	text := text.Untrusted(e.Path).String() + ": " + e.Err.Error()
	if e.Hint != "" {
		text += ": " + e.Hint
	}
	return text
}

// Name is what a capture would be called in this place.
func (e *PathError) Name() string {
	steps := strings.Split(filepath.ToSlash(filepath.Clean(strings.TrimSuffix(e.Path, "..."))), "/")
	return cmp.Or(path.Join(steps[max(len(steps)-max(e.Depth, 1), 0):]...), "/")
}

// Unwrap returns the reason.
func (e *PathError) Unwrap() error { return e.Err }

// A finder gathers captures, and what went wrong.
type finder struct {
	stdin    io.Reader // nil if there is none, or it was used
	memory   *archives.Cache
	reader   *snapshots.Reader
	places   map[string]*place // by absolute path
	problems *multierror.Error
	said     map[string]bool   // their texts
	names    map[string]string // of files
	locked   int               // how many of them are that something may not be read
}

// A place is where a capture is.
type place struct {
	capture Capture
	steps   []string // of the absolute path
	named   int      // how many of the last steps make the name
}

// problem says what is wrong with a path, once.
func (f *finder) problem(path string, err error) {
	of := &PathError{Err: text.Underlying(err)}
	_ = errors.As(err, &of)
	of.Path = path
	if text := of.Error(); !f.said[text] {
		f.said[text] = true
		f.problems = multierror.Append(f.problems, of)
		if errors.Is(of, fs.ErrPermission) {
			f.locked++
		}
	}
}

// below returns all files from a folder of a directory down, with their paths in the directory.
func (f *finder) below(at folder, dir string) []string {
	files, folders := f.entries(at.sub(dir))
	for i, file := range files {
		files[i] = path.Join(dir, file)
	}
	for _, name := range folders {
		files = append(files, f.below(at, path.Join(dir, name))...)
	}
	return files
}

// entries returns the regular files of a directory, links to such included, and its folders; neither hidden ones, but for
// the marker of a data directory. What is no regular file is returned if its name is that of a document, so that reading
// it gives a gap; it is never opened.
func (f *finder) entries(at folder) (files, folders []string) {
	entries, err := fs.ReadDir(at.fsys, at.dir)
	if err != nil {
		f.problem(at.shown, err)
	}
	for _, entry := range entries {
		mode := entry.Type()
		switch {
		case strings.HasPrefix(entry.Name(), ".") && entry.Name() != documents.MarkerFile:
		case mode.IsDir():
			folders = append(folders, entry.Name())
		case mode&fs.ModeSymlink != 0:
			info, err := fs.Stat(at.fsys, path.Join(at.dir, entry.Name()))
			if err == nil && info.IsDir() && at.dir == "." && (entry.Name() == repositoryFolder || slices.ContainsFunc(nodeFolders, at.sub(entry.Name()).hasFolder)) {
				folders = append(folders, entry.Name())
			} else if err == nil && info.Mode().IsRegular() || documents.NamesDocument(entry.Name()) && (err != nil || !info.IsDir()) {
				files = append(files, entry.Name())
			}
		case mode.IsRegular() || documents.NamesDocument(entry.Name()):
			files = append(files, entry.Name())
		}
	}
	return files, folders
}

// storeFiles returns the files of the stores that belong to a directory, given its folders: what is in a folder for stores,
// what is in the databases of the data directory of a node or of etcd, and that of every such directory directly below.
func (f *finder) storeFiles(at folder, folders []string) (files []string) {
	for _, name := range folders {
		switch {
		case slices.Contains(storeFolders, name), slices.Contains(nodeFolders, name):
			files = append(files, f.below(at, name)...)
		case slices.Contains(exportFolders, name):
		case name == path.Dir(path.Dir(etcdFile)):
			files = append(files, etcdFiles(at, ".")...)
		default:
			files = append(files, f.dataFiles(at, name)...)
		}
	}
	return files
}

// dataFiles returns the files of the stores in a data directory; none if it is no data directory, or a snapshot of its own.
func (f *finder) dataFiles(at folder, dir string) (files []string) {
	entries, err := fs.ReadDir(at.fsys, path.Join(at.dir, dir))
	if err != nil {
		return nil // whoever searches it will say so
	}
	marker := ""
	for _, entry := range entries {
		switch name := entry.Name(); {
		case name == metadataFolder:
			return nil
		case name == documents.MarkerFile && entry.Type().IsRegular():
			marker = path.Join(dir, name)
		case entry.IsDir() && slices.Contains(nodeFolders, name):
			files = append(files, f.below(at, path.Join(dir, name))...)
		case entry.IsDir() && name == path.Dir(path.Dir(etcdFile)):
			files = append(files, etcdFiles(at, dir)...)
		}
	}
	if len(files) > 0 && marker != "" {
		files = append(files, marker)
	}
	return files
}

// etcdFiles returns the database of a data directory of etcd's.
func etcdFiles(at folder, dir string) []string {
	if info, err := fs.Stat(at.fsys, path.Join(at.dir, dir, etcdFile)); err == nil && info.Mode().IsRegular() {
		return []string{path.Join(dir, etcdFile)}
	}
	return nil
}
