package statediff

import (
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func TestFindRewind_Decisions(t *testing.T) {
	type chain = []snapshots.Segment
	segment := func(index cluster.SegmentIndex, base cluster.LSN) snapshots.Segment {
		return snapshots.Segment{Kind: snapshots.Replicated, Index: index, BaseLSN: base}
	}
	marker := func(index cluster.SegmentIndex, base cluster.LSN) snapshots.Segment {
		return snapshots.Segment{Kind: snapshots.SealMarker, Index: index, BaseLSN: base}
	}
	stateWith := func(segments chain) *State {
		return &State{
			Facts:    analyze.FactTable{analyze.WholeCluster: {"fingerprint": {Text: "1"}}},
			Versions: Versions{Logs: 9},
			LogIDs:   []cluster.LogID{0},
			Members:  Members{Logs: map[cluster.LogID]*snapshots.Log{0: {Segments: segments}}},
			logs:     new(snapshots.Logs),
		}
	}
	first, second := segment(0, 1), segment(2, 10)
	third := segment(3, 20)
	open, sealed, three := chain{first, second}, chain{first, second, marker(2, 20)}, chain{first, second, third}
	for _, test := range []struct {
		name          string
		before, after chain
		change        func(after *State)
		want          bool
	}{
		{"unchanged", sealed, sealed, nil, false},
		{"new segment", open, chain{first, second, segment(3, 20)}, nil, false},
		{"trimmed", open, chain{second}, nil, false},
		{"trimmed beyond the earlier end", open, chain{segment(3, 20)}, nil, false},
		{"sealed", open, sealed, nil, false},
		{"sealed and trimmed to its end", open, chain{marker(2, 20)}, nil, false},
		{"continued after a seal", sealed, chain{first, second, segment(3, 20)}, nil, false},
		{"empty segment replaced", open, chain{first, segment(3, 10)}, nil, false},
		{"empty segment sealed", open, chain{first, marker(2, 10)}, nil, false},
		{"dropped segments put back", chain{marker(2, 20)}, sealed, nil, false},
		{"empty segment replaced and trimmed", open, chain{segment(3, 10), segment(4, 20)}, nil, false},
		{"empty segment replaced after a seal", sealed, chain{first, second, segment(5, 20), segment(6, 30)}, nil, false},
		{"middle segment has an unknown kind", three, chain{first, {}, third}, nil, false},
		{"corrupt indexes", chain{first, second, segment(7, 5)}, chain{first, segment(7, 5), second}, nil, false},
		{"corrupt LSNs", chain{first, third, segment(4, 5)}, chain{first, third, segment(4, 5)}, nil, false},
		{"earlier LSNs not recorded", chain{segment(0, 0), segment(2, 0)}, chain{first, segment(3, 10)}, nil, false},
		{"LSNs not captured", open, chain{segment(0, 0), segment(2, 0)}, nil, false},

		{"segment begins later", open, chain{first, segment(2, 11)}, nil, true},
		{"sealed segment begins earlier", open, chain{segment(2, 9), segment(3, 20)}, nil, true},
		{"newest segment deleted", open, chain{first}, nil, true},
		{"earlier index at the same LSN", open, chain{first, segment(1, 10)}, nil, true},
		{"sealed at an earlier index", open, chain{first, marker(0, 10)}, nil, true},
		{"later index at an earlier LSN", open, chain{first, segment(3, 5)}, nil, true},
		{"later index at a later LSN", open, chain{first, segment(3, 15)}, nil, true},
		{"the same, after more segments", open, chain{first, segment(3, 5), segment(4, 15)}, nil, true},
		{"index below the recorded one", chain{segment(0, 0), segment(3, 0)}, open, nil, true},
		{"middle segment deleted", three, chain{first, third}, nil, true},
		{"middle segment deleted, LSNs not recorded", chain{segment(0, 0), segment(2, 0), segment(3, 0)}, chain{first, third}, nil, true},
		{"segment before the marker deleted", sealed, chain{first, marker(2, 20)}, nil, true},
		{"successor of the marker deleted", sealed, chain{first, second, segment(4, 30)}, nil, true},

		{"older export", open, chain{first}, func(s *State) { s.Versions.Logs-- }, false},
		{"cut file", open, chain{first}, func(s *State) { s.logs = nil }, false},
		{"cache of a node", open, chain{first}, func(s *State) { s.provenance.AreLogsCached = true }, false},
		{"rebuilt cluster", open, chain{first}, func(s *State) { *s = *s.WithoutHistory() }, false},
		{"another cluster", open, chain{first}, func(s *State) {
			s.Facts[analyze.WholeCluster]["fingerprint"] = analyze.FactValue{Text: "2"}
		}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			after := stateWith(test.after)
			if test.change != nil {
				test.change(after)
			}
			if got := !FindRewind(stateWith(test.before), after).IsZero(); got != test.want {
				t.Errorf("FindRewind() reports the log: %t, want %t", got, test.want)
			}
		})
	}
}

