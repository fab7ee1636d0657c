package snapshots

import (
	"reflect"
	"testing"
)

// The fast path applies only after an intact segment, and must not change how a nodeset is read.
func TestSegmentTemplate_NodesetDoesNotDependOnPreviousSegment(t *testing.T) {
	for _, nodeset := range []string{
		"[1]", "[10,9]", "[0]", "[]", "[01]", "[1,]", "[1,,2]", "[1,2", "[1,2,", "11,2]", "[1:]", "[4294967297]",
		"[1]2]", "[1]2,3]", "",
	} {
		segment := segmentJSON(1, nodeset)
		want := snapshotOf(logsJSON(localSegment, segment)).Logs.Get(0).Tail().Placement
		got := snapshotOf(logsJSON(segmentJSON(0, "[7]"), segment)).Logs.Get(0).Tail().Placement
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v, want %+v", nodeset, got, want)
		}
	}
}
