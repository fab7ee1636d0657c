package cluster_test

import (
	"fmt"
	"math"
	"testing"

	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
)

// An IDMap stores small ids in a slice and large ones in a map, so the ranges cover both.
func TestIDMap_BehavesLikeMapAndClonesIndependently(t *testing.T) {
	for _, limit := range []uint32{100, 300, 2000, math.MaxUint32} {
		t.Run(fmt.Sprint("ids below ", limit), func(t *testing.T) {
			random := property.Rand(2)
			var idMap cluster.IDMap[cluster.NodeID, int]
			reference := make(map[cluster.NodeID]int)
			for value := 1; value <= 1000; value++ {
				id := cluster.NodeID(random.Uint32N(limit))
				if got := idMap.Get(id); got != reference[id] {
					t.Fatalf("Get(%v) = %d, want %d", id, got, reference[id])
				}
				idMap.Set(id, value)
				reference[id] = value
			}

			clone := idMap.Clone()
			for id, want := range reference {
				if got := clone.Get(id); got != want {
					t.Fatalf("Get(%v) of the clone = %d, want %d", id, got, want)
				}
				clone.Set(id, -1)
				if got := idMap.Get(id); got != want {
					t.Fatalf("Get(%v) = %d after a change to the clone, want %d", id, got, want)
				}
			}
		})
	}
}

func TestOncePerNode_HasResultsOfPlainFunction(t *testing.T) {
	remembered, random := cluster.OncePerNode(cluster.NodeID.String), property.Rand(3)
	for range property.Cases(2000) {
		id := cluster.NodeID(random.Uint32() >> random.IntN(33))
		if got, want := remembered(id), id.String(); got != want {
			t.Fatalf("the result for %d is %q, want %q", id, got, want)
		}
	}
}

func TestOncePerNode_RemembersOnlyOrdinaryIDs(t *testing.T) {
	for id, want := range map[cluster.NodeID]int{0: 1, 1000: 1, 1 << 20: 2} {
		calls := 0
		remembered := cluster.OncePerNode(func(cluster.NodeID) bool { calls++; return false })
		remembered(id)
		remembered(id)
		if calls != want {
			t.Errorf("two questions about %v made %d calls, want %d", id, calls, want)
		}
	}
}
