package rules

import (
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// idList names nodes in ascending order, whatever order they are given in.
func idList(ids []cluster.NodeID) string { return wording.And(slices.Sorted(slices.Values(ids))) }

// shortfalls says what is missing: "3 nodes and 1 zone" of "5 nodes and 2 zones".
func shortfalls(missing []cluster.Shortfall) (have, want string) {
	haves := mapped(missing, func(s cluster.Shortfall) string { return wording.Count(s.Have, s.Scope.String()) })
	wants := mapped(missing, func(s cluster.Shortfall) string { return wording.Count(s.Want, s.Scope.String()) })
	return wording.And(haves), wording.And(wants)
}

// partName makes a value fit to be a part of a subject: "{node: 3, zone: 2}" becomes "node-3-zone-2".
func partName(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune("{}:, ", r) }), "-")
}

// ifAny is a text about some things; empty if there are none.
func ifAny[T any](things []T, text string) string {
	if len(things) == 0 {
		return ""
	}
	return text
}

// nonEmpty leaves out the texts that say nothing.
func nonEmpty(texts ...string) []string {
	return those(texts, func(text string) bool { return text != "" })
}

// counted is "2 logs" of as many things; empty if there are none.
func counted[T any](things []T, noun string) string {
	return ifAny(things, wording.Count(len(things), noun))
}
