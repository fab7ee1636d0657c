package noderefs

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// Each row has the epoch metadata of partition 7, and the wanted references to N4. N1 is a replica
// too, but is not requested and must not be recorded. Pos is the position of the first reference,
// and PartitionPos that of the first one in a replica set, a pin or a leadership freeze.
func TestFind_RecordsReferencesOfEpochToRequestedNode(t *testing.T) {
	type epoch = snapshots.Epoch
	source := text.FromBytes("epoch", nil)
	first, second := source.Pos(1, ""), source.Pos(2, "")
	leader := &snapshots.Leader{Node: cluster.GenerationalNodeID{ID: 4}, Pos: first}
	replicas := &snapshots.PartitionConfiguration{ReplicaSet: []cluster.NodeID{1, 4, 4}, Pos: first}
	pin := &snapshots.Affinity{Node: 4, Pos: second}
	freeze := &snapshots.Freeze{Pos: second}
	partition7 := []cluster.PartitionID{7}
	for name, test := range map[string]struct {
		epoch epoch
		want  NodeRefs
	}{
		"leader, which a placement freeze does not freeze": {
			epoch{Leader: leader, PlacementFreeze: freeze},
			NodeRefs{LeaderOf: partition7, Pos: first},
		},
		"replica that is listed twice": {
			epoch{Current: replicas},
			NodeRefs{CurrentReplicaOf: partition7, Pos: first, PartitionPos: first},
		},
		"pin": {
			epoch{Affinity: pin},
			NodeRefs{PinnedLeaderOf: partition7, Pos: second, PartitionPos: second},
		},
		"pinned next replica": {
			epoch{Next: replicas, Affinity: pin},
			NodeRefs{NextReplicaOf: partition7, PinnedLeaderOf: partition7, Pos: first, PartitionPos: first},
		},
		"frozen leader": {
			epoch{Leader: leader, LeadershipFreeze: freeze},
			NodeRefs{LeaderOf: partition7, FrozenLeaderOf: partition7, Pos: first, PartitionPos: second},
		},
		"freeze without a leader": {epoch{LeadershipFreeze: freeze}, NodeRefs{}},
		"pin to a location":       {epoch{Affinity: &snapshots.Affinity{Node: 4, Location: "eu"}}, NodeRefs{}},
	} {
		t.Run(name, func(t *testing.T) {
			test.epoch.Partition = 7
			test.want.ID = 4
			index := ForNodes(&snapshots.Snapshot{Epochs: []*epoch{&test.epoch}}, 4)
			if diff := cmp.Diff(&test.want, index.Lookup(4), cmpopts.EquateComparable(text.Position{})); diff != "" {
				t.Errorf("Lookup(N4) mismatch (-want +got):\n%s", diff)
			}
			if got := index.ReferencedNodes(); slices.Contains(got, 1) {
				t.Errorf("ReferencedNodes() = %v, want it without N1, which was not requested", got)
			}
		})
	}
}

// readDocument returns the capture that consists of one exported document.
func readDocument(t *testing.T, content string) *snapshots.Snapshot {
	t.Helper()
	capture, err := testcapture.ReadFiles(map[string]string{"export.json": content})
	if err != nil {
		t.Fatal(err)
	}
	return capture.Snapshot
}

// The epoch metadata of partitions 0 and 1 pins their leaders to N4. Only a partition table that is
// complete and not empty proves that partition 1 does not exist.
func TestFind_IgnoresEpochOnlyIfPartitionIsKnownAbsent(t *testing.T) {
	const onlyPartition0 = `[0,{"key_range":{"start":0,"end":9}}]`
	for _, test := range []struct {
		name       string
		entries    string // of the partition table
		isComplete bool
		want       []cluster.PartitionID
	}{
		{name: "complete table", entries: onlyPartition0, isComplete: true, want: []cluster.PartitionID{0}},
		{name: "incomplete table", entries: onlyPartition0, isComplete: false, want: []cluster.PartitionID{0, 1}},
		{name: "empty table", entries: "", isComplete: true, want: []cluster.PartitionID{0, 1}},
	} {
		t.Run(test.name, func(t *testing.T) {
			snapshot := readDocument(t, `{"version":1,"num_partitions":0,"partitions":[`+test.entries+`]}`)
			snapshot.Partitions.Document.Complete = test.isComplete
			pin := &snapshots.Affinity{Node: 4}
			snapshot.Epochs = []*snapshots.Epoch{{Partition: 0, Affinity: pin}, {Partition: 1, Affinity: pin}}
			if got := ForNodes(snapshot, 4).Lookup(4).PinnedLeaderOf; !slices.Equal(got, test.want) {
				t.Errorf("Lookup(N4).PinnedLeaderOf = %v, want %v", got, test.want)
			}
		})
	}
}

