package statediff

import (
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
)

func TestSkippedIndexes_ExcludesTrimmedSegments(t *testing.T) {
	type chain = []snapshots.Segment
	for _, test := range []struct {
		name     string
		segments chain
		want     []lint.Range
	}{
		{"consecutive", chain{{BaseLSN: 1}, {Index: 1, BaseLSN: 9}}, nil},
		{"skipped within", chain{{BaseLSN: 1}, {Index: 3, BaseLSN: 9}}, []lint.Range{{First: 1, Last: 2}}},
		{"skipped at the start", chain{{Index: 2, BaseLSN: 1}}, []lint.Range{{Last: 1}}},
		{"trimmed", chain{{Index: 2, BaseLSN: 2}}, nil},
		{"trimmed up to a seal marker", chain{{Index: 2, BaseLSN: 2, Kind: snapshots.SealMarker}}, nil},
		{"seal marker with the same index", chain{{BaseLSN: 1}, {BaseLSN: 9, Kind: snapshots.SealMarker}}, nil},
		{"seal marker with the next index", chain{{BaseLSN: 1}, {Index: 1, BaseLSN: 9, Kind: snapshots.SealMarker}},
			[]lint.Range{{First: 1, Last: 1}}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := skippedIndexes(&snapshots.Log{Segments: test.segments}); !slices.Equal(got, test.want) {
				t.Errorf("skippedIndexes() = %v, want %v", got, test.want)
			}
		})
	}
}

func TestIsReplaced_NeedsSuccessorAtSameBase(t *testing.T) {
	for _, test := range []struct {
		name    string
		segment snapshots.Segment
		want    bool
	}{
		{"the segment itself", snapshots.Segment{Index: 2, BaseLSN: 9}, false},
		{"successor at the same base", snapshots.Segment{Index: 3, BaseLSN: 9}, true},
		{"successor at a later base", snapshots.Segment{Index: 3, BaseLSN: 10}, false},
		{"seal marker at the same base", snapshots.Segment{Index: 2, BaseLSN: 9, Kind: snapshots.SealMarker}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := isReplaced(&snapshots.Log{Segments: []snapshots.Segment{test.segment}}, 2, 9); got != test.want {
				t.Errorf("isReplaced(segment 2 at LSN 9) = %t, want %t", got, test.want)
			}
		})
	}
}
