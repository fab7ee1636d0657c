package report

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

func TestNewFinding_ListsObservationOnceAndFirst(t *testing.T) {
	for _, test := range []struct {
		name, observed string
		want           []string
	}{
		{"no observation", "", []string{"listed"}},
		{"observation is in the evidence", "listed", []string{"listed"}},
		{"observation is not in the evidence", "other", []string{"other", "listed"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			finding := lint.Finding{Observed: test.observed, Evidence: []lint.Evidence{{Message: "listed"}}}
			got := lists.Map(NewFinding(&finding, nil).Evidence, func(e Evidence) string { return e.Message })
			if !slices.Equal(got, test.want) {
				t.Errorf("NewFinding() has the evidence %q, want %q", got, test.want)
			}
		})
	}
}

func TestNewSet_OnlySegmentsHaveLog(t *testing.T) {
	for unit, wantLog := range map[lint.Unit]*cluster.LogID{
		lint.SegmentUnit: new(cluster.LogID(0)), // segments 2 to 4 of log 0
		lint.LogUnit:     nil,                   // logs 2 to 4
	} {
		t.Run(string(unit), func(t *testing.T) {
			got := NewSet(lint.NewSet(unit, lint.Range{First: 2, Last: 4, Severity: lint.Note}))
			want := Set{Unit: unit, Count: 3, Ranges: []Range{{Log: wantLog, First: 2, Last: 4, Severity: lint.Note}}}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("NewSet() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
