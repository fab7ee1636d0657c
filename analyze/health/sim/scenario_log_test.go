package sim

import (
	"math/rand/v2"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// Each row replaces the open segment of log 0, in a healthy cluster of three nodes, by one that N1
// sequences. Then N3 fails.
func TestLogOutlook(t *testing.T) {
	type nodes = []cluster.NodeID
	for name, row := range map[string]struct {
		copies    uint8
		nodeset   nodes
		restarted bool // whether N1 has a later generation than the sequencer
		want      LogOutlook
	}{
		"spare member":                    {2, nodes{1, 2, 3}, false, LogOutlook{Yes, Yes, Yes, Yes}},
		"spare member, sequencer gone":    {2, nodes{1, 2, 3}, true, LogOutlook{Yes, Yes, Yes, Yes}},
		"no f-majority":                   {1, nodes{2, 3}, false, LogOutlook{Yes, No, No, No}},
		"no f-majority, sequencer gone":   {1, nodes{2, 3}, true, LogOutlook{No, No, No, No}},
		"no write quorum":                 {2, nodes{2, 3}, false, LogOutlook{No, Yes, Unknown, Yes}},
		"no write quorum, sequencer gone": {2, nodes{2, 3}, true, LogOutlook{No, Yes, Unknown, Unknown}},
		"unreadable replication":          {0, nodes{1, 2, 3}, false, LogOutlook{Unknown, Unknown, Unknown, Unknown}},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadFile(t, captureDir+"network/cut-one-node-1-whole.txtar")
			metadata := s.EffectiveMetadata()
			tail := metadata.Logs.Get(0).Tail()
			tail.Placement, tail.Sequencer = new(*tail.Placement), metadata.Nodes.Get(1).Generation
			tail.Placement.Nodeset, tail.Placement.Replication = row.nodeset, cluster.Replication{Node: row.copies}
			if row.restarted {
				metadata.Nodes.Get(1).Generation.Generation++
			}
			if got := NewEvidence(s).Scenarios().Without(3)[0].LogOutlook(0); got != row.want {
				t.Errorf("without N3, LogOutlook(0) = %+v, want %+v", got, row.want)
			}
		})
	}
}

// N3 is down, so no new segment with one copy could be sealed. Only a log that is known to take no
// writes has nothing to lose.
func TestMayBlockSealsWith_Decisions(t *testing.T) {
	type nodes = []cluster.NodeID
	for name, row := range map[string]struct {
		copies  uint8
		nodeset nodes
		want    bool
	}{
		"the log is writable":     {2, nodes{1, 2, 3}, true},
		"its state is unknown":    {0, nodes{1, 2, 3}, true},
		"it takes no writes":      {3, nodes{1, 2, 3}, false},
		"it already has one copy": {1, nodes{1, 2, 3}, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := testcapture.ReadFile(t, captureDir+"network/cut-one-node-1-whole.txtar")
			tail := s.EffectiveMetadata().Logs.Get(0).Tail()
			tail.Placement = new(*tail.Placement)
			tail.Placement.Nodeset, tail.Placement.Replication = row.nodeset, cluster.Replication{Node: row.copies}
			scenario := NewEvidence(s).Scenarios().Without(3)[0]
			if got := scenario.MayBlockSealsWith(cluster.Replication{Node: 1}, []cluster.LogID{0}, nil); got != row.want {
				t.Errorf("MayBlockSealsWith(one copy) = %t, want %t", got, row.want)
			}
		})
	}
}

// randomLogCluster returns the evidence of a cluster with random nodesets, in which some nodes are
// down, read-only, gone or unable to store records.
func randomLogCluster(t *testing.T, random *rand.Rand) *ClusterEvidence {
	c := testcluster.Cluster{
		Seed: random.Uint64(), Nodes: 3 + random.IntN(7), RemovedNodes: random.IntN(2), AbsentNodes: random.IntN(2),
		Zones: random.IntN(5), NodesetSize: 2 + random.IntN(5), Logs: 10, Segments: 1, SealedEvery: 8,
	}
	s, err := load.ReadFS("random", fstest.MapFS{"nodes.json": {Data: c.NodesConfig()}, "logs.json": {Data: c.LogsConfig()}},
		"nodes.json", "logs.json")
	if err != nil {
		t.Fatal(err)
	}
	for node := range s.Nodes.All() {
		if !node.Removed && random.IntN(8) == 0 {
			node.StorageState = []cluster.StorageState{cluster.StorageReadOnly, cluster.StorageGone}[random.IntN(2)]
		}
	}
	e := NewEvidence(s)
	for i := range e.NodeStates {
		switch node := &e.NodeStates[i]; random.IntN(20) {
		case 0:
			node.Running = No
		case 1:
			node.Running = Unknown
		case 2:
			node.AcceptsRecords = false
		case 3, 4, 5:
			node.Voting = No
		}
	}
	return e
}

