package noderefs

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

func TestFind_RecordsReferencesOfEpoch(t *testing.T) {
	type epoch = snapshots.Epoch
	source := text.FromBytes("epoch", nil)
	first, second := source.Pos(1, ""), source.Pos(2, "")
	leader := &snapshots.Leader{Node: cluster.GenerationalNodeID{ID: 4}, Pos: first}
	replicas := &snapshots.PartitionConfiguration{ReplicaSet: []cluster.NodeID{1, 4, 4}, Pos: first}
	pin := &snapshots.Affinity{Node: 4, Pos: second}
	freeze := &snapshots.Freeze{Pos: second}
	ids := []cluster.PartitionID{7}
	for name, test := range map[string]struct {
		epoch epoch
		want  NodeRefs
	}{
		"leader":  {epoch{Leader: leader, PlacementFreeze: freeze}, NodeRefs{LeaderOf: ids, Pos: first}},
		"replica": {epoch{Current: replicas}, NodeRefs{CurrentReplicaOf: ids, Pos: first, PartitionPos: first}},
		"pin":     {epoch{Affinity: pin}, NodeRefs{PinnedLeaderOf: ids, Pos: second, PartitionPos: second}},
		"pinned next replica": {
			epoch{Next: replicas, Affinity: pin},
			NodeRefs{NextReplicaOf: ids, PinnedLeaderOf: ids, Pos: first, PartitionPos: first},
		},
		"frozen leader": {
			epoch{Leader: leader, LeadershipFreeze: freeze},
			NodeRefs{LeaderOf: ids, FrozenLeaderOf: ids, Pos: first, PartitionPos: second},
		},
		"freeze without a leader": {epoch: epoch{LeadershipFreeze: freeze}},
		"pin to a location":       {epoch: epoch{Affinity: &snapshots.Affinity{Node: 4, Location: "eu"}}},
	} {
		test.epoch.Partition = 7
		test.want.ID = 4
		index := ForNodes(&snapshots.Snapshot{Epochs: []*epoch{&test.epoch}}, 4)
		if got := index.Lookup(4); !reflect.DeepEqual(*got, test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
		if slices.Contains(index.ReferencedNodes(), 1) {
			t.Errorf("%s: N1 was not requested", name)
		}
	}
}

func readDocument(t *testing.T, content string) *snapshots.Snapshot {
	t.Helper()
	capture, err := testsnapshot.ReadFiles(map[string]string{"export.json": content})
	if err != nil {
		t.Fatal(err)
	}
	return capture.Snapshot
}

func TestFind_IgnoresEpochOnlyIfPartitionIsKnownAbsent(t *testing.T) {
	const entry = `[0,{"key_range":{"start":0,"end":9}}]`
	for _, test := range []struct {
		entries    string
		isComplete bool
		want       []cluster.PartitionID
	}{
		{entry, true, []cluster.PartitionID{0}},
		{entry, false, []cluster.PartitionID{0, 1}},
		{"", true, []cluster.PartitionID{0, 1}},
	} {
		snapshot := readDocument(t, `{"version":1,"num_partitions":0,"partitions":[`+test.entries+`]}`)
		snapshot.Partitions.Document.Complete = test.isComplete
		pin := &snapshots.Affinity{Node: 4}
		snapshot.Epochs = []*snapshots.Epoch{{Partition: 0, Affinity: pin}, {Partition: 1, Affinity: pin}}
		if got := ForNodes(snapshot, 4).Lookup(4).PinnedLeaderOf; !slices.Equal(got, test.want) {
			t.Errorf("%+v: got %v, want %v", test, got, test.want)
		}
	}
}

func TestFind_ClassifiesSegments(t *testing.T) {
	type chain = []snapshots.Segment
	type counts struct {
		members, local, undecodable int
		isNonstandard               bool
	}
	with, without := &snapshots.Placement{Nodeset: []cluster.NodeID{1, 4}}, new(snapshots.Placement)
	for name, test := range map[string]struct {
		chain chain
		want  counts
	}{
		"empty chain":      {nil, counts{undecodable: 1}},
		"single node":      {chain{{Kind: snapshots.Local}, {Kind: snapshots.InMemory}}, counts{local: 2}},
		"seal marker":      {chain{{Kind: snapshots.SealMarker}}, counts{}},
		"shared placement": {chain{{Placement: without}, {Placement: with}, {Placement: with}}, counts{members: 2}},
		"other loglet id":  {chain{{Placement: without, Loglet: 9}, {Placement: without}}, counts{isNonstandard: true}},
	} {
		snapshot := readDocument(t, `{"version":1,"logs":[[0,{"chain":[]}]]}`)
		snapshot.Logs.Get(0).Segments = test.chain
		index := ForNodes(snapshot, 4)
		got := counts{
			members: len(index.Lookup(4).Nodesets), local: len(index.LocalSegments),
			undecodable: index.UndecodableSegments, isNonstandard: index.HasNonstandardLogletID,
		}
		if got != test.want {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestFind_UsesTrimPointAndFirstPosition(t *testing.T) {
	snapshot := readDocument(t, `{"version":1,"logs":[[0,{"chain":[]}]]}`)
	log := snapshot.Logs.Get(0)
	placement := &snapshots.Placement{Nodeset: []cluster.NodeID{1, 4}}
	log.Segments = []snapshots.Segment{
		{BaseLSN: 1, Placement: placement},
		{BaseLSN: 10, Placement: placement, Sequencer: cluster.GenerationalNodeID{ID: 5}},
	}
	log.TrimPoint.LSN = 9
	index := ForNodes(snapshot, 4, 5)
	if got := index.ReferencedNodes(); !slices.Equal(got, []cluster.NodeID{4, 5}) {
		t.Errorf("%v are referenced", got)
	}
	member := index.Lookup(4)
	if got := member.Nodesets.Count(Trimmed); got != 1 {
		t.Errorf("%d segments are trimmed, want 1", got)
	}
	got := []text.Position{member.Pos, member.Nodesets[1].MemberPos(4), index.Lookup(5).Pos}
	want := []text.Position{log.MemberPos(0, 1), log.MemberPos(1, 1), log.SequencerPos(1)}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestNewSegment_NeedsTrimPointAndSuccessorToBeTrimmed(t *testing.T) {
	log := &snapshots.Log{Segments: []snapshots.Segment{{BaseLSN: 1}, {BaseLSN: 1, Kind: snapshots.SealMarker}}}
	for i, point := range []snapshots.TrimPoint{{}, {LSN: 9}} {
		if got := NewSegment(log, i, point).State; got != Sealed {
			t.Errorf("segment %d has the state %d, want %d", i, got, Sealed)
		}
	}
}

func TestSegments_ListsIDsAndDistinctLogs(t *testing.T) {
	chain := []snapshots.Segment{{Index: 5}, {Index: 6}}
	low, high := &snapshots.Log{ID: 1, Segments: chain}, &snapshots.Log{ID: 3, Segments: chain}
	list := Segments{{Log: high}, {Log: low}, {Log: high, ChainIndex: 1}}
	if got, want := fmt.Sprint(list.IDs(), list.Logs()), "[3_5 1_5 3_6] [1 3]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
