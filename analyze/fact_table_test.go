package analyze

import (
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestFactTable_OfKeepsEarlierFacts(t *testing.T) {
	table := make(FactTable)
	table.MarkComplete("node")
	table.MarkComplete("log")
	if len(table.Of(WholeCluster)) != 2 {
		t.Errorf("got %v", table)
	}
}

func TestEntity_OnlyNumberedKindsParseAnID(t *testing.T) {
	for name, want := range map[string]uint32{"node N4": 4, "partition 4": 4, "service 4": 0, "node four": 0} {
		var entity Entity
		if err := entity.UnmarshalText([]byte(name)); err != nil || entity.ID != want {
			t.Errorf("%s: got the id %d: %v", name, entity.ID, err)
		}
	}
}

func TestFactValue_PrintsChangedNodesButComparesText(t *testing.T) {
	value := FactValue{Text: "200", ChangedOn: []cluster.NodeID{1, 2}}
	if got := value.String(); got != "200 on N1, N2" {
		t.Errorf("got %q, want %q", got, "200 on N1, N2")
	}
	if !value.Equal(FactValue{Text: "200"}) || value.Equal(FactValue{Text: "50"}) {
		t.Error("Equal does not go by the text")
	}
}

func TestNodeSetValue_KeepsOrderOfArgument(t *testing.T) {
	nodeset := []cluster.NodeID{2, 1}
	NodeSetValue(nodeset)
	if nodeset[0] != 2 {
		t.Errorf("the nodeset became %v", nodeset)
	}
}
