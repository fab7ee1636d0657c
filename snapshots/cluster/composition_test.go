package cluster

import (
	"slices"
	"testing"
)

// The tens digit of an id is the node's kind, so 10 and 11 are alike.
func TestComposition_Decisions(t *testing.T) {
	type nodes = []NodeID
	tens := func(id NodeID) NodeID { return id / 10 }
	replication := Replication{Node: 3, Zone: 2, Region: 1}
	for name, row := range map[string]struct {
		nodeset     nodes
		replication Replication
		isEqual     bool
	}{
		"alike members in another order": {nodes{21, 12, 13}, replication, true},
		"member of another kind":         {nodes{10, 11, 30}, replication, false},
		"other numbers of each kind":     {nodes{10, 20, 21}, replication, false},
		"one member more":                {nodes{10, 11, 20, 12}, replication, false},
		"member that is listed twice":    {nodes{10, 10, 20}, replication, false},
		"another number of copies":       {nodes{10, 11, 20}, Replication{Node: 2, Zone: 2, Region: 1}, false},
		"another number of zones":        {nodes{10, 11, 20}, Replication{Node: 3, Zone: 3, Region: 1}, false},
		"another number of regions":      {nodes{10, 11, 20}, Replication{Node: 3, Zone: 2, Region: 2}, false},
	} {
		t.Run(name, func(t *testing.T) {
			classifier := NewClassifier(tens)
			first, _ := classifier.Composition(nodes{10, 11, 20}, replication)
			second, ok := classifier.Composition(row.nodeset, row.replication)
			if got := ok && first == second; got != row.isEqual {
				t.Errorf("%v with %v has the same composition: %t, want %t", row.nodeset, row.replication, got, row.isEqual)
			}
		})
	}
}

// No count and no factor may spill into another, even at its limit.
func TestComposition_KeepsLargestValuesApart(t *testing.T) {
	const perKind = 1000
	classifier := NewClassifier(func(id NodeID) NodeID { return id / perKind })
	seen := make(map[Composition]bool)
	for kind := range NodeID(MaxKinds + 1) {
		var all []NodeID
		for id := range NodeID(MaxNodesetSize + 1) {
			all = append(all, kind*perKind+id)
		}
		for _, size := range []int{1, MaxNodesetSize, MaxNodesetSize + 1} {
			for _, replication := range []Replication{{}, {Node: 1}, {Node: 255}, {Zone: 1}, {Zone: 255}, {Region: 1}, {Region: 255}} {
				composition, ok := classifier.Composition(all[:size], replication)
				if want := size <= MaxNodesetSize && kind < MaxKinds; ok != want {
					t.Fatalf("%d members of kind %d have a composition: %t, want %t", size, kind, ok, want)
				}
				if ok && seen[composition] {
					t.Fatalf("%d members of kind %d with %v have the composition of another nodeset", size, kind, replication)
				}
				seen[composition] = ok
			}
		}
	}
}

func TestCache_ComputesOnceForEachKey(t *testing.T) {
	var cache Cache[int, int]
	var computed []int
	for _, key := range []int{0, 0, 1, 0, -1, -1, 1} { // -1 stands for no key
		got := cache.Get(key, key >= 0, func() int { computed = append(computed, key); return 10 + key })
		if got != 10+key {
			t.Errorf("Get(%d) = %d, want %d", key, got, 10+key)
		}
	}
	if want := []int{0, 1, -1, -1}; !slices.Equal(computed, want) {
		t.Errorf("the cache computed %v, want %v", computed, want)
	}
}
