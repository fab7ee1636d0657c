package config

import (
	"strings"
	"testing"
)

func TestValidatePattern_LimitsMatchingTime(t *testing.T) {
	for part, limit := range map[string]int{"a": maxPatternBytes, "{a,b}": maxPatternBracePairs} {
		if validatePattern(strings.Repeat(part, limit)) != nil || validatePattern(strings.Repeat(part, limit+1)) == nil {
			t.Errorf("the limit for %q is not %d", part, limit)
		}
	}
}
