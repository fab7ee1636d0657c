package cluster_test

import (
	"math"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

func TestIDMap_BehavesLikeMap(t *testing.T) {
	random := property.Rand(2)
	for _, limit := range []uint32{100, 300, 2000, math.MaxUint32} {
		var got cluster.IDMap[cluster.NodeID, int]
		want := make(map[cluster.NodeID]int)
		for value := range 1000 {
			id := cluster.NodeID(random.Uint32N(limit))
			if got.Get(id) != want[id] {
				t.Fatalf("ids below %d: the value of %v is %d, want %d", limit, id, got.Get(id), want[id])
			}
			got.Set(id, value+1)
			want[id] = value + 1
		}
		clone := got.Clone()
		for id, value := range want {
			before := clone.Get(id)
			clone.Set(id, -1)
			if before != value || got.Get(id) != value {
				t.Fatalf("ids below %d: the value of %v is %d, and %d in a clone; want %d", limit, id, got.Get(id), before, value)
			}
		}
	}
}
