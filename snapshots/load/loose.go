package load

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/text"
)

// ErrDuplicateDocument is wrapped by the error of Find if two loose files contain the same
// document, and so cannot belong to one capture.
var ErrDuplicateDocument = errors.New(
	"files on one command line form one capture; use one directory for each capture")

// A looseFile is a path argument that holds a part of a capture, such as one metadata document.
type looseFile struct {
	loc location
	classification
}

// collectIfLoose reports whether the file at loc, which is classified as c, is a part of a capture,
// and if so appends it to f.looseFiles.
func (f *finder) collectIfLoose(loc location, c classification) bool {
	hasLooseRole := slices.Contains([]fileRole{roleDocument, roleOutput, roleListing, roleRepository}, c.role)
	isUnfetchedDocument := c.role == roleLFSPointer && hasDocumentName(loc.dir)
	isLoose := hasLooseRole || isUnfetchedDocument || c.isSingleValue
	if isLoose {
		f.looseFiles = append(f.looseFiles, looseFile{loc, c})
	}
	return isLoose
}

// looseCapture returns the capture that f.looseFiles form, and the location after which it is
// named. ok is false if there are no loose files, or if two of them contain the same document,
// which is reported as an error.
func (f *finder) looseCapture() (loc location, capture Capture, ok bool) {
	hasDuplicate := f.reportDuplicateDocument()
	if hasDuplicate || len(f.looseFiles) == 0 {
		return loc, capture, false
	}
	loc = f.looseFiles[0].loc
	if len(f.looseFiles) == 1 {
		return loc, newFileCapture(loc, f.looseFiles[0].role), true
	}
	for _, file := range f.looseFiles {
		part := newFileCapture(file.loc, file.role)
		part.Path = file.loc.diskPath()
		capture.Parts = append(capture.Parts, part)
	}
	capture.Path = commonDir(capture.Parts)
	dir := filepath.ToSlash(capture.Path)
	files := make(looseFS)
	capture.roles = make(map[string]fileRole)
	for _, file := range f.looseFiles {
		name := strings.TrimPrefix(file.loc.absPath, strings.TrimSuffix(dir, "/")+"/")
		files[name] = file.loc
		capture.roles[name] = file.role
	}
	capture.FS = files
	capture.Files = slices.Sorted(maps.Keys(files))
	// Prefer the name of the directory, unless that directory is a capture in this search too.
	if dir != "" && f.captures[dir] == nil {
		loc = location{absPath: dir, namePath: dir}
	}
	capture.Name = path.Base(loc.namePath)
	capture.isLoose = true
	return loc, capture, true
}

// reportDuplicateDocument records an error and returns true if two of f.looseFiles contain the same
// document.
func (f *finder) reportDuplicateDocument() bool {
	firstPath := make(map[string]string)
	for _, file := range f.looseFiles {
		for _, key := range file.keys {
			if first, seen := firstPath[key]; seen {
				f.reportError(file.loc.displayPath, fmt.Errorf("contains %s, and so does %s: %w",
					text.Untrusted(key), text.Untrusted(first), ErrDuplicateDocument))
				return true
			}
			firstPath[key] = file.loc.displayPath
		}
	}
	return false
}

// commonDir returns the deepest directory that contains all parts that are on disk, or "" if all
// were read from pipes.
func commonDir(parts []Capture) (dir string) {
	for _, part := range parts {
		if part.Path == "" {
			continue
		}
		if dir == "" {
			dir = filepath.Dir(part.Path)
		}
		for dir != filepath.Dir(dir) && !strings.HasPrefix(part.Path, dir+string(filepath.Separator)) {
			dir = filepath.Dir(dir)
		}
	}
	return dir
}

// A looseFS presents files from different locations as one file system without directories.
type looseFS map[string]location

// Open implements fs.FS.
func (files looseFS) Open(name string) (fs.File, error) {
	loc, ok := files[name]
	if !ok {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return loc.fsys.Open(loc.dir)
}

// Stat implements fs.StatFS.
func (files looseFS) Stat(name string) (fs.FileInfo, error) {
	loc, ok := files[name]
	if !ok {
		return nil, &fs.PathError{Op: "stat", Path: name, Err: fs.ErrNotExist}
	}
	return fs.Stat(loc.fsys, loc.dir)
}
