package lint

import (
	"slices"
	"testing"
)

func TestSet_LinesGroupByLogAndSeverity(t *testing.T) {
	set := NewSet(SegmentUnit,
		Range{3, 0, 4, Note, nil, false},
		Range{3, 5, 5, Error, &Suppression{Reason: "a"}, false},
		Range{3, 6, 6, Error, &Suppression{Reason: "b"}, false},
		Range{3, 7, 7, Error, nil, false},
		Range{3, 9, 9, Error, nil, false},
		Range{4, 1, 1, Error, nil, false},
	)
	want := []string{
		"error: log 3, segments 7, 9",
		"note: log 3, segments 0-4",
		"suppressed error: log 3, segments 5-6",
		"error: log 4, segment 1",
	}
	if got := set.Lines(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
