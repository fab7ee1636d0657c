package load

import (
	"io/fs"
	"math"
)

const (
	MaxUnrelatedEntries = maxUnrelatedEntries
	RoleOther           = roleOther
	RoleDocument        = roleDocument
)

var (
	ErrCapturesBelow = errCapturesBelow
	ErrLFSPointer    = errLFSPointer
	ErrLinkTooLarge  = errLinkTooLarge
	ReadStream       = readStream
)

// Classify returns the role of the file name in fsys, and why it cannot be read.
func (Loader) Classify(fsys fs.FS, name string, named bool) (fileRole, error) {
	c := classify(fsys, name, named)
	return c.role, c.err
}

// FindInFS is like Find for the root directory of fsys.
func (l Loader) FindInFS(fsys fs.FS) ([]CaptureRef, error) {
	f := l.newFinder()
	err := f.searchDir(location{fsys: fsys, dir: ".", absPath: "c", namePath: "c"}, false)
	return f.sortedCaptures(), err
}

// FindWithoutReleasing is like Find, but keeps every archive open during the search.
func (l Loader) FindWithoutReleasing(paths ...string) ([]CaptureRef, error) {
	f := l.newFinder()
	f.places = math.MinInt // never a fleet
	return f.find(paths)
}
