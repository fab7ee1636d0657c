package rules_test

import (
	"path"
	"testing"

	"restate-lint/analyze"
	"restate-lint/rules"
)

func TestProfiles_EveryPatternMatchesARule(t *testing.T) {
	for _, profile := range analyze.Profiles() {
		chosen := 0
		for _, rule := range rules.All() {
			if profile.Selects(rule) {
				chosen++
			}
		}
		if chosen == 0 {
			t.Errorf("%s chooses no rule", profile.Name)
		}
		for _, pattern := range append(append([]string{}, profile.Rules...), profile.Skip...) {
			found := false
			for _, rule := range rules.All() {
				ok, err := path.Match(pattern, rule.ID)
				found = found || ok && err == nil
			}
			if !found {
				t.Errorf("the pattern %q of the profile %s matches no rule", pattern, profile.Name)
			}
		}
	}
}
