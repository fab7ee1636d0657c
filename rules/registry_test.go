package rules_test

import (
	"strings"
	"testing"

	"restate-lint/rules"
)

func TestMatching_NamesSuccessorsOfSplitRule(t *testing.T) {
	_, err := rules.Matching(rules.All(), "node-impaired")
	if err == nil {
		t.Fatal("node-impaired still matches a rule")
	}
	for _, want := range []string{"was split", "node-clock-skew", "node-disk-full", "node-unreachable"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("the error does not contain %q: %v", want, err)
		}
	}
}
