package rules_test

import (
	"os"
	"slices"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
)

func TestRules_ReportEveryKindOfFaultOnce(t *testing.T) {
	schema, err := os.ReadFile("../analyze/format/schema.json")
	if err != nil {
		t.Fatal(err)
	}
	faults := 0
	for _, name := range gjson.GetBytes(schema, "$defs.condition_kind.enum").Array() {
		kind, want := health.Kind(name.String()), 0
		if kind.IsFault() {
			faults, want = faults+1, 1
		}
		if owners := slices.DeleteFunc(rules.All(), func(r *lint.Rule) bool { return r.Reports[kind] == 0 }); len(owners) != want {
			t.Errorf("%d rules report %s, want %d", len(owners), kind, want)
		}
	}
	if faults == 0 {
		t.Error("the schema lists no fault")
	}
}
