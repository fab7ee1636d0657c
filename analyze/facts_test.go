package analyze

import (
	"encoding/json"
	"testing"

	"restate-lint/snapshots/cluster"
)

func TestEntity_IsJSONKeyOfKindAndName(t *testing.T) {
	got, err := json.Marshal(map[Entity]int{WholeCluster: 1, NumberedEntity("node", cluster.NodeID(4)): 2})
	if want := `{"cluster":1,"node N4":2}`; err != nil || string(got) != want {
		t.Errorf("got %s, want %s: %v", got, want, err)
	}
}
