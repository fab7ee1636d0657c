package statediff_test

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
)

func TestWithAffected_TakesSuppressionFromTheSet(t *testing.T) {
	for want, suppression := range map[bool]*lint.Suppression{false: nil, true: {}} {
		set := lint.NewSet(lint.LogUnit, lint.Range{Severity: lint.Error, Suppressed: suppression})
		record := statediff.Record{Suppressed: !want}
		if got := record.WithAffected(set).Suppressed; got != want {
			t.Errorf("suppressed is %t, want %t", got, want)
		}
	}
}