func TestHasWriteQuorum_CountingAgreesWithQuorumChecker(t *testing.T) {
	random, counted := property.Rand(3), 0
	for round := range property.Cases(200) {
		e := randomLogCluster(t, random)
		e.logCount = len(e.NodeStates) + 1 // enough logs for counting to pay
		for _, s := range e.Scenarios() {
			for log := range e.Capture.Logs.All() {
				placement := e.TailSegment(log.ID).Placement
				if s.countsWriteQuorum(placement) {
					counted++
				}
				if got, want := s.HasWriteQuorum(placement), s.checkQuorum(placement, s.hasWriteQuorumIn); got != want {
					t.Fatalf("cluster %d: log %d has a write quorum: %v, want %v", round, log.ID, got, want)
				}
			}
		}
	}
	if counted == 0 {
		t.Error("counting never proved a write quorum")
	}
}

func TestLogWritable_CountingAgreesWithSimulation(t *testing.T) {
	random, proven, unproven := property.Rand(2), 0, 0
	for round := range property.Cases(200) {
		e := randomLogCluster(t, random)
		// The reference predicts each new nodeset, and traces its queries, so it takes no shortcut.
		reference, selector := *e, *e.selector
		selector.toleratedFailures, reference.selector = -1, &selector
		failures := [][]cluster.NodeID{nil}
		for _, node := range e.NodeStates {
			failures = append(failures, []cluster.NodeID{node.ID})
		}
		captured := e.Scenarios()
		for _, failed := range failures {
			scenarios, references := captured.Without(failed...), reference.Scenarios().Without(failed...)
			for log := range e.Capture.Logs.All() {
				survives := captured.ToleratedFailures(log.ID) > 0
				if survives {
					proven++
				} else {
					unproven++
				}
				for i := range scenarios {
					want, _ := references[i].trace(func(s *Scenario) Tristate { return s.LogWritable(log.ID) })
					if got := scenarios[i].LogWritable(log.ID); got != want {
						t.Fatalf("cluster %d without %v: LogWritable(%d) = %v, want %v",
							round, failed, log.ID, got, want)
					}
					if survives && want != Yes {
						t.Fatalf("cluster %d: ToleratedFailures(%d) > 0, but without %v the log is writable: %v",
							round, log.ID, failed, want)
					}
				}
			}
		}
	}
	if min(proven, unproven) < (proven+unproven)/10 {
		t.Errorf("counting proved redundancy %d times, and failed to %d times; want many of each", proven, unproven)
	}
}

// A log server that has sealed the open segment, or a sequencer in backoff, can stop a log that has
// spare log servers.
func TestToleratedFailures_CountsOnlyForUndisturbedSegment(t *testing.T) {
	c := testcluster.Cluster{Nodes: 5, Logs: 1, Segments: 1}
	for name, disturb := range map[string]func(*ClusterEvidence){
		"undisturbed": func(*ClusterEvidence) {},
		"sealed":      func(e *ClusterEvidence) { e.logState(0).sealedOn = []cluster.NodeID{1} },
		"backoff":     func(e *ClusterEvidence) { e.sequencerInBackoff = map[cluster.LogID]bool{0: true} },
	} {
		t.Run(name, func(t *testing.T) {
			s, err := load.ReadFS("generated", c.FS(), c.MetadataFiles()...)
			if err != nil {
				t.Fatal(err)
			}
			e := NewEvidence(s)
			disturb(e)
			if got, wantAny := e.Scenarios().ToleratedFailures(0), name == "undisturbed"; (got > 0) != wantAny {
				t.Errorf("ToleratedFailures(log 0) = %d, want more than 0: %t", got, wantAny)
			}
		})
	}
}
