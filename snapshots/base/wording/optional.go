package wording

import (
	"fmt"
	"slices"
	"strings"
)

// If returns text if condition is true, and "" otherwise.
func If(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}

// Parenthesize returns " (remark)", or "" if remark is empty.
func Parenthesize(remark string) string { return If(remark != "", " ("+remark+")") }

// NonZero formats n with fmt.Sprint, or returns "" for the zero value.
func NonZero[T comparable](n T) string {
	if n == *new(T) {
		return ""
	}
	return fmt.Sprint(n)
}

// JoinNonEmpty joins the non-empty parts with separator.
func JoinNonEmpty(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

// JoinWithDots joins the non-empty parts with " · ".
func JoinWithDots(parts ...string) string { return JoinNonEmpty(" · ", parts...) }
