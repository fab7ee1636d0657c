// Package kit has the helpers that rules of several packages share.
package kit

import (
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// FormatNodeIDs lists the ids in ascending order, as in "N1, N2 and N4".
func FormatNodeIDs(ids []cluster.NodeID) string {
	return wording.JoinAnd(slices.Sorted(slices.Values(ids)))
}

// FormatShortfalls returns the available and the required counts of the shortfalls, as in "3 nodes
// and 1 zone" and "5 nodes and 2 zones".
func FormatShortfalls(missing []cluster.Shortfall) (have, want string) {
	haves := MapSlice(missing, func(s cluster.Shortfall) string { return wording.Count(s.Have, s.Scope.String()) })
	wants := MapSlice(missing, func(s cluster.Shortfall) string { return wording.Count(s.Want, s.Scope.String()) })
	return wording.JoinAnd(haves), wording.JoinAnd(wants)
}

// SubjectPart converts text into a value for lint.Subject.Part: "{node: 3, zone: 2}" becomes
// "node-3-zone-2".
func SubjectPart(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("{}:, ", r) }), "-")
}

// TextIfAny returns text, or "" if items is empty.
func TextIfAny[T any](items []T, text string) string {
	if len(items) == 0 {
		return ""
	}
	return text
}

// NonEmpty returns the texts that are not empty.
func NonEmpty(texts ...string) []string {
	return Filter(texts, func(text string) bool { return text != "" })
}

// FormatCount returns the number of items with the noun, as in "2 logs", or "" if items is empty.
func FormatCount[T any](items []T, noun string) string {
	return TextIfAny(items, wording.Count(len(items), noun))
}