// Before, N1 leads in epoch 3, and has applied LSN 300 of a segment that begins at LSN 10.
func TestFindRewind_AppliedLSN_Decisions(t *testing.T) {
	stateWith := func(progress snapshots.Progress, bases ...cluster.LSN) *State {
		log := new(snapshots.Log)
		for i, base := range bases {
			log.Segments = append(log.Segments,
				snapshots.Segment{Kind: snapshots.Replicated, Index: cluster.SegmentIndex(i), BaseLSN: base})
		}
		return &State{
			LogIDs: []cluster.LogID{0}, Members: Members{Logs: map[cluster.LogID]*snapshots.Log{0: log}},
			growth: growth{progress: map[cluster.PartitionID]snapshots.Progress{0: progress}},
		}
	}
	led := func(epoch cluster.LeaderEpoch, applied cluster.LSN) snapshots.Progress {
		return snapshots.Progress{Applied: applied, ObservedEpoch: epoch, LedEpoch: epoch}
	}
	for _, test := range []struct {
		name           string
		hasFinalChains bool
		after          *State
		want           bool
	}{
		{"a new leader continues", true, stateWith(led(4, 301), 10, 301), false},
		{"a new leader is behind", false, stateWith(led(4, 150), 10, 150), true},
		{"a new leader is behind in the same segment", false, stateWith(led(4, 150), 10), true},
		{"all replicas rebuild their stores", true, stateWith(snapshots.Progress{Applied: 150, ObservedEpoch: 4}, 10, 301), false},
		{"a former leader is cut off", true, stateWith(led(2, 150), 10), false},
		{"the same leader has an older status", true, stateWith(led(3, 290), 10), false},
		{"a new leader reports no LSN", true, stateWith(led(4, 0), 10, 301), false},
		{"the segment was sealed as empty", true, stateWith(led(4, 12), 10, 10), false},
		{"the log has regained its length", true, stateWith(led(4, 500), 10, 150), true},
		{"one record was written twice", true, stateWith(led(4, 500), 10, 300), true},
		{"an export has the new segment", true, stateWith(snapshots.Progress{}, 10, 150), true},
		{"the segment may have begun during the earlier capture", false, stateWith(led(4, 500), 10, 150), false},
	} {
		t.Run(test.name, func(t *testing.T) {
			before := stateWith(led(3, 300), 10)
			before.hasFinalChains = test.hasFinalChains
			if got := !FindRewind(before, test.after).IsZero(); got != test.want {
				t.Errorf("FindRewind() reports the log: %t, want %t", got, test.want)
			}
			if got, _ := IsUndone(before.Checkpoint(), test.after); got != test.want {
				t.Errorf("IsUndone() = %t for the checkpoint, want %t", got, test.want)
			}
		})
	}
}

func TestFindRewind_RepeatedVersion_Decisions(t *testing.T) {
	first := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	stateWith := func(version cluster.Version, written time.Time) *State {
		return &State{Versions: Versions{Nodes: version}, growth: growth{NodesWritten: written}}
	}
	for _, test := range []struct {
		name          string
		before, after *State
		want          cluster.Version
	}{
		{"written again", stateWith(5, first), stateWith(5, first.Add(time.Minute)), 5},
		{"unchanged", stateWith(5, first), stateWith(5, first), 0},
		{"a new version", stateWith(5, first), stateWith(6, first.Add(time.Minute)), 0},
		{"a rounded timestamp", stateWith(5, first), stateWith(5, first.Add(time.Millisecond)), 0},
		{"no earlier timestamp", stateWith(5, time.Time{}), stateWith(5, first), 0},
		{"no later timestamp", stateWith(5, first), stateWith(5, time.Time{}), 0},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := FindRewind(test.before, test.after).RepeatedVersion; got != test.want {
				t.Errorf("RepeatedVersion = %d, want %d", got, test.want)
			}
		})
	}
}
