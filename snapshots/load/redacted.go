package load

import (
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// RedactionNoticeFile marks a folder as the redacted copy of one capture, whatever else it contains.
const RedactionNoticeFile = "redacted.txt"

// seriesNoticeFile marks an archive as the redacted copy of several captures, or of server logs.
const seriesNoticeFile = "redacted-series.txt"

// SeriesNotice returns the notice for the top of an archive with a series that the program producer
// has redacted.
func SeriesNotice(producer string) File {
	return File{seriesNoticeFile, []byte(producer + " replaced the names and texts in these captures and logs.\n")}
}

// IsRedacted reports whether file is a redacted copy of a capture or of a series.
func IsRedacted(file string) bool {
	if loc, _, err := (Loader{}).newFinder().locate(filepath.Join(file, seriesNoticeFile)); err == nil {
		releaseArchives(loc.fsys)
		return true
	}
	found, err := Loader{}.FindOne(file)
	return err == nil && slices.Contains(found.Files, RedactionNoticeFile)
}

const (
	// noticeSentence ends the first line of a notice, after the name of the program.
	noticeSentence = " replaced the names and texts in this capture."
	// The further lines have looseLine, and namedFileLabel with the name of a file.
	looseLine      = "The files were passed one by one."
	namedFileLabel = "Named file: "
	maxNoticeSize  = 1 << 20
)

// A selection says how the user chose the files of a capture.
type selection struct {
	isLoose bool            // see CaptureRef.isLoose
	named   map[string]bool // see CaptureRef.NamedFiles
}

// RedactionNotice returns the notice for a copy of c that the program producer has redacted. namedFiles
// are the files of the copy whose originals are among c.NamedFiles.
func (c CaptureRef) RedactionNotice(producer string, namedFiles []string) File {
	content := producer + noticeSentence + "\n" + wording.If(c.selection().isLoose, looseLine+"\n")
	for _, name := range slices.Sorted(slices.Values(namedFiles)) { // the order of the originals must not show
		content += namedFileLabel + name + "\n"
	}
	return File{RedactionNoticeFile, []byte(content)}
}

// readNotice returns the selection in the named notice. ok is false for any other text.
func readNotice(fsys fs.FS, name string) (selected selection, ok bool) {
	_, rest, ok := strings.Cut(string(text.NewSource(fsys, name).Head(maxNoticeSize)), noticeSentence)
	selected = selection{isLoose: strings.Contains(rest, looseLine), named: make(map[string]bool)}
	for line := range strings.Lines(rest) {
		if name, isNamed := strings.CutPrefix(line, namedFileLabel); isNamed {
			selected.named[strings.TrimSpace(name)] = true
		}
	}
	return selected, ok
}

// isNotice reports whether the named file of fsys is the notice of a redacted copy.
func isNotice(fsys fs.FS, name string) bool {
	if path.Base(name) != RedactionNoticeFile {
		return false
	}
	_, ok := readNotice(fsys, name)
	return ok
}

// isRedactedCopy reports whether dir has a notice.
func (s *search) isRedactedCopy(dir *folder) bool {
	return slices.ContainsFunc(s.list(dir).files, func(f *file) bool { return isNotice(s.root.fsys, f.path) })
}

// selection returns how the files of c were chosen or, for a redacted copy, those of its original.
func (c CaptureRef) selection() selection {
	selected := selection{isLoose: c.isLoose}
	if c.isLoose || len(c.Files) == 1 {
		selected.named = make(map[string]bool)
		for _, name := range c.Files {
			selected.named[name] = true
		}
	} else if slices.Contains(c.Files, RedactionNoticeFile) {
		selected, _ = readNotice(c.FS, RedactionNoticeFile)
	}
	return selected
}

// NamedFiles returns the set of the files that the user selected explicitly, which is assumed for loose
// files and for a capture with only one file. More formats are read in such a file, and unrecognized
// content is recorded as a gap instead of being ignored.
func (c CaptureRef) NamedFiles() map[string]bool { return c.selection().named }
