package phrases

import (
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// NodeIDs lists the ids in ascending order, as in "N1, N2 and N4".
func NodeIDs(ids []cluster.NodeID) string {
	return wording.JoinAnd(slices.Sorted(slices.Values(ids)))
}

// Shortfalls returns the available and the required counts of the shortfalls, as in "3 nodes
// and 1 zone" and "5 nodes and 2 zones".
func Shortfalls(missing []cluster.Shortfall) (have, want string) {
	haves := lists.Map(missing, func(s cluster.Shortfall) string { return wording.Count(s.Have, s.Scope.String()) })
	wants := lists.Map(missing, func(s cluster.Shortfall) string { return wording.Count(s.Want, s.Scope.String()) })
	return wording.JoinAnd(haves), wording.JoinAnd(wants)
}

// SubjectPart converts text into a value for lint.Subject.Part: "{node: 3, zone: 2}" becomes
// "node-3-zone-2".
func SubjectPart(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("{}:, ", r) }), "-")
}

// IfAny returns text, or "" if items is empty.
func IfAny[T any](items []T, text string) string { return wording.If(len(items) > 0, text) }

// NonEmpty returns the texts that are not empty.
func NonEmpty(texts ...string) []string {
	return lists.Filter(texts, func(text string) bool { return text != "" })
}

// Count returns the number of items with the noun, as in "2 logs", or "" if items is empty.
func Count[T any](items []T, noun string) string {
	return IfAny(items, wording.Count(len(items), noun))
}

// MaxListed is the largest number of items that a finding lists individually.
const MaxListed = 8

// TruncateList returns the first MaxListed items.
func TruncateList[T any](items []T) []T { return items[:min(len(items), MaxListed)] }
