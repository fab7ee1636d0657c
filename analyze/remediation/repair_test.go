package remediation_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestRepair_EmptyRepairChangesNothing(t *testing.T) {
	for _, s := range findSamples(t, "captures", "trials", "gray") {
		snapshot := s.read(t)
		now, later := health.Assess(snapshot), applyRepair(lint.Repair{}, snapshot)
		for log := range snapshot.EffectiveMetadata().Logs.All() {
			if stopped := slices.Contains(now.Logs.Unavailable, log.ID); later.isLogWritable(log.ID) == stopped {
				t.Errorf("%s: log %d stopped: %t", s.name, log.ID, stopped)
			}
		}
		for partition := range snapshot.EffectiveMetadata().Partitions.All() {
			if stopped := slices.Contains(now.Partitions.Unavailable, partition.ID); later.isPartitionAvailable(partition.ID) == stopped {
				t.Errorf("%s: partition %d stopped: %t", s.name, partition.ID, stopped)
			}
		}
		if stopped := now.Metadata.State == health.Unavailable; later.hasMetadataQuorum() == stopped {
			t.Errorf("%s: metadata stopped: %t", s.name, stopped)
		}
	}
}

func TestRepair_RestoresStoppedLog(t *testing.T) {
	for _, test := range []struct {
		capture string
		repair  lint.Repair
		writes  bool
	}{
		{"faults-1.8.1-9-n3-n5-dead", lint.Repair{}, false},
		{"faults-1.8.1-9-n3-n5-dead", lint.Repair{Nodes: []cluster.NodeID{3}}, true},
		{"faults-1.8.1-9-n3-n5-dead", lint.Repair{Nodes: []cluster.NodeID{5}}, true},
		{"faults-1.8.1-9-n3-n5-dead", lint.Repair{Nodes: []cluster.NodeID{1, 99}}, false},
		{"faults-1.8.1-9-n3-n5-dead", lint.Repair{LogReplication: true}, false},
		// the sequencer of log 0 was waiting for N2
		{"disk-full-2-n2-dead", lint.Repair{Nodes: []cluster.NodeID{2}}, true},
		{"stuck-after-return-2-just-back", lint.Repair{LogReplication: true}, false},
		{"impossible-replication-1.7.12-1-after-config-set", lint.Repair{MetadataQuorum: true}, false},
		{"impossible-replication-1.7.12-1-after-config-set", lint.Repair{LogReplication: true}, true},
		{"impossible-replication-1.7.12-1-after-config-set", lint.Repair{PartitionReplication: true}, false},
		// adds two log servers
		{"impossible-replication-1.7.12-1-after-config-set", lint.Repair{Nodes: []cluster.NodeID{7, 8}}, true},
	} {
		all := findSamples(t, "captures", "gray")
		s := all[slices.IndexFunc(all, func(s sample) bool { return s.name == test.capture })]
		later := applyRepair(test.repair, s.read(t))
		if later.isLogWritable(0) != test.writes || later.isPartitionAvailable(0) != test.writes {
			t.Errorf("%s with %+v: log 0 takes records: %t, partition 0 answers: %t", test.capture, test.repair,
				later.isLogWritable(0), later.isPartitionAvailable(0))
		}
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
