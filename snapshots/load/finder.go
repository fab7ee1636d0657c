package load

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	multierror "github.com/hashicorp/go-multierror"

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
	// IsEmpty is true if Path is a directory or an archive that was read without errors, and in
	// which the search found no capture.
	IsEmpty bool
}

// Error returns the sanitized path, the reason and the hint, separated by colons.
func (e *PathError) Error() string {
	message := text.Untrusted(filepath.ToSlash(e.Path)).String() + ": " + e.Err.Error()
	if e.Hint != "" {
		message += ": " + e.Hint
	}
	return message
}

// Name returns the name that a capture at Path would have.
func (e *PathError) Name() string {
	elements := strings.Split(filepath.ToSlash(filepath.Clean(strings.TrimSuffix(e.Path, "..."))), "/")
	nameLen := min(max(e.Depth, 1), len(elements))
	return cmp.Or(path.Join(elements[len(elements)-nameLen:]...), "/")
}

// Unwrap returns Err.
func (e *PathError) Unwrap() error { return e.Err }

// A finder accumulates the captures and errors of one search.
type finder struct {
	stdin      io.Reader                // nil if absent or already consumed
	progress   *Progress                // may be nil
	output     fs.FileInfo              // see Loader.Output
	onUnpacked func(CaptureRef)         // see Loader.OnUnpacked
	onTestdata func(string)             // see Loader.OnTestdata
	captures   map[string]*namedCapture // keyed by absolute path
	looseFiles []looseFile              // in the order of the arguments
	errs       *multierror.Error
	reported   map[string]bool // messages in errs, for deduplication

	places int // directories and archives on disk in which captures were found
	// deferAfter is the number of places after which packed exports are left unopened, or 0 to open
	// them all. See search.canDefer.
	deferAfter int
	// probed is a directory whose archives Loader.Expand has left open for this search, or zero.
	probed location
	// fileNames maps each name in CaptureRef.Files to itself. The captures of a fleet have the same
	// names, and share their memory.
	fileNames map[string]string
	// beforeRelease, if not nil, may read the files of a folder before the search forgets them.
	beforeRelease func(*search, *folder)
}

// reportError records err as a *PathError for path, unless an identical error was recorded before.
func (f *finder) reportError(path string, err error) {
	pathErr, ok := errors.AsType[*PathError](err)
	if !ok {
		pathErr = &PathError{Err: text.UnwrapPathError(err)}
	}
	pathErr.Path = path
	if message := pathErr.Error(); !f.reported[message] {
		f.reported[message] = true
		f.errs = multierror.Append(f.errs, pathErr)
	}
}
