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
		t.Run("captured after "+after.String(), func(t *testing.T) {
			s.Record = &evidence.CaptureRecord{CapturedAt: modified.Add(after)}
			if got := mayHaveChangedDuringCapture(s, documents.NodesConfig); got != want {
				t.Errorf("mayHaveChangedDuringCapture(nodes configuration) = %t, want %t", got, want)
			}
			if mayHaveChangedDuringCapture(s, documents.PartitionTable) {
				t.Error("mayHaveChangedDuringCapture(partition table) = true, want false")
			}
		})
	}
	t.Run("unknown modification time", func(t *testing.T) {
		s.Record = &evidence.CaptureRecord{CapturedAt: modified.Add(time.Second)}
		s.Nodes.ModifiedAt = 0
		if !mayHaveChangedDuringCapture(s, documents.NodesConfig) {
			t.Error("mayHaveChangedDuringCapture(nodes configuration) = false, want true")
		}
	})
}

func TestKeysChangedAfter_IncludesDeletions(t *testing.T) {
	store := &stores.Store{
		Values:  []stores.Value{{Key: "a", Revision: 5}, {Key: "b", Revision: 6, Version: 2}},
		Deleted: []stores.Value{{Key: "c", Revision: 5}, {Key: "d", Revision: 6}},
	}
	if got, want := keysChangedAfter(store, 5), []string{"b v2", "d deleted"}; !slices.Equal(got, want) {
		t.Errorf("keysChangedAfter(revision 5) = %q, want %q", got, want)
	}
}

// The stored log has the segments 0 and 1. Only a segment that the cached copy lacks, and that has
// too many records to be new, shows that the log metadata changed before the capture.
func TestMayHaveChangedDuringCapture_LogsUnlessUncachedSegmentIsOld(t *testing.T) {
	path := testpath.Module("rules/partitions/testdata/log-records-lost/end-of-segment.txtar")
	for name, test := range map[string]struct {
		cachedSegments int
		localTail      evidence.LogletOffset
		want           bool
	}{
		"uncached and new": {cachedSegments: 1, localTail: maxRecordsOfNewSegment, want: true},
		"uncached and old": {cachedSegments: 1, localTail: maxRecordsOfNewSegment + 1, want: false},
		"cached and old":   {cachedSegments: 2, localTail: maxRecordsOfNewSegment + 1, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			s, cached := testcapture.ReadFile(t, path), testcapture.ReadFile(t, path).Logs
			cached.Get(0).Segments = cached.Get(0).Segments[:test.cachedSegments]
			s.Record, s.Cached.Logs = &evidence.CaptureRecord{CapturedAt: time.Unix(1, 0)}, cached
			s.Live.Loglets = []evidence.LogletWorker{{Loglet: s.Logs.Get(0).Tail().Loglet, LocalTail: test.localTail}}
			if got := mayHaveChangedDuringCapture(s, documents.BifrostConfig); got != test.want {
				t.Errorf("mayHaveChangedDuringCapture(log metadata) = %t, want %t", got, test.want)
			}
		})
	}
}
