package analyze

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
)

// A Remark is about a configuration that came with a capture, or an entry that does nothing. It does not change the exit code.
type Remark struct {
	Kind RemarkKind      `json:"kind"`
	By   lint.Suppressor `json:"by"`
	// File is the name of the file, without the directories above it, and Line where the entry begins; 0 where that is not known.
	File string `json:"file"`
	Line int    `json:"line,omitempty"`
	// Entry is what the entry is about: the pattern of rules, "@", and that of entities.
	Entry string `json:"entry,omitempty"`
	// Message says the rest, in the words of an operator.
	Message string `json:"message"`
}

// A RemarkKind says what a remark is about.
type RemarkKind string

// The kinds of remarks.
const (
	UnusedEntry  RemarkKind = "unused"  // it matches nothing, though its rules were decided
	ExpiredEntry RemarkKind = "expired" // its last day has passed: what it is about counts again
	Brought      RemarkKind = "brought" // the whole file came with a capture, and can hide what is wrong with it
)

var remarkKinds = []RemarkKind{UnusedEntry, ExpiredEntry, Brought}

// NewRemark is a remark about a file at a path.
func NewRemark(kind RemarkKind, file string) Remark {
	return Remark{Kind: kind, By: lint.ByConfiguration, File: path.Base(strings.ReplaceAll(file, `\`, "/"))}
}

// String is the remark in one line, which may hold text from a capture.
func (r Remark) String() string {
	if r.Line > 0 {
		return fmt.Sprintf("%s:%d: %s", r.File, r.Line, r.Message)
	}
	return r.File + ": " + r.Message
}

// SortRemarks puts remarks into an order that does not depend on where files lie, and returns them.
func SortRemarks(remarks []Remark) []Remark {
	slices.SortStableFunc(remarks, func(a, b Remark) int {
		return cmp.Or(cmp.Compare(a.By, b.By), cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line),
			cmp.Compare(a.Entry, b.Entry), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Message, b.Message))
	})
	return remarks
}
