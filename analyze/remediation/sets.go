package remediation

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// includes reports whether the ascending list ids has all of part. An empty list means all ids.
func includes[ID ~uint32](ids, part []ID) bool {
	if len(ids) == 0 {
		return true
	}
	return len(part) > 0 && lists.All(part, func(id ID) bool { return has(ids, id) })
}

// selects reports whether the ascending list ids has id. An empty list means all ids.
func selects[ID ~uint32](ids []ID, id ID) bool { return len(ids) == 0 || has(ids, id) }

// has reports whether the ascending list ids has id.
func has[ID ~uint32](ids []ID, id ID) bool {
	_, found := slices.BinarySearch(ids, id)
	return found
}

func isSubset[T comparable](part, whole []T) bool {
	return lists.All(part, func(item T) bool { return slices.Contains(whole, item) })
}

// intersect reports whether a and b have an item in common.
func intersect[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(item T) bool { return slices.Contains(b, item) })
}

// excluding returns the ids that are not in excluded, in a new slice.
func excluding(ids, excluded []cluster.NodeID) []cluster.NodeID {
	return lists.Filter(ids, func(id cluster.NodeID) bool { return !slices.Contains(excluded, id) })
}

// split returns the items for which match is true, and the others, in new slices.
func split[T any](items []T, match func(T) bool) (matching, others []T) {
	return lists.Filter(items, match), slices.DeleteFunc(slices.Clone(items), match)
}
