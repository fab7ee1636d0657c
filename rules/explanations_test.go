package rules_test

import (
	"testing"

	"restate-lint/rules"
)

func TestExplains_NamesOtherRegisteredRules(t *testing.T) {
	declared := 0
	for _, rule := range rules.All() {
		for _, explanation := range rule.Explains {
			declared++
			if len(explanation.Effects) == 0 {
				t.Errorf("%s has an explanation without effects", rule.ID)
			}
			for _, id := range explanation.Effects {
				if rules.Find(id) == nil {
					t.Errorf("%s explains %q, want the id of a registered rule", rule.ID, id)
				}
				if id == rule.ID {
					t.Errorf("%s explains itself, want only other rules", rule.ID)
				}
			}
		}
	}
	if declared == 0 {
		t.Error("no rule declares an explanation")
	}
}
