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
	"time"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// errCapturesBelow is the reason why Find rejects a directory that Loader.Expand would search.
var errCapturesBelow = errors.New("is not a capture, but has captures below it")

// An Expansion is the result of Loader.Expand. The archives that Expand decompressed for the first
// path are still open, so the caller must next call either Expansion.Find or Expansion.List,
// exactly once.
type Expansion struct {
	// Paths has one path argument for each argument of Expand.
	Paths  []string
	finder *finder
}

// Find locates the captures at e.Paths, as Loader.Find does.
func (e Expansion) Find() ([]CaptureRef, error) { return e.finder.find(e.Paths) }

// List locates the captures at e.Paths, as Loader.List does.
func (e Expansion) List() ([]CaptureRef, error) { return e.finder.findLazily(e.Paths) }

// Expand lets the user pass a parent directory of captures without writing DIR/.... It replaces
// each argument that is not a capture itself, but is a directory with captures below it, by the
// recursive form DIR/.... Any other argument is left unchanged.
//
// A directory is also left unchanged if it contains an input of its own that a recursive search
// would skip, such as a failed export. The captures below it may be old ones, so Find returns an
// error for that directory.
func (l Loader) Expand(args ...string) Expansion {
	expansion := Expansion{Paths: slices.Clone(args), finder: l.newFinder()}
	for i, arg := range args {
		_, isSearch := cutEllipsis(arg) // Windows drops trailing dots, so DIR/... would pass for DIR
		if info, err := os.Stat(arg); err != nil || !info.IsDir() || arg == stdinPath || isSearch {
			continue
		}
		probe := Loader{Output: l.Output, Progress: l.Progress}.newFinder()
		dir, _, err := probe.locate(arg)
		if err != nil {
			continue
		}
		if probe.hasOnlyCapturesBelow(dir) {
			// The path is not cleaned, because "./-" would become standard input.
			isSeparator := func(r rune) bool { return r == '/' || r == filepath.Separator }
			expansion.Paths[i] = strings.TrimRightFunc(arg, isSeparator) + string(filepath.Separator) + "..."
		}
		if i == 0 {
			expansion.finder.probed = dir
		} else { // memory must not grow with the number of arguments
			releaseArchives(dir.fsys)
		}
	}
	return expansion
}

// hasOnlyCapturesBelow reports whether dir is not a capture itself, but has captures below it, so
// that Find would reject it with errCapturesBelow. It runs a quick search for this, and discards
// the captures that it finds. They are unreliable, because the search leaves some archives unopened
// and assumes that each is a capture.
func (f *finder) hasOnlyCapturesBelow(dir location) bool {
	listing := &search{finder: f, root: &folder{location: dir}}
	inMetadata := listing.freeFiles(listing.subfolders(listing.root, metadataDir)...)
	if slices.ContainsFunc(slices.Concat(listing.root.files, inMetadata), hasExportName) {
		return false // an ordinary export, which need not be searched twice
	}
	f.deferAfter = 1 // further packed exports do not change the answer
	s, found := f.search(dir, false)
	if len(found) == 0 {
		return false
	}
	_, err := s.onlyCapture(found)
	return errors.Is(err, errCapturesBelow)
}

// SearchRoot returns the absolute, slash-separated path of the path argument arg, which can be
// compared with CaptureRef.FullName. If arg ends in "/...", that suffix is removed and isSearch is
// true.
func SearchRoot(arg string) (absolute string, isSearch bool) {
	dir, isSearch := cutEllipsis(arg)
	absolute, _ = absolutePath(dir) // without a working directory, Find fails too
	return filepath.ToSlash(absolute), isSearch
}

// notACaptureError returns the *PathError for a directory argument that is not a capture itself.
// below lists the captures that were found below it. If the directory contains a file that the user
// may have meant to check, the error describes that file. Otherwise it wraps errCapturesBelow.
func (s *search) notACaptureError(below []*candidate) error {
	example := s.suggestNewest(below)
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
		hint := "repair or remove that file, or name a capture" + example
		if f.role != roleOther && !f.isFailedOutput {
			hint = "name that file, or a capture" + example
		}
		return &PathError{
			Err:  fmt.Errorf("is not a capture, and is not searched, because %v %s", text.Untrusted(name), what),
			Hint: hint,
		}
	}
	return &PathError{Err: errCapturesBelow, Hint: "name one of them" + example}
}

// suggestNewest returns the text ", such as PATH" for a hint. PATH is the only one of the given
// captures, or the newest according to the dates in their names.
//
// It returns "" if the names do not identify the newest capture, or if the searched directory has
// an entry with a later date, which may be a failed export. An older export must not be suggested,
// because a check such as `restate-lint upgrade` may succeed for the older export and fail for the
// newest.
func (s *search) suggestNewest(captures []*candidate) string {
	timeOf := func(name string) time.Time {
		parsed, _ := dated.Parse(name) // zero without a date
		return parsed.Time
	}
	takenAt := func(c *candidate) time.Time { return timeOf(strings.TrimPrefix(c.loc.absPath, s.root.absPath)) }
	newest := slices.MaxFunc(captures, func(a, b *candidate) int { return takenAt(a).Compare(takenAt(b)) })
	latest := takenAt(newest)
	mayBeNewer := func(c *candidate) bool { return c != newest && (takenAt(c).IsZero() || takenAt(c).Equal(latest)) }
	entries := append(lists.Map(s.root.folders, (*folder).name),
		lists.Map(s.root.files, func(f *file) string { return path.Base(f.path) })...)
	isLater := func(name string) bool { return timeOf(name).After(latest) }
	isCertain := !slices.ContainsFunc(captures, mayBeNewer) && !slices.ContainsFunc(entries, isLater)
	return wording.If(isCertain, ", such as "+QuoteArg(newest.loc.displayPath))
}

// describeOwnInput returns a phrase for an error message if f belongs to no capture, but may be
// what the user meant to check: a failed export, a server configuration or output of restatectl.
// The phrase follows the file's name, as in "is a server configuration". For any other file, the
// result is "".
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

// isFailedText reports whether f is a text file that looks like the output of a failed command: its
// first line contains an error message, or it is empty and has the extension .txt or .out. This is
// stricter than isFailedOutput, which treats any prose in a .json file as a failure.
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
	`\b(?:error|fatal|failed|refused|denied|forbidden|unauthorized|unable to|cannot|could not|` +
	`not found|no such|no route|timed out|unreachable)\b`)
