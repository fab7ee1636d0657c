package metadata

import (
	"slices"
	"testing"
	"time"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
)

// A nodes configuration that was last modified before the capture cannot explain an older table.
func TestMayHaveChangedDuringCapture_NodesConfiguration(t *testing.T) {
	s := testcapture.ReadFile(t, testpath.Module("rules/partitions/testdata/policy-frozen/pinned-elsewhere.txtar"))
	modified, _ := s.Nodes.ModifiedAt.Time()
	for after, want := range map[time.Duration]bool{-time.Second: true, 0: true, time.Second: false} {
		s.Record = &evidence.CaptureRecord{CapturedAt: modified.Add(after)}
		if mayHaveChangedDuringCapture(s, documents.NodesConfig) != want || mayHaveChangedDuringCapture(s, documents.PartitionTable) {
			t.Errorf("captured %v after the modification: want %t", after, want)
		}
	}
	if s.Nodes.ModifiedAt = 0; !mayHaveChangedDuringCapture(s, documents.NodesConfig) {
		t.Error("an unknown modification time counts as old")
	}
}

func TestKeysChangedAfter_IncludesDeletions(t *testing.T) {
	store := &stores.Store{
		Values:  []stores.Value{{Key: "a", Revision: 5}, {Key: "b", Revision: 6, Version: 2}},
		Deleted: []stores.Value{{Key: "c", Revision: 5}, {Key: "d", Revision: 6}},
	}
	if got := keysChangedAfter(store, 5); !slices.Equal(got, []string{"b v2", "d deleted"}) {
		t.Errorf("got %q, want %q", got, []string{"b v2", "d deleted"})
	}
}

// The stored log has the segments 0 and 1. Only a segment that the cached copy lacks, and that has
// too many records to be new, shows that the log metadata changed before the capture.
func TestMayHaveChangedDuringCapture_LogsUnlessUncachedSegmentIsOld(t *testing.T) {
	path := testpath.Module("rules/partitions/testdata/log-records-lost/end-of-segment.txtar")
	for _, test := range []struct {
		cachedSegments int
		localTail      evidence.LogletOffset
		want           bool
	}{{1, maxRecordsOfNewSegment, true}, {1, maxRecordsOfNewSegment + 1, false}, {2, maxRecordsOfNewSegment + 1, true}} {
		s, cached := testcapture.ReadFile(t, path), testcapture.ReadFile(t, path).Logs
		cached.Get(0).Segments = cached.Get(0).Segments[:test.cachedSegments]
		s.Record, s.Cached.Logs = &evidence.CaptureRecord{CapturedAt: time.Unix(1, 0)}, cached
		s.Live.Loglets = []evidence.LogletWorker{{Loglet: s.Logs.Get(0).Tail().Loglet, LocalTail: test.localTail}}
		if got := mayHaveChangedDuringCapture(s, documents.BifrostConfig); got != test.want {
			t.Errorf("%+v: got %t, want %t", test, got, test.want)
		}
	}
}
