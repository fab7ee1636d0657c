package noderefs

import (
	"bytes"
	"reflect"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// withMalformedSegments returns a snapshot in which two segments with the removed node N4 have a
// readable nodeset, but no readable sequencer.
func withMalformedSegments(t *testing.T) *snapshots.Snapshot {
	t.Helper()
	c := testcluster.Cluster{Nodes: 3, RemovedNodes: 1, NodesetSize: 4}
	logs := bytes.Replace(c.LogsConfig(), []byte(`sequencer\":\"N`), []byte(`sequencer\":\"?`), 2)
	files := fstest.MapFS{given.NodesFile: {Data: c.NodesConfig()}, given.LogsFile: {Data: logs}}
	capture, err := load.ReadFS("test", files, given.NodesFile, given.LogsFile)
	if err != nil || ForNodes(capture.Snapshot).UndecodableSegments != 2 {
		t.Fatalf("ReadFS() did not return two malformed segments: %v", err)
	}
	return capture.Snapshot
}

func TestSearcher_AgreesWithSeparateSearches(t *testing.T) {
	random := property.Rand(1)
	for round := range property.Cases(20) {
		s := given.Cluster(t, given.RandomLogServers(random), given.RandomLogs(random, 10)).Snapshot
		if round%2 == 0 {
			s = withMalformedSegments(t)
		}
		searcher := NewSearcher(s)
		for range 30 {
			nodes := []cluster.NodeID{cluster.NodeID(random.IntN(9)), cluster.NodeID(random.IntN(9))}[:random.IntN(3)]
			got, want := *searcher.ForNodes(nodes...), *ForNodes(s, nodes...)
			if random.IntN(2) == 0 {
				got, want = *searcher.FindIncludingMalformed(isAmong(nodes)), *search(s, true, isAmong(nodes))
			}
			got.want, want.want = nil, nil
			got.readsMalformed = want.readsMalformed
			if !reflect.DeepEqual(got, want) { // the lists point into one snapshot
				t.Fatalf("cluster %d: the references to %v are %+v, want %+v", round, nodes, got, want)
			}
		}
	}
}
