// Package snapshots parses a capture of a Restate cluster into a Snapshot, the model on which the
// analysis and the rules work. Most callers use package load, which finds the files of a capture
// and passes them to a Reader.
//
// Files are recognized by their content. Missing or unreadable data is recorded as a documents.Gap,
// and a value that Restate would not write as an Anomaly; parsing continues after both. The model
// keeps only the fields that the analysis needs, with their source positions.
package snapshots

import (
	"slices"
	"sort"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// An Anomaly is a value that Restate would not have written, with the document that contains it.
type Anomaly struct {
	text.Anomaly
	Document *documents.Document
}

// reasonKeyNotFound is the reason of a gap for a key that does not exist in the metadata store.
const reasonKeyNotFound = "null: the key does not exist in the metadata store"

// compactEncodingError is the error that restatectl 1.7 and older print for a schema registry in
// the compact encoding of Restate 1.8. No other document uses that encoding.
const compactEncodingError = "unknown discriminant '8'"

const reasonCompactEncoding = "this restatectl cannot read the encoding of Restate 1.8: use restatectl 1.8, or add a data directory"

// findSorted binary-searches sorted for the element for which compare returns 0. It returns nil if
// there is none.
func findSorted[T any](sorted []*T, compare func(*T) int) *T {
	if i, ok := slices.BinarySearchFunc(sorted, 0, func(element *T, _ int) int { return compare(element) }); ok {
		return sorted[i]
	}
	return nil
}

// mergeDuplicates sorts rows in place by identity and keeps, of each group of equal rows, the
// greatest according to better. If join is not nil, it is called with the kept row and each dropped
// row.
func mergeDuplicates[T any](rows []T, identity, better func(a, b T) int, join func(kept *T, other T)) []T {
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

// sortUnique sorts rows stably in place and keeps the first of each group of equal rows.
func sortUnique[T any](rows []T, compare func(a, b T) int) []T {
	slices.SortStableFunc(rows, compare)
	return slices.CompactFunc(rows, func(a, b T) bool { return compare(a, b) == 0 })
}

// equalRange returns the subslice of sorted for which compare returns 0.
func equalRange[T any](sorted []T, compare func(*T) int) []T {
	from := sort.Search(len(sorted), func(i int) bool { return compare(&sorted[i]) >= 0 })
	count := sort.Search(len(sorted)-from, func(i int) bool { return compare(&sorted[from+i]) > 0 })
	return sorted[from : from+count]
}
