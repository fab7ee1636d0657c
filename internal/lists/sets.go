package lists

import (
	"cmp"
	"slices"
)

// HasSorted reports whether the slice contains item. The slice must be in ascending order.
func HasSorted[T cmp.Ordered](sorted []T, item T) bool {
	_, found := slices.BinarySearch(sorted, item)
	return found
}

// IsSubset reports whether every element of part is also in whole.
func IsSubset[T comparable](part, whole []T) bool {
	return All(part, func(item T) bool { return slices.Contains(whole, item) })
}

// Overlap reports whether a and b have an item in common.
func Overlap[T comparable](a, b []T) bool {
	return slices.ContainsFunc(a, func(item T) bool { return slices.Contains(b, item) })
}

// Without returns the items that are not in excluded, in a new slice.
func Without[T comparable](items, excluded []T) []T {
	return Filter(items, func(item T) bool { return !slices.Contains(excluded, item) })
}

// Split returns the items for which match is true, and the others, in new slices.
func Split[T any](items []T, match func(T) bool) (matching, others []T) {
	return Filter(items, match), slices.DeleteFunc(slices.Clone(items), match)
}
