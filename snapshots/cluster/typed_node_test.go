package cluster

import (
	"slices"
	"testing"
)

func TestSelectTypedNode_Decisions(t *testing.T) {
	pods := map[NodeID][]string{1: {"restate-0"}, 2: {"restate-1", "3"}, 3: {"restate-1"}, 4: {""}}
	numbered := map[NodeID][]string{1: {"n1"}, 2: {"n4"}, 3: {"n2"}}
	for _, test := range []struct {
		name, word string
		names      map[NodeID][]string
		want       []NodeID
	}{
		{"an id", "N3", pods, []NodeID{3}},
		{"an id in lower case", "n3", pods, []NodeID{3}},
		{"a number that is also a name", "3", pods, []NodeID{2}},
		{"a number that is not a name", "2", pods, []NodeID{2}},
		{"an id with a generation", "N3:2", pods, []NodeID{3}},
		{"an id that is not registered", "N9", pods, []NodeID{9}},
		{"a name", "restate-0", pods, []NodeID{1}},
		{"a name of two nodes", "restate-1", pods, []NodeID{2, 3}},
		{"an unknown name", "restate-2", pods, nil},
		{"nothing", "", pods, nil},
		{"a name that looks like another id", "n2", numbered, []NodeID{3}},
		{"that id", "N2", numbered, []NodeID{2}},
		{"such a name, which no node has", "n3", numbered, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := SelectTypedNode(test.word, test.names); !slices.Equal(got, test.want) {
				t.Errorf("SelectTypedNode(%q) = %v, want %v", test.word, got, test.want)
			}
		})
	}
}
