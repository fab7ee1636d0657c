package nodesets

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
)

// Each case in testdata/RULE is a small capture, with the findings that the rule must report on it.
func TestRules(t *testing.T) { ruletest.Run(t, Rules...) }
