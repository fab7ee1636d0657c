package remedies

import (
	"testing"

	"restate-lint/analyze/health"
)

func TestRemedies_CoverEveryFault(t *testing.T) {
	for _, kind := range health.Kinds() {
		if kind.IsFault() && byCondition[kind] == nil {
			t.Errorf("%s has no remedy", kind)
		}
	}
}
