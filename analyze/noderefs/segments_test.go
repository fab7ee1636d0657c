package noderefs

import (
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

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

// A node is needed if the cluster depends on it. It is also in use while a trimmed segment lists
// it. A leader or a pin does not count unless elections are frozen, because another worker takes
// over.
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
