package retire_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/message"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// exactMessages also distinguishes a nil message from an empty one, which Message.Equal does not.
var exactMessages = cmp.Comparer(func(a, b message.Message) bool { return (a == nil) == (b == nil) && a.Equal(b) })

func completeLogs() *snapshots.Snapshot {
	return &snapshots.Snapshot{Documents: []*documents.Document{{Kind: documents.BifrostConfig, Complete: true}}}
}

func segmentOf(log cluster.LogID, state noderefs.SegmentState) noderefs.Segments {
	return noderefs.Segments{{Log: &snapshots.Log{ID: log}, State: state}}
}

func TestNode_EndsEachKindOfReference(t *testing.T) {
	type refs = noderefs.NodeRefs
	partition := []cluster.PartitionID{2}
	open, sealed := segmentOf(2, noderefs.Open), segmentOf(2, noderefs.Sealed)
	unpin := actions.UnpinLeader.For(message.Partitions(2))
	unfreeze := actions.UnfreezeLeadership.For(message.Partitions(2))
	move := actions.MoveLogWrites.For(message.Logs(2))
	await := actions.AwaitPartitionsMoved.For(message.Nodes(4))
	trim := actions.TrimLogs.For(message.Args{Logs: []cluster.LogID{2}, Partitions: partition})
	for name, test := range map[string]struct {
		refs  refs
		local noderefs.Segments
		want  actions.List
	}{
		"leader":           {refs: refs{LeaderOf: partition}},
		"pinned leader":    {refs: refs{PinnedLeaderOf: partition}, want: actions.List{unpin}},
		"frozen leader":    {refs: refs{FrozenLeaderOf: partition}, want: actions.List{unfreeze}},
		"replica":          {refs: refs{CurrentReplicaOf: partition}, want: actions.List{await}},
		"next replica":     {refs: refs{NextReplicaOf: partition}, want: actions.List{await}},
		"open sequencer":   {refs: refs{SequencerOf: open}, want: actions.List{move}},
		"sealed sequencer": {refs: refs{SequencerOf: sealed}},
		"open member":      {refs: refs{Nodesets: open}, want: actions.List{move, trim}},
		"sealed member":    {refs: refs{Nodesets: sealed}, want: actions.List{trim}},
		"local loglet":     {local: sealed, want: actions.List{trim}},
	} {
		t.Run(name, func(t *testing.T) {
			test.refs.ID = 4
			got := retire.Node(completeLogs(), &noderefs.Index{LocalSegments: test.local}, &test.refs)
			if diff := cmp.Diff(test.want, got, exactMessages); diff != "" {
				t.Errorf("Node(N4) mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSegments_MovesOpenLogsAndTrimsAll(t *testing.T) {
	got := retire.Segments(completeLogs(), slices.Concat(segmentOf(1, noderefs.Sealed), segmentOf(3, noderefs.Open)))
	want := actions.List{
		actions.MoveLogWrites.For(message.Logs(3)),
		actions.TrimLogs.For(message.Args{Logs: []cluster.LogID{1, 3}, Partitions: []cluster.PartitionID{1, 3}}),
	}
	if diff := cmp.Diff(want, got, exactMessages); diff != "" {
		t.Errorf("Segments() mismatch (-want +got):\n%s", diff)
	}
	// A trim without logs would mean all logs.
	if got := retire.Segments(completeLogs(), nil); got != nil {
		t.Errorf("Segments(nil) = %+v, want nil", got)
	}
}

func TestPartitionsOf_SortsAndDeduplicates(t *testing.T) {
	got := retire.PartitionsOf(completeLogs(), []cluster.LogID{3, 1, 3})
	if want := []cluster.PartitionID{1, 3}; !slices.Equal(got, want) {
		t.Errorf("PartitionsOf(logs 3, 1, 3) = %v, want %v", got, want)
	}
}
