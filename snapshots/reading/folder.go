package reading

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
	text := snapshots.Untrusted(e.Path).String() + ": " + e.Err.Error()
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

// metadataFolder is the sub-folder whose documents make a directory a snapshot; exportFolders are all those that
// belong to one. logsFolder has server logs. Without a metadata majority there are no documents: the tables of tableFolders make a snapshot, too.
const (
	metadataFolder   = "metadata"
	logsFolder       = "logs"
	repositoryFolder = "snapshots"
)

var (
	exportFolders = []string{metadataFolder, "config", logsFolder, "restatectl", repositoryFolder, "sql"}
	tableFolders  = []string{"restatectl", "sql"}
)

// nodeFolders are the databases in the data directory of a node that are read.
var nodeFolders = []string{"replicated-metadata-server", "log-store"}

// holdsData reports whether a folder is the data directory of a node.
func holdsData(at folder) bool {
	return slices.ContainsFunc(nodeFolders, func(name string) bool {
		info, err := fs.Stat(at.fsys, path.Join(at.dir, name))
		return err == nil && info.IsDir()
	})
}

// A finder gathers captures, and what went wrong.
type finder struct {
	stdin    io.Reader // nil if there is none, or it was used
	memory   *archives.Memory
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

// A folder is a directory of a file system that is searched.
type folder struct {
	fsys     fs.FS
	dir      string // within fsys
	absolute string // tells it from all others; with forward slashes
	label    string // what a snapshot in it is named after, which mostly is the same
	file     string // the absolute path of the archive that it lies in; empty if it lies in none
	shown    string // how it is called where something is wrong with it
}

// sub is a folder of the folder.
func (at folder) sub(name string) folder {
	at.dir = path.Join(at.dir, name)
	at.absolute = path.Join(at.absolute, name)
	at.label = path.Join(at.label, name)
	at.shown = filepath.Join(at.shown, name)
	return at
}

// within is what a file system has below a directory. Unlike fs.Sub it never opens what it is asked to tell about, which may
// be a pipe.
func within(fsys fs.FS, dir string) fs.FS {
	if dir == "." {
		return fsys
	}
	return below{fsys, dir}
}

type below struct {
	fsys fs.FS
	dir  string
}

func (b below) Open(name string) (fs.File, error) { return b.fsys.Open(path.Join(b.dir, name)) }

func (b below) OpenRegular(name string) (fs.File, int64, error) {
	return text.OpenRegular(b.fsys, b.dir+"/"+name)
}

func (b below) Stat(name string) (fs.FileInfo, error) { return fs.Stat(b.fsys, path.Join(b.dir, name)) }

func (b below) ReadDir(name string) ([]fs.DirEntry, error) {
	return fs.ReadDir(b.fsys, path.Join(b.dir, name))
}

// below returns all files from a folder down, with the given prefix.
func (f *finder) below(at folder, prefix string) []string {
	files, folders := f.entries(at)
	for i, file := range files {
		files[i] = path.Join(prefix, file)
	}
	for _, name := range folders {
		files = append(files, f.below(at.sub(name), path.Join(prefix, name))...)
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
			if err == nil && info.IsDir() && at.dir == "." && (entry.Name() == repositoryFolder || holdsData(at.sub(entry.Name()))) {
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
