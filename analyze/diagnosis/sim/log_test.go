package sim

import (
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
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
