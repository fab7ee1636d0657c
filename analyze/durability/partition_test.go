package durability_test

import (
	"testing"

	"restate-lint/analyze/durability"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestPartition_UnknownIDHasNoGap(t *testing.T) {
	if p := newModel(healthyGroundTruth(3, durability.Balanced, true).capture(t)).Partition(7); p.ID != 7 || p.LastHole() != nil {
		t.Errorf("got %+v", p)
	}
}

// N1 created the snapshot. A worker that is draining gets no new replica, but the snapshot may be
// in its repository.
func TestTrimmed_CoverageWithDifferentDestinations(t *testing.T) {
	for name, test := range map[string]struct {
		other    cluster.NodeID
		draining bool
		want     durability.Tristate
	}{
		"an active worker differs":     {3, false, durability.No},
		"a draining worker differs":    {3, true, durability.Yes},
		"the draining creator differs": {1, true, durability.Unknown},
	} {
		s := healthyGroundTruth(3, durability.Balanced, true).capture(t)
		s.Live.SettingsOf(evidence.SettingSnapshotDestination)[test.other-1].Value = "s3://other"
		for i := range s.Live.Processors {
			if p := &s.Live.Processors[i]; p.Node.ID != 1 {
				p.ArchivedLSN = 0
			}
		}
		if test.draining {
			s.Nodes.Get(test.other).WorkerState = cluster.WorkerDraining
		}
		if got := newModel(s).Partition(0).Trimmed.Covered; got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

// N1 and N2 have replicas. Any other worker may have kept a store from an earlier placement.
func TestTrimmed_ListsAtMostSixteenPossibleHolders(t *testing.T) {
	s := healthyGroundTruth(20, durability.ReplicaSetOnly, false).capture(t)
	got := newModel(s).Partition(0).Trimmed.PossibleHolders
	if len(got) != 16 || got[0] != 3 || got[15] != 18 {
		t.Errorf("got %v, want N3 to N18", got)
	}
}
