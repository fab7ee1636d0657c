package config

import (
	"strings"
	"testing"
)

// To keep matching fast, the length of a pattern and its number of brace pairs are limited. A
// pattern at the limit is valid, and one more repetition of the part is not.
func TestValidatePattern_LimitsMatchingTime(t *testing.T) {
	for _, test := range []struct {
		name, part string
		limit      int
	}{
		{"length", "a", maxPatternBytes},
		{"alternatives", "{a,b}", maxPatternBracePairs},
	} {
		t.Run(test.name, func(t *testing.T) {
			if err := validatePattern(strings.Repeat(test.part, test.limit)); err != nil {
				t.Errorf("validatePattern(%d times %q) = %v, want no error", test.limit, test.part, err)
			}
			if err := validatePattern(strings.Repeat(test.part, test.limit+1)); err == nil {
				t.Errorf("validatePattern(%d times %q) = nil, want an error", test.limit+1, test.part)
			}
		})
	}
}
