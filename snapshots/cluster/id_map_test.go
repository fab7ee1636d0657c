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
	for range property.Cases(10_000) {
		id := cluster.NodeID(random.Uint32() >> random.IntN(33))
		if got, want := remembered(id), id.String(); got != want {
			t.Fatalf("the result for %d is %q, want %q", id, got, want)
		}
	}
}

func TestOncePerNode_RemembersOnlyTheFirstNodes(t *testing.T) {
	const first, last = 1_000_000, 1_010_000
	calls := make(map[cluster.NodeID]int)
	remembered := cluster.OncePerNode(func(id cluster.NodeID) bool { calls[id]++; return false })
	for id := cluster.NodeID(first); id <= last; id++ {
		remembered(id)
		remembered(id)
	}
	for id, want := range map[cluster.NodeID]int{first: 1, last: 2} {
		if calls[id] != want {
			t.Errorf("two questions about %v made %d calls, want %d", id, calls[id], want)
		}
	}
}
