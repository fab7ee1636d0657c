package lint

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSet_LinesGroupByLogAndSeverity(t *testing.T) {
	set := NewSet(SegmentUnit,
		Range{Log: 3, First: 0, Last: 4, Severity: Note},
		Range{Log: 3, First: 5, Last: 5, Severity: Error, Suppressed: &Suppression{Reason: "a"}},
		Range{Log: 3, First: 6, Last: 6, Severity: Error, Suppressed: &Suppression{Reason: "b"}},
		Range{Log: 3, First: 7, Last: 7, Severity: Error},
		Range{Log: 3, First: 9, Last: 9, Severity: Error},
		Range{Log: 4, First: 1, Last: 1, Severity: Error},
	)
	want := []string{
		"error: log 3, segments 7, 9",
		"note: log 3, segments 0-4",
		"suppressed error: log 3, segments 5-6",
		"error: log 4, segment 1",
	}
	if diff := cmp.Diff(want, set.Lines()); diff != "" {
		t.Errorf("Lines() mismatch (-want +got):\n%s", diff)
	}
}
