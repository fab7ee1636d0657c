package removable_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"testing"

	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
)

// Each blocker that a report may have must be documented, under an id that no rule has.
func TestBlockerKinds_MatchSchema(t *testing.T) {
	schema, err := os.ReadFile(testpath.Module("internal/commands/format/removable.schema.json"))
	if err != nil {
		t.Fatal(err)
	}
	enum := regexp.MustCompile(`\[[^\[\]]*"nodeset-sealed"[^\[\]]*\]`).Find(schema)
	var want []removable.BlockerKind
	if err := json.Unmarshal(enum, &want); err != nil {
		t.Fatal(err)
	}
	slices.Sort(want)
	if got := removable.BlockerKinds(); !slices.Equal(got, want) {
		t.Errorf("BlockerKinds() = %v, want those of the schema, %v", got, want)
	}
	for _, kind := range want {
		if rules.Find(string(kind)) != nil {
			t.Errorf("the blocker %s has the id of a rule, want an id of its own", kind)
		}
	}
}
