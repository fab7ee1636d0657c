package analyze

import (
	"encoding/json"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestEntity_IsJSONKeyOfKindAndName(t *testing.T) {
	got, err := json.Marshal(map[Entity]int{WholeCluster: 1, NumberedEntity("node", cluster.NodeID(4)): 2})
	if err != nil {
		t.Fatal(err)
	}
	if want := `{"cluster":1,"node N4":2}`; string(got) != want {
		t.Errorf("Marshal() = %s, want %s", got, want)
	}
}
