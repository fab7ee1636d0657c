package sorted

import (
	"slices"
	"sort"
)

// Find binary-searches sorted for the element for which compare returns 0. It returns nil if
// there is none.
func Find[T any](sorted []*T, compare func(*T) int) *T {
	if i, ok := slices.BinarySearchFunc(sorted, 0, func(element *T, _ int) int { return compare(element) }); ok {
		return sorted[i]
	}
	return nil
}

// MergeDuplicates sorts rows in place by identity and keeps, of each group of equal rows, the
// greatest according to better. If join is not nil, it is called with the kept row and each dropped
// row.
func MergeDuplicates[T any](rows []T, identity, better func(a, b T) int, join func(kept *T, other T)) []T {
	slices.SortFunc(rows, func(a, b T) int {
		if c := identity(a, b); c != 0 {
			return c
		}
		return better(b, a)
	})
	kept := rows[:0]
	for _, row := range rows {
		last := len(kept) - 1
		if last < 0 || identity(kept[last], row) != 0 {
			kept = append(kept, row)
		} else if join != nil {
			join(&kept[last], row)
		}
	}
	return kept
}

// Unique sorts rows stably in place and keeps the first of each group of equal rows.
func Unique[T any](rows []T, compare func(a, b T) int) []T {
	slices.SortStableFunc(rows, compare)
	return slices.CompactFunc(rows, func(a, b T) bool { return compare(a, b) == 0 })
}

// EqualRange returns the subslice of sorted for which compare returns 0.
func EqualRange[T any](sorted []T, compare func(*T) int) []T {
	from := sort.Search(len(sorted), func(i int) bool { return compare(&sorted[i]) >= 0 })
	count := sort.Search(len(sorted)-from, func(i int) bool { return compare(&sorted[from+i]) > 0 })
	return sorted[from : from+count]
}
