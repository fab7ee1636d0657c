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
		seal *snapshots.Seal
		want Tristate
	}{{nil, Yes}, {&snapshots.Seal{}, Yes}, {&snapshots.Seal{Permanent: true}, No}} {
		s := testcapture.ReadFile(t, healthyCluster)
		log := s.Logs.Get(0)
		log.Segments, log.Seal = append(log.Segments, snapshots.Segment{Kind: snapshots.SealMarker, BaseLSN: 1 << 20}), test.seal
		if got := NewEvidence(s).Scenarios().Unanimous(func(s *Scenario) Tristate { return s.LogWritable(0) }); got != test.want {
			t.Errorf("%+v: got %v, want %v", test.seal, got, test.want)
		}
	}
}

func TestPartitionAvailable_NotDuringMetadataMigration(t *testing.T) {
	for migrating, want := range map[bool]Tristate{false: Yes, true: No} {
		e := NewEvidence(testcapture.ReadFile(t, healthyCluster))
		e.MigratingMetadata = migrating
		if got := e.Scenarios().Unanimous(func(s *Scenario) Tristate { return s.PartitionAvailable(0) }); got != want {
			t.Errorf("migrating %t: got %v, want %v", migrating, got, want)
		}
	}
}

func TestUsesScheduler_BeforeRestate18OnlyWithVqueues(t *testing.T) {
	for feature, want := range map[string]bool{"vqueues": true, "other": false} {
		s := testcapture.ReadFile(t, healthyCluster)
		for i := range s.Live.Processors {
			s.Live.Processors[i].Features = []string{feature}
		}
		e := NewEvidence(s)
		if e.release = cluster.Exactly(cluster.Release{Major: 1, Minor: 7, Patch: 12}); e.usesScheduler(0) != want {
			t.Errorf("%s: got %t", feature, !want)
		}
	}
}
