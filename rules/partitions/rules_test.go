package partitions

import (
	"testing"

	"restate-lint/internal/testing/ruletest"
)

func TestRules(t *testing.T) { ruletest.Run(t, Rules...) }
