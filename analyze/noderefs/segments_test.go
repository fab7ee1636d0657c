package noderefs

import (
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func TestNewSegment_IsTrimmedFromItsLastRecordOn(t *testing.T) {
	log := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1}, {BaseLSN: 10}}}
	for lsn, want := range map[cluster.LSN]SegmentState{0: Sealed, 8: Sealed, 9: Trimmed, 50: Trimmed} {
		point := snapshots.TrimPoint{LSN: lsn}
		if first, last := NewSegment(log, 0, point), NewSegment(log, 1, point); first.State != want || last.State != Open {
			t.Errorf("trim point %d: got the states %d and %d", lsn, first.State, last.State)
		}
	}
}

func TestNodeRefs_IsNeeded(t *testing.T) {
	partitions := []cluster.PartitionID{0}
	for name, test := range map[string]struct {
		refs              NodeRefs
		isNeeded, isInUse bool
	}{
		"open member":      {NodeRefs{Nodesets: Segments{{State: Open}}}, true, true},
		"sealed member":    {NodeRefs{Nodesets: Segments{{State: Sealed}}}, true, true},
		"trimmed member":   {NodeRefs{Nodesets: Segments{{State: Trimmed}}}, false, true},
		"open sequencer":   {NodeRefs{SequencerOf: Segments{{State: Open}}}, true, true},
		"sealed sequencer": {NodeRefs{SequencerOf: Segments{{State: Sealed}}}, false, false},
		"replica":          {NodeRefs{CurrentReplicaOf: partitions}, true, true},
		"next replica":     {NodeRefs{NextReplicaOf: partitions}, true, true},
		"frozen leader":    {NodeRefs{FrozenLeaderOf: partitions}, true, true},
		"pinned leader":    {NodeRefs{PinnedLeaderOf: partitions, LeaderOf: partitions}, false, false},
	} {
		if test.refs.IsNeeded() != test.isNeeded || test.refs.IsInUse() != test.isInUse {
			t.Errorf("%s: needed %t, in use %t", name, test.refs.IsNeeded(), test.refs.IsInUse())
		}
	}
}
