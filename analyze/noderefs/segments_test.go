package noderefs

import (
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A sealed segment is trimmed once the trim point reaches its last record. The open segment stays
// open wherever the trim point is.
func TestNewSegment_IsTrimmedFromItsLastRecordOn(t *testing.T) {
	log := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1}, {BaseLSN: 10}}}
	for _, test := range []struct {
		name      string
		trimPoint cluster.LSN
		want      SegmentState // of the first segment, which has the records 1 to 9
	}{
		{"no trim point", 0, Sealed},
		{"before the last record", 8, Sealed},
		{"at the last record", 9, Trimmed},
		{"within the open segment", 50, Trimmed},
	} {
		t.Run(test.name, func(t *testing.T) {
			point := snapshots.TrimPoint{LSN: test.trimPoint}
			if got := NewSegment(log, 0, point).State; got != test.want {
				t.Errorf("the first segment has the state %d, want %d", got, test.want)
			}
			if got := NewSegment(log, 1, point).State; got != Open {
				t.Errorf("the last segment has the state %d, want Open (%d)", got, Open)
			}
		})
	}
}

// A node is needed as a member of an untrimmed segment, as the sequencer of an open segment, or as
// a replica. A leader is needed only if elections are frozen, because otherwise another worker
// takes over. A node is in use if it is needed, or while a trimmed segment lists it.
func TestNodeRefs_IsNeededAndIsInUse(t *testing.T) {
	partitions := []cluster.PartitionID{0}
	for name, test := range map[string]struct {
		refs              NodeRefs
		isNeeded, isInUse bool
	}{
		"open member":      {refs: NodeRefs{Nodesets: Segments{{State: Open}}}, isNeeded: true, isInUse: true},
		"sealed member":    {refs: NodeRefs{Nodesets: Segments{{State: Sealed}}}, isNeeded: true, isInUse: true},
		"trimmed member":   {refs: NodeRefs{Nodesets: Segments{{State: Trimmed}}}, isNeeded: false, isInUse: true},
		"open sequencer":   {refs: NodeRefs{SequencerOf: Segments{{State: Open}}}, isNeeded: true, isInUse: true},
		"sealed sequencer": {refs: NodeRefs{SequencerOf: Segments{{State: Sealed}}}, isNeeded: false, isInUse: false},
		"replica":          {refs: NodeRefs{CurrentReplicaOf: partitions}, isNeeded: true, isInUse: true},
		"next replica":     {refs: NodeRefs{NextReplicaOf: partitions}, isNeeded: true, isInUse: true},
		"frozen leader":    {refs: NodeRefs{FrozenLeaderOf: partitions}, isNeeded: true, isInUse: true},
		"pinned leader": {
			refs: NodeRefs{PinnedLeaderOf: partitions, LeaderOf: partitions}, isNeeded: false, isInUse: false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.refs.IsNeeded(); got != test.isNeeded {
				t.Errorf("IsNeeded() = %t, want %t", got, test.isNeeded)
			}
			if got := test.refs.IsInUse(); got != test.isInUse {
				t.Errorf("IsInUse() = %t, want %t", got, test.isInUse)
			}
		})
	}
}
