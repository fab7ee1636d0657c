package analyze

import (
	"slices"
	"testing"

	"restate-lint/snapshots/cluster"
)

// Each call of MarkComplete adds one fact to Of(WholeCluster).
func TestFactTable_OfKeepsEarlierFacts(t *testing.T) {
	table := make(FactTable)
	table.MarkComplete("node")
	table.MarkComplete("log")
	if got := table.Of(WholeCluster); len(got) != 2 {
		t.Errorf("Of(WholeCluster) = %v, want one fact for each call of MarkComplete", got)
	}
}

// Nodes and partitions are numbered, but services are not. Without a number, the id stays 0.
func TestEntity_OnlyNumberedKindsParseAnID(t *testing.T) {
	for name, want := range map[string]uint32{"node N4": 4, "partition 4": 4, "service 4": 0, "node four": 0} {
		t.Run(name, func(t *testing.T) {
			var entity Entity
			if err := entity.UnmarshalText([]byte(name)); err != nil {
				t.Fatal(err)
			}
			if entity.ID != want {
				t.Errorf("UnmarshalText(%q) sets the id %d, want %d", name, entity.ID, want)
			}
		})
	}
}

func TestFactValue_StringNamesChangedNodes(t *testing.T) {
	value := FactValue{Text: "200", ChangedOn: []cluster.NodeID{1, 2}}
	if got, want := value.String(), "200 on N1, N2"; got != want {
		t.Errorf("String() = %q, want %q", got, want)
	}
}

func TestFactValue_EqualComparesOnlyTextAndSecretHash(t *testing.T) {
	changed := FactValue{Text: "200", ChangedOn: []cluster.NodeID{1, 2}}
	withNodes := FactValue{Text: "2 on N3", Nodes: []cluster.NodeID{3}}
	for _, test := range []struct {
		name string
		a, b FactValue
		want bool
	}{
		{"ChangedOn differs", changed, FactValue{Text: "200"}, true},
		{"Nodes differs", withNodes, FactValue{Text: "2 on N3"}, true},
		{"Text differs", changed, FactValue{Text: "50"}, false},
		{"SecretHash differs", withNodes, FactValue{Text: "2 on N3", SecretHash: 1}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := test.a.Equal(test.b); got != test.want {
				t.Errorf("Equal(%q, %q) = %t, want %t", test.a, test.b, got, test.want)
			}
		})
	}
}

func TestNodeSetValue_KeepsOrderOfArgument(t *testing.T) {
	nodeset := []cluster.NodeID{2, 1}
	NodeSetValue(nodeset)
	if want := []cluster.NodeID{2, 1}; !slices.Equal(nodeset, want) {
		t.Errorf("after NodeSetValue, its argument is %v, want still %v", nodeset, want)
	}
}
