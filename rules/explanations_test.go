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
				if rules.Find(id) == nil || id == rule.ID {
					t.Errorf("%s explains %q, which is not the id of another rule", rule.ID, id)
				}
			}
		}
	}
	if declared == 0 {
		t.Error("no rule declares an explanation")
	}
}
