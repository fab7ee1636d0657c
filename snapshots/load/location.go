package load

import (
	"cmp"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// A location is a directory or file that is searched for captures, on disk or inside an archive.
type location struct {
	fsys        fs.FS
	dir         string // path within fsys
	absPath     string // unique key, slash-separated
	namePath    string // path from which the capture's name is derived; usually absPath
	archivePath string // absolute path of the enclosing archive, or empty
	displayPath string // path for error messages, based on the user's argument
	argument    int    // see CaptureRef.Argument
}

// rootLocation returns the location of a path argument. The caller must set its file system. For
// standard input and pipes, absPath is a name such as "stdin" instead of a path.
func rootLocation(absPath, displayPath string) location {
	return location{dir: ".", absPath: absPath, namePath: absPath, displayPath: displayPath}
}

// isAtOrBelow reports whether the path name is dir or lies in it. Both are paths of one fs.FS.
func isAtOrBelow(name, dir string) bool {
	return dir == "." || name == dir || strings.HasPrefix(name, dir+"/")
}

// isOnDisk reports whether loc lies outside any archive.
func (loc location) isOnDisk() bool { return loc.archivePath == "" }

// place returns the absPath of the outermost archive that contains loc, or else that of loc.
func (loc location) place() string { return cmp.Or(loc.archivePath, loc.absPath) }

// diskPath returns the absolute path of the location, or of the archive that contains it. It
// returns "" for standard input and pipes.
func (loc location) diskPath() string {
	if onDisk := filepath.FromSlash(loc.place()); filepath.IsAbs(onDisk) {
		return onDisk
	}
	return ""
}

// fullName returns CaptureRef.FullName for a capture at loc.
func (loc location) fullName() string {
	name := loc.absPath
	if !loc.isOnDisk() && loc.namePath != name { // the only capture in its archive or folder
		name = loc.archivePath
		if isAtOrBelow(loc.namePath, name) {
			name = loc.namePath
		}
	}
	return strings.TrimSuffix(strings.TrimSuffix(name, "/"+metadataDir), "/"+scriptArchiveDir)
}

// child returns the location of the directory entry name.
func (loc location) child(name string) location {
	loc.dir = path.Join(loc.dir, name)
	loc.absPath = path.Join(loc.absPath, name)
	loc.namePath = loc.absPath
	loc.displayPath = filepath.Join(loc.displayPath, name)
	return loc
}

// relative converts name, a path in the location's file system, to a path relative to the location.
// The result begins with ".." if name lies outside the location.
func (loc location) relative(name string) string {
	up := ""
	for dir := loc.dir; dir != "."; dir = path.Dir(dir) {
		if name == dir {
			return path.Clean(up)
		}
		if rest, ok := strings.CutPrefix(name, dir); ok && rest[0] == '/' {
			return up + rest[1:]
		}
		up += "../"
	}
	return up + name
}

// entryToward returns the first directory entry on the way from loc to the given path. For example,
// if that path, relative to loc, is "a/b/c", it returns "a", and if it is "../x/y", it returns
// "../x".
func (loc location) entryToward(name string) string {
	elements := strings.Split(loc.relative(name), "/")
	first := slices.IndexFunc(elements, func(element string) bool { return element != ".." })
	return path.Join(elements[:first+1]...)
}
