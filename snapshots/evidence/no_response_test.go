package evidence

import (
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func TestNoResponseReason_IgnoresNodesWithID(t *testing.T) {
	withoutID := Observation{Reason: NotReady}
	withID := Observation{Reason: NotReady, Target: cluster.GenerationalNodeID{ID: 1}}
	for name, test := range map[string]struct {
		observations Observations
		want         FailureReason
	}{
		"without id": {Observations{withoutID}, NotReady},
		"with id":    {Observations{withID}, ""},
		"both":       {Observations{withoutID, withID}, NotReady},
	} {
		capture := &Capture{Snapshot: new(snapshots.Snapshot), Observations: test.observations}
		if got := capture.NoResponseReason(); got != test.want {
			t.Errorf("%s: NoResponseReason() = %q, want %q", name, got, test.want)
		}
	}
}
