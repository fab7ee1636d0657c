package dated

import (
	"slices"

	"restate-lint/snapshots/base/lists"
)

// SortSeries sorts the captures of each series by the time in their names. A series consists of the
// captures whose names differ only in their dates (see Name.Series). The order by time differs from
// the alphabetical one if the names use several time zones or date formats. Captures change places
// only with others of the same series, and captures without a date do not move.
func SortSeries[T any](captures []T, nameOf func(T) string) {
	type entry struct {
		Name
		position int
		capture  T
	}
	var entries []*entry
	for i, capture := range captures {
		if name, ok := Parse(nameOf(capture)); ok {
			entries = append(entries, &entry{name, i, capture})
		}
	}
	byTime := func(a, b *entry) int { return a.Time.Compare(b.Time) }
	for _, series := range lists.GroupBy(entries, func(e *entry) string { return e.Series }) {
		for i, e := range slices.SortedStableFunc(slices.Values(series), byTime) {
			captures[series[i].position] = e.capture
		}
	}
}
