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

	"restate-lint/snapshots/base/safefile"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A PathError reports why a path argument, or a path found below it, could not be used.
type PathError struct {
	// Path is the argument as the user gave it. If Depth is positive, the path continues to the file
	// or directory below that argument that could not be used.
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

// A finder accumulates the captures and errors of one call of Find, List or Collect, across all its
// path arguments.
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

	// notRead lists the encrypted files that do not fail the run, by their paths for messages.
	notRead []documents.Gap
	// places counts the directories and archives on disk in which captures were found.
	places int
	// deferAfter is the value of places from which on archives that look like exports are left
	// unopened. If it is 0, all archives are opened. See search.canDefer.
	deferAfter int
	// probed is a directory whose archives Loader.Expand has left open for this search, or zero.
	probed location
	// fileNames interns the names in CaptureRef.Files. Many captures have files with the same names,
	// which then share their memory.
	fileNames map[string]string
	// beforeRelease, if not nil, is called before the search releases a folder. Collect uses it to
	// read the server logs in the folder while its archive is still open.
	beforeRelease func(*search, *folder)
}

// reportError records err as a *PathError for path, unless an identical error was recorded before.
func (f *finder) reportError(path string, err error) {
	pathErr, ok := errors.AsType[*PathError](err)
	if !ok {
		pathErr = &PathError{Err: safefile.StripPath(err)}
	}
	pathErr.Path = path
	if message := pathErr.Error(); !f.reported[message] {
		f.reported[message] = true
		f.errs = multierror.Append(f.errs, pathErr)
	}
}
