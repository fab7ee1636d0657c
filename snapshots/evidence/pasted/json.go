package pasted

import (
	"bytes"
	"encoding/json"
	"errors"
	"iter"

	"restate-lint/snapshots/text"
)

// A Span is the location of a JSON value in a text.
type Span struct {
	// Start and End are the byte offsets of the value's first byte and after its last.
	Start, End int
	// Broken is set if the text stops being valid JSON at End, before the value is complete.
	Broken bool
}

// JSONValues iterates over the JSON values in content, starting at the given byte offset. It finds
// objects and arrays of objects anywhere, but strings, null and [] only at the start of a line.
//
// It does not yield nested values. It also skips a value that is followed by a comma, a colon or a
// closing bracket or brace, because that is a fragment of a larger value. It takes linear time.
func JSONValues(content []byte, from int) iter.Seq[Span] {
	return func(yield func(Span) bool) {
		startsLine := true
		for at := from; at < len(content); at++ {
			switch char := content[at]; {
			case char == ' ' || char == '\t' || char == '\r':
			case startsValue(content[at:], startsLine):
				span := measureValue(content, at)
				isInsideLargerValue := !span.Broken && startsWithAny(content[span.End:], ",:]}")
				if !isInsideLargerValue && !yield(span) {
					return
				}
				at = span.End - 1
				startsLine = false
			default:
				startsLine = char == '\n'
			}
		}
	}
}

const jsonSpace = " \t\r\n"

// startsWithAny reports whether the first byte of rest that is not white space is one of chars.
func startsWithAny(rest []byte, chars string) bool {
	rest = bytes.TrimLeft(rest, jsonSpace)
	return len(rest) > 0 && bytes.ContainsAny(rest[:1], chars)
}

// startsValue reports whether rest starts like one of the values that JSONValues yields.
func startsValue(rest []byte, startsLine bool) bool {
	isWholeLine := func(value string) bool {
		after, ok := bytes.CutPrefix(rest, []byte(value))
		endsLine := len(after) == 0 || after[0] == '\r' || after[0] == '\n'
		return ok && startsLine && endsLine
	}
	switch rest[0] {
	case '{':
		return startsWithAny(rest[1:], `"`)
	case '[':
		holdsObjects := startsWithAny(rest[1:], "{") && startsValue(bytes.TrimLeft(rest[1:], jsonSpace), false)
		return holdsObjects || isWholeLine("[]")
	case '"':
		return startsLine
	}
	return isWholeLine("null")
}

// ignoredValue lets a json.Decoder validate a value without building or copying it.
type ignoredValue struct{}

func (*ignoredValue) UnmarshalJSON([]byte) error { return nil }

// measureValue returns the span of the value that starts at the byte offset start of content.
func measureValue(content []byte, start int) Span {
	decoder := json.NewDecoder(bytes.NewReader(content[start:]))
	err := decoder.Decode(new(ignoredValue))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return Span{Start: start, End: start + max(int(text.OffendingOffset(content[start:], syntax)), 1), Broken: true}
	}
	if err != nil {
		return Span{Start: start, End: len(content), Broken: true}
	}
	return Span{Start: start, End: start + int(decoder.InputOffset())}
}

// JSONStrings iterates over the strings in value, which must be valid JSON. It yields the byte
// offset of each string in value, and the string with its quotes.
func JSONStrings(value []byte) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		start := -1 // of the current string, or -1 between strings
		for i := 0; i < len(value); i++ {
			switch {
			case value[i] == '\\':
				i++
			case value[i] == '"' && start < 0:
				start = i
			case value[i] == '"':
				if !yield(start, value[start:i+1]) {
					return
				}
				start = -1
			}
		}
	}
}
