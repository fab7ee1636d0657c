package sim

import (
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

var healthyCluster = testpath.Captures("health/network/cut-one-node-1-whole.txtar")

func TestLogWritable_OnlyPermanentSealIsFinal(t *testing.T) {
	for _, test := range []struct {
		name string
		seal *snapshots.Seal
		want Tristate
	}{
		{"no seal metadata", nil, Yes},
		{"temporary seal", &snapshots.Seal{}, Yes},
		{"permanent seal", &snapshots.Seal{Permanent: true}, No},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := testcapture.ReadFile(t, healthyCluster)
			log := s.Logs.Get(0)
			log.Segments = append(log.Segments, snapshots.Segment{Kind: snapshots.SealMarker, BaseLSN: 1 << 20})
			log.Seal = test.seal
			got := NewEvidence(s).Scenarios().Unanimous(func(s *Scenario) Tristate { return s.LogWritable(0) })
			if got != test.want {
				t.Errorf("LogWritable(0) = %v, want %v", got, test.want)
			}
		})
	}
}

func TestPartitionAvailable_NotDuringMetadataMigration(t *testing.T) {
	for migrating, want := range map[bool]Tristate{false: Yes, true: No} {
		e := NewEvidence(testcapture.ReadFile(t, healthyCluster))
		e.MigratingMetadata = migrating
		if got := e.Scenarios().Unanimous(func(s *Scenario) Tristate { return s.PartitionAvailable(0) }); got != want {
			t.Errorf("with MigratingMetadata = %t, PartitionAvailable(0) = %v, want %v", migrating, got, want)
		}
	}
}

func TestUsesScheduler_BeforeRestate18OnlyWithVqueues(t *testing.T) {
	for feature, want := range map[string]bool{"vqueues": true, "other": false} {
		t.Run(feature, func(t *testing.T) {
			s := testcapture.ReadFile(t, healthyCluster)
			for i := range s.Live.Processors {
				s.Live.Processors[i].Features = []string{feature}
			}
			e := NewEvidence(s)
			e.release = cluster.Exactly(cluster.Release{Major: 1, Minor: 7, Patch: 12})
			if got := e.usesScheduler(0); got != want {
				t.Errorf("usesScheduler(0) = %t, want %t", got, want)
			}
		})
	}
}
