package report

import (
	"reflect"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
)

func TestNewFinding_ListsObservationOnceAndFirst(t *testing.T) {
	for _, test := range []struct {
		observed string
		want     string
	}{
		{"", "listed"},
		{"listed", "listed"},
		{"other", "other listed"},
	} {
		finding := lint.Finding{Observed: test.observed, Evidence: []lint.Evidence{{Message: "listed"}}}
		var messages []string
		for _, evidence := range NewFinding(&finding, nil).Evidence {
			messages = append(messages, evidence.Message)
		}
		if got := strings.Join(messages, " "); got != test.want {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}

func TestNewSet_OnlySegmentsHaveLog(t *testing.T) {
	for unit, log := range map[lint.Unit]*cluster.LogID{lint.SegmentUnit: new(cluster.LogID), lint.LogUnit: nil} {
		got := NewSet(lint.NewSet(unit, lint.Range{First: 2, Last: 4, Severity: lint.Note}))
		want := Set{Unit: unit, Count: 3, Ranges: []Range{{Log: log, First: 2, Last: 4, Severity: lint.Note}}}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
