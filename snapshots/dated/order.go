package dated

import (
	"slices"

	"restate-lint/internal/lists"
)

// SortSeries puts the captures of each series into the order of time, which differs from that of
// their names if these have several zones or layouts. A series keeps the positions that it has in
// captures, and so does each capture without a date.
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
