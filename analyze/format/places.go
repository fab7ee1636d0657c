package format

import (
	"crypto/sha256"
	"fmt"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/text"
)

// filePath is where other programs look for a source: below the root of the repository if that is known, or the capture's name. What lies in an
// archive is found there. What has no source is about the first document.
func filePath(r *analyze.Result, file text.Untrusted) string {
	if file == "" && len(r.Documents) > 0 {
		file = r.Documents[0].Source
	}
	source, name := string(file), string(r.Name)
	switch {
	case r.Archive != "":
		source = r.Archive
	case r.Path != "":
		source = path.Join(r.Path, inside(source))
	case name == source || strings.HasSuffix(name, "/"+source): // a file that is a capture of its own
		source = name
	default:
		source = name + "/" + inside(source)
	}
	return inside(source)
}

// lineOf is where a finding is in the file that other programs find; an archive has no lines.
func lineOf(r *analyze.Result, at text.Position) (line, column int64) {
	if r.Archive != "" {
		return 0, 0
	}
	return at.Line, at.Column
}

// within is what a message adds for readers who only find the archive.
func within(r *analyze.Result, f *lint.Finding) string {
	return when(r.Archive != "" && f.At.File != "", " (in "+placeText(&f.At)+")")
}

// inside makes a path clean and relative, and cuts off what leads upwards.
func inside(file string) string { return Clean(strings.TrimPrefix(path.Clean("/"+file), "/")) }

// placeOf is the location of a finding, or the start of the document that it is about, or of any.
func placeOf(r *analyze.Result, f *lint.Finding) text.Position {
	if f.At.File != "" || len(r.Documents) == 0 {
		return f.At
	}
	i := slices.IndexFunc(r.Documents, func(d analyze.Document) bool { return d.Kind == f.Subject.Document })
	return text.Position{File: r.Documents[max(i, 0)].Source}
}

// fingerprintHash tells findings of all captures apart.
func fingerprintHash(capture text.Untrusted, fingerprint string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(string(capture)+"\x00"+fingerprint)))
}
