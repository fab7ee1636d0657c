package load

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// errCapturesBelow is the reason why Find rejects a directory that Loader.Expand would search.
var errCapturesBelow = errors.New("is not a capture, but has captures below it")

// Expand returns the path argument DIR/... if arg is a directory that is not a capture itself, but
// has captures below it. It returns any other argument unchanged.
//
// That includes a directory with an input of its own that the search would skip, such as a failed
// export. The captures below it may be old ones, so Find returns an error for that directory.
func (l Loader) Expand(arg string) string {
	if info, err := os.Stat(arg); err != nil || !info.IsDir() || arg == stdinPath {
		return arg
	}
	f := Loader{Output: l.Output}.newFinder()
	loc, _, err := f.locate(arg)
	if err != nil {
		return arg
	}
	defer releaseArchives(loc.fsys)
	listing := &search{finder: f, root: &folder{location: loc}}
	inMetadata := listing.freeFiles(listing.subfolders(listing.root, metadataDir)...)
	if slices.ContainsFunc(slices.Concat(listing.root.files, inMetadata), hasExportName) {
		return arg // the usual capture, which is not worth a second search
	}
	s, found := f.search(loc, false)
	if len(found) == 0 {
		return arg
	}
	if _, err := s.onlyCapture(found); !errors.Is(err, errCapturesBelow) {
		return arg
	}
	// The path is not cleaned, because "./-" would become standard input.
	isSeparator := func(r rune) bool { return r == '/' || r == filepath.Separator }
	return strings.TrimRightFunc(arg, isSeparator) + string(filepath.Separator) + "..."
}

// SearchRoot returns the absolute, slash-separated path that the path argument arg names, in the
// form of Capture.FullName. isSearch is true if arg ends in "/...", which is not part of the path.
func SearchRoot(arg string) (absolute string, isSearch bool) {
	dir, isSearch := cutEllipsis(arg)
	absolute, _ = absolutePath(dir) // without a working directory, Find fails too
	return filepath.ToSlash(absolute), isSearch
}

// notACaptureError returns the *PathError for a root of the search that is a directory and not a
// capture. below is one of the captures below it.
func (s *search) notACaptureError(below *candidate) error {
	example := QuoteArg(below.loc.displayPath)
	files := slices.Clone(s.root.files)
	for _, sub := range s.subfolders(s.root, metadataDir, "restatectl", "sql") {
		files = append(files, s.list(sub).files...)
	}
	for _, f := range files {
		what := s.describeOwnInput(f)
		if what == "" {
			continue
		}
		name := s.root.relative(f.path)
		hint := "repair or remove that file, or name a capture, such as " + example
		if f.role != roleOther && !f.isFailedOutput {
			hint = "name that file, or a capture, such as " + example
		}
		return &PathError{
			Err:  fmt.Errorf("is not a capture, and is not searched, because %v %s", text.Untrusted(name), what),
			Hint: hint,
		}
	}
	return &PathError{Err: errCapturesBelow, Hint: "name one of them, such as " + example}
}

// describeOwnInput returns a predicate, such as "is a server configuration", if f may be what the
// user meant to check although it is not part of any capture. Otherwise it returns "".
func (s *search) describeOwnInput(f *file) string {
	if f.isTaken {
		return ""
	}
	switch role := s.role(f); {
	case f.isFailedOutput || role == roleOther && s.isFailedText(f):
		return "looks like a failed export"
	case role == roleConfig:
		return "is a server configuration"
	case role == roleOutput && !documents.IsMarkup(f.path) && !documents.IsSourceCode(f.path): // they quote examples
		return "has output of restatectl"
	}
	return ""
}

// isFailedText reports whether f is a text file with what a failed command leaves: an error in its
// first line, or nothing. Unlike in a JSON file, other prose is no sign of a failure.
func (s *search) isFailedText(f *file) bool {
	extension := path.Ext(f.path)
	if !slices.Contains([]string{".txt", ".out", ""}, extension) {
		return false
	}
	content := bytes.TrimSpace(text.NewSource(s.root.fsys, f.path).Head(documents.SniffSize))
	if len(content) == 0 {
		return extension != "" // marker files, such as _SUCCESS, are empty too
	}
	firstLine, _, _ := bytes.Cut(content, []byte("\n"))
	return failureLinePattern().Match(firstLine)
}

// failureLinePattern matches a line with an error of restatectl, the shell, kubectl or a proxy.
var failureLinePattern = text.LazyRegexp(`(?i)^(?:\x1b|<html|<!doctype html|null$)|^[^#\x00]{0,200}` +
	`\b(?:error|fatal|failed|refused|denied|forbidden|unauthorized|unable to|cannot|could not|not found|` +
	`no such|no route|timed out|unreachable)\b`)
