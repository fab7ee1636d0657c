package noderefs

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// Each row is the epoch metadata of partition 7, and the references to N4 in it. Pos is that of the
// first reference, and PartitionPos that of the first one in a replica set or leadership policy.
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
	capture, err := testsnapshot.ReadFiles(map[string]string{"export.json": content})
	if err != nil {
		t.Fatal(err)
	}
	return capture.Snapshot
}

func TestFind_IgnoresEpochOnlyIfPartitionIsKnownAbsent(t *testing.T) {
	const onlyPartition0 = `[0,{"key_range":{"start":0,"end":9}}]`
	for _, test := range []struct {
		name       string
		entries    string // of the partition table
		isComplete bool
		want       []cluster.PartitionID
	}{
		{"complete table", onlyPartition0, true, []cluster.PartitionID{0}},
		{"incomplete table", onlyPartition0, false, []cluster.PartitionID{0, 1}},
		{"empty table", "", true, []cluster.PartitionID{0, 1}},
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
		"empty chain":      {nil, counts{undecodable: 1}},
		"single node":      {chain{{Kind: snapshots.Local}, {Kind: snapshots.InMemory}}, counts{local: 2}},
		"seal marker":      {chain{{Kind: snapshots.SealMarker}}, counts{}},
		"shared placement": {chain{{Placement: other}, {Placement: onN4}, {Placement: onN4}}, counts{members: 2}},
		"other loglet id":  {chain{{Placement: other, Loglet: 9}, {Placement: other}}, counts{isNonstandard: true}},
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

// N4 is the second member of both segments, and N5 the sequencer of the last.
func TestFind_UsesTrimPointAndFirstPosition(t *testing.T) {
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
	low, high := &snapshots.Log{ID: 1, Segments: chain}, &snapshots.Log{ID: 3, Segments: chain}
	list := Segments{{Log: high}, {Log: low}, {Log: high, ChainIndex: 1}}
	if got, want := fmt.Sprint(list.IDs()), "[3_5 1_5 3_6]"; got != want { // log_index
		t.Errorf("IDs() = %s, want %s", got, want)
	}
	if got, want := list.Logs(), []cluster.LogID{1, 3}; !slices.Equal(got, want) {
		t.Errorf("Logs() = %v, want %v", got, want)
	}
}
