package load

import (
	"bytes"
	"errors"
	"path"
	"path/filepath"
	"strings"

	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A secondCapture is a capture that is skipped because the user's path argument denotes another
// capture, usually the one around it. For example, if prod already exists, `cp -r export prod`
// creates prod/export. The argument prod then selects the old files in prod, and prod/export is a
// secondCapture.
type secondCapture struct {
	loc      location
	argument string // the path argument, as the user gave it
	gap      documents.Gap
	// isUnreadable is set if the capture cannot be read as an argument of its own either.
	isUnreadable bool
}

// skipCapture records that a second capture is not read. It appends that capture to the
// secondCaptures of the capture that is read, which is the first argument. It first sets
// second.argument to the user's path argument, and second.gap to a gap with the given relative path
// (name) and reason.
func (s *search) skipCapture(only *candidate, second secondCapture, name, reason string) {
	second.argument = s.root.displayPath
	second.gap = documents.SkippedInput(text.Untrusted(name), reason)
	second.gap.MayBeCapture = true
	only.secondCaptures = append(only.secondCaptures, second)
}

// looksLikeCapture reports whether u is an archive, an encrypted export, a folder with exports, or
// what a failed export leaves. A broken link or any other large folder, in contrast, shows no sign
// of a capture.
func (u unreadablePath) looksLikeCapture() bool {
	hasArchiveName := archives.TrimExtensions(u.path) != u.path || unsupportedArchivePattern().MatchString(u.path)
	return hasArchiveName || errors.Is(u.err, archives.ErrAltered) || errors.Is(u.err, errEncrypted) ||
		errors.Is(u.err, errFailedDump) || errors.Is(u.err, errFailedExport) || errors.Is(u.err, errLacksMetadata) ||
		errors.Is(u.err, errManyExports)
}

// unsupportedArchivePattern matches the names of archives and exports whose compression is not
// read.
var unsupportedArchivePattern = text.LazyRegexp(`(?i)\.(?:(?:tar|json)\.(?:xz|bz2|lz4)|txz|tbz2?|7z|rar)$`)

// isExtractedFrom reports whether the first capture is an unpacked copy of the second. That is the
// case if the second lies in an archive, and each of its JSON files also exists in the first. Only
// the beginning of each file is compared, because it contains the time of the capture or the
// version of the document.
func (s *search) isExtractedFrom(extracted, packed *candidate) bool {
	if packed.loc.isOnDisk() {
		return false
	}
	s.settle(packed) // fills packed.names
	names := lists.Filter(packed.names, func(name string) bool { return path.Ext(name) == ".json" })
	head := func(c *candidate, name string) []byte {
		return text.NewSource(c.loc.fsys, path.Join(c.loc.dir, name)).Head(documents.SniffSize)
	}
	return len(names) > 0 && lists.All(names, func(name string) bool {
		return bytes.Equal(head(extracted, name), head(packed, name))
	})
}

// secondCaptureHint returns advice for a capture that contains other captures. It tells the user
// how to check all captures, and how to check c alone. If there is only one inner capture, it also
// says how to check that one. If the first inner capture is unreadable, the advice covers only c.
// c.secondCaptures must not be empty.
func (c CaptureRef) secondCaptureHint() string {
	inner := c.secondCaptures[0]
	forOuter := "move the inner one away"
	if files := c.fileArguments(); files != "" {
		forOuter = "pass " + files
	}
	if inner.isUnreadable {
		return "for the outer capture alone, " + forOuter
	}
	// The first of several inner captures may be the oldest.
	forInner := wording.If(len(c.secondCaptures) == 1, "; for the inner one, pass "+QuoteArg(inner.loc.displayPath))
	return "for all captures, pass " + QuoteArg(recursivePattern(inner.argument)) + forInner +
		"; for the outer one, " + forOuter
}

// maxFileArguments limits the files that a hint lists one by one.
const maxFileArguments = 4

// fileArguments returns quoted shell arguments that select the files of c one by one, or by a
// wildcard if there are many. It returns "" if those arguments would not yield the same capture,
// with the same name.
func (c CaptureRef) fileArguments() string {
	if !c.IsPlainExport() {
		return ""
	}
	files := c.inputFiles()
	isLooseJSON := func(name string) bool { return path.Dir(name) == "." && path.Ext(name) == ".json" }
	switch {
	case len(files) < 2 || !lists.All(files, isLooseJSON):
		return ""
	case len(files) > maxFileArguments:
		return QuoteArg(filepath.Clean(c.loc.displayPath)) + "/*.json"
	}
	quote := func(name string) string { return QuoteArg(c.loc.child(name).displayPath) }
	return strings.Join(lists.Map(files, quote), " ")
}
