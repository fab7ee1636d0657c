package statediff

import (
	"testing"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

func TestRewoundLogs_Decisions(t *testing.T) {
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
			Chains:   map[cluster.LogID]*snapshots.Log{0: {Segments: segments}},
			logs:     new(snapshots.Logs),
		}
	}
	first, second := segment(0, 1), segment(2, 10)
	open, sealed := chain{first, second}, chain{first, second, marker(2, 20)}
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
		{"LSNs not captured", open, chain{segment(0, 0), segment(2, 0)}, nil, false},

		{"segment begins later", open, chain{first, segment(2, 11)}, nil, true},
		{"sealed segment begins earlier", open, chain{segment(2, 9), segment(3, 20)}, nil, true},
		{"newest segment deleted", open, chain{first}, nil, true},
		{"earlier index at the same LSN", open, chain{first, segment(1, 10)}, nil, true},
		{"sealed at an earlier index", open, chain{first, marker(0, 10)}, nil, true},
		{"later index at an earlier LSN", open, chain{first, segment(3, 5)}, nil, true},
		{"later index at a later LSN", open, chain{first, segment(3, 15)}, nil, true},
		{"the same, after more segments", open, chain{first, segment(3, 5), segment(4, 15)}, nil, true},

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
			if got := len(RewoundLogs(stateWith(test.before), after)) > 0; got != test.want {
				t.Errorf("RewoundLogs() reports the log: %t, want %t", got, test.want)
			}
		})
	}
}
