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
		segments chain
		want     []lint.Range
	}{
		{chain{{BaseLSN: 1}, {Index: 1, BaseLSN: 9}}, nil},
		{chain{{BaseLSN: 1}, {Index: 3, BaseLSN: 9}}, []lint.Range{{First: 1, Last: 2}}},
		{chain{{Index: 2, BaseLSN: 1}}, []lint.Range{{Last: 1}}},
		{chain{{Index: 2, BaseLSN: 2}}, nil},
		{chain{{Index: 2, BaseLSN: 2, Kind: snapshots.SealMarker}}, nil},
		{chain{{BaseLSN: 1}, {BaseLSN: 9, Kind: snapshots.SealMarker}}, nil},
		{chain{{BaseLSN: 1}, {Index: 1, BaseLSN: 9, Kind: snapshots.SealMarker}}, []lint.Range{{First: 1, Last: 1}}},
	} {
		if got := skippedIndexes(&snapshots.Log{Segments: test.segments}); !slices.Equal(got, test.want) {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}

func TestIsReplaced_NeedsSuccessorAtSameBase(t *testing.T) {
	for _, test := range []struct {
		segment snapshots.Segment
		want    bool
	}{
		{snapshots.Segment{Index: 2, BaseLSN: 9}, false},
		{snapshots.Segment{Index: 3, BaseLSN: 9}, true},
		{snapshots.Segment{Index: 3, BaseLSN: 10}, false},
		{snapshots.Segment{Index: 2, BaseLSN: 9, Kind: snapshots.SealMarker}, true},
	} {
		if got := isReplaced(&snapshots.Log{Segments: []snapshots.Segment{test.segment}}, 2, 9); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}
