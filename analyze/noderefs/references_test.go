package noderefs_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// segmentJSON returns the entry of a chain for a replicated segment of log 0.
func segmentJSON(index int, sequencer, nodeset string) string {
	params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":%q,"replication":{"node":1},"nodeset":%s}`,
		index, sequencer, nodeset)
	return fmt.Sprintf(`[%d,{"kind":"replicated","params":%q,"index":%d}]`, 1+10*index, params, index)
}

// The index has the requested nodes that a segment names: neither N4, which is not requested, nor
// N9, which no segment names. It only counts the undecodable segment. "0_2" is segment 2 of log 0.
func TestForNodes_FindsEachReferenceOnce(t *testing.T) {
	chain := []string{
		segmentJSON(0, "N3:1", "[1,2,1]"),                   // sealed, sequencer N3, lists N1 twice
		`[11,{"kind":"replicated","params":"?","index":1}]`, // undecodable
		segmentJSON(2, "N2:1", "[1,4]"),                     // open, sequencer N2
	}
	logs := `{"version":1,"logs":[[0,{"chain":[` + strings.Join(chain, ",") + `]}]]}`
	s, err := load.ReadFS("", fstest.MapFS{"logs.json": {Data: []byte(logs)}}, "logs.json")
	if err != nil {
		t.Fatal(err)
	}
	index := noderefs.ForNodes(s.Snapshot, 3, 1, 2, 9)
	if got, want := index.ReferencedNodes(), []cluster.NodeID{1, 2, 3}; !slices.Equal(got, want) {
		t.Errorf("ReferencedNodes() = %v, want %v", got, want)
	}
	if got := index.UndecodableSegments; got != 1 {
		t.Errorf("UndecodableSegments = %d, want 1", got)
	}

	type references struct {
		OpenNodesets, SealedNodesets, SequencerOf string
		IsNeeded                                  bool
	}
	for id, want := range map[cluster.NodeID]references{
		1: {OpenNodesets: "0_2", SealedNodesets: "0_0", IsNeeded: true},
		2: {SealedNodesets: "0_0", SequencerOf: "0_2", IsNeeded: true},
		3: {SequencerOf: "0_0"}, // a sealed segment needs no sequencer
		9: {},
	} {
		t.Run(id.String(), func(t *testing.T) {
			refs := index.Lookup(id)
			got := references{
				OpenNodesets:   wording.Join(refs.Nodesets.Filter(noderefs.Open), " "),
				SealedNodesets: wording.Join(refs.Nodesets.Filter(noderefs.Sealed), " "),
				SequencerOf:    wording.Join(refs.SequencerOf, " "),
				IsNeeded:       refs.IsNeeded(),
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("Lookup(%v) mismatch (-want +got):\n%s", id, diff)
			}
		})
	}
}

func TestIsComplete_NeedsEveryNodeset(t *testing.T) {
	logsWith := func(chain string) string { return `{"version":1,"logs":[[0,{"chain":[` + chain + `]}]]}` }
	intact := logsWith(segmentJSON(0, "N1:1", "[1,2]"))
	for _, row := range []struct {
		name, logs string
		want       bool
	}{
		{"all segments are decoded", intact, true},
		{"a segment is undecodable", logsWith(`[1,{"kind":"replicated","params":"?","index":0}]`), false},
		{"a log has no segment", logsWith(""), false},
		{"the file is cut off", strings.TrimSuffix(intact, "]}") + `,[1,{"cha`, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			s, err := load.ReadFS("", fstest.MapFS{"logs.json": {Data: []byte(row.logs)}}, "logs.json")
			if err != nil {
				t.Fatal(err)
			}
			if got := noderefs.ForNodes(s.Snapshot).IsComplete(); got != row.want {
				t.Errorf("IsComplete() = %t, want %t", got, row.want)
			}
		})
	}
}
