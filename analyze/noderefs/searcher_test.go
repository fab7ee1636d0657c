package noderefs

import (
	"reflect"
	"testing"

	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

func TestSearcher_AgreesWithSeparateSearches(t *testing.T) {
	random := property.Rand(1)
	for round := range property.Cases(20) {
		s := given.Cluster(t, given.RandomLogServers(random), given.RandomLogs(random, 10)).Snapshot
		searcher := NewSearcher(s)
		for range 30 {
			nodes := []cluster.NodeID{cluster.NodeID(random.IntN(9)), cluster.NodeID(random.IntN(9))}[:random.IntN(3)]
			got, want := *searcher.ForNodes(nodes...), *ForNodes(s, nodes...)
			got.want, want.want = nil, nil
			if !reflect.DeepEqual(got, want) { // the lists point into one snapshot
				t.Fatalf("cluster %d: ForNodes(%v) = %+v, want %+v", round, nodes, got, want)
			}
		}
	}
}
