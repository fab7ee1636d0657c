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

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/text"
)

// ErrDuplicateDocument means that files that were passed as separate arguments cannot form one
// capture, because two of them contain the same document, or come from the folders of two exports.
// The error of Find wraps it.
var ErrDuplicateDocument = errors.New(
	"files on one command line form one capture; use one directory for each capture")

// A looseFile is a path argument that holds a part of a capture, such as one metadata document.
type looseFile struct {
	loc location
	classification
}

// collectIfLoose reports whether the file at loc is a loose file, that is, only a part of a
// capture. It decides by the file's classification c. It appends a loose file to f.looseFiles,
// unless an earlier argument had the same path.
func (f *finder) collectIfLoose(loc location, c classification) bool {
	looseRoles := []fileRole{roleDocument, roleOutput, roleNodeList, roleListing, roleRepository}
	hasLooseRole := slices.Contains(looseRoles, c.role)
	isUnfetchedDocument := c.role == roleLFSPointer && hasDocumentName(loc.dir)
	isLoose := hasLooseRole || isUnfetchedDocument || c.isSingleValue || isNotice(loc.fsys, loc.dir)
	isSame := func(file looseFile) bool { return file.loc.absPath == loc.absPath }
	isRepeated := slices.ContainsFunc(f.looseFiles, isSame)
	if isLoose && !isRepeated {
		f.looseFiles = append(f.looseFiles, looseFile{loc, c})
	}
	return isLoose
}

// addLooseCapture adds the capture that f.looseFiles form, if there are any. If two of them contain
// the same document, or belong to different exports, it reports an error instead.
func (f *finder) addLooseCapture() {
	hasDuplicate := f.reportDuplicateDocument() || f.reportMixedExports()
	if hasDuplicate || len(f.looseFiles) == 0 {
		return
	}
	loc := f.looseFiles[0].loc
	if len(f.looseFiles) == 1 {
		f.addCapture(loc, newFileCapture(loc, f.looseFiles[0].role), 1)
		return
	}
	capture := joinLooseFiles(f.looseFiles)
	// Prefer the name of the directory, unless that directory is a capture in this search too.
	if dir := filepath.ToSlash(capture.Path); dir != "" && f.captures[dir] == nil {
		loc = location{absPath: dir, namePath: dir, argument: loc.argument}
	}
	f.addCapture(loc, capture, 1)
}

// joinLooseFiles returns the capture that consists of the given files, without a name. Its Files
// are relative to the common directory of the loose files.
func joinLooseFiles(looseFiles []looseFile) CaptureRef {
	capture := CaptureRef{isLoose: true}
	for _, file := range looseFiles {
		part := newFileCapture(file.loc, file.role)
		part.Path = file.loc.diskPath()
		capture.Parts = append(capture.Parts, part)
	}
	capture.Path = commonDir(capture.Parts)
	dir := filepath.ToSlash(capture.Path)
	files := make(looseFS)
	capture.roles = make(map[string]fileRole)
	for _, file := range looseFiles {
		name := strings.TrimPrefix(file.loc.absPath, strings.TrimSuffix(dir, "/")+"/")
		files[name] = file.loc
		capture.roles[name] = file.role
	}
	capture.FS = files
	capture.Files = slices.Sorted(maps.Keys(files))
	return capture
}

// reportDuplicateDocument records an error and returns true if two of f.looseFiles contain the same
// document.
func (f *finder) reportDuplicateDocument() bool {
	firstPath := make(map[string]string)
	for _, file := range f.looseFiles {
		for _, key := range file.keys {
			if first, seen := firstPath[key]; seen {
				f.reportError(file.loc.displayPath, fmt.Errorf("contains %s, and so does %s: %w",
					text.Untrusted(key), text.Untrusted(filepath.ToSlash(first)), ErrDuplicateDocument))
				return true
			}
			firstPath[key] = file.loc.displayPath
		}
	}
	return false
}

// reportMixedExports records an error and returns true if f.looseFiles mix the documents of two
// exports. That is the case if one file's folder contains a document that was not passed, and a
// document of the same name and kind was passed from another folder. For example, a CI job that
// passes only the changed files may pair prod/nodes_config.json with staging/bifrost_config.json,
// which would leave prod/bifrost_config.json unchecked.
//
// It is no error to combine an export with a document that has another file name, or that comes
// from a pipe. That lets a user try an edited copy of one document.
func (f *finder) reportMixedExports() bool {
	passed := make(map[string]bool)
	for _, file := range f.looseFiles {
		passed[realPath(file.loc.absPath)] = true
	}
	onDisk := lists.Filter(f.looseFiles, func(file looseFile) bool {
		return file.loc.diskPath() != "" && len(file.keys) > 0
	})
	folders := lists.GroupBy(onDisk, func(file looseFile) string { return path.Dir(file.loc.absPath) })
	for i, folder := range folders {
		for _, other := range slices.Concat(slices.Concat(folders[:i], folders[i+1:])...) {
			partner := filepath.Join(filepath.Dir(folder[0].loc.displayPath), path.Base(other.loc.absPath))
			loc, _, err := Loader{}.newFinder().locate(partner)
			if err != nil || passed[realPath(loc.absPath)] {
				continue
			}
			// A damaged file has no keys, so its name has to show which document it is.
			if hasDocumentName(loc.dir) || slices.Equal(classify(loc.fsys, loc.dir, true).keys, other.keys) {
				f.reportError(other.loc.displayPath, fmt.Errorf("would replace %s, which is of another export: %w",
					text.Untrusted(filepath.ToSlash(partner)), ErrDuplicateDocument))
				return true
			}
		}
	}
	return false
}

// commonDir returns the deepest directory that contains all parts that are on disk, or "" if all
// were read from pipes.
func commonDir(parts []CaptureRef) (dir string) {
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
