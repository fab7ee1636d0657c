package rules

import (
	"fmt"
	"testing"

	"restate-lint/analyze/lint"
)

func TestAll_IsValid(t *testing.T) {
	if err := lint.Validate(All()); err != nil {
		t.Errorf("Validate(All()) = %v, want no error", err)
	}
}

func TestAllAndFind_ReturnCopies(t *testing.T) {
	for i, rule := range All() {
		want := fmt.Sprint(*rule)
		for _, copied := range []*lint.Rule{rule, Find(rule.ID)} {
			copied.Severity = 0
			clear(copied.Requires)
			clear(copied.Options)
			for _, explanation := range copied.Explains {
				clear(explanation.Effects)
			}
			clear(copied.Explains)
		}
		if fmt.Sprint(*All()[i]) != want {
			t.Errorf("changing a copy changed the rule %s", rule.ID)
		}
	}
}
