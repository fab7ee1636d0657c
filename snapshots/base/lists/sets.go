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

// Equal is like slices.Equal, but takes constant time if a and b are the same slice.
func Equal[T comparable](a, b []T) bool {
	return len(a) == len(b) && (len(a) == 0 || &a[0] == &b[0] || slices.Equal(a, b))
}

// Without returns the items that are not in excluded, in a new slice.
func Without[T comparable](items, excluded []T) []T {
	const maxSearched = 128 // below this, a search is faster than a map
	if min(len(items), len(excluded)) <= maxSearched {
		return Filter(items, func(item T) bool { return !slices.Contains(excluded, item) })
	}
	isExcluded := make(map[T]bool, len(excluded))
	for _, item := range excluded {
		isExcluded[item] = true
	}
	return Filter(items, func(item T) bool { return !isExcluded[item] })
}

// Split returns the items for which match is true, and the others, in new slices.
func Split[T any](items []T, match func(T) bool) (matching, others []T) {
	return Filter(items, match), slices.DeleteFunc(slices.Clone(items), match)
}
