package snapshots

import (
	"fmt"
	"path"
	"strings"
)

// AddInputFile records that the file at the slash-separated path belongs to the capture, or is the
// archive that contains it. ReadFile records the files that it reads. See OutputFileName.
func (b *Builder) AddInputFile(file string) {
	b.snapshot.inputFileNames[strings.ToLower(path.Base(file))] = true
}

// HasInputFile reports whether a file of the capture has the given base name, ignoring case.
func (s *Snapshot) HasInputFile(name string) bool { return s.inputFileNames[strings.ToLower(name)] }

// OutputFileName returns the file that a suggested command may write to. That is name, unless a
// file of the capture has this name in any directory: then it is a numbered variant, such as
// "nodes_config-2.json". Case is ignored, as on macOS and Windows.
//
// Every command that redirects its output must get its file from this method, because the capture
// may be the only evidence of an incident. The receiver may be nil.
func (s *Snapshot) OutputFileName(name string) string {
	extension := path.Ext(name)
	stem := strings.TrimSuffix(name, extension)
	for n := 2; s != nil && s.HasInputFile(name); n++ {
		name = fmt.Sprintf("%s-%d%s", stem, n, extension)
	}
	return name
}

// ReplacementHint follows the advice to export a damaged document again. All files in a folder form
// one capture, so the old file must leave. It is kept because it may be the only evidence.
const ReplacementHint = "To use the new export, move the old file out of the capture's folder and keep it, " +
	"then give the new file its name and place."

// ExportHint tells the user how to obtain usable input. It ends the error for input that is not
// understood, unless that has a more specific hint.
const ExportHint = "check the output of `restatectl metadata get -k bifrost_config` " +
	"and `restatectl metadata get -k nodes_config`, " +
	"or take a full capture with `restate-lint capture | sh > NEW-CAPTURE`"
