package rules

import (
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// formatNodeIDs lists the ids in ascending order, as in "N1, N2 and N4".
func formatNodeIDs(ids []cluster.NodeID) string {
	return wording.JoinAnd(slices.Sorted(slices.Values(ids)))
}

// formatShortfalls returns the available and the required counts of the shortfalls, as in "3 nodes
// and 1 zone" and "5 nodes and 2 zones".
func formatShortfalls(missing []cluster.Shortfall) (have, want string) {
	haves := mapSlice(missing, func(s cluster.Shortfall) string { return wording.Count(s.Have, s.Scope.String()) })
	wants := mapSlice(missing, func(s cluster.Shortfall) string { return wording.Count(s.Want, s.Scope.String()) })
	return wording.JoinAnd(haves), wording.JoinAnd(wants)
}

// subjectPart converts text into a value for lint.Subject.Part: "{node: 3, zone: 2}" becomes
// "node-3-zone-2".
func subjectPart(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("{}:, ", r) }), "-")
}

// textIfAny returns text, or "" if items is empty.
func textIfAny[T any](items []T, text string) string {
	if len(items) == 0 {
		return ""
	}
	return text
}

// nonEmpty returns the texts that are not empty.
func nonEmpty(texts ...string) []string {
	return filter(texts, func(text string) bool { return text != "" })
}

// formatCount returns the number of items with the noun, as in "2 logs", or "" if items is empty.
func formatCount[T any](items []T, noun string) string {
	return textIfAny(items, wording.Count(len(items), noun))
}
