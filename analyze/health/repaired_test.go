package health_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func TestRepairingNothingChangesNothing(t *testing.T) {
	for _, s := range slices.Concat(samples(t, "captures"), samples(t, "trials"), samples(t, "gray")) {
		snapshot := s.read(t, false)
		now, later := remediation.Diagnose(snapshot), after(sim.Repair{}, snapshot)
		for log := range snapshot.EffectiveMetadata().Logs.All() {
			if stopped := slices.Contains(now.Logs.Stopped, log.ID); later.Writes(log.ID) == stopped {
				t.Errorf("%s: log %d stopped: %t", s.name, log.ID, stopped)
			}
		}
		for partition := range snapshot.EffectiveMetadata().Partitions.All() {
			if stopped := slices.Contains(now.Partitions.Stopped, partition.ID); later.Answers(partition.ID) == stopped {
				t.Errorf("%s: partition %d stopped: %t", s.name, partition.ID, stopped)
			}
		}
		if stopped := now.Metadata.State == health.Stopped; later.Changes() == stopped {
			t.Errorf("%s: metadata stopped: %t", s.name, stopped)
		}
	}
}

func TestRepairsBringBackWhatStopped(t *testing.T) {
	for _, test := range []struct {
		capture string
		repair  sim.Repair
		writes  bool
	}{
		{"faults-1.8.1-9-n3-n5-dead", sim.Repair{}, false},
		{"faults-1.8.1-9-n3-n5-dead", sim.Repair{Nodes: []cluster.NodeID{3}}, true},
		{"faults-1.8.1-9-n3-n5-dead", sim.Repair{Nodes: []cluster.NodeID{5}}, true},
		{"faults-1.8.1-9-n3-n5-dead", sim.Repair{Nodes: []cluster.NodeID{1, 99}}, false},
		{"faults-1.8.1-9-n3-n5-dead", sim.Repair{LogReplication: true}, false},
		{"disk-full-2-n2-dead", sim.Repair{Nodes: []cluster.NodeID{2}}, true}, // the sequencer of log 0 waited for it
		{"stuck-after-return-2-just-back", sim.Repair{LogReplication: true}, false},
		{"impossible-replication-1.7.12-1-after-config-set", sim.Repair{Majority: true}, false},
		{"impossible-replication-1.7.12-1-after-config-set", sim.Repair{LogReplication: true}, true},
		{"impossible-replication-1.7.12-1-after-config-set", sim.Repair{PartitionReplication: true}, false},
		{"impossible-replication-1.7.12-1-after-config-set", sim.Repair{Nodes: []cluster.NodeID{7, 8}}, true}, // two more log servers
	} {
		all := slices.Concat(samples(t, "captures"), samples(t, "gray"))
		s := all[slices.IndexFunc(all, func(s sample) bool { return s.name == test.capture })]
		later := after(test.repair, s.read(t, false))
		if later.Writes(0) != test.writes || later.Answers(0) != test.writes {
			t.Errorf("%s with %+v: log 0 takes records: %t, partition 0 answers: %t", test.capture, test.repair, later.Writes(0), later.Answers(0))
		}
	}
}

// A repaired cluster says what works after a repair, as far as the capture shows it.
type repaired struct{ worlds sim.Scenarios }

// after repairs a cluster in which some nodes are silent, besides those that the capture shows as down.
func after(repair sim.Repair, s *snapshots.Snapshot, silent ...cluster.NodeID) *repaired {
	if s.Nodes == nil {
		return nil
	}
	return &repaired{sim.NewEvidence(s).Scenarios().Without(silent...).After(&repair)}
}

func (r *repaired) Changes() bool {
	return r.worlds.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No
}

func (r *repaired) Writes(id cluster.LogID) bool {
	return r.worlds.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.LogWritable(id) }) != sim.No
}

func (r *repaired) Answers(id cluster.PartitionID) bool {
	return r.worlds.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.PartitionAvailable(id) }) != sim.No
}