func TestFind_ClassifiesSegments(t *testing.T) {
	type chain = []snapshots.Segment
	type counts struct {
		members            int // segments with N4 in their nodeset
		local, undecodable int
		isNonstandard      bool // a loglet id does not follow from its log and segment index
	}
	onN4, other := &snapshots.Placement{Nodeset: []cluster.NodeID{1, 4}}, new(snapshots.Placement)
	for name, test := range map[string]struct {
		chain chain
		want  counts
	}{
		"empty chain is corrupt": {
			nil, counts{undecodable: 1},
		},
		"local and in-memory segments are local": {
			chain{{Kind: snapshots.Local}, {Kind: snapshots.InMemory}}, counts{local: 2},
		},
		"seal marker is not counted": {
			chain{{Kind: snapshots.SealMarker}}, counts{},
		},
		"segments that share a placement count separately": {
			chain{{Placement: other}, {Placement: onN4}, {Placement: onN4}}, counts{members: 2},
		},
		"loglet id 9 in segment 0 is nonstandard": {
			chain{{Placement: other, Loglet: 9}, {Placement: other}}, counts{isNonstandard: true},
		},
	} {
		t.Run(name, func(t *testing.T) {
			snapshot := readDocument(t, `{"version":1,"logs":[[0,{"chain":[]}]]}`)
			snapshot.Logs.Get(0).Segments = test.chain
			index := ForNodes(snapshot, 4)
			got := counts{
				members: len(index.Lookup(4).Nodesets), local: len(index.LocalSegments),
				undecodable: index.UndecodableSegments, isNonstandard: index.HasNonstandardLogletID,
			}
			if got != test.want {
				t.Errorf("ForNodes(N4) counts %+v, want %+v", got, test.want)
			}
		})
	}
}

// The log has two segments, and is trimmed up to the end of the first. N4 is the second member of
// both nodesets, and N5 the sequencer of the last segment. Log.MemberPos takes the index of a
// segment and that of a member.
func TestFind_RecordsTrimmedSegmentsAndPositionsOfReferences(t *testing.T) {
	snapshot := readDocument(t, `{"version":1,"logs":[[0,{"chain":[]}]]}`)
	log := snapshot.Logs.Get(0)
	placement := &snapshots.Placement{Nodeset: []cluster.NodeID{1, 4}}
	log.Segments = []snapshots.Segment{
		{BaseLSN: 1, Placement: placement},
		{BaseLSN: 10, Placement: placement, Sequencer: cluster.GenerationalNodeID{ID: 5}},
	}
	log.TrimPoint.LSN = 9 // the last record of the first segment
	index := ForNodes(snapshot, 4, 5)
	if got, want := index.ReferencedNodes(), []cluster.NodeID{4, 5}; !slices.Equal(got, want) {
		t.Errorf("ReferencedNodes() = %v, want %v", got, want)
	}
	member := index.Lookup(4)
	if got := member.Nodesets.Count(Trimmed); got != 1 {
		t.Errorf("%d segments are trimmed, want 1", got)
	}
	if got, want := member.Pos, log.MemberPos(0, 1); got != want {
		t.Errorf("the first reference to N4 is at %#v, want %#v", got, want)
	}
	if got, want := member.Nodesets[1].MemberPos(4), log.MemberPos(1, 1); got != want {
		t.Errorf("MemberPos(N4) of the last segment = %#v, want %#v", got, want)
	}
	if got, want := index.Lookup(5).Pos, log.SequencerPos(1); got != want {
		t.Errorf("the first reference to N5 is at %#v, want %#v", got, want)
	}
}

// The chain has an empty segment and then a seal marker. An entry is trimmed once the trim point
// reaches its end, which only the next entry defines. A trim point of 0 means that there is none.
func TestNewSegment_NeedsTrimPointAndSuccessorToBeTrimmed(t *testing.T) {
	log := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1}, {BaseLSN: 1, Kind: snapshots.SealMarker}}}
	for _, test := range []struct {
		name       string
		chainIndex int
		trimPoint  cluster.LSN
	}{
		{name: "empty segment without a trim point", chainIndex: 0, trimPoint: 0},
		{name: "last entry below the trim point", chainIndex: 1, trimPoint: 9},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := NewSegment(log, test.chainIndex, snapshots.TrimPoint{LSN: test.trimPoint}).State; got != Sealed {
				t.Errorf("NewSegment().State = %d, want Sealed (%d)", got, Sealed)
			}
		})
	}
}

func TestSegments_ListsIDsAndDistinctLogs(t *testing.T) {
	chain := []snapshots.Segment{{Index: 5}, {Index: 6}}
	log1, log3 := &snapshots.Log{ID: 1, Segments: chain}, &snapshots.Log{ID: 3, Segments: chain}
	list := Segments{{Log: log3, ChainIndex: 0}, {Log: log1, ChainIndex: 0}, {Log: log3, ChainIndex: 1}}
	if got, want := fmt.Sprint(list.IDs()), "[3_5 1_5 3_6]"; got != want { // "3_5" is segment 5 of log 3
		t.Errorf("IDs() = %s, want %s", got, want)
	}
	if got, want := list.Logs(), []cluster.LogID{1, 3}; !slices.Equal(got, want) {
		t.Errorf("Logs() = %v, want %v", got, want)
	}
}
