package blackbox_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestRepair_EmptyRepairChangesNothing(t *testing.T) {
	for _, s := range findSamples(t, "captures", "trials", "gray") {
		t.Run(s.name, func(t *testing.T) {
			snapshot := s.read(t)
			now, later := health.Assess(snapshot), applyRepair(lint.Repair{}, snapshot)
			for log := range snapshot.EffectiveMetadata().Logs.All() {
				want := !slices.Contains(now.Logs.Unavailable, log.ID)
				if got := later.isLogWritable(log.ID); got != want {
					t.Errorf("isLogWritable(%d) = %t, want %t as before the repair", log.ID, got, want)
				}
			}
			for partition := range snapshot.EffectiveMetadata().Partitions.All() {
				want := !slices.Contains(now.Partitions.Unavailable, partition.ID)
				if got := later.isPartitionAvailable(partition.ID); got != want {
					t.Errorf("isPartitionAvailable(%d) = %t, want %t as before the repair", partition.ID, got, want)
				}
			}
			if got, want := later.hasMetadataQuorum(), now.Metadata.State != health.Unavailable; got != want {
				t.Errorf("hasMetadataQuorum() = %t, want %t as before the repair", got, want)
			}
		})
	}
}

func TestRepair_RestoresStoppedLog(t *testing.T) {
	const (
		twoDead    = "faults-1.8.1-9-n3-n5-dead"
		impossible = "impossible-replication-1.7.12-1-after-config-set"
	)
	all := findSamples(t, "captures", "gray")
	for _, test := range []struct {
		name    string
		capture string
		repair  lint.Repair
		want    bool
	}{
		{"two dead, no repair", twoDead, lint.Repair{}, false},
		{"two dead, N3 returns", twoDead, lint.Repair{Nodes: []cluster.NodeID{3}}, true},
		{"two dead, N5 returns", twoDead, lint.Repair{Nodes: []cluster.NodeID{5}}, true},
		{"two dead, other nodes", twoDead, lint.Repair{Nodes: []cluster.NodeID{1, 99}}, false},
		{"two dead, log replication", twoDead, lint.Repair{LogReplication: true}, false},
		{"the sequencer waits for N2", "disk-full-2-n2-dead", lint.Repair{Nodes: []cluster.NodeID{2}}, true},
		{"stuck, log replication", "stuck-after-return-2-just-back", lint.Repair{LogReplication: true}, false},
		{"too few servers, metadata quorum", impossible, lint.Repair{MetadataQuorum: true}, false},
		{"too few servers, log replication", impossible, lint.Repair{LogReplication: true}, true},
		{"too few servers, partition replication", impossible, lint.Repair{PartitionReplication: true}, false},
		{"too few servers, two added", impossible, lint.Repair{Nodes: []cluster.NodeID{7, 8}}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := all[slices.IndexFunc(all, func(s sample) bool { return s.name == test.capture })]
			later := applyRepair(test.repair, s.read(t))
			if got := later.isLogWritable(0); got != test.want {
				t.Errorf("isLogWritable(0) = %t after the repair, want %t", got, test.want)
			}
			if got := later.isPartitionAvailable(0); got != test.want {
				t.Errorf("isPartitionAvailable(0) = %t after the repair, want %t", got, test.want)
			}
		})
	}
}

// A repairedCluster reports what is available after a simulated repair. Anything that the capture
// leaves undecided counts as available.
type repairedCluster struct{ scenarios sim.Scenarios }

// applyRepair simulates a repair of the captured cluster, after the additional failure of the nodes
// assumedDown. It returns nil if the capture has no nodes configuration.
func applyRepair(repair lint.Repair, s *evidence.Capture, assumedDown ...cluster.NodeID) *repairedCluster {
	if s.Nodes == nil {
		return nil
	}
	return &repairedCluster{sim.NewEvidence(s).Scenarios().Without(assumedDown...).AfterRepair(&repair)}
}

func (r *repairedCluster) hasMetadataQuorum() bool {
	return r.scenarios.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No
}

func (r *repairedCluster) isLogWritable(id cluster.LogID) bool {
	return r.scenarios.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.LogWritable(id) }) != sim.No
}

func (r *repairedCluster) isPartitionAvailable(id cluster.PartitionID) bool {
	return r.scenarios.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(id) }) != sim.No
}
