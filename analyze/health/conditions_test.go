package health

import (
	"os"
	"slices"
	"testing"

	"github.com/tidwall/gjson"
)

func TestKindTable_MatchesJSONSchema(t *testing.T) {
	schema, err := os.ReadFile("../format/schema.json")
	if err != nil {
		t.Fatal(err)
	}
	var documented, defined []Kind
	for _, kind := range gjson.GetBytes(schema, "$defs.condition_kind.enum").Array() {
		documented = append(documented, Kind(kind.String()))
	}
	for _, row := range kindTable {
		defined = append(defined, row.kind)
	}
	slices.Sort(documented)
	if slices.Sort(defined); !slices.Equal(documented, defined) || len(kindIndex) != len(kindTable) {
		t.Errorf("the schema has %q, and the table %q", documented, defined)
	}
}
