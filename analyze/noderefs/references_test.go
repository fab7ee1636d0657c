package noderefs_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

func segmentJSON(index int, sequencer, nodeset string) string {
	params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":%q,"replication":{"node":1},"nodeset":%s}`, index, sequencer, nodeset)
	return fmt.Sprintf(`[%d,{"kind":"replicated","params":%q,"index":%d}]`, 1+10*index, params, index)
}

func TestForNodes_FindsEachReferenceOnce(t *testing.T) {
	chain := []string{segmentJSON(0, "N3:1", "[1,2,1]"), `[11,{"kind":"replicated","params":"?","index":1}]`,
		segmentJSON(2, "N2:1", "[1,4]")}
	logs := `{"version":1,"logs":[[0,{"chain":[` + strings.Join(chain, ",") + `]}]]}`
	s, err := load.ReadFS("", fstest.MapFS{"logs.json": {Data: []byte(logs)}}, "logs.json")
	if err != nil {
		t.Fatal(err)
	}
	index := noderefs.ForNodes(s.Snapshot, 3, 1, 2, 9)
	if !slices.Equal(index.ReferencedNodes(), []cluster.NodeID{1, 2, 3}) || index.UndecodableSegments != 1 {
		t.Errorf("got referenced nodes %v and %d undecodable segments", index.ReferencedNodes(), index.UndecodableSegments)
	}
	for id, want := range map[cluster.NodeID]string{
		1: "open [0_2], sealed [0_0], sequences [], needed true",
		2: "open [], sealed [0_0], sequences [0_2], needed true",
		3: "open [], sealed [], sequences [0_0], needed false",
		9: "open [], sealed [], sequences [], needed false",
	} {
		n := index.Lookup(id)
		got := fmt.Sprintf("open %v, sealed %v, sequences %v, needed %t", n.Nodesets.Filter(noderefs.Open),
			n.Nodesets.Filter(noderefs.Sealed), n.SequencerOf, n.IsNeeded())
		if got != want {
			t.Errorf("%v: %s, want %s", id, got, want)
		}
	}
}
