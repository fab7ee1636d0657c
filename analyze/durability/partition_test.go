package durability_test

import (
	"slices"
	"testing"

	"restate-lint/analyze/durability"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// The segment has two copies of each record on N1, N2 and N3.
func TestIsReadable_DependsOnAllMembers(t *testing.T) {
	s := healthyGroundTruth(3, durability.Balanced, true).capture(t)
	for _, test := range []struct {
		up   []cluster.NodeID
		want durability.Tristate
	}{
		{nil, durability.No}, {[]cluster.NodeID{1}, durability.Unknown}, {[]cluster.NodeID{3}, durability.Unknown},
		{[]cluster.NodeID{1, 2}, durability.Yes}, {[]cluster.NodeID{2, 3}, durability.Yes},
	} {
		isUp := func(id cluster.NodeID) bool { return slices.Contains(test.up, id) }
		if got := newModel(s).IsReadable(s.Logs.Get(0).Tail(), isUp); got != test.want {
			t.Errorf("with %v up: got %d, want %d", test.up, got, test.want)
		}
	}
}

// Only the leader that writes the open segment knows where the log ends. A local segment names no
// sequencer, so any leader does.
func TestSnapshotAheadOfLog_NeedsLeaderThatKnowsTail(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*snapshots.Segment, *evidence.ProcessorStatus)
		want   bool
	}{
		"the sequencer leads": {func(*snapshots.Segment, *evidence.ProcessorStatus) {}, true},
		"another sequencer":   {func(s *snapshots.Segment, _ *evidence.ProcessorStatus) { s.Sequencer.ID = 2 }, false},
		"a local segment": {func(s *snapshots.Segment, _ *evidence.ProcessorStatus) {
			s.Kind, s.Placement, s.Sequencer = snapshots.Local, nil, cluster.GenerationalNodeID{}
		}, true},
		"no leader": {func(_ *snapshots.Segment, p *evidence.ProcessorStatus) { p.EffectiveMode = "follower" }, false},
		"the leader is starting": {func(_ *snapshots.Segment, p *evidence.ProcessorStatus) {
			p.ReplayStatus = cluster.ReplayStarting
		}, false},
		"one record of it applied":   {func(s *snapshots.Segment, _ *evidence.ProcessorStatus) { s.BaseLSN = 100 }, true},
		"no record of it is applied": {func(s *snapshots.Segment, _ *evidence.ProcessorStatus) { s.BaseLSN = 101 }, false},
	} {
		truth := healthyGroundTruth(3, durability.NoTrimming, true)
		truth.archived = 2000
		s := truth.capture(t)
		test.change(s.Logs.Get(0).Tail(), &s.Live.Processors[0])
		if got := newModel(s).Partition(0).SnapshotAheadOfLog; got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

// The log is trimmed up to the snapshot that N1 created. N1 and N2 have replicas, N3 has none.
func TestStartOn_NeedsReadableSnapshot(t *testing.T) {
	destination := func(value string, node cluster.NodeID) func(*evidence.Capture) {
		return func(s *evidence.Capture) {
			s.Live.SettingsOf(evidence.SettingSnapshotDestination)[node-1].Value = value
		}
	}
	for name, test := range map[string]struct {
		change func(*evidence.Capture)
		node   cluster.NodeID
		want   durability.Tristate
	}{
		"shared repository":            {func(*evidence.Capture) {}, 3, durability.Yes},
		"no repository on the node":    {destination("null", 3), 3, durability.No},
		"other repository on the node": {destination("s3://other", 3), 3, durability.No},
		"other repository on a peer":   {destination("s3://other", 2), 3, durability.Yes},
		"the snapshot is ahead of log": {func(s *evidence.Capture) { s.Live.Processors[0].ArchivedLSN = 500 }, 3, durability.No},
		"the node's replica is parked": {func(s *evidence.Capture) {
			s.Live.Processors[1].BrokenReason = "ahead_of_log"
		}, 2, durability.No},
		"the node's replica is running": {destination("null", 2), 2, durability.Yes},
	} {
		s := healthyGroundTruth(3, durability.Balanced, true).capture(t)
		test.change(s)
		if got := newModel(s).Partition(0).StartOn(test.node).Possible; got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

func TestStartOn_ReplicaThatIsOpeningMayHaveStore(t *testing.T) {
	truth := healthyGroundTruth(3, durability.ReplicaSetOnly, false)
	truth.replicas[3] = store{}
	for isOpening, want := range map[bool]durability.Tristate{false: durability.No, true: durability.Unknown} {
		model := durability.New(truth.capture(t), func(cluster.PartitionID, cluster.NodeID) bool { return isOpening })
		if got := model.Partition(0).StartOn(3).Possible; got != want {
			t.Errorf("opening %t: got %d, want %d", isOpening, got, want)
		}
	}
}

func TestTrimmedByDesign_NotIfPendingReplicaHasNoStore(t *testing.T) {
	for pending, want := range map[cluster.NodeID]bool{2: true, 3: false} {
		s := healthyGroundTruth(3, durability.ReplicaSetOnly, false).capture(t)
		epoch := new(snapshots.Epoch)
		epoch.Current, epoch.Next = new(snapshots.PartitionConfiguration), new(snapshots.PartitionConfiguration)
		epoch.Current.ReplicaSet, epoch.Next.ReplicaSet = []cluster.NodeID{1}, []cluster.NodeID{1, pending}
		s.Epochs = append(s.Epochs, epoch)
		if got := newModel(s).Partition(0).TrimmedByDesign; got != want {
			t.Errorf("%v is pending: got %t", pending, got)
		}
	}
}

func TestPartition_UnknownIDHasNoGap(t *testing.T) {
	if p := newModel(healthyGroundTruth(3, durability.Balanced, true).capture(t)).Partition(7); p.ID != 7 || p.LastHole() != nil {
		t.Errorf("got %+v", p)
	}
}

// N1 created the snapshot. A worker that is draining gets no new replica, but the snapshot may be
// in its repository.
func TestTrimmed_CoverageWithDifferentDestinations(t *testing.T) {
	for name, test := range map[string]struct {
		other    cluster.NodeID
		draining bool
		want     durability.Tristate
	}{
		"an active worker differs":     {3, false, durability.No},
		"a draining worker differs":    {3, true, durability.Yes},
		"the draining creator differs": {1, true, durability.Unknown},
	} {
		s := healthyGroundTruth(3, durability.Balanced, true).capture(t)
		s.Live.SettingsOf(evidence.SettingSnapshotDestination)[test.other-1].Value = "s3://other"
		for i := range s.Live.Processors {
			if p := &s.Live.Processors[i]; p.Node.ID != 1 {
				p.ArchivedLSN = 0
			}
		}
		if test.draining {
			s.Nodes.Get(test.other).WorkerState = cluster.WorkerDraining
		}
		if got := newModel(s).Partition(0).Trimmed.Covered; got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}

// N1 and N2 have replicas. Any other worker may have kept a store from an earlier placement.
func TestTrimmed_ListsAtMostSixteenPossibleHolders(t *testing.T) {
	s := healthyGroundTruth(20, durability.ReplicaSetOnly, false).capture(t)
	got := newModel(s).Partition(0).Trimmed.PossibleHolders
	if len(got) != 16 || got[0] != 3 || got[15] != 18 {
		t.Errorf("got %v, want N3 to N18", got)
	}
}

// The log is trimmed beyond the stores of both workers, and beyond the captured snapshot. Another
// repository may have a newer snapshot.
func TestVerdict_NotLostIfAnotherRepositoryMayHaveSnapshot(t *testing.T) {
	for name, test := range map[string]struct {
		destination string
		endpoints   map[int]string
		isLost      bool
	}{
		"shared repository": {isLost: true},
		"other destination": {destination: "s3://other"},
		"other endpoint":    {endpoints: map[int]string{1: "http://a", 2: "http://b"}},
	} {
		truth := healthyGroundTruth(2, durability.Balanced, true)
		truth.trimPoint, truth.repositoryCaptured, truth.endpoints = 90, true, test.endpoints
		truth.replicas = map[int]store{1: {50, 50}, 2: {50, 50}}
		s := truth.capture(t)
		if test.destination != "" {
			s.Live.SettingsOf(evidence.SettingSnapshotDestination)[1].Value = test.destination
		}
		if got := newModel(s).Partition(0).Safety(); (got == durability.Lost) != test.isLost {
			t.Errorf("%s: the verdict is %v", name, got)
		}
	}
}

// A local segment has the LSNs 1 to 100. It is on the node whose replica has read all of them.
func TestStartOn_LocalSegmentIsOnTheNodeThatReadIt(t *testing.T) {
	for name, test := range map[string]struct {
		own, other int
		want       durability.Tristate
	}{
		"the node has read it": {100, 50, durability.Yes},
		"a peer has read it":   {50, 100, durability.No},
		"no node has read it":  {50, 99, durability.Unknown},
	} {
		truth := healthyGroundTruth(2, durability.NoTrimming, false)
		truth.segments = append(truth.segments, segment{base: 101, end: 111, sequencer: 1, stored: map[int]int{1: 10, 2: 10}})
		truth.replicas = map[int]store{1: {test.other, 0}, 2: {test.own, 0}}
		s := truth.capture(t)
		local := &s.Logs.Get(0).Segments[0]
		local.Kind, local.Placement, local.Sequencer = snapshots.Local, nil, cluster.GenerationalNodeID{}
		s.Live.Processors[1].ReplayStatus = cluster.ReplayCatchingUp
		if got := newModel(s).Partition(0).StartOn(2).Possible; got != test.want {
			t.Errorf("%s: got %d, want %d", name, got, test.want)
		}
	}
}
