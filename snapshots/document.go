// Package snapshots reads what was captured of a Restate cluster: bytes in, a Snapshot with positions out.
//
// Documents are told by their content. Whatever is missing, damaged or unknown becomes a Gap or an Oddity, and the rest
// is read all the same. Of each document, only what rules need is kept.
package snapshots

import (
	"slices"
	"sort"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// An Anomaly is a value of a document that is not as Restate writes it.
type Anomaly struct {
	text.Anomaly
	Document *documents.Document
}

// nullReason is the reason of a gap whose key the metadata store does not have.
const nullReason = "null: the key does not exist in the metadata store"

// compactProblem is how restatectl up to 1.7 fails on a schema registry in the compact encoding of Restate 1.8. Nothing else is kept in it.
const compactProblem = "unknown discriminant '8'"

const compactReason = "this restatectl cannot read the encoding of Restate 1.8: use restatectl 1.8, or add a data directory"

// lookup finds an element of a sorted list, given how each compares with what is wanted; nil if there is none.
func lookup[T any](sorted []*T, compare func(*T) int) *T {
	if i, ok := slices.BinarySearchFunc(sorted, 0, func(element *T, _ int) int { return compare(element) }); ok {
		return sorted[i]
	}
	return nil
}

// merge sorts rows by identity and keeps the best one of each. join may add to it what the others say.
func merge[T any](rows []T, identity, better func(a, b T) int, join func(kept *T, other T)) []T {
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

// once sorts rows and keeps the first one of each thing.
func once[T any](rows []T, compare func(a, b T) int) []T {
	slices.SortStableFunc(rows, compare)
	return slices.CompactFunc(rows, func(a, b T) bool { return compare(a, b) == 0 })
}

// about returns the rows of a sorted list that are about one thing, given how each compares with it.
func about[T any](sorted []T, compare func(*T) int) []T {
	from := sort.Search(len(sorted), func(i int) bool { return compare(&sorted[i]) >= 0 })
	count := sort.Search(len(sorted)-from, func(i int) bool { return compare(&sorted[from+i]) > 0 })
	return sorted[from : from+count]
}
