package durability_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health/durability"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestPartition_UnknownIDHasNoGap(t *testing.T) {
	p := modelAfter(t).Partition(7)
	if p.ID != 7 {
		t.Errorf("Partition(7).ID = %d, want 7", p.ID)
	}
	if got := p.LastHole(); got != nil {
		t.Errorf("Partition(7).LastHole() = %v, want nil", got)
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
		"an active worker differs":     {other: 3, want: durability.No},
		"a draining worker differs":    {other: 3, draining: true, want: durability.Yes},
		"the draining creator differs": {other: 1, draining: true, want: durability.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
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
				t.Errorf("Trimmed.Covered = %v, want %v", got, test.want)
			}
		})
	}
}

// N1 and N2 have replicas. Any other worker may have kept a store from an earlier placement.
func TestTrimmed_ListsAtMostSixteenPossibleHolders(t *testing.T) {
	s := healthyGroundTruth(20, durability.ReplicaSetOnly, false).capture(t)
	want := nodeIDs{3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18}
	if got := newModel(s).Partition(0).Trimmed.PossibleHolders; !slices.Equal(got, want) {
		t.Errorf("Trimmed.PossibleHolders = %v, want %v", got, want)
	}
}
