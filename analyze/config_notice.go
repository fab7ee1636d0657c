package analyze

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
)

// A ConfigNotice warns about restate-lint's own configuration: an entry that has no effect, or a
// file that was found inside a capture. It does not affect the exit code.
type ConfigNotice struct {
	Kind   ConfigNoticeKind       `json:"kind"`
	Source lint.SuppressionSource `json:"source"`
	// File is the base name of the configuration file. Line is the first line of the entry, or 0 if
	// unknown.
	File string `json:"file"`
	Line int    `json:"line,omitempty"`
	// Entry identifies the suppression as its rule pattern, "@" and its entity pattern.
	Entry string `json:"entry,omitempty"`
	// Message is the text shown to the user.
	Message string `json:"message"`
}

// A ConfigNoticeKind is the reason for a ConfigNotice.
type ConfigNoticeKind string

// The reasons for a ConfigNotice.
const (
	// UnusedEntry means that a suppression in the configuration matched no finding, even though the
	// rules that it applies to had enough input to reach a result.
	UnusedEntry ConfigNoticeKind = "unused"
	// ExpiredEntry means that a suppression has expired and no longer applies.
	ExpiredEntry ConfigNoticeKind = "expired"
	// RetiredEntry means that an entry refers to a rule that no longer exists.
	RetiredEntry ConfigNoticeKind = "retired"
	// BundledWithCapture means that the configuration file came with a capture, and could hide the
	// problems of that capture.
	BundledWithCapture ConfigNoticeKind = "bundled-with-capture"
)

// NewConfigNotice returns a notice of the given kind about a configuration file. file is a path, of
// which the notice keeps only the base name.
func NewConfigNotice(kind ConfigNoticeKind, file string) ConfigNotice {
	return ConfigNotice{Kind: kind, Source: lint.ByConfiguration, File: path.Base(strings.ReplaceAll(file, `\`, "/"))}
}

// String formats the notice as one line. The line can contain untrusted text from a capture.
func (n ConfigNotice) String() string {
	if n.Line > 0 {
		return fmt.Sprintf("%s:%d: %s", n.File, n.Line, n.Message)
	}
	return n.File + ": " + n.Message
}

// SortConfigNotices sorts notices in place, by source, file name and line, and returns them. The
// order does not depend on the directories of the files.
func SortConfigNotices(notices []ConfigNotice) []ConfigNotice {
	slices.SortStableFunc(notices, func(a, b ConfigNotice) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line),
			cmp.Compare(a.Entry, b.Entry), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Message, b.Message))
	})
	return notices
}
