package rules_test

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
	"restate-lint/rules"
)

// Real servers showed these effects, which differ from what Restate's source code had suggested.
// The page of each rule states the effect, with its release.
func TestRules_StateMeasuredEffects(t *testing.T) {
	for _, test := range []struct{ rule, name, release, effect string }{
		{"advertised-address-unreachable", "link-local", "1.8.1", "with IPv6 not even there"},
		{"key-ranges-broken", "hole", "1.8.1", "get no response"},
		{"metadata-oversize", "schema-before-1-6", "1.5.3", "the compressed document"},
		{"partition-without-log", "shared", "1.8.1", "has applied more records than this log has"},
	} {
		t.Run(test.rule, func(t *testing.T) {
			findings := ruletest.FindingsWithText(t, rules.Find(test.rule), test.rule+"/"+test.name)
			if !ruletest.HasText(findings, test.effect) {
				t.Errorf("no finding says %q, as measured with Restate %s", test.effect, test.release)
			}
		})
	}
}
